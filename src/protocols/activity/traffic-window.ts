/** Counts one direction of a client's traffic over a sliding window, in one bucket per second. */
import type { Traffic } from '../../generated/keelson/clients.ts'
import { findHotKey, findPrefixes, type KeyShare, type Measure } from './heavy-keys.ts'
import { KeySample } from './key-sample.ts'
import { pickKey } from './request-keys.ts'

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

export type TrafficTotals = Omit<Traffic, 'prefixes' | 'hotKey'>

interface Sampled {
  readonly measure: Measure
  /** The offset of the measure's buckets. */
  readonly at: number
  readonly sample: KeySample
}

export class TrafficWindow {
  readonly #counts = new Float64Array(4 * buckets)
  readonly #requests: Sampled = { measure: 'requests', at: requestsAt, sample: new KeySample() }
  readonly #bytes: Sampled = { measure: 'bytes', at: bytesAt, sample: new KeySample() }
  readonly #keysScanned: Sampled = { measure: 'keysScanned', at: keysScannedAt, sample: new KeySample() }
  readonly #sampled = [this.#requests, this.#bytes, this.#keysScanned]
  #second: number
  #bucket = 0

  constructor(second: number) {
    this.#second = second
  }

  /** @param request undefined if it accesses no keys */
  addRequest(second: number, request: unknown, bytes: number, waitMs: number): void {
    this.addBytes(second, request, bytes)
    this.#add(requestsAt, 1)
    this.#add(waitMsAt, waitMs)
    if (this.#requests.sample.isDue(1)) this.#takeSample(this.#requests, request, 1)
  }

  /** @param source the request or the watch response that names the keys */
  addBytes(second: number, source: unknown, bytes: number): void {
    if (second !== this.#second) this.#advance(second)
    this.#add(bytesAt, bytes)
    if (this.#bytes.sample.isDue(bytes)) this.#takeSample(this.#bytes, source, bytes)
  }

  addScan(second: number, request: unknown, keys: number): void {
    this.#advance(second)
    this.#add(keysScannedAt, keys)
    if (this.#keysScanned.sample.isDue(keys)) this.#takeSample(this.#keysScanned, request, keys)
  }

  totals({ second, fraction }: WindowTime): TrafficTotals {
    this.#advance(second)
    return {
      requests: Math.round(this.#sum(requestsAt, fraction)),
      bytes: Math.round(this.#sum(bytesAt, fraction)),
      waitMs: Math.round(this.#sum(waitMsAt, fraction)),
      keysScanned: Math.round(this.#sum(keysScannedAt, fraction)),
    }
  }

  /** The totals with their prefixes and their hot key, which take far longer to compute. */
  describe(time: WindowTime): Traffic {
    const totals = this.totals(time)
    const keys = this.#sampled.flatMap((sampled) => listShares(sampled, time))
    return { ...totals, prefixes: findPrefixes(keys, totals), hotKey: findHotKey(keys, totals) }
  }

  #takeSample({ measure, at, sample }: Sampled, request: unknown, amount: number): void {
    sample.add(pickKey(request, measure, amount), amount, this.#second)
    sample.pace(this.#sum(at, 0))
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
    for (const { sample, at } of this.#sampled) {
      sample.dropBefore(second - windowSeconds)
      // A gap that was chosen during a burst must not outlast it.
      sample.pace(this.#sum(at, 0))
    }
    this.#second = second
  }
}

function listShares({ measure, sample: { entries } }: Sampled, time: WindowTime): KeyShare[] {
  const fade = (second: number): number => (second === time.second - windowSeconds ? 1 - time.fraction : 1)
  const total = entries.reduce((sum, { weight, second }) => sum + weight * fade(second), 0)
  return entries.flatMap(({ key, kind, checksum, weight, second }) =>
    key === undefined ? [] : { key, kind, checksum, measure, share: (weight * fade(second)) / total },
  )
}
