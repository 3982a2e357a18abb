/** Finds the branch and the generations that a command reads. `chooseLatest` decides which history is in use. */
import { listChoices, type SelectableBackup } from '../lineage/choices.ts'
import { findForkId } from '../lineage/forks.ts'
import { AmbiguousBackups, chooseLatest } from '../lineage/lineage.ts'
import { descendsFrom, findOwnBackup, isSameWriter } from '../lineage/ownership.ts'
import type { UnreadableBackup, Writer } from '../lineage/records.ts'
import { hasHeldKeys, isOneSequence } from '../lineage/timelines.ts'
import type { Archive } from './archive.ts'
import { type Branch, dateDamage, describeGeneration, listBranches, readBranches, readChainEnds } from './branches.ts'
import type { RestorePoint } from './choose-generation.ts'
import type { SegmentHeader } from './segment.ts'

export interface SelectOptions {
  /** The operator's choice: the ID of a cluster, an origin, a fork or a base. */
  readonly cluster?: string | undefined
  /** Identifies the cluster that the command is connected to. Called only if the archive may have several histories. */
  readonly readConnected?: () => Promise<Writer | undefined>
  /** Returns the flag with which the operator sets `cluster`, and stops at `end` if damage follows that point. */
  readonly formatFlag?: (id: string | undefined, end?: Pick<SelectableBackup, 'revision' | 'toMs'>) => string
  /** True if the command works on a whole branch, so that a doubt within one branch does not matter. */
  readonly isWholeBranch?: boolean
}

export interface SelectedState {
  readonly archive: Archive
  readonly point: RestorePoint
}

interface Candidate extends SelectableBackup {
  readonly clusterId: string
  readonly archive: Archive
  readonly first: SegmentHeader
}

/**
 * Resolves a point in the history that is in use, or in a predecessor if the point is older than that history's branch.
 * @throws Error that lists the choices, or says that the named cluster has no generation
 */
export async function selectState(
  root: Archive,
  point: RestorePoint,
  options: SelectOptions = {},
): Promise<SelectedState> {
  const {
    cluster = '',
    readConnected,
    formatFlag = (id, end) => `--cluster=${id}${end ? ` --to-revision=${end.revision}` : ''}`,
  } = options
  const wantsNewest = point.timeMs === undefined && point.revision === undefined && options.isWholeBranch !== true
  const needsHistory = wantsNewest || cluster !== '' || (readConnected !== undefined && point.revision !== undefined)
  if (!needsHistory && (await listBranches(root)).length === 1) return { archive: root, point }
  const branches = await readBranches(root, wantsNewest && cluster === '' ? readChainEnds : undefined)
  const all = branches.flatMap((branch) =>
    branch.extents.map((each) => ({ ...describeGeneration(branch, each), archive: branch.archive, first: each.first })),
  )
  const named = cluster === '' ? await findConnected(all, options) : findNamed(all, cluster, root)
  try {
    const unreadable = named === undefined ? listUnreadable(branches, wantsNewest) : []
    const current = chooseCurrent(named ?? all, unreadable, wantsNewest)
    if (current === undefined) return { archive: root, point }
    if (wantsNewest) return selectEnd(current, all, isId(current.baseId, cluster))
    const archive = findBranch(current, all, point)
    if (point.revision !== undefined) rejectRivals(archive, named ?? all, point.revision)
    const preferred = named?.filter((each) => each.archive === archive).map(({ first }) => first.generation)
    return { archive, point: { ...point, preferred } }
  } catch (error) {
    if (!(error instanceof AmbiguousBackups)) throw error
    throw await listChoices(error, all, (each, id) =>
      formatFlag(id, wantsNewest && each.hasDamagedEnd ? each : undefined),
    )
  }
}

function findNamed(all: readonly Candidate[], cluster: string, { location }: Archive): Candidate[] {
  const named = all.filter((each) =>
    [each.origin?.id, each.clusterId, findForkId(each), each.baseId].some((id) => isId(id, cluster)),
  )
  if (named.length === 0) throw new Error(`${location} has no generation of cluster ${cluster}: see 'archive list'`)
  return named
}

/** The parser of `--cluster` drops leading zeros. */
function isId(id: string | undefined, given: string): boolean {
  return given !== '' && id?.replace(/^0+/, '') === given.replace(/^0+/, '')
}

