/** A seeded random generator: sfc32 from PractRand, 32 bits at a time. */
import { assert } from '../../src/base/assert.ts'

export class Random {
  #a: number
  #b: number
  #c = 0
  #counter = 1

  constructor(seed: number) {
    assert(Number.isSafeInteger(seed) && seed >= 0, 'a seed is a whole number', seed)
    this.#a = seed | 0
    this.#b = Math.floor(seed / 2 ** 32) | 0
    // Similar seeds produce unrelated numbers only after a few rounds.
    for (let i = 0; i < 12; i++) this.#bits()
  }

  /** Returns an integer in [0, n). `n` is at most 2^32. */
  below(n: number): number {
    return Math.floor((this.#bits() / 2 ** 32) * n)
  }

  /** Returns an integer in [low, high]. */
  between(low: number, high: number): number {
    return low + this.below(high - low + 1)
  }

  /** Returns true with probability `share`. A share of 0 consumes no random number. */
  chance(share: number): boolean {
    return share > 0 && this.#bits() < share * 2 ** 32
  }

  pick<T>(list: readonly T[]): T {
    assert(list.length > 0, 'something to pick from')
    return list[this.below(list.length)] as T
  }

  #bits(): number {
    const sum = (this.#a + this.#b + this.#counter++) | 0
    this.#a = this.#b ^ (this.#b >>> 9)
    this.#b = (this.#c + (this.#c << 3)) | 0
    this.#c = ((this.#c << 21) | (this.#c >>> 11)) + sum
    return sum >>> 0
  }
}
