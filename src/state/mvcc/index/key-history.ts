/**
 * Stores the older revisions of each slot's key outside V8's heap, as a flat list of numbers (see `key-index.ts`).
 *
 * A short history is a record in its page's arena, with a capacity that doubles as it grows. A long one has chunks of
 * its own, so that neither growth nor compaction copies it.
 */
import { numberBytes, PageArena } from './page-arena.ts'
import { LazyPages, pageOffset, pageSlots } from './slot-page.ts'

/** The numbers in one revision: main, sub, createRevision, version, rowBytes. */
export const numbersPerRecord = 5

/** The capacity of the largest history in an arena. */
const shortNumbersMax = 64 * numbersPerRecord
const chunkNumbers = 128 * numbersPerRecord
/** The heap used by the objects of one chunk. */
const chunkHeapBytes = 256
/** Memory per byte of a short history's capacity, allowing for holes and free space in the arena. */
const arenaOverheadFactor = 1.4

export interface HistoryMemory {
  readonly heapBytes: number
  readonly offHeapBytes: number
}

class LongHistory {
  readonly chunks: Float64Array[] = []
  /** Offset of the first number in the first chunk. */
  #start = 0

  get start(): number {
    return this.#start
  }

  get(index: number): number {
    const position = this.#start + index
    return (this.chunks[Math.floor(position / chunkNumbers)] as Float64Array)[position % chunkNumbers] as number
  }

  /** `index` must not be more than one past the last number. */
  set(index: number, value: number): void {
    const position = this.#start + index
    const at = Math.floor(position / chunkNumbers)
    if (at === this.chunks.length) this.chunks.push(new Float64Array(chunkNumbers))
    ;(this.chunks[at] as Float64Array)[position % chunkNumbers] = value
  }

  dropFirst(count: number): void {
    const position = this.#start + count
    this.chunks.splice(0, Math.floor(position / chunkNumbers))
    this.#start = position % chunkNumbers
  }
}

class HistoryPage extends PageArena {
  /** The length of each history, in numbers. */
  readonly counts = new Uint32Array(pageSlots)
  /** Allocated for the first long history. */
  long: (LongHistory | undefined)[] | undefined = undefined
}

export class KeyHistories {
  /** A page is allocated when one of its keys first gets a history. */
  readonly #pages = new LazyPages(() => new HistoryPage())
  /** The total capacity of the short histories. */
  #shortBytes = 0
  #chunks = 0

  /** Estimated memory of the histories. */
  get heapBytes(): number {
    return this.#chunks * chunkHeapBytes
  }

  get offHeapBytes(): number {
    return arenaOverheadFactor * this.#shortBytes + this.#chunks * chunkNumbers * numberBytes
  }

  /** The memory that a slot's history would take without its first `dropped` revisions, and then with `added` new ones. */
  memoryAfter(slot: number, dropped = 0, added = 0): HistoryMemory {
    const long = this.#pages.find(slot)?.long?.[pageOffset(slot)]
    const kept = this.lengthOf(slot) - dropped * numbersPerRecord
    const length = kept + added * numbersPerRecord
    const staysLong = long !== undefined && kept > shortNumbersMax / 2
    if (!staysLong && length <= shortNumbersMax)
      return { heapBytes: 0, offHeapBytes: arenaOverheadFactor * capacityBytesFor(length) }
    const start = staysLong ? (long.start + dropped * numbersPerRecord) % chunkNumbers : 0
    const chunks = Math.ceil((start + length) / chunkNumbers)
    return { heapBytes: chunks * chunkHeapBytes, offHeapBytes: chunks * chunkNumbers * numberBytes }
  }

  /** The count of numbers in a slot's history. */
  lengthOf(slot: number): number {
    const page = this.#pages.find(slot)
    return page === undefined ? 0 : (page.counts[pageOffset(slot)] as number)
  }

