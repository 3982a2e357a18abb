/**
 * Finds evidence that the times of two histories cannot be compared. A wrong clock can hide an overlap, so that a running copy
 * looks like the successor of its source.
 */
import { unbounded } from '../../state/cluster/origin.ts'
import { findRecords, hasHeldKeys, isOneSequence, type Timeline } from './timelines.ts'

/** Allows for the duration of an upload or a restore, and for a member that lags. */
const toleranceMs = 30 * 60_000
/** Delayed replication also hides a snapshot from a restore, so that doubt ends once the restored cluster leads by this much. */
const decisiveLeadMs = 7 * 86_400_000

function isWellAfter(oneMs: number, otherMs: number): boolean {
  return oneMs > otherMs + toleranceMs
}

export function haveContradictoryClocks(
  later: Timeline,
  earlier: Timeline,
  all: readonly Timeline[],
  nowMs: number,
): boolean {
  return (
    isWellAfter(later.toMs, nowMs) || [later, earlier].some(runsBackwards) || hasMissedSnapshot(later, earlier, all)
  )
}

/** True if a history ends before it began, begins before a time in its record, or has a later state with an earlier time. */
function runsBackwards({ origin, backups, furthest, toMs }: Timeline): boolean {
  const recorded = origin === undefined ? [] : [origin, ...origin.predecessors]
  const beganMs = Math.min(origin?.timeMs ?? toMs, toMs)
  if (recorded.some(({ timeMs }) => timeMs !== unbounded && isWellAfter(timeMs, beganMs))) return true
  return backups.some(
    (each) => isWellAfter(each.toMs, furthest.toMs) && hasHeldKeys(each) && isOneSequence(furthest, each),
  )
}

/** True if the restore of `copy` has listed this target, but not a snapshot of `other` that is dated before that restore. */
function hasMissedSnapshot(copy: Timeline, other: Timeline, all: readonly Timeline[]): boolean {
  if (copy.toMs - other.toMs > decisiveLeadMs) return false
  // Only a listing records a start, and the records of the direct source cannot be inherited.
  const source = copy.predecessors.find(({ id, start }) => start !== '' && id === copy.predecessors[0]?.id)
  if (source === undefined || !all.some(({ ids }) => ids.has(source.id))) return false
  const listed = findRecords(copy, other).filter(({ id, start }) => start !== '' || id !== source.id)
  const listedMs = Math.max(0, ...listed.map(({ timeMs }) => timeMs))
  return other.backups.some(
    ({ chain, toMs }) => chain === undefined && toMs > listedMs && isWellAfter(copy.origin?.timeMs ?? 0, toMs),
  )
}