/** Returns undefined unless the command is connected to a cluster that has archived keys here. */
async function findConnected(
  all: readonly Candidate[],
  { readConnected }: SelectOptions,
): Promise<Candidate[] | undefined> {
  const connected = new Set(all.map(({ chain }) => chain)).size > 1 ? await readConnected?.() : undefined
  const own = connected && findOwnBackup(connected, all)
  if (own === undefined || !hasHeldKeys(own)) return undefined
  return all.filter((each) => isSameWriter(own, each) && isOneSequence(own, each))
}

/** Damage hides no history if a later generation continues its chain. For an earlier point, it can only hide a whole branch. */
function listUnreadable(branches: readonly Branch[], wantsNewest: boolean): UnreadableBackup[] {
  return branches.flatMap((branch) => {
    if (!wantsNewest && (branch.extents.length > 0 || branches.length === 1)) return []
    const isContinued = (id: number): boolean =>
      branch.extents.some(({ first }) => first.history <= id && id < first.generation)
    return dateDamage({ ...branch, damage: branch.damage.filter((each) => !isContinued(each.generation)) }, branches)
  })
}

function chooseCurrent(
  candidates: readonly Candidate[],
  unreadable: readonly UnreadableBackup[],
  wantsNewest: boolean,
): Candidate | undefined {
  try {
    return chooseLatest(candidates, unreadable, Date.now())?.chosen
  } catch (error) {
    if (!(error instanceof AmbiguousBackups) || wantsNewest || unreadable.length > 0) throw error
    const choices = candidates.filter((each) => error.choices.includes(each))
    if (new Set(choices.map(({ archive }) => archive)).size > 1) throw error
    return choices.at(-1)
  }
}

/** Names no generation at the end of a branch unless the operator has, so that the replay reports a later, damaged one. */
function selectEnd(current: Candidate, all: readonly Candidate[], isNamed: boolean): SelectedState {
  const { archive } = current
  const end = all.findLast((each) => each.chain === current.chain && isSameWriter(current, each)) ?? current
  const isLast = end === all.findLast((each) => each.archive === archive)
  return { archive, point: isLast && !isNamed ? {} : { generation: end.first.generation } }
}

function findBranch(current: Candidate, all: readonly Candidate[], point: RestorePoint): Archive {
  const { timeMs = Number.POSITIVE_INFINITY, revision = Number.POSITIVE_INFINITY } = point
  const begun = all.filter(({ first }) => first.timeMs <= timeMs && first.revision <= revision)
  if (begun.some(({ archive }) => archive === current.archive)) return current.archive
  const earlier = begun.filter((each) => isSameWriter(current, each) || descendsFrom(current, each))
  const covering = earlier.filter((each) => timeMs <= each.toMs || revision <= each.revision)
  const [only = current.archive, second] = new Set(covering.map(({ archive }) => archive))
  if (second !== undefined) throw new AmbiguousBackups('overlap', covering, 'several earlier clusters cover that point')
  return only
}

/**
 * A restore or a rollback that does not raise the revision reuses numbers, so a revision alone does not identify a history. A gap
 * changes nothing, because the operator may mean a revision in that gap. A copy agrees with its source up to the revision that it copied.
 * `chooseGenerations` judges the histories within a branch.
 * @throws AmbiguousBackups if a history outside the `chosen` branch has the revision
 */
function rejectRivals(chosen: Archive, candidates: readonly Candidate[], revision: number): void {
  const areOneHistory = (one: Candidate, other: Candidate): boolean =>
    isSameWriter(one, other) && isOneSequence(one, other)
  const reaching = candidates.filter((each) => revision <= each.revision)
  const holders = candidates.filter(
    (each) => each.first.revision <= revision && reaching.some((later) => areOneHistory(each, later)),
  )
  const own = holders.filter(({ archive }) => archive === chosen)
  const isCopyOf = ({ origin }: Candidate, source: Candidate): boolean =>
    origin?.predecessors.some((each) => each.isSource && each.id === source.origin?.id && revision <= each.revision) ===
    true
  const agree = (one: Candidate, other: Candidate): boolean =>
    one.archive === other.archive || areOneHistory(one, other) || isCopyOf(one, other) || isCopyOf(other, one)
  if (holders.every((one) => own.length > 0 && holders.every((other) => agree(one, other)))) return
  const choices = holders.filter(
    (each) => each === holders.findLast((other) => other === each || areOneHistory(each, other)),
  )
  const problem =
    own.length > 0
      ? `several histories have revision ${revision}`
      : `revision ${revision} is archived only for a history that may no longer be in use`
  throw new AmbiguousBackups('overlap', choices, problem)
}
