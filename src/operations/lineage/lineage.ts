/**
 * Decides from the recorded origins which backups retention may delete, which backup is the latest, and where an archiver may
 * write. All functions are pure. docs/internals/origins.md explains the records.
 *
 * Rules:
 *  1. `latest` passes over a newer backup only if a record explains it. In doubt, it fails and lists the choices.
 *  2. An archiver displaces no cluster that may still run.
 *  3. A cluster deletes its own backups, and never those of another history.
 *  4. What a backup has not recorded is left to `inference.ts`.
 */
import { assert, defined } from '../../base/assert.ts'
import { describeOrigin } from '../../base/describe-origin.ts'
import { formatTime } from '../../base/human-time.ts'
import type { MemberStart, Origin, Predecessor } from '../../generated/keelson/origin.ts'
import { type HistoryEnd, isKind, lacksStart, unbounded } from '../../state/cluster/origin.ts'
import {
  groupByMembers,
  hasRaisedRevision,
  hasUnknownBeginning,
  inferClusterIds,
  inferOrigin,
  inferOtherCluster,
  inferPredecessors,
  predates,
  suggestsRestore,
  toPredecessor,
} from './inference.ts'
import type { Backup, BranchOwner, Standing, UnreadableBackup, Writer } from './records.ts'

type LogPosition = Pick<Writer, 'origin' | 'appliedIndex' | 'logEnd'>

/** Members that are upgraded without hearing from each other adopt one history under two IDs for a while. */
export function compareOrigins(
  { origin: one }: LogPosition,
  { origin: other }: LogPosition,
): 'same' | 'other' | 'unknown' {
  if (one === undefined || other === undefined) return 'unknown'
  if (one.id === other.id) return 'same'
  return isKind(one, 'adopted') && isKind(other, 'adopted') ? 'unknown' : 'other'
}

/**
 * True if two states with one origin are not of one log, because a disk was rolled back or cloned.
 *
 * Example: a member starts at index 2, its disk is copied at 50, and a backup is made at 80. The copy is put back, and records a
 * start at 52. The backup would list that start if it were of the same log.
 */
function haveForked(one: LogPosition, other: LogPosition): boolean {
  const [earlier, later] = (one.appliedIndex ?? 0) <= (other.appliedIndex ?? 0) ? [one, other] : [other, one]
  const lastStart = earlier.origin?.starts.at(-1)
  if (compareOrigins(one, other) !== 'same' || lastStart === undefined || later.origin === undefined) return false
  if (startedWithin(one, other) || startedWithin(other, one)) return true
  if (lacksStart(later.origin, lastStart)) return true
  return later.origin.starts.some(({ index }) => lastStart.index < index && index <= (earlier.appliedIndex ?? 0))
}

/** True if `one` has a start in a part of the log where the generation's archiver saw none, or saw another. */
function startedWithin(one: LogPosition, { logEnd: end }: LogPosition): boolean {
  if (end === undefined) return false
  return [...(one.origin?.starts ?? []), ...(one.logEnd === undefined ? [] : [one.logEnd.lastStart])].some(
    ({ index, nonce }) => end.lastStart.index <= index && index <= end.appliedIndex && nonce !== end.lastStart.nonce,
  )
}

/** Tells the sides of a fork apart. It is shortened, because the whole nonce of the first start is the origin's ID. */
export function findForkId(position: LogPosition): string | undefined {
  return findLastStart(position)?.nonce.slice(0, 8)
}

function findLastStart({ origin, logEnd }: LogPosition): MemberStart | undefined {
  return logEnd?.lastStart ?? origin?.starts.at(-1)
}

// Stopped predecessors

const clockSkewMs = 60_000

/** The latest time that a backup can have, if a history that began at `timeMs` has stopped the backup's cluster. */
export function dateStop(timeMs: number): number {
  return timeMs + clockSkewMs
}

/**
 * True if the record accounts for a backup. A restore or a recovery in a copy of a namespace records the original's ID as stopped,
 * so a backup after `stoppedMs` disproves a stop. A fenced source may still save backups, but only at the recorded revision.
 */
