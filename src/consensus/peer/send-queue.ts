/**
 * A FIFO queue of frames for one stream, bounded by count and by bytes. The caller drops frames that do not fit, and
 * Raft retransmits lost messages.
 */
import { assertQueue } from '../../base/bookkeeping.ts'

/**
 * A frame that is encoded only when it is about to be sent. Encoding is slow, and the frame may be dropped before then.
 */
export interface LargeFrame {
  readonly length: number
  encode(): Buffer
}

export class SendQueue {
  readonly #messagesMax: number
  readonly #bytesMax: number
  #frames: (Buffer | LargeFrame)[] = []
  /** The time at which each frame was queued. */
  #sinceMs: number[] = []
  #bytes = 0
  /** Size of a large frame that has been dequeued but is still being written. It counts against the bound. */
  writingBytes = 0

  constructor({ messagesMax, bytesMax }: { readonly messagesMax: number; readonly bytesMax: number }) {
    this.#messagesMax = messagesMax
    this.#bytesMax = bytesMax
  }

  get count(): number {
    return this.#frames.length
  }

  get bytes(): number {
    return this.#bytes + this.writingBytes
  }

  /**
   * Returns false if the queue is full. An empty queue accepts a frame of any size, because an oversized frame could
   * otherwise never be sent.
   */
  offer(frame: Buffer | LargeFrame, nowMs: number): boolean {
    const fits = this.#frames.length < this.#messagesMax && this.bytes + frame.length <= this.#bytesMax
    if (!fits && this.bytes > 0) return false
    this.#frames.push(frame)
    this.#sinceMs.push(nowMs)
    this.#bytes += frame.length
    return true
  }

  /** Removes and returns the oldest frames that fit in `bytesMax`, and at least one unless the queue is empty. */
  take(bytesMax: number): (Buffer | LargeFrame)[] {
    let count = 0
    let bytes = 0
    for (const frame of this.#frames) {
      if (count > 0 && bytes + frame.length > bytesMax) break
      bytes += frame.length
      count++
    }
    this.#bytes -= bytes
    assertQueue('peer frames', this.#frames.length - count, this.#bytes)
    return this.#removeFirst(count)
  }

  /** Drops the frames queued before `ms` and returns their number. */
  dropOlder(ms: number): number {
    let count = 0
    for (const sinceMs of this.#sinceMs) {
      if (sinceMs >= ms) break
      count++
    }
    for (const frame of this.#removeFirst(count)) this.#bytes -= frame.length
    assertQueue('peer frames', this.#frames.length, this.#bytes)
    return count
  }

  #removeFirst(count: number): (Buffer | LargeFrame)[] {
    if (count === this.#frames.length) {
      const all = this.#frames
      this.#frames = []
      this.#sinceMs = []
      return all
    }
    this.#sinceMs.splice(0, count)
    return this.#frames.splice(0, count)
  }
}
