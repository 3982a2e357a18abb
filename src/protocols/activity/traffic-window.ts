/** Counts one direction of a client's traffic over a sliding window, in one bucket per second. */
import type { Traffic } from '../../generated/keelson/clients.ts'
import { KeySample, sampledKeys } from './key-sample.ts'
import { firstKey } from './request-keys.ts'

export const windowSeconds = 10
/** The oldest bucket counts less as the newest one fills. */
const buckets = windowSeconds + 1

const requestsAt = 0
const bytesAt = buckets
const waitMsAt = 2 * buckets
const keysScannedAt = 3 * buckets

/** A point in time: a whole second, and the part of it that has passed. */
export interface WindowTime {
  readonly second: number
  readonly fraction: number
}

export class TrafficWindow {
  readonly #counts = new Float64Array(4 * buckets)
  readonly #sample = new KeySample()
  #second: number
  #bucket = 0
  #requestsUntilSample = 0

  constructor(second: number) {
    this.#second = second
  }

  addRequest(second: number, request: unknown, bytes: number, waitMs: number): void {
    this.addBytes(second, bytes)
    this.#add(requestsAt, 1)
    this.#add(waitMsAt, waitMs)
    if (--this.#requestsUntilSample < 0) this.#takeSample(request)
  }

  addBytes(second: number, bytes: number): void {
    if (second !== this.#second) this.#advance(second)
    this.#add(bytesAt, bytes)
  }

  addScan(second: number, keys: number): void {
    this.#advance(second)
    this.#add(keysScannedAt, keys)
  }

  totals({ second, fraction }: WindowTime): Omit<Traffic, 'prefixes'> {
    this.#advance(second)
    return {
      requests: Math.round(this.#sum(requestsAt, fraction)),
      bytes: Math.round(this.#sum(bytesAt, fraction)),
      waitMs: Math.round(this.#sum(waitMsAt, fraction)),
      keysScanned: Math.round(this.#sum(keysScannedAt, fraction)),
    }
  }

  /** The totals with their prefixes, which take far longer to compute. */
  describe(time: WindowTime): Traffic {
    const totals = this.totals(time)
    const prefixes = this.#sample
      .prefixes()
      .map(({ prefix, share }) => ({ prefix, requests: Math.round(share * totals.requests) }))
    return { ...totals, prefixes: prefixes.filter(({ requests }) => requests > 0) }
  }

  /** Random gaps keep a periodic workload from hiding a prefix. Their length makes the sample span several seconds. */
  #takeSample(request: unknown): void {
    this.#sample.add(firstKey(request))
    this.#requestsUntilSample = Math.floor((Math.random() * this.#sum(requestsAt, 0)) / sampledKeys)
  }

  #add(offset: number, amount: number): void {
    const at = offset + this.#bucket
    this.#counts[at] = (this.#counts[at] as number) + amount
  }

  #sum(offset: number, fraction: number): number {
    let sum = 0
    for (let bucket = 0; bucket < buckets; bucket++) sum += this.#counts[offset + bucket] as number
    return sum - fraction * (this.#counts[offset + ((this.#bucket + 1) % buckets)] as number)
  }

  #advance(second: number): void {
    const passed = Math.min(second - this.#second, buckets)
    if (passed === 0) return
    for (let i = 0; i < passed; i++) {
      this.#bucket = (this.#bucket + 1) % buckets
      for (let at = this.#bucket; at < this.#counts.length; at += buckets) this.#counts[at] = 0
    }
    if (passed === buckets) this.#sample.clear()
    // A gap that was chosen during a burst must not outlast it.
    this.#requestsUntilSample = Math.min(this.#requestsUntilSample, Math.floor(this.#sum(requestsAt, 0) / sampledKeys))
    this.#second = second
  }
}
