/** Compares two states of clusters: whether they have one origin, and whether a rollback or a clone has split their log. */
import type { MemberStart } from '../../generated/keelson/origin.ts'
import { isKind, lacksStart } from '../../state/cluster/origin.ts'
import type { Writer } from './records.ts'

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
export function haveForked(one: LogPosition, other: LogPosition): boolean {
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

/** True if a running cluster has the owner's origin, but not all of its log. The cluster's record must be current. */
export function isForkOf(cluster: LogPosition, owner: LogPosition): boolean {
  const start = findLastStart(owner)
  if (cluster.origin === undefined || start === undefined || compareOrigins(cluster, owner) !== 'same') return false
  return lacksStart(cluster.origin, start) || haveForked(cluster, owner)
}

/** True if `later` lists the last start that `earlier` has recorded. */
export function knowsLastStart(later: LogPosition, earlier: LogPosition): boolean {
  const start = earlier.origin?.starts.at(-1)
  return later.origin !== undefined && start !== undefined && !lacksStart(later.origin, start)
}