function covers(
  record: Predecessor,
  { revision, toMs }: Pick<Backup, 'revision' | 'toMs'>,
  stoppedMs: number,
): boolean {
  if (record.timeMs === unbounded && revision < record.revision) return toMs <= stoppedMs
  return revision <= record.revision && toMs <= record.timeMs
}

// Retention

/**
 * `own`: the snapshot may be deleted unless the contents contradict each other. `unproven`: the contents must also have
 * something in common. `other`: it stays, and `reason` is a clause about it.
 */
export type Ownership = { readonly is: 'own' | 'unproven' } | { readonly is: 'other'; readonly reason: string }

/** Decides whether the cluster of `newer` owns `older`, whose name has the time `olderMs`. */
export function judgeSnapshot(newer: Standing, older: Standing, olderMs: number): Ownership {
  const other = (reason: string): Ownership => ({ is: 'other', reason })
  const origins = compareOrigins(newer, older)
  if (origins === 'other') return other(`it is of another history: ${describeCluster(older)}`)
  if (older.revision > newer.revision) return other(`it has the higher revision ${older.revision}`)
  if (haveForked(newer, older)) return other('its history has forked from this one: a disk was rolled back or cloned')
  if (suggestsRestore(newer, older)) return other('it precedes a restore or a reinstallation')
  if (origins === 'same') return { is: 'own' }
  const reason = inferOtherCluster(newer, older, olderMs)
  return reason === undefined ? { is: 'unproven' } : other(reason)
}

// The latest backup

/** The records do not say which of several backups is wanted. */
export class AmbiguousBackups extends Error {
  override readonly name = 'AmbiguousBackups'

  constructor(problem: string, choices: readonly Backup[]) {
    const describe = (each: Backup): string =>
      `${each.name} (revision ${each.revision} at ${formatTime(each.toMs)}; ${describeCluster(each)})`
    super(`${problem}. The choices are ${choices.map(describe).join(' and ')}`)
  }
}

/** The backups of one history. */
interface Timeline<B extends Backup = Backup> {
  readonly backups: readonly B[]
  readonly first: B
  /** Within a history, revisions are more exact than the clocks of different machines. */
  readonly furthest: B
  readonly toMs: number
  /** Every ID by which a record can name this history. */
  readonly ids: ReadonlySet<string | undefined>
  readonly predecessors: readonly Predecessor[]
  /** See `covers`. */
  readonly stoppedMs: number
}

export interface Choice<B> {
  readonly chosen: B
  /** The furthest backup of each other history. */
  readonly others: readonly B[]
}

const emptyRevision = 1
/** Two running archivers store a segment at least once a minute each, so either one can have the newest. */
const archiverSlackMs = 120_000

/**
 * Chooses the backup for `--restore-from=latest`. Returns undefined if there is no backup at all.
 *
 * Example: D was restored from P at revision 5. If P's backups end there, D has replaced P, and is chosen. If P has reached
 * revision 9, D is a copy. P is then chosen if it has the newest backup, and otherwise either cluster may be the one in use.
 * @throws AmbiguousBackups; Error if an unreadable backup could change the choice
 */
export function chooseLatest<B extends Backup>(
  backups: readonly B[],
  unreadable: readonly UnreadableBackup[],
): Choice<B> | undefined {
  const timelines = buildTimelines(backups)
  const best = chooseTimeline(timelines, 0, hasWrittenPast)
  const decisive = unreadable.findLast((each) => best === undefined || couldDisplace(each, best))
  if (decisive !== undefined) {
    throw new Error(
      `${decisive.name} may be the backup to restore, but cannot be read: ${decisive.problem}. ` +
        'Make it readable, move it out of the target, or name another backup in restore.from',
    )
  }
  if (best === undefined) return undefined
  const { furthest: chosen } = best
  const rival = best.backups.findLast((each) => !includes(chosen, each))
  if (rival !== undefined)
    throw new AmbiguousBackups('the backups of one cluster are not in one sequence, as after a rollback', [
      chosen,
      rival,
    ])
  return { chosen, others: timelines.filter((each) => each !== best).map(({ furthest }) => furthest) }
}

/**
 * Chooses the branch of an archive that commands read. Unlike in `chooseLatest`, the clusters may be running, and idle.
 * @throws AmbiguousBackups
 */
