/**
 * Sends progress notifications before the Kubernetes API server asks for them.
 *
 * For a consistent read, the API server fetches the store's revision, and waits until the resource's watch has reached it.
 * If only other resources were written, that takes a progress notification, and the API server requests one at most every
 * 100 ms for each resource. A read that closely follows another would therefore wait for most of that period. So after a
 * progress request, a stream's watchers with `progress_notify` hear of each new revision until the client can ask again.
 *
 * All streams of a member share one rate limit, and take turns. A stream that waits for its turn then gets only the newest
 * revision. The limit falls while several streams wait, because a heavy write load then outdates most notifications before
 * a read needs them. The more resources are read under such a load, the closer their wait comes to the client's own period.
 *
 * Keelson's client requests progress by itself every few seconds, on each quiet watch. Such a request must not cause
 * notifications, which the application has not asked for, and which would use up the rate limit. The gRPC proxy relays the
 * API server's requests with the same client, so a request of that client counts if it closely follows another.
 *
 * Notifying a watcher when its resource's revision is read would need fewer messages. But it would depend on Kubernetes'
 * keys, and help only if the read and the watch are at the same member.
 */
import { TokenBucket } from '../../../base/token-bucket.ts'
import type { WatchStream } from '../../../state/mvcc/watch/watch-stream.ts'
import type { Timer, Timers } from './service.ts'

/** The API server's period, and a margin for its timer. */
export const earlyProgressMs = 110
/** Longer than the API server's period, and shorter than the pauses between the requests that Keelson's client or proxy makes by itself. */
const closeRequestMs = 500
export const notificationsPerSecond = 250
/** The limit is divided by the number of streams that wait, up to this many. */
export const slowdownMax = 4
/** One write can notify the readers of this many resources at once. */
export const notificationsAtOnce = 32

type Stream = Pick<WatchStream, 'reportNewRevision'>

export class EarlyProgress {
  readonly #timers: Timers
  readonly #bucket = new TokenBucket(notificationsAtOnce, notificationsPerSecond / 1000)
  readonly #untilMs = new WeakMap<Stream, number>()
  readonly #requestedMs = new WeakMap<Stream, number>()
  /** The streams that may have a revision to report, in the order of their turns. */
  readonly #due = new Set<Stream>()
  /** Set while the rate limit is exceeded. */
  #pause: Timer | undefined

  constructor(timers: Timers) {
    this.#timers = timers
  }

  onProgressRequest(stream: Stream, isFromKeelsonClient: boolean): void {
    const nowMs = this.#timers.nowMs()
    const pauseMs = nowMs - (this.#requestedMs.get(stream) ?? Number.NEGATIVE_INFINITY)
    this.#requestedMs.set(stream, nowMs)
    if (isFromKeelsonClient && pauseMs >= closeRequestMs) return
    this.#untilMs.set(stream, nowMs + earlyProgressMs)
    this.#enqueue(stream)
  }

  #enqueue(stream: Stream): void {
    this.#due.add(stream)
    if (this.#pause === undefined) this.#serve()
  }

  #serve(): void {
    this.#pause = undefined
    const nowMs = this.#timers.nowMs()
    for (const stream of this.#due) {
      const slowdown = Math.min(this.#due.size, slowdownMax)
      this.#due.delete(stream)
      if (nowMs > (this.#untilMs.get(stream) ?? 0)) continue
      const sent = stream.reportNewRevision?.(() => this.#enqueue(stream)) ?? 0
      const pauseMs = this.#bucket.spend(sent * slowdown, nowMs)
      if (pauseMs > 0) {
        this.#pause = this.#timers.after(pauseMs, () => this.#serve())
        return
      }
    }
  }
}