  /** The `lengthOf` of each slot in the page of `slot`, or undefined if none of them ever had a history. */
  lengthsInPage(slot: number): Uint32Array | undefined {
    return this.#pages.find(slot)?.counts
  }

  /** `index` must be below `lengthOf(slot)`. */
  numberAt(slot: number, index: number): number {
    const page = this.#pages.get(slot)
    const at = pageOffset(slot)
    const long = page.long?.[at]
    if (long !== undefined) return long.get(index)
    return page.numbers[(page.starts[at] as number) / numberBytes + index] as number
  }

  /** Appends one revision. */
  push(slot: number, main: number, sub: number, create: number, version: number, rowBytes: number): void {
    const page = this.#pages.getOrCreate(slot)
    const at = pageOffset(slot)
    const length = page.counts[at] as number
    const long = page.long?.[at] ?? (length === shortNumbersMax ? this.#makeLong(page, at) : undefined)
    page.counts[at] = length + numbersPerRecord
    if (long !== undefined) {
      this.#chunks -= long.chunks.length
      long.set(length, main)
      long.set(length + 1, sub)
      long.set(length + 2, create)
      long.set(length + 3, version)
      long.set(length + 4, rowBytes)
      this.#chunks += long.chunks.length
      return
    }
    if (length * numberBytes === page.lengths[at]) this.#resize(page, at, length + numbersPerRecord)
    const { numbers } = page
    const end = (page.starts[at] as number) / numberBytes + length
    numbers[end] = main
    numbers[end + 1] = sub
    numbers[end + 2] = create
    numbers[end + 3] = version
    numbers[end + 4] = rowBytes
  }

  /** Removes the newest revision. */
  pop(slot: number): void {
    this.#shrink(this.#pages.get(slot), pageOffset(slot), this.lengthOf(slot) - numbersPerRecord)
  }

  /** Removes the first `count` numbers. */
  dropFirst(slot: number, count: number): void {
    if (count === 0) return
    const page = this.#pages.get(slot)
    const at = pageOffset(slot)
    const length = page.counts[at] as number
    const long = page.long?.[at]
    if (long === undefined) {
      const start = (page.starts[at] as number) / numberBytes
      page.numbers.copyWithin(start, start + count, start + length)
    } else {
      this.#chunks -= long.chunks.length
      long.dropFirst(count)
      this.#chunks += long.chunks.length
    }
    this.#shrink(page, at, length - count)
  }

  /** Sets the capacity of a short history to fit `length` numbers. */
  #resize(page: HistoryPage, at: number, length: number): void {
    const bytes = capacityBytesFor(length)
    this.#shortBytes += bytes - (page.lengths[at] as number)
    page.resize(at, bytes)
  }

  /** Keeps the first `length` numbers. A long history that has become short returns to the arena. */
  #shrink(page: HistoryPage, at: number, length: number): void {
    const long = page.long?.[at]
    if (long === undefined) {
      this.#resize(page, at, length)
    } else if (page.long !== undefined && length <= shortNumbersMax / 2) {
      page.long[at] = undefined
      this.#resize(page, at, length)
      const start = (page.starts[at] as number) / numberBytes
      for (let i = 0; i < length; i++) page.numbers[start + i] = long.get(i)
      this.#chunks -= long.chunks.length
    }
    page.counts[at] = length
  }

  #makeLong(page: HistoryPage, at: number): LongHistory {
    const long = new LongHistory()
    const start = (page.starts[at] as number) / numberBytes
    for (let i = 0; i < shortNumbersMax; i++) long.set(i, page.numbers[start + i] as number)
    this.#resize(page, at, 0)
    page.long ??= new Array<LongHistory | undefined>(pageSlots).fill(undefined)
    page.long[at] = long
    this.#chunks += long.chunks.length
    return long
  }
}

/** Rounds up to a number of revisions that is a power of two. */
function capacityBytesFor(numbers: number): number {
  if (numbers === 0) return 0
  return (numbersPerRecord * numberBytes) << (32 - Math.clz32(numbers / numbersPerRecord - 1))
}