export function chooseBranch<B extends Backup>(generations: readonly B[]): B | undefined {
  const hasOutlived = (original: Timeline, copy: Timeline): boolean => original.toMs > copy.first.fromMs
  return chooseTimeline(buildTimelines(generations), archiverSlackMs, hasOutlived)?.furthest
}

/**
 * Chooses among the branches of one cluster, each given by its generations. After a rollback, one branch follows the others. If
 * they were written at the same time, one is a clone's, and no record says which.
 * @throws AmbiguousBackups
 */
export function chooseFork<B extends Backup>(branches: readonly (readonly B[])[]): B {
  const follows = (one: readonly B[], other: readonly B[]): boolean =>
    one === other || one.every(({ fromMs }) => other.every(({ toMs }) => toMs < fromMs))
  const chosen = branches.find((one) => branches.every((other) => follows(one, other)))?.at(-1)
  if (chosen !== undefined) return chosen
  const ends = branches.flatMap((each) => each.slice(-1))
  throw new AmbiguousBackups(
    'clusters on cloned disks have written several branches',
    ends.map((each) => ({ ...each, name: `${each.name} with the ID ${findForkId(each) ?? each.clusterId}` })),
  )
}

/** What a cluster records about the target that it is restored from, so that a later choice can pass over these backups. */
export function listPredecessors(backups: readonly Backup[]): HistoryEnd[] {
  return backups.toSorted((a, b) => b.toMs - a.toMs).flatMap(toPredecessor)
}

/** Returns the backups of every history whose place the cluster with this origin claims. Limit its stops with `dateStop` before a deletion. */
export function findSuperseded<B extends Backup>(origin: Origin, backups: readonly B[]): B[] {
  const successor = { predecessors: resolvePredecessors(origin, unbounded), stoppedMs: unbounded }
  const others = buildTimelines(backups).filter(({ ids }) => !ids.has(origin.id))
  return others.filter((each) => supersedes(successor, each)).flatMap((each) => each.backups)
}

/** @param hasOutlived true if the first history went on after the second was copied from it */
function chooseTimeline<B extends Backup>(
  all: readonly Timeline<B>[],
  slackMs: number,
  hasOutlived: (original: Timeline, copy: Timeline) => boolean,
): Timeline<B> | undefined {
  const used = all.filter(({ furthest }) => furthest.revision > emptyRevision)
  if (used.length === 0) return all.toSorted((a, b) => b.toMs - a.toMs)[0]
  const candidates = used.filter((each) => !used.some((other) => supersedes(other, each)))
  const isCopyOf = (original: Timeline, copy: Timeline): boolean =>
    findRecords(copy, original).some(({ isSource }) => isSource) && hasOutlived(original, copy)
  const seesAsCopy = (one: Timeline, other: Timeline): boolean =>
    all.some((original) => (original === one || supersedes(one, original)) && isCopyOf(original, other))
  // A history that claimed to replace the other has been proved wrong, and cannot win over it.
  const hasClaimed = (one: Timeline, other: Timeline): boolean =>
    findRecords(one, other).length > 0 || seesAsCopy(other, one)
  const prevails = (one: Timeline, other: Timeline): boolean =>
    one.toMs + slackMs > other.toMs && seesAsCopy(one, other) && !hasClaimed(one, other)
  const [winner, second] = candidates.filter((one) =>
    candidates.every((other) => other === one || prevails(one, other)),
  )
  if (winner !== undefined && second === undefined) return winner
  throw new AmbiguousBackups(
    'the backups are of several clusters, and no record says that one of them has replaced the others',
    (candidates.length > 0 ? candidates : used).map(({ furthest }) => furthest),
  )
}

