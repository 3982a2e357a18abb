/**
 * Chooses the revision at which a cluster continues after it may have lost writes.
 *
 * A recovery must start above every revision that a client has seen. Its data shows how far the old cluster had come, but not that
 * an earlier recovery has served clients since. Only the clock orders two recoveries, so each also starts above a *floor*, which
 * grows faster than any cluster writes.
 */

/** Added to the revision when a cluster may have lost writes. It is more than any cluster writes between two backups. */
export const defaultRevisionBump = 1_000_000_000

const floorEpochMs = Date.UTC(2026, 0, 1)
const floorRevisionsPerMs = 100
/**
 * Reached in 2054. It leaves room below 10^14, from which Lua prints a number with an exponent, also if a clock is far ahead.
 */
const floorMax = 9e13

/**
 * Returns the first revision of a recovery. It is at least `minRevision`, and at least the floor.
 *
 * `minRevision` can exceed the floor: if the data comes from a recovery of the last three hours, or if a clock is or was wrong. Two
 * recoveries from that data would then start at the same revision. The result therefore always has the last nine digits of the
 * clock's count, which keep growing:
 *
 *   clock's count   minRevision     result
 *   7,000,000,500   1,000,000,020   7,000,000,500
 *   7,000,000,800   8,000,000,510   8,000,000,800
 *   7,000,000,900   8,000,000,510   8,000,000,900
 */
export function chooseRecoveryRevision(minRevision: number, wallMs: number): number {
  const count = (Math.floor(wallMs) - floorEpochMs) * floorRevisionsPerMs
  const lowest = Math.max(minRevision, Math.min(count, floorMax))
  return count + Math.ceil((lowest - count) / defaultRevisionBump) * defaultRevisionBump
}

/** Returns how many revisions a recovery skips if its data ends at `revision`. */
export function countRecoverySkip(revision: number, wallMs: number): number {
  return chooseRecoveryRevision(revision + defaultRevisionBump, wallMs) - revision
}
