/**
 * Copies the revisions whose events do not fit into one log entry. The entry holds a description of the revision
 * instead (`state/mvcc/write/large-revision.ts`).
 *
 * Such a revision needs a protocol level, and the memory to receive and apply it. An operator can provide
 * both, so the copy waits for them and does not diverge.
 */
import { LargeRevision } from '../../../generated/keelson/replica.ts'
import type { Batch } from '../../../operations/follower/copy.ts'
import { HistoryMismatch } from '../../../operations/follower/errors.ts'
import type { Revision } from '../../../operations/follower/revision-stream.ts'
import { remotePollIntervalMs } from '../../../operations/follower/state-poller.ts'
import { ProtocolLevel } from '../../../state/cluster/protocol-level.ts'
import { levelNotRaised, ReplicaError } from '../errors.ts'
import type { LeaderContext } from '../leader-context.ts'

const MiB = 1024 * 1024
/** A larger entry would delay heartbeats. */
const entryBytesMax = 32 * MiB

export function isLargeRevision({ bytes }: Pick<Revision, 'bytes'>): boolean {
  return bytes > entryBytesMax
}

export class LargeRevisions {
  readonly #context: LeaderContext

  constructor(context: LeaderContext) {
    this.#context = context
  }

  /** Resolves once this member has the memory to apply the given events, which may be the start of a revision. */
  waitForMemory({ revision, events, bytes, valueBytes }: Revision, signal: AbortSignal): Promise<void> {
    const { memory } = this.#context.local.member.background
    const reason = `revision ${revision} changes at least ${events.length} keys, more than the leader has memory for: raise the memory limit of every member`
    return this.#waitUntil(
      async () => memory.hasRoomForRevision(events.length, bytes - valueBytes, valueBytes),
      reason,
      signal,
    )
  }

  /**
   * Returns the command for the revision after the copy's, once the cluster can apply it.
   * @throws HistoryMismatch if even the description is too large
   */
  async prepare(batch: Batch, signal: AbortSignal): Promise<LargeRevision> {
    const { local } = this.#context
    const { machine, maintenance, limits } = local.member
    const { events } = batch
    const revision = events[0]?.kv?.modRevision ?? 0
    await this.waitForMemory({ ...batch, revision }, signal)
    const description = await machine.store.describeRevision(events)
    // A proposal that timed out on an earlier connection may have been applied meanwhile.
    if (machine.store.state.indexRevision !== revision - 1)
      throw new ReplicaError(`revision ${revision} is not the next`)
    const bytesMax = Math.max(entryBytesMax, limits.maxRequestBytes)
    if (LargeRevision.size(description) > bytesMax) {
      throw new HistoryMismatch(
        `revision ${revision} has more than ${Math.floor(bytesMax / MiB)} MiB of keys and values that the copy lacks`,
      )
    }
    const reason = `revision ${revision} is larger than ${entryBytesMax / MiB} MiB, and ${levelNotRaised}`
    await this.#waitUntil(() => maintenance.raiseProtocolLevel(ProtocolLevel.LargeRevisions), reason, signal)
    return description
  }

  async #waitUntil(isReady: () => Promise<boolean>, reason: string, signal: AbortSignal): Promise<void> {
    const { local, progress, logger } = this.#context
    signal.throwIfAborted()
    if (await isReady()) return
    logger.warn('cannot copy a large revision yet; waiting', { reason })
    progress.blockedRevisions++
    try {
      do {
        progress.error = reason
        await local.sleep(remotePollIntervalMs, signal)
      } while (!(await isReady()))
    } finally {
      progress.blockedRevisions--
    }
  }
}
