/**
 * Finds the transfers of a connection that make no progress while they block other work.
 *
 * A client may leave a response unread for as long as it likes, as in etcd. But the response holds memory from a
 * bounded pool, and perhaps a revision that a compaction wants to delete. Once something is waiting for those, the
 * client gets a limited time to continue.
 *
 * Time in which the connection waits for its turn does not count, because the rest of an upload or the window update
 * for a response may be among the unread input. A busy connection waits nearly all the time, so the server also probes
 * it with a PING. The acknowledgement follows every window update that the client had sent. The probe proves nothing
 * about an upload, whose data may still be queued in the client behind other streams.
 */
import { type Blocked, stallTimeoutsMs } from '../../api/calls/service.ts'
import type { Stream } from './stream.ts'

/** A byte count, and when it was first seen. */
interface Progress {
  readonly bytes: number
  readonly sinceMs: number
  /** How long the connection had waited for turns by then. */
  readonly pausedMs: number
}

export class StallMonitor {
  readonly #sendProbe: () => void
  #streams = new Map<Stream, Progress>()
  #connection: Progress | undefined
  /** The total of the completed waits for a turn. */
  #pausedMs = 0
  #pausedSinceMs: number | undefined
  #probeSentMs: number | undefined
  /** The server has read every window update that the client sent before this time. */
  #readUpToMs = Number.NEGATIVE_INFINITY

  /** @param sendProbe sends a PING, whose acknowledgement must be reported to `onProbeAcknowledged` */
  constructor(sendProbe: () => void) {
    this.#sendProbe = sendProbe
  }

  /** True while the connection waits for its turn. */
  get isPaused(): boolean {
    return this.#pausedSinceMs !== undefined
  }

  onPaused(nowMs: number): void {
    this.#pausedSinceMs ??= nowMs
  }

  onResumed(nowMs: number): void {
    this.#pausedMs = this.#totalPausedMs(nowMs)
    this.#pausedSinceMs = undefined
  }

  onProbeAcknowledged(): void {
    this.#readUpToMs = this.#probeSentMs ?? this.#readUpToMs
    this.#probeSentMs = undefined
  }

  /**
   * Call periodically. Returns for how long the connection has sent nothing although it has data to send.
   * @param sentBytes the cumulative bytes sent, or undefined if nothing is waiting to be sent
   */
  checkConnection(sentBytes: number | undefined, nowMs: number): number {
    this.#connection = sentBytes === undefined ? undefined : this.#update(this.#connection, sentBytes, nowMs)
    return nowMs - (this.#connection?.sinceMs ?? nowMs)
  }

  /**
   * Call after `checkConnection`. Returns the streams whose time is up.
   * @param isMemoryShort true if requests are waiting for the connection's memory
   */
  findStalled(streams: Iterable<Stream>, isMemoryShort: boolean, nowMs: number): [Stream, Blocked][] {
    const before = this.#streams
    const stalled: [Stream, Blocked][] = []
    this.#streams = new Map()
    for (const stream of streams) {
      const { isSending } = stream
      if (!isSending && !stream.isUploading) continue
      const progress = this.#update(before.get(stream), stream.transferredBytes, nowMs)
      this.#streams.set(stream, progress)
      // A stream with an open window is waiting for other streams, so it is stalled only if they are.
      const waitsForOthers = isSending && stream.sendWindow > 0
      const since = waitsForOthers ? this.#connection && later(progress, this.#connection) : progress
      const blocked = isMemoryShort ? 'requests' : stream.blocks
      if (since === undefined || blocked === undefined) continue
      const dueMs = since.sinceMs + stallTimeoutsMs[blocked]
      if (nowMs < dueMs) continue
      const pausedMs = this.#totalPausedMs(nowMs) - since.pausedMs
      if (nowMs >= dueMs + pausedMs || (isSending && this.#readUpToMs >= dueMs)) stalled.push([stream, blocked])
      else if (isSending) this.#probe(nowMs)
    }
    return stalled
  }

  #probe(nowMs: number): void {
    if (this.#probeSentMs !== undefined) return
    this.#probeSentMs = nowMs
    this.#sendProbe()
  }

  #totalPausedMs(nowMs: number): number {
    return this.#pausedMs + (nowMs - (this.#pausedSinceMs ?? nowMs))
  }

  #update(before: Progress | undefined, bytes: number, nowMs: number): Progress {
    return before?.bytes === bytes ? before : { bytes, sinceMs: nowMs, pausedMs: this.#totalPausedMs(nowMs) }
  }
}

function later(a: Progress, b: Progress): Progress {
  return a.sinceMs >= b.sinceMs ? a : b
}
