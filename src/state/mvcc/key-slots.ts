/**
 * Columnar storage for the per-key fields of the index.
 *
 * Each key owns a slot, a small integer that indexes into paged typed arrays. A million keys are therefore only a few
 * hundred objects for the garbage collector, and growth never copies.
 *
 * Bytes per key, excluding the key string (48 for 32 characters): key pointer 8, main 8, create 8, version 8, row size
 * 4, value pointer 8, flags 1. The sub revision (4), lease (8) and history pointer (8) are allocated only in pages
 * where some key needs them. The tree adds about 12 bytes and the hash table 11 to 21.
 */
import { defined } from '../../base/assert.ts'
import { type History, historyHeapBytes, historyOffHeapBytes, toLongHistoryIfNeeded } from './key-history.ts'

const pageBits = 12
export const pageSlots = 1 << pageBits
const pageMask = pageSlots - 1

/** Heap bytes per key, excluding its characters: the string header and three pointers. */
const keyHeapBytes = 44
/** Off-heap bytes per key: the columns and its share of the tree and the hash table. */
const keyOffHeapBytes = 68
/** Heap bytes per key during a bulk delete: the row, the undo record, the watch event and the new history. */
export const deletedKeyHeapBytes = 560

/** Bits of `SlotPage.flags`, owned by the value cache. */
export const queuedFlag = 1
export const usedFlag = 2

class SlotPage {
  readonly keys: string[] = new Array<string>(pageSlots).fill('')
  /** The newest value, if cached. */
  readonly values: (Buffer | undefined)[] = new Array<Buffer | undefined>(pageSlots).fill(undefined)
  readonly mains = new Float64Array(pageSlots)
  readonly creates = new Float64Array(pageSlots)
  /** 0 if the newest revision is a tombstone. */
  readonly versions = new Float64Array(pageSlots)
  /** The size of the newest revision's row in the storage engine. */
  readonly rowBytes = new Uint32Array(pageSlots)
  readonly flags = new Uint8Array(pageSlots)
  /** Allocated on the first non-zero value, as are `leases` and `histories`. */
  subs: Uint32Array | undefined = undefined
  leases: BigInt64Array | undefined = undefined
  histories: (History | undefined)[] | undefined = undefined
}

export class KeySlots {
  readonly #pages: SlotPage[] = []
  readonly #free: number[] = []
  #used = 0
  /** Estimated memory of the keys and their histories. */
  readonly footprint = { heapBytes: 0, offHeapBytes: 0 }

  /**
   * Allocates a slot for `key`. Value, lease and history are cleared. Other fields may be left over from the slot's
   * previous key.
   */
  allocate(key: string): number {
    const slot = this.#free.pop() ?? this.#used++
    if (slot >>> pageBits === this.#pages.length) this.#pages.push(new SlotPage())
    this.page(slot).keys[slot & pageMask] = key
    this.#countKey(key, 1)
    return slot
  }

  release(slot: number): void {
    const page = this.page(slot)
    const at = slot & pageMask
    this.#countKey(this.keyOf(slot), -1)
    this.setHistory(slot, undefined)
    page.keys[at] = ''
    page.values[at] = undefined
    page.mains[at] = page.creates[at] = page.versions[at] = page.rowBytes[at] = 0
    if (page.subs !== undefined) page.subs[at] = 0
    if (page.leases !== undefined) page.leases[at] = 0n
    this.#free.push(slot)
  }

  /** The number of slots ever allocated, which is the upper bound for a full scan. */
  get highWaterMark(): number {
    return this.#used
  }

  /** The number of slots currently in use. */
  get allocatedCount(): number {
    return this.#used - this.#free.length
  }

  page(slot: number): SlotPage {
    return this.#pages[slot >>> pageBits] as SlotPage
  }

  keyOf(slot: number): string {
    return (this.#pages[slot >>> pageBits] as SlotPage).keys[slot & pageMask] as string
  }

  subRevisionOf(slot: number): number {
    const subs = this.page(slot).subs
    return subs === undefined ? 0 : (subs[slot & pageMask] as number)
  }

  setSub(slot: number, sub: number): void {
    const page = this.page(slot)
    if (page.subs === undefined) {
      if (sub === 0) return
      page.subs = new Uint32Array(pageSlots)
    }
    page.subs[slot & pageMask] = sub
  }

  leaseOf(slot: number): bigint {
    const leases = this.page(slot).leases
    return leases === undefined ? 0n : (leases[slot & pageMask] as bigint)
  }

  setLease(slot: number, lease: bigint): void {
    const page = this.page(slot)
    if (page.leases === undefined) {
      if (lease === 0n) return
      page.leases = new BigInt64Array(pageSlots)
    }
    page.leases[slot & pageMask] = lease
  }

  historyOf(slot: number): History | undefined {
    return this.page(slot).histories?.[slot & pageMask]
  }

  setHistory(slot: number, history: History | undefined): void {
    const page = this.page(slot)
    if (page.histories === undefined) {
      if (history === undefined) return
      page.histories = new Array<History | undefined>(pageSlots).fill(undefined)
    }
    this.#countHistory(page.histories[slot & pageMask], -1)
    this.#countHistory(history, 1)
    page.histories[slot & pageMask] = history
  }

  /** Appends one revision to the history of a key. */
  pushHistory(slot: number, main: number, sub: number, create: number, version: number, rowBytes: number): void {
    const history = this.historyOf(slot)
    if (history === undefined) {
      this.setHistory(slot, [main, sub, create, version, rowBytes])
      return
    }
    this.#countHistory(history, -1)
    history.push(main, sub, create, version, rowBytes)
    this.#countHistory(history, 1)
    const long = toLongHistoryIfNeeded(history)
    if (long !== undefined) this.setHistory(slot, long)
  }

  /** Removes the last number of a key's history and returns it. */
  popHistory(slot: number): number {
    const history = defined(this.historyOf(slot), 'the key has a history', slot)
    this.#countHistory(history, -1)
    const last = defined(history.pop(), 'a history consists of complete records')
    this.#countHistory(history, 1)
    if (history.length === 0) this.setHistory(slot, undefined)
    return last
  }

  #countKey(key: string, sign: 1 | -1): void {
    this.footprint.heapBytes += sign * (keyHeapBytes + key.length)
    this.footprint.offHeapBytes += sign * keyOffHeapBytes
  }

  #countHistory(history: History | undefined, sign: 1 | -1): void {
    this.footprint.heapBytes += sign * historyHeapBytes(history)
    this.footprint.offHeapBytes += sign * historyOffHeapBytes(history)
  }
}

/** The offset of a slot within its page. */
export function pageOffset(slot: number): number {
  return slot & pageMask
}

/** Reads a column at an offset within its page. */
export function readColumn(column: Float64Array | Uint32Array | Uint8Array, at: number): number {
  return defined(column[at], 'the offset is within the page', at)
}