function buildTimelines<B extends Backup>(all: readonly B[]): Timeline<B>[] {
  const byId = new Map<string, B[]>()
  for (const { origin } of all.filter((each) => !hasUnknownBeginning(each))) byId.set(origin?.id ?? '', [])
  const unknown: B[] = []
  for (const backup of all) {
    const origin = backup.origin ?? inferOrigin(backup, all)
    const group = byId.get(origin?.id ?? '') ?? unknown
    group.push(backup)
  }
  const groups = [...byId.values(), ...groupByMembers(unknown)]
  assert(groups.flat().length === all.length, 'each backup belongs to one history', all.length)
  return groups.map((backups) => {
    const first = backups.reduce((a, b) => (a.fromMs <= b.fromMs ? a : b))
    const toMs = backups.reduce((newest, each) => Math.max(newest, each.toMs), 0)
    const [record] = backups.flatMap(({ origin }) => origin ?? []).sort((a, b) => b.version - a.version)
    return {
      ...{ backups, first, toMs, ids: new Set(backups.flatMap(listIds)) },
      stoppedMs: dateStop(Math.min(record?.timeMs ?? toMs, toMs)),
      furthest: backups.reduce((a, b) => ((a.revision - b.revision || a.toMs - b.toMs) >= 0 ? a : b)),
      predecessors: backups.every(hasUnknownBeginning)
        ? inferPredecessors(first, all)
        : resolvePredecessors(defined(record, 'a known beginning has a record'), toMs),
    }
  })
}

function listIds(backup: Backup): (string | undefined)[] {
  const { origin, clusterId, memberIds } = backup
  return [clusterId, ...memberIds, ...(origin === undefined ? inferClusterIds(backup) : [origin.id, origin.clusterId])]
}

/** A history cannot have begun after its newest backup, whatever its members' clock said. */
function resolvePredecessors({ predecessors, timeMs }: Origin, newestMs: number): Predecessor[] {
  return predecessors.map((each) => ({ ...each, timeMs: each.timeMs || Math.min(timeMs, newestMs) }))
}

function findRecords(successor: Pick<Timeline, 'predecessors'>, other: Timeline): Predecessor[] {
  return successor === other ? [] : successor.predecessors.filter(({ id }) => other.ids.has(id))
}

/** True if the successor's records cover every backup of the other history. */
function supersedes(successor: Pick<Timeline, 'predecessors' | 'stoppedMs'>, other: Timeline): boolean {
  const records = findRecords(successor, other)
  return other.backups.every((backup) =>
    records
      .filter(({ start }) => start === '' || start === backup.origin?.starts.at(-1)?.nonce)
      .some((record) => covers(record, backup, successor.stoppedMs)),
  )
}

function hasWrittenPast(original: Timeline, copy: Timeline): boolean {
  return findRecords(copy, original).every(({ revision }) => original.furthest.revision > revision)
}

/** True if the furthest backup of a history has everything that `other` has. If the clocks disagree, the starts must show that. */
function includes(furthest: Backup, other: Backup): boolean {
  if (haveForked(furthest, other)) return false
  if (other.toMs <= furthest.toMs) return true
  const lastStart = other.origin?.starts.at(-1)
  return furthest.origin !== undefined && lastStart !== undefined && !lacksStart(furthest.origin, lastStart)
}

/** An unreadable backup may be newer, or may hold the data that an empty reinstallation has lost. */
function couldDisplace({ fromMs, toMs, isCold }: UnreadableBackup, best: Timeline): boolean {
  const { first, furthest } = best
  if (toMs >= best.toMs || furthest.revision <= emptyRevision) return true
  if (fromMs >= first.fromMs) return false
  if (hasUnknownBeginning(first)) return isCold !== true && !hasRaisedRevision(first)
  return isKind(first.origin, 'empty') && predates(toMs, first.origin)
}

function describeCluster({ origin, clusterId }: Partial<Writer>): string {
  if (origin !== undefined) return `origin ${origin.id}, whose cluster ${origin.clusterId} ${describeOrigin(origin)}`
  return `${clusterId === undefined ? 'its cluster' : `cluster ${clusterId}`} has no recorded origin`
}

// The archiver

export interface TakeOver {
  /** The ID, in hex, of a cluster that this one replaces. */
  readonly takeOver?: string | undefined
  /** Lets a restored cluster use the archive of another cluster, whose generations then stay. */
  readonly takeOverRestored?: boolean | undefined
}

export function isSameWriter(one: Writer, other: Writer): boolean {
  return one.clusterId === other.clusterId && compareOrigins(one, other) !== 'other'
}

