/**
 * Compares the source's HashKV with the hash that a copy expects. The cluster ID, the revision and the last change are
 * not enough: a cluster that was restored from a backup keeps its ID, reuses revision numbers, and may repeat a write
 * such as a heartbeat.
 */
import { openEnd } from '../../base/bytes.ts'
import { type Clock, sleep } from '../../platform/io/clock.ts'
import { hasReason } from '../../rules/errors.ts'
import { HistoryMismatch } from './errors.ts'
import type { RemoteMember, RevisionHash } from './remote-member.ts'

const confirmAfterMs = 300

export interface HashCheck {
  readonly revision: number
  /** Returns the copy's hash at `revision` under the source's compaction, or undefined if the copy cannot tell. */
  readonly expect: (compactRevision: number) => Promise<number | undefined>
  readonly clock: Clock
  readonly signal: AbortSignal
}

/**
 * Returns the source's hash if it is the expected one, or undefined if a compaction prevents the comparison.
 * @throws HistoryMismatch
 */
export async function checkHash(source: RemoteMember, check: HashCheck): Promise<RevisionHash | undefined> {
  const { revision, expect, clock, signal } = check
  // A mismatch stops copying permanently, so it is reported only when it is seen a second time.
  for (let isConfirming = false; ; isConfirming = true) {
    const found = await source.readHash(revision)
    const expected = found && (await expect(found.compactRevision))
    if (found === undefined || expected === undefined) return undefined
    if (found.hash === expected) return found
    if (found.compactRevision > 0 && !(await hasKeys(source, revision))) return undefined
    if (isConfirming) {
      throw new HistoryMismatch(
        `${source.endpoint} has another history, as after a restore from a backup: its HashKV at revision ${revision} is ${found.hash} instead of ${expected}`,
      )
    }
    await sleep(clock, confirmAfterMs, signal)
    signal.throwIfAborted()
  }
}

/**
 * Hashes cannot be compared if the source has compacted less than the copy, but that in itself proves another history.
 * @param compactRevision the copy's
 * @throws HistoryMismatch
 */
export async function checkCompaction(source: RemoteMember, compactRevision: number): Promise<void> {
  // The read is linearizable, so the member has then applied everything that was copied.
  await source.readRevision()
  if (compactRevision > 1 && (await source.readCompactRevision(compactRevision - 1)) < compactRevision) {
    throw new HistoryMismatch(
      `${source.endpoint} has lost its compaction to revision ${compactRevision}, as after a restore from a backup`,
    )
  }
}

/** Without any key, etcd's hash depends on how far its compaction has progressed. */
async function hasKeys(source: RemoteMember, revision: number): Promise<boolean> {
  try {
    return (await source.range({ key: '\0', rangeEnd: openEnd, revision, countOnly: true })).count > 0
  } catch (error) {
    if (hasReason(error, 'Compacted')) return false
    throw error
  }
}
