/**
 * Allocates slots, and stores the per-key fields of the index in typed arrays, outside V8's heap.
 *
 * Bytes per key, excluding its characters: main 8, create 8, version 8, row size 4, and 6 to locate the key. The sub
 * revision (4), the lease (8) and the location of the history (10) and of the cached value (6) are allocated only in
 * pages where some key needs them. The tree adds about 12 bytes and the hash table 11 to 21.
 */
import { assert } from '../../../base/assert.ts'
import { KeyHistories } from './key-history.ts'
import { type KeyBytes, KeyStore } from './key-store.ts'
import { pageNumber, pageOffset, pageSlots } from './slot-page.ts'

/** Off-heap bytes per key, excluding its characters: the columns and its share of the tree and the hash table. */
const keyOffHeapBytes = 80
/** Heap bytes per key: its share of the objects of pages and leaves. */
const keyHeapBytes = 2

class SlotPage {
  /** 0 in a free slot. */
  readonly mains = new Float64Array(pageSlots)
  readonly creates = new Float64Array(pageSlots)
  /** 0 if the newest revision is a tombstone. */
  readonly versions = new Float64Array(pageSlots)
  /** The size of the newest revision's row in the storage engine. */
  readonly rowBytes = new Uint32Array(pageSlots)
  /** Allocated on the first non-zero value, like `leases`. */
  subs: Uint32Array | undefined = undefined
  leases: BigInt64Array | undefined = undefined
}

/** The fields of up to a page of keys, with one element per key. An absent column is all zeros. */
export interface SlotColumns {
  readonly mains: ArrayLike<number>
  readonly creates: ArrayLike<number>
  readonly versions: ArrayLike<number>
  readonly rowBytes: ArrayLike<number>
  readonly subs: ArrayLike<number> | undefined
  readonly leases: BigInt64Array | undefined
  readonly keyLengths: ArrayLike<number>
  /** The keys, one after the other. */
  readonly keyBytes: Buffer
}

export class KeySlots {
  readonly keys = new KeyStore()
  readonly histories = new KeyHistories()
  readonly #pages: SlotPage[] = []
  /** The most recently freed slot, or -1. The `creates` column of each free slot holds the one freed before it. */
  #lastFreed = -1
  #used = 0
  #allocated = 0

  /** Estimated memory of the keys and their histories. */
  get footprint(): { readonly heapBytes: number; readonly offHeapBytes: number } {
    const { keys, histories } = this
    return {
      heapBytes: this.#allocated * keyHeapBytes + keys.heapBytes + histories.heapBytes,
      offHeapBytes: this.#allocated * keyOffHeapBytes + keys.offHeapBytes + histories.offHeapBytes,
    }
  }

  /** A key's share of the footprint, without its history. */
  memoryOfKey(slot: number): KeySlots['footprint'] {
    const { heapBytes, offHeapBytes } = this.keys.memoryOf(slot)
    return { heapBytes: keyHeapBytes + heapBytes, offHeapBytes: keyOffHeapBytes + offHeapBytes }
  }

  /** Allocates a slot for `key`. The caller sets `creates`, and all other fields are zero. */
  allocate(key: string | KeyBytes): number {
    let slot = this.#lastFreed
    if (slot >= 0) this.#lastFreed = this.page(slot).creates[pageOffset(slot)] as number
    else slot = this.#used++
    if (pageNumber(slot) === this.#pages.length) this.#pages.push(new SlotPage())
    if (typeof key === 'string') this.keys.add(slot, key)
    else this.keys.addBytes(slot, key)
    this.#allocated++
    return slot
  }

  /** Allocates the next page, and copies the columns into it. Returns its first slot. */
  addPage(columns: SlotColumns): number {
    const first = this.#used
    assert(first === this.#pages.length * pageSlots, 'the pages before a restored page are full', first)
    const page = new SlotPage()
    page.mains.set(columns.mains)
    page.creates.set(columns.creates)
    page.versions.set(columns.versions)
    page.rowBytes.set(columns.rowBytes)
    if (columns.subs !== undefined) {
      page.subs = new Uint32Array(pageSlots)
      page.subs.set(columns.subs)
    }
    if (columns.leases !== undefined) {
      page.leases = new BigInt64Array(pageSlots)
      page.leases.set(columns.leases)
    }
    this.#pages.push(page)
    this.keys.restorePage(columns.keyLengths, columns.keyBytes)
    this.#used += columns.mains.length
    this.#allocated += columns.mains.length
    return first
  }

  /** Returns the first slot in [from, end) that has a history or a tombstone, or `end`. */
  findCompactable(from: number, end: number): number {
    for (let slot = from; slot < end;) {
      const { mains, versions } = this.page(slot)
      const historyLengths = this.histories.lengthsInPage(slot)
      const first = slot - pageOffset(slot)
      const stop = Math.min(end - first, pageSlots)
      for (let at = slot - first; at < stop; at++) {
        const isTombstone = versions[at] === 0 && mains[at] !== 0
        if (isTombstone || (historyLengths !== undefined && historyLengths[at] !== 0)) return first + at
      }
      slot = first + stop
    }
    return end
  }

  release(slot: number): void {
    const page = this.page(slot)
    const at = pageOffset(slot)
    this.keys.remove(slot)
    this.histories.dropFirst(slot, this.histories.lengthOf(slot))
    page.mains[at] = page.versions[at] = page.rowBytes[at] = 0
    if (page.subs !== undefined) page.subs[at] = 0
    if (page.leases !== undefined) page.leases[at] = 0n
    page.creates[at] = this.#lastFreed
    this.#lastFreed = slot
    this.#allocated--
  }

  /** The number of slots ever allocated, which is the upper bound for a full scan. */
  get highWaterMark(): number {
    return this.#used
  }

  /** The number of slots currently in use. */
  get allocatedCount(): number {
    return this.#allocated
  }

  page(slot: number): SlotPage {
    return this.#pages[pageNumber(slot)] as SlotPage
  }

  /** The key of a slot, usually as a new string, or '' for a free slot. */
  keyOf(slot: number): string {
    return this.keys.keyOf(slot)
  }

  /** True if the key's newest revision is not a tombstone. */
  isLive(slot: number): boolean {
    return (this.page(slot).versions[pageOffset(slot)] as number) > 0
  }

  /** The key's newest revision. */
  mainRevisionOf(slot: number): number {
    return this.page(slot).mains[pageOffset(slot)] as number
  }

  subRevisionOf(slot: number): number {
    const subs = this.page(slot).subs
    return subs === undefined ? 0 : (subs[pageOffset(slot)] as number)
  }

  setSub(slot: number, sub: number): void {
    const page = this.page(slot)
    if (page.subs === undefined) {
      if (sub === 0) return
      page.subs = new Uint32Array(pageSlots)
    }
    page.subs[pageOffset(slot)] = sub
  }

  /** 0n for a deleted key. */
  leaseOf(slot: number): bigint {
    return this.isLive(slot) ? this.lastLeaseOf(slot) : 0n
  }

  /** The lease of the key's last put. For a deleted key, it is valid only while that put's value is cached. */
  lastLeaseOf(slot: number): bigint {
    const leases = this.page(slot).leases
    return leases === undefined ? 0n : (leases[pageOffset(slot)] as bigint)
  }

  setLease(slot: number, lease: bigint): void {
    const page = this.page(slot)
    if (page.leases === undefined) {
      if (lease === 0n) return
      page.leases = new BigInt64Array(pageSlots)
    }
    page.leases[pageOffset(slot)] = lease
  }
}