/**
 * Decides where a starting archiver writes: after one of the `owners`, each of which wrote the newest generation of a branch,
 * or in a new branch. How long an owner has been silent does not matter.
 * @param owners in the order of their bases
 */
export function placeArchiver<W extends BranchOwner>(
  cluster: Writer,
  owners: readonly W[],
  options: TakeOver,
): W | 'new branch' | 'rejected' {
  const own = owners.findLast((owner) => isSameWriter(cluster, owner) && !isForkOf(cluster, owner))
  const admitting = owners.filter((owner) => mayShareArchive(cluster, owner, options))
  const replaced = admitting.findLast(
    (owner) => owner.clusterId === options.takeOver || hasStopped(cluster, owner, owners),
  )
  return own ?? replaced ?? (admitting.length > 0 ? 'new branch' : 'rejected')
}

/** True if a running cluster has the owner's origin, but not all of its log. The cluster's record must be current. */
function isForkOf(cluster: Writer, owner: Writer): boolean {
  const start = findLastStart(owner)
  if (cluster.origin === undefined || start === undefined || compareOrigins(cluster, owner) !== 'same') return false
  return lacksStart(cluster.origin, start) || haveForked(cluster, owner)
}

/**
 * True if a starting archiver, whose cluster contradicts the generation that it has resumed, leaves that branch to its owner. The
 * cluster's disks were rolled back or cloned. Without an origin, the archiver could not find its new branch again.
 */
export function mustLeaveBranch(cluster: Writer, owner: Writer, { takeOver }: TakeOver): boolean {
  return cluster.origin !== undefined && isSameWriter(cluster, owner) && owner.clusterId !== takeOver
}

/** False if the location is probably a mistake, or the cluster has come back empty. */
export function mayShareArchive(cluster: Writer, owner: Writer, { takeOver, takeOverRestored }: TakeOver): boolean {
  if (owner.clusterId === cluster.clusterId || owner.clusterId === takeOver) return true
  const isRestored = hasUnknownBeginning(cluster) ? hasRaisedRevision(cluster) : !isKind(cluster.origin, 'empty')
  return takeOverRestored === true && (isRestored || descendsFrom(owner, cluster))
}

/** True if the record of `successor` names the other cluster. */
export function descendsFrom(successor: Writer, other: Writer): boolean {
  return findWriterRecords(successor, other).length > 0
}

/**
 * True if the cluster began by stopping the owner: in a restore in place, a quorum recovery, or a promotion with a fence. Any branch
 * can disprove that. Clock skew gets no allowance, because an archiver starts within seconds, and a needless branch does no harm.
 */
function hasStopped(cluster: Writer, owner: Writer, owners: readonly BranchOwner[]): boolean {
  const holds = (record: Predecessor): boolean =>
    owners
      .filter((each) => findWriterRecords(cluster, each).includes(record))
      .every((each) => covers(record, each, cluster.origin?.timeMs ?? 0))
  return findWriterRecords(cluster, owner).some((each) => each.timeMs === unbounded && holds(each))
}

function findWriterRecords({ origin }: Writer, other: Writer): Predecessor[] {
  return origin?.predecessors.filter(({ id }) => id === other.origin?.id || id === other.clusterId) ?? []
}

/**
 * Decides whether the archiver of `cluster` may delete an expired generation of its own branch.
 * @param writer undefined if the generation's first segment is unreadable
 */
export function mayExpire(cluster: Writer, writer: ArchivedWriter | undefined, options: TakeOver): boolean {
  if (writer !== undefined && ownsGeneration(cluster, writer, options)) return true
  // Without `takeOverRestored`, only an earlier `--take-over` can have put two clusters into one branch.
  return options.takeOverRestored !== true && writer?.clusterId !== cluster.clusterId
}

export interface ArchivedWriter extends Writer {
  /** True if the archiver has seen the cluster lose changes that this generation's history has. */
  readonly isAbandoned?: boolean
}

/** True if the generation is of this cluster's history, or the operator has given up its cluster. */
export function ownsGeneration(cluster: Writer, writer: ArchivedWriter, { takeOver }: TakeOver): boolean {
  if (writer.clusterId === takeOver) return true
  return isSameWriter(cluster, writer) && writer.isAbandoned !== true && !haveForked(cluster, writer)
}
