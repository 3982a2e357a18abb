/** Groups the backups in a target by history, and reads what the records of one history say about another. */
import { assert } from '../../base/assert.ts'
import type { Origin, Predecessor } from '../../generated/keelson/origin.ts'
import { unbounded } from '../../state/cluster/origin.ts'
import { haveForked, knowsLastStart } from './forks.ts'
import {
  groupByMembers,
  hasRaisedRevision,
  hasUnknownBeginning,
  inferClusterIds,
  inferOrigin,
  inferPredecessors,
} from './inference.ts'
import type { Backup } from './records.ts'

/** The retained backups of one history. */
export interface Timeline<B extends Backup = Backup> {
  readonly backups: readonly B[]
  readonly origin: Origin | undefined
  readonly first: B
  readonly furthest: B
  readonly fromMs: number
  readonly toMs: number
  /** Every ID by which a record can name this history. */
  readonly ids: ReadonlySet<string | undefined>
  readonly predecessors: readonly Predecessor[]
  /** See `covers`. */
  readonly stoppedMs: number
}

export function buildTimelines<B extends Backup>(all: readonly B[]): Timeline<B>[] {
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
    const [origin] = backups.flatMap((each) => each.origin ?? []).sort((a, b) => b.version - a.version)
    return {
      backups,
      origin,
      first,
      furthest: findFurthest(backups),
      fromMs: first.fromMs,
      toMs,
      ids: new Set(backups.flatMap(listIds)),
      stoppedMs: dateStop(Math.min(origin?.timeMs ?? toMs, toMs)),
      predecessors: origin?.predecessors.length ? resolvePredecessors(origin, toMs) : inferPredecessors(first, all),
    }
  })
}

function listIds(backup: Backup): (string | undefined)[] {
  const { origin, clusterId, memberIds } = backup
  return [clusterId, ...memberIds, ...(origin === undefined ? inferClusterIds(backup) : [origin.id, origin.clusterId])]
}

// Within one history

/** Revisions are more exact than the clocks of different machines. */
function findFurthest<B extends Backup>(backups: readonly B[]): B {
  return backups.reduce((a, b) => ((a.revision - b.revision || a.toMs - b.toMs) >= 0 ? a : b))
}

/** Returns the furthest backup of one history, and after a rollback or a clone, that of each other side. */
export function findEnds<B extends Backup>(backups: readonly B[]): B[] {
  if (backups.length === 0) return []
  const furthest = findFurthest(backups)
  return [furthest, ...findEnds(backups.filter((each) => each !== furthest && !isOneSequence(furthest, each)))]
}

/** False if a rollback or a clone may separate two backups of one history. */
export function isOneSequence(one: Backup, other: Backup): boolean {
  const [ahead, behind] = findFurthest([one, other]) === one ? [one, other] : [other, one]
  if (ahead.chain !== undefined && ahead.chain === behind.chain) return true
  if (haveForked(ahead, behind)) return false
  if (behind.origin === undefined) {
    if (!hasHeldKeys(behind)) return true
    if (behind.isAbandoned === true && !hasRaisedRevision(ahead)) return false
  }
  if (behind.toMs <= ahead.toMs) return true
  // The newer backup has the lower revision. A snapshot can come from a slow member, or be named by a wrong clock.
  return (ahead.chain === undefined || behind.chain === undefined) && knowsLastStart(ahead, behind)
}

export function hasHeldKeys({ revision }: Pick<Backup, 'revision'>): boolean {
  return revision > 1
}

// Between histories

const clockSkewMs = 60_000

/** The latest time that a backup can have, if a history that began at `timeMs` has stopped the backup's cluster. */
export function dateStop(timeMs: number): number {
  return timeMs + clockSkewMs
}

/**
 * True if the record accounts for a backup. A restore or a recovery in a copy of a namespace records the original's ID as stopped,
 * so a backup after `stoppedMs` disproves a stop. A fenced source may still save backups, but only at the recorded revision.
 */
export function covers(
  record: Predecessor,
  { revision, toMs }: Pick<Backup, 'revision' | 'toMs'>,
  stoppedMs: number,
): boolean {
  if (record.timeMs === unbounded && revision < record.revision) return toMs <= stoppedMs
  return revision <= record.revision && toMs <= record.timeMs
}

/** A history cannot have begun after its newest backup, whatever its members' clock said. */
function resolvePredecessors({ predecessors, timeMs }: Origin, newestMs: number): Predecessor[] {
  return predecessors.map((each) => ({ ...each, timeMs: each.timeMs || Math.min(timeMs, newestMs) }))
}

export function findRecords(successor: Pick<Timeline, 'predecessors'>, other: Timeline): Predecessor[] {
  return successor === other ? [] : successor.predecessors.filter(({ id }) => other.ids.has(id))
}

/** True if the successor's records cover every backup of the other history. */
export function supersedes(successor: Pick<Timeline, 'predecessors' | 'stoppedMs'>, other: Timeline): boolean {
  const records = findRecords(successor, other)
  return other.backups.every((backup) =>
    records
      .filter(({ start }) => start === '' || start === backup.origin?.starts.at(-1)?.nonce)
      .some((record) => covers(record, backup, successor.stoppedMs)),
  )
}

/** Returns the backups of every history whose place the cluster with this origin claims. Limit its stops with `dateStop` before a deletion. */
export function findSuperseded<B extends Backup>(origin: Origin, backups: readonly B[]): B[] {
  const successor = { predecessors: resolvePredecessors(origin, unbounded), stoppedMs: unbounded }
  const others = buildTimelines(backups).filter(({ ids }) => !ids.has(origin.id))
  return others.filter((each) => supersedes(successor, each)).flatMap((each) => each.backups)
}

/** True if the data of `copy` descends from `source`. */
export function isCopyOf(copy: Timeline, source: Timeline): boolean {
  return findRecords(copy, source).some(({ isSource }) => isSource)
}
