/**
 * Chooses the newest state among the backups in a target. src/operations/lineage/README.md explains the records.
 *
 * A drill and a failover leave the same records, so the choice does not try to tell them apart:
 *
 *   While the retained backups of two histories overlap in time, refuse. Otherwise take the later history.
 *
 * In these examples, D was restored from P, and each letter is a backup, the oldest first:
 *
 *   P D P D   refused: either cluster may be the one in use
 *   P P D D   D
 *   D P P     P, once retention has deleted its backups from before D's
 *   P P D     D only if its records cover all of P's backups, because one backup cannot show an overlap
 *
 * `findDoubt` has the exceptions. A history that never held a key is passed over.
 */
import { defined } from '../../base/assert.ts'
import { type HistoryEnd, isKind, unbounded } from '../../state/cluster/origin.ts'
import { haveContradictoryClocks } from './clocks.ts'
import { hasRaisedRevision, hasUnknownBeginning, predates, toPredecessor } from './inference.ts'
import type { Backup, UnreadableBackup } from './records.ts'
import {
  buildTimelines,
  findEnds,
  findRecords,
  hasHeldKeys,
  isCopyOf,
  isOneSequence,
  supersedes,
  type Timeline,
} from './timelines.ts'

export const doubts = {
  overlap: 'the backups of several clusters overlap in time',
  unrelated: 'a cluster started empty, or has no recorded link to the other backups',
  contradiction: 'the cluster with the newest backup was replaced by another, or a clock was wrong',
  clocks: 'a clock was wrong or a snapshot arrived late, so the times do not show which cluster came later',
  firstBackup: 'the newest cluster has only one backup, and no record says that it has replaced the others',
  rollback: 'the backups of one cluster are not in one sequence, as after a rollback or a clone of its disks',
  unreadable: 'a backup that may be the one to restore cannot be read',
} as const
export type Doubt = keyof typeof doubts

/** An operator must say which backup is wanted. */
export class AmbiguousBackups extends Error {
  override readonly name = 'AmbiguousBackups'
  readonly doubt: Doubt
  readonly choices: readonly Backup[]

  constructor(doubt: Doubt, choices: readonly Backup[], problem: string = doubts[doubt]) {
    super(problem)
    this.doubt = doubt
    this.choices = choices
  }
}

export interface Choice<B> {
  readonly chosen: B
  /** The furthest backup of each other history. */
  readonly others: readonly B[]
}

/**
 * Returns undefined if there is no backup at all.
 * @throws AmbiguousBackups
 */
export function chooseLatest<B extends Backup>(
  backups: readonly B[],
  unreadable: readonly UnreadableBackup[],
  nowMs: number,
): Choice<B> | undefined {
  const timelines = buildTimelines(backups).sort((a, b) => a.toMs - b.toMs)
  const used = timelines.filter(({ furthest }) => hasHeldKeys(furthest))
  const best = used.length === 0 ? timelines.at(-1) : chooseTimeline(used, nowMs)
  const ends = findEnds(best?.backups ?? [])
  const decisive = unreadable.findLast((each) => best === undefined || couldDisplace(each, best))
  if (decisive !== undefined) {
    const problem = `${decisive.name} may be the backup to restore, but cannot be read: ${decisive.problem}`
    const advice =
      'Keep it, because it may hold the only copy of some writes. Make it readable, or select what to restore'
    throw new AmbiguousBackups('unreadable', ends, `${problem}. ${advice}`)
  }
  if (ends.length > 1) throw new AmbiguousBackups('rollback', ends)
  return (
    best && { chosen: best.furthest, others: timelines.filter((each) => each !== best).map((each) => each.furthest) }
  )
}

/** Returns the only history that has replaced all others. @param all sorted by their newest backups */
function chooseTimeline<B extends Backup>(all: readonly Timeline<B>[], nowMs: number): Timeline<B> {
  const replaced = new Map(all.map((each) => [each, listReplaced(each, all, nowMs)]))
  const isBehind = (one: Timeline<B>, other: Timeline<B>) =>
    replaced.get(other)?.has(one) && !replaced.get(one)?.has(other)
  const best = defined(
    all.findLast((one) => !all.some((other) => isBehind(one, other))) ?? all.at(-1),
    'there is a history',
  )
  const rivals = all.filter((each) => each !== best && !isBehind(each, best))
  const rival = rivals.at(-1)
  if (rival === undefined) return best
  const choices = [best, ...rivals].flatMap(({ backups }) => findEnds(backups))
  throw new AmbiguousBackups(findDoubt(best, rival, all, nowMs) ?? 'contradiction', choices)
}

