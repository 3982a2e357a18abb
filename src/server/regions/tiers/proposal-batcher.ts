import { assertQueue } from '../../../base/bookkeeping.ts'
import { type Entry, totalDataBytes } from '../../../consensus/raft/entry.ts'
import type { RawNode } from '../../../consensus/raft/raw-node.ts'
import { bounds, type TierPorts, type TierSettings } from './ports.ts'

/**
 * Batches a region's proposals. They exist only in the region leader's memory, which is safe because proposers resend
 * pending proposals and the state machine skips duplicates by proposal id.
 */
export class ProposalBatcher {
  bytes = 0
  readonly #settings: TierSettings
  readonly #ports: TierPorts
  readonly #waiting: Buffer[] = []
  /** The number of proposals at the head of the queue that must not take the fast path. */
  #classicCount = 0
  #sentMs = Number.NEGATIVE_INFINITY

  constructor(settings: TierSettings, ports: TierPorts) {
    this.#settings = settings
    this.#ports = ports
  }

  get count(): number {
    return this.#waiting.length
  }

  get isFull(): boolean {
    return this.bytes >= bounds.waitingBytes
  }

  add(entries: readonly Entry[], { fast }: { readonly fast: boolean }): void {
    if (this.isFull) return
    for (const { data } of entries) this.#waiting.push(data)
    if (!fast) this.#classicCount = this.count
    this.bytes += totalDataBytes(entries)
  }

  /**
   * Sends a batch when it is full or the batch interval has passed since the previous one, so a single write is not
   * delayed.
   */
  flush(global: RawNode): void {
    const { batchIntervalMs, batchEntriesMax, batchBytesMax } = this.#settings
    while (this.count > 0) {
      const nowMs = this.#ports.nowMs()
      const waitMs = this.#sentMs + batchIntervalMs - nowMs
      if (waitMs > 0 && this.count < batchEntriesMax && this.bytes < batchBytesMax) {
        this.#ports.wakeIn(waitMs)
        return
      }
      const { batch, bytes } = this.#nextBatch()
      const result = global.propose(batch, { classic: this.#classicCount > 0 })
      if (result.ok) this.#ports.onBatch(batch.length)
      else if (result.dropped !== 'noLeader') return
      this.#waiting.splice(0, batch.length)
      this.#classicCount = Math.max(0, this.#classicCount - batch.length)
      this.bytes -= bytes
      assertQueue('batched proposals', this.count, this.bytes)
      this.#sentMs = nowMs
    }
  }

  #nextBatch(): { batch: Buffer[]; bytes: number } {
    const { batchEntriesMax, batchBytesMax } = this.#settings
    const batch: Buffer[] = []
    let bytes = 0
    for (const data of this.#waiting) {
      if (batch.length === batchEntriesMax || (batch.length > 0 && bytes + data.length > batchBytesMax)) break
      batch.push(data)
      bytes += data.length
    }
    return { batch, bytes }
  }
}
