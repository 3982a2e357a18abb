/**
 * Decides how many bytes of writes may be between admission and apply.
 *
 * The log is applied in order, so a new write waits for everything in the window. A small window keeps that wait short,
 * but leaves a slow disk or a long link idle. The window therefore follows the measured delay, as in TCP Vegas: one
 * write per round trip is timed, and its latency is compared with the lowest latency seen. The difference is the time
 * that the write spent behind other writes.
 */

/** A smaller window costs throughput, because it makes the batches smaller. */
const bytesMin = 2 * 1024 * 1024
/** That cost is accepted while several clients write, and wait for each other longer than this. */
const sharedDelayMsMin = 100
const sharedBytesMin = 256 * 1024
/** How long a second writer counts after its last write. */
const sharedForMs = 10_000
/** The acceptable wait behind other writes, on a fast disk and a short link. */
const delayMsMin = 30
/**
 * The same as a multiple of the lowest latency. However small the window is, a write may wait for the sync or the round
 * trip that is in progress, so a target of 1 or less would shrink the window although the log is idle.
 */
const delayRoundTrips = 2
const growthFactor = 1.5
const shrinkFactor = 0.6
/** The lowest latency is measured again at this interval, because the leader or the network may have changed. */
const remeasureMs = 30_000

export class WriteWindow {
  readonly #bytesMax: () => number
  #bytes = 0
  #floorBytes = bytesMin
  #lastWriter: string | undefined
  /** True if the writer has changed since the last sample. */
  #hasNewWriter = false
  #sharedUntilMs = Number.NEGATIVE_INFINITY
  #lowestMs = Number.POSITIVE_INFINITY
  #measuredSinceMs = Number.NEGATIVE_INFINITY

  constructor(bytesMax: () => number) {
    this.#bytesMax = bytesMax
  }

  get bytes(): number {
    return Math.max(this.#bytes, this.#floorBytes)
  }

  onWrite(clientId: string): void {
    if (clientId === this.#lastWriter) return
    this.#hasNewWriter = this.#lastWriter !== undefined
    this.#lastWriter = clientId
  }

  /**
   * Adjusts the window to the latency of one write.
   * @param isLimiting true if other writes are waiting for the window
   */
  onSample(latencyMs: number, isLimiting: boolean, nowMs: number): void {
    if (this.#hasNewWriter) this.#sharedUntilMs = nowMs + sharedForMs
    this.#hasNewWriter = false
    const isContended = isLimiting && nowMs < this.#sharedUntilMs
    if (nowMs - this.#measuredSinceMs > remeasureMs) {
      // The window starts from its minimum, so that the next samples include as little waiting as possible.
      this.#bytes = 0
      if (isContended) this.#floorBytes = Math.min(bytesMin, sharedBytesMin)
      this.#lowestMs = latencyMs
      this.#measuredSinceMs = nowMs
      return
    }
    this.#lowestMs = Math.min(this.#lowestMs, latencyMs)
    const delayMs = latencyMs - this.#lowestMs
    const roundTripsMs = delayRoundTrips * this.#lowestMs
    if (delayMs > Math.max(delayMsMin, roundTripsMs)) this.#bytes *= shrinkFactor
    else if (isLimiting) this.#bytes = Math.min(this.bytes * growthFactor, this.#bytesMax())

    const factor = isContended ? Math.max(sharedDelayMsMin, roundTripsMs) / delayMs : growthFactor
    this.#floorBytes = Math.min(bytesMin, Math.max(sharedBytesMin, this.#floorBytes * Math.min(factor, growthFactor)))
  }
}