/** Returns `history` and those that it has replaced. It inherits what their records, or its own sources, have settled. */
function listReplaced(history: Timeline, all: readonly Timeline[], nowMs: number): Set<Timeline> {
  const found = new Set([history])
  const undisputed = all.filter(
    (each) =>
      each.toMs < history.fromMs &&
      findRecords(each, history).length === 0 &&
      !haveContradictoryClocks(history, each, all, nowMs),
  )
  for (const later of found) {
    const judged = later === history ? all : isCopyOf(history, later) ? undisputed : []
    for (const each of all) {
      if (found.has(each)) continue
      if (judged.includes(each) ? findDoubt(later, each, all, nowMs) === undefined : supersedes(later, each))
        found.add(each)
    }
  }
  return found
}

/** Returns undefined if `later` has replaced `earlier`. */
function findDoubt(later: Timeline, earlier: Timeline, all: readonly Timeline[], nowMs: number): Doubt | undefined {
  // The records show that `earlier` has saved nothing new since `later` began, whatever the clocks say.
  if (supersedes(later, earlier)) return undefined
  if (earlier.toMs >= later.fromMs) return 'overlap'
  if (findRecords(earlier, later).length > 0) {
    if (!hasOutlivedCopy(later, earlier)) return 'contradiction'
  } else if (!isRelated(later, earlier) && !wasRestoredDespite(later, earlier, all)) return 'unrelated'
  if (haveContradictoryClocks(later, earlier, all, nowMs)) return 'clocks'
  return later.fromMs < later.toMs || wentBackInPlace(later, earlier) ? undefined : 'firstBackup'
}

/** False for a source that the copy has stopped, or that has had no write since, as at an abandoned site. */
function hasOutlivedCopy(source: Timeline, copy: Timeline): boolean {
  return (
    isCopyOf(copy, source) && findRecords(copy, source).every(({ revision }) => source.furthest.revision > revision)
  )
}

/** True if the records of `later` name the other history, or one of its sources. */
function isRelated(later: Timeline, earlier: Timeline): boolean {
  const sources = earlier.predecessors.filter(({ isSource }) => isSource).map(({ id }) => id)
  return later.predecessors.some(({ id }) => earlier.ids.has(id) || sources.includes(id))
}

/** A restore is an operator's word against the backups that existed then, unless it only continues a reinstallation after them. */
function wasRestoredDespite(later: Timeline, earlier: Timeline, all: readonly Timeline[]): boolean {
  const isReinstallation = (each: Timeline): boolean => isKind(each.origin, 'empty') && each.fromMs > earlier.fromMs
  if (all.some((each) => isCopyOf(later, each) && isReinstallation(each))) return false
  return isKind(later.origin, 'restored') && earlier.fromMs < (later.origin?.timeMs ?? 0)
}

/** True if `later` is a restore in place from one of the other's backups, all of which the operator could choose from. */
function wentBackInPlace({ predecessors: [source, stopped] }: Timeline, earlier: Timeline): boolean {
  if (source === undefined || stopped?.revision !== unbounded) return false
  const isInherited = earlier.predecessors.some(({ id }) => id === stopped.id)
  return !isInherited && earlier.ids.has(source.id) && earlier.toMs <= source.timeMs
}

/** An unreadable backup may be newer, or may hold the data that an empty reinstallation has lost. */
function couldDisplace({ fromMs, toMs, isCold }: UnreadableBackup, best: Timeline): boolean {
  const { first, furthest } = best
  if (toMs >= best.toMs || !hasHeldKeys(furthest)) return true
  if (fromMs >= first.fromMs) return false
  if (hasUnknownBeginning(first)) return isCold !== true && !hasRaisedRevision(first)
  return isKind(first.origin, 'empty') && predates(toMs, first.origin)
}

/**
 * Sorts the other backups from the view of the cluster that made `own`. That cluster has taken the place of the `replaced` ones,
 * and the `rivals` keep `chooseLatest` from choosing it.
 */
export function classifyOthers<B extends Backup>(
  own: B,
  backups: readonly B[],
  nowMs: number,
): { replaced: B[]; rivals: B[] } {
  const findOwn = (timelines: readonly Timeline<B>[]) =>
    defined(
      timelines.find((each) => each.backups.includes(own)),
      'the backup is in the target',
    )
  const forks = findOwn(buildTimelines(backups)).backups.filter((each) => !isOneSequence(own, each))
  const all = buildTimelines(backups.filter((each) => !forks.includes(each)))
  const history = findOwn(all)
  const behind = listReplaced(history, all, nowMs)
  const isReplaced = (each: Timeline): boolean =>
    !hasHeldKeys(each.furthest) || (behind.has(each) && !listReplaced(each, all, nowMs).has(history))
  const others = all.filter((each) => each !== history)
  return {
    replaced: others.flatMap((each) => (isReplaced(each) ? each.backups : [])),
    rivals: [...forks, ...others.flatMap((each) => (isReplaced(each) ? [] : each.backups))],
  }
}

/** What a cluster records about the target that it is restored from, so that a later choice can pass over these backups. */
export function listPredecessors(backups: readonly Backup[]): HistoryEnd[] {
  return backups.toSorted((a, b) => b.toMs - a.toMs).flatMap(toPredecessor)
}
