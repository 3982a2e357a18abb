/**
 * A sample of the keys behind one measure of a client's recent traffic: its requests, its bytes or its scanned keys.
 *
 * One list of 10 MB must show among thousands of small reads, and a small read must cost only a subtraction. The sample
 * therefore counts the measure down to a random point, and takes the request that passes it, as heap profilers do with
 * allocations. The gaps are exponentially distributed, so a periodic workload cannot hide a prefix. An entry's weight
 * is its amount divided by its chance to be taken, so the weights add up to an estimate of each key's total.
 */
import { crc32 } from 'node:zlib'
import { keyFromBytes, keyToBytes, prefixEnd } from '../../base/bytes.ts'
import type { KeyAccess } from './request-keys.ts'

export const sampledKeysMax = 64
/** How many requests are taken in one window, at a steady rate. */
const samplesPerWindow = 128
/** Longer keys are cut, which bounds the memory of a sample. */
const keyLengthMax = 128

export interface SampledKey {
  /** Undefined stands for a request without a key, such as a lease renewal. */
  readonly key: string | undefined
  /** Whether the request named this key alone, the keys with this prefix, or another range that starts here. */
  readonly kind: 'key' | 'prefix' | 'range'
  /** Set if the key was cut. It tells long keys apart. */
  readonly checksum: number | undefined
  readonly second: number
  weight: number
}

export class KeySample {
  /** The oldest is first. */
  readonly #entries: SampledKey[] = []
  #meanGap = 0
  #untilNext = 0

  get entries(): readonly Readonly<SampledKey>[] {
    return this.#entries
  }

  /** Counts a request's amount. If the result is true, call `add` and then `pace`. */
  isDue(amount: number): boolean {
    this.#untilNext -= amount
    return this.#untilNext < 0
  }

  add(access: KeyAccess | undefined, amount: number, second: number): void {
    const chance = -Math.expm1(-amount / this.#meanGap)
    this.#entries.push(createEntry(access, second, amount / chance))
    if (this.#entries.length > sampledKeysMax) this.#mergeLightest()
  }

  /** Draws the next gap, from the measure's total in the window. That is allowed at any time, because the gaps have no memory. */
  pace(total: number): void {
    this.#meanGap = total / samplesPerWindow
    this.#untilNext = -this.#meanGap * Math.log(1 - Math.random())
  }

  dropBefore(second: number): void {
    while ((this.#entries[0]?.second ?? second) < second) this.#entries.shift()
  }

  /** One of the two lightest entries takes the weight of both. The choice is by weight, so no key's expected total changes. */
  #mergeLightest(): void {
    const first = this.#findLightest(undefined)
    const second = this.#findLightest(first)
    const weight = first.weight + second.weight
    const [kept, dropped] = Math.random() * weight < first.weight ? [first, second] : [second, first]
    kept.weight = weight
    this.#entries.splice(this.#entries.indexOf(dropped), 1)
  }

  #findLightest(except: SampledKey | undefined): SampledKey {
    return this.#entries.reduce((lightest, entry) =>
      lightest === except || (entry !== except && entry.weight < lightest.weight) ? entry : lightest,
    )
  }
}

function createEntry(access: KeyAccess | undefined, second: number, weight: number): SampledKey {
  if (access === undefined) return { key: undefined, kind: 'key', checksum: undefined, second, weight }
  const { key, kind } = classify(access)
  if (key.length <= keyLengthMax) return { key, kind, checksum: undefined, second, weight }
  const bytes = keyToBytes(key)
  // A slice of the string would keep the whole key in memory.
  const start = keyFromBytes(bytes.subarray(0, keyLengthMax))
  return { key: start, kind: kind === 'key' ? kind : 'range', checksum: crc32(bytes), second, weight }
}

/** A later page of a list starts after the prefix, but still has the prefix's end. */
function classify({ key, rangeEnd = '' }: KeyAccess): { key: string; kind: SampledKey['kind'] } {
  if (rangeEnd === '') return { key, kind: 'key' }
  const prefix = key.slice(0, rangeEnd.length)
  if (prefixEnd(prefix) !== rangeEnd) return { key, kind: 'range' }
  return { key: keyFromBytes(keyToBytes(prefix)), kind: 'prefix' }
}
