/**
 * Finds the transfers of a connection that make no progress while they block other work.
 *
 * A client may leave a response unread for as long as it likes, as in etcd. But the response holds memory from a
 * bounded pool, and perhaps a revision that a compaction wants to delete. Once something is waiting for those, the
 * client gets a limited time to continue.
 */
import { type Blocked, stallTimeoutsMs } from '../../api/service.ts'
import type { Stream } from './stream.ts'

/** A byte count, and when it was first seen. */
interface Progress {
  readonly bytes: number
  readonly sinceMs: number
  /** The connection's total pause at that time. */
  readonly pausedMs: number
}

export class StallMonitor {
  #streams = new Map<Stream, Progress>()
  #connection: Progress | undefined
  #pausedMs = 0

  /** Reports time for which the server did not read the connection. Its uploads are not at fault for that time. */
  addPause(ms: number): void {
    this.#pausedMs += ms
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
   * @param isMemoryShort true if requests are waiting for the memory of queued responses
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
      const sinceMs =
        isSending && stream.sendWindow > 0
          ? Math.max(progress.sinceMs, this.#connection?.sinceMs ?? nowMs)
          : progress.sinceMs
      const blocked = isSending && isMemoryShort ? 'requests' : stream.blocks
      const stalledMs = nowMs - sinceMs - (isSending ? 0 : this.#pausedMs - progress.pausedMs)
      if (blocked !== undefined && stalledMs >= stallTimeoutsMs[blocked]) stalled.push([stream, blocked])
    }
    return stalled
  }

  #update(before: Progress | undefined, bytes: number, nowMs: number): Progress {
    return before?.bytes === bytes ? before : { bytes, sinceMs: nowMs, pausedMs: this.#pausedMs }
  }
}
