/**
 * Keeps the position of a quiet watch current. Without events, the watch would resume from the revision of its last event,
 * which may have been compacted long ago. A member's own notifications are too rare: every ten minutes by default.
 */
import type { WatchResponse } from '../generated/etcdserverpb/watch.ts'

const tickMs = 2500
/** A lagging member ignores requests, and etcd's gRPC proxy logs an error for each, so the pauses grow up to five minutes. */
const firstPauseTicks = 2
const pauseTicksMax = 120
/** The watch id of the response to a progress request. */
const wholeStream = -1

export function isRequestedProgress({ watchId, events }: WatchResponse): boolean {
  return events.length === 0 && watchId === wholeStream
}

/** The progress requests of one watch stream. */
export class WatchProgress implements Disposable {
  readonly #send: () => void
  readonly #timer = setInterval(() => this.#tick(), tickMs).unref()
  #quietTicks = 0
  #pauseTicks = firstPauseTicks
  #isCallerWaiting = false
  #isHiding = false
  /** False while the caller processes a batch, because responses would then only pile up. */
  isReading = true

  constructor(send: () => void) {
    this.#send = send
  }

  /** Sends a request whose response the caller wants to see. */
  request(): void {
    this.#isCallerWaiting = true
    this.#isHiding = false
    this.#send()
  }

  /** Records a response. Returns false if it is a notification that the caller has not asked for. */
  receive(response: WatchResponse): boolean {
    this.#quietTicks = 0
    this.#pauseTicks = firstPauseTicks
    if (!isRequestedProgress(response)) return true
    this.#isCallerWaiting = false
    return !this.#isHiding
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer)
  }

  #tick(): void {
    if (!this.isReading || ++this.#quietTicks < this.#pauseTicks) return
    this.#quietTicks = 0
    this.#pauseTicks = Math.min(2 * this.#pauseTicks, pauseTicksMax)
    this.#isHiding = !this.#isCallerWaiting
    this.#send()
  }
}
