/**
 * A size-bounded cache of current values, with CLOCK eviction.
 *
 * Each value is stored in its key's slot, and slots with a value form a queue. When the cache is over its limit, the
 * slot at the front loses its value unless it was read since the last pass. An unflushed value may be evicted too,
 * because it can still be read from its buffered row. Each insert does a small amount of eviction work, so no put pays
 * for a long eviction.
 */
import { type KeySlots, pageOffset, queuedFlag, readColumn, usedFlag } from './key-slots.ts'

/** The approximate overhead per cached Buffer. */
const valueOverheadBytes = 160

/** Slots inspected per insert. Evicting two per insert would be enough, but some slots are skipped. */
const stepsPerValue = 8

export class ValueCache {
  readonly #slots: KeySlots
  readonly #limitBytes: number
  readonly #countMax: number
  /** The number of cached values. */
  count = 0
  #queue: number[] = []
  #head = 0
  #bytes = 0

  /** @param countMax bounds heap usage, since every value is a Buffer object however small it is */
  constructor(slots: KeySlots, limitBytes: number, countMax = Number.POSITIVE_INFINITY) {
    this.#countMax = countMax
    this.#slots = slots
    this.#limitBytes = limitBytes
  }

  /** Cached bytes, including overhead. */
  get bytes(): number {
    return this.#bytes
  }

  get(slot: number): Buffer | undefined {
    const page = this.#slots.page(slot)
    const at = pageOffset(slot)
    const value = page.values[at]
    if (value !== undefined) page.flags[at] = readColumn(page.flags, at) | usedFlag
    return value
  }

  /** Like `get`, but does not mark the value as recently used. */
  peek(slot: number): Buffer | undefined {
    return this.#slots.page(slot).values[pageOffset(slot)]
  }

  /** Caches a key's newest value. */
  set(slot: number, value: Buffer): void {
    const page = this.#slots.page(slot)
    const at = pageOffset(slot)
    const before = page.values[at]
    if (before === undefined) this.count++
    else this.#bytes -= before.length + valueOverheadBytes
    page.values[at] = value
    this.#bytes += value.length + valueOverheadBytes
    const flags = readColumn(page.flags, at)
    if ((flags & queuedFlag) === 0) {
      page.flags[at] = flags | queuedFlag
      this.#queue.push(slot)
    }
    if (this.#isOverLimit) this.#evict()
  }

  /** Evicts a slot's value. Must be called before the value is cleared in any other way. */
  delete(slot: number): void {
    const page = this.#slots.page(slot)
    const at = pageOffset(slot)
    const value = page.values[at]
    if (value === undefined) return
    this.#bytes -= value.length + valueOverheadBytes
    this.count--
    page.values[at] = undefined
  }

  get #isOverLimit(): boolean {
    return this.#bytes > this.#limitBytes || this.count > this.#countMax
  }

  #evict(): void {
    for (let steps = 0; steps < stepsPerValue && this.#isOverLimit; steps++) {
      const slot = this.#queue[this.#head]
      if (slot === undefined) return
      this.#head++
      const page = this.#slots.page(slot)
      const at = pageOffset(slot)
      const flags = readColumn(page.flags, at)
      const value = page.values[at]
      if (value !== undefined && (flags & usedFlag) !== 0) {
        page.flags[at] = flags & ~usedFlag
        this.#queue.push(slot)
        continue
      }
      page.flags[at] = 0
      if (value === undefined) continue
      page.values[at] = undefined
      this.count--
      this.#bytes -= value.length + valueOverheadBytes
    }
    if (this.#head < 4096 || this.#head * 2 < this.#queue.length) return
    this.#queue = this.#queue.slice(this.#head)
    this.#head = 0
  }
}
