/**
 * Serializes the key index into blocks for the index checkpoint, which the storage engine keeps next to its rows.
 *
 * A checkpoint describes the index at one revision. At startup, later rows are read from the engine, and later deletions
 * from the journal (`checkpoint-journal.ts`). It is written concurrently with other work, except compaction. Writes made
 * in the meantime are omitted. However, the index keeps only each key's newest lease, so the checkpoint lacks the lease
 * of a key that such a write changed. The checkpoint is therefore usable only if the engine also holds those writes.
 *
 * A page has the columns of the index's own pages, so a reader copies them and neither decodes nor hashes any key. Keys
 * are written in slot order, but without the free slots. A key's position in the checkpoint is its slot in the reader.
 *
 *   | 5 | revision | at least the number of keys |                        first block
 *   | 6 | number of keys | column ... | key bytes |                       a page, followed by its blocks 7 and 8
 *   | 7 | position | key length | key | ...                               the keys whose length in the page is 0
 *   | 8 | position | main | sub | create | version | rowBytes | ...       older revisions, oldest first for each key
 *   | 9 | leaf ... |                                                      all keys in order, after the last page
 *   | 10 | number of revisions | newest revision seen while writing |     last block
 *
 *   columns   main, create, version, rowBytes, sub, key length, key hash, lease
 *   column    | width u8 | one little-endian value of that width per key |
 *   leaf      | length of from | from | skip | number of keys | live keys | position i32le ... | head u32le ... |
 *
 * Width 0 means that all values are 0, and width 8 holds doubles, or the i64 of a lease. All other numbers are varints.
 * Any change, also to the size of a page or to `hashKey`, needs new tags.
 */

import { hashKeyBytes } from '../index/key-hash.ts'
import { numbersPerRecord } from '../index/key-history.ts'
import { type KeyIndex, newestRecord, notFound } from '../index/key-index.ts'
import { KeyBytes, offHeapKeyBytesMax } from '../index/key-store.ts'
import type { LeafPart } from '../index/key-tree.ts'
import { pageSlots } from '../index/slot-page.ts'
import { varintBytesMax, writeVarint } from '../types/varint.ts'

export const tags = { begin: 5, page: 6, longKeys: 7, history: 8, leaves: 9, end: 10 } as const

/** The array of each column width. */
export const columnArrays = { 1: Uint8Array, 2: Uint16Array, 4: Uint32Array, 8: Float64Array } as const

/** The revisions, or leaf keys, in a full step: a millisecond or two of work. */
export const stepRevisionsMax = 4096
/** A block other than a page is finished at this size. */
const blockBytes = 128 << 10
/** Copying this many bytes of a long key counts as one revision. */
const keyBytesPerRevision = 64
/** Skipping this many free slots counts as one revision. */
const freeSlotsPerRevision = 16

const pause = Buffer.alloc(0)

export interface IndexCheckpointSource {
  /** No compaction may change it until the checkpoint is finished. */
  readonly index: KeyIndex
  /** The checkpoint's revision. All rows up to it are durable in the storage engine. */
  readonly revision: number
  /** Returns the revision of the newest change in the index. Throws if that change may be rolled back. */
  readonly revisionNow: () => number
  /** Returns the number of revisions for the next step. Defaults to `stepRevisionsMax`. */
  readonly nextStepRevisions?: () => number
}

/** The position of each slot's key in a checkpoint. */
export class KeyPositions {
  /** 1 + the position, negated for a deleted key. 0 if the checkpoint has no key from the slot. */
  readonly #encoded: Int32Array

  constructor(slots: number) {
    this.#encoded = new Int32Array(slots)
  }

  set(slot: number, position: number, isLive: boolean): void {
    this.#encoded[slot] = isLive ? position + 1 : -position - 1
  }

  /** -1 if the checkpoint has no key from the slot. */
  of(slot: number): number {
    return slot < this.#encoded.length ? Math.abs(this.#encoded[slot] as number) - 1 : -1
  }

  wasLive(slot: number): boolean {
    return (this.#encoded[slot] as number) > 0
  }
}

export class IndexCheckpointWriter {
  /** Complete once all blocks are written. Undefined if each key's position is its slot. */
  positions: KeyPositions | undefined
  readonly #source: IndexCheckpointSource
  readonly #block = new BlockWriter()
  readonly #page = new PageColumns()
  readonly #key = new KeyBytes()
  /** The keys of the current page that have further blocks. */
  #longKeySlots: number[] = []
  #histories: { readonly slot: number; readonly end: number }[] = []
  #keys = 0
  #revisions = 0
  #stepRevisionsLeft = 0

  constructor(source: IndexCheckpointSource) {
    this.#source = source
  }

  /** Each block is valid only until the next one is requested. An empty block ends a step. */
  *blocks(): Generator<Buffer> {
    const { index, revision, revisionNow } = this.#source
    const block = this.#block
    // Every key of the checkpoint keeps its slot meanwhile. A slot that is allocated later belongs to a newer key.
    const slots = index.slots.highWaterMark
    const positions = new KeyPositions(slots)
    yield block.begin(tags.begin).number(revision).number(index.slots.allocatedCount).bytes
    yield* this.#endStep()
    let newestSeen = revision
    let isDense = true
    for (let slot = 0; slot < slots;) {
      for (; slot < slots && this.#stepRevisionsLeft > 0 && this.#page.count < pageSlots; slot++) {
        if (this.#addKey(slot, positions)) isDense &&= this.#keys === slot + 1
      }
      newestSeen = Math.max(newestSeen, revisionNow())
      if (this.#page.count === pageSlots || slot === slots) yield* this.#finishPage(positions)
      if (this.#stepRevisionsLeft <= 0) yield* this.#endStep()
    }
    block.begin(tags.leaves)
    for (let next: string | undefined = ''; next !== undefined;) {
      const part = index.leafPartFrom(next)
      this.#addLeaf(part, positions)
      next = part.next
      yield* this.#afterRecord(tags.leaves)
    }
    yield block.bytes
    this.positions = isDense ? undefined : positions
    yield block.begin(tags.end).number(this.#revisions).number(newestSeen).bytes
  }

  /** Adds the slot's key to the page, as it was at the checkpoint's revision. Returns false if it had no such key. */
  #addKey(slot: number, positions: KeyPositions): boolean {
    const { index, revision } = this.#source
    const record = index.mainRevisionOf(slot, newestRecord) === 0 ? notFound : index.recordAt(slot, revision)
    this.#stepRevisionsLeft -= record === notFound ? 1 / freeSlotsPerRevision : 1
    if (record === notFound) return false
    const page = this.#page
    const at = page.count++
    page.mains[at] = index.mainRevisionOf(slot, record)
    page.creates[at] = index.createRevisionOf(slot, record)
    page.versions[at] = index.versionOf(slot, record)
    page.rowBytes[at] = index.rowBytesOf(slot, record)
    page.subs[at] = index.subRevisionOf(slot, record)
    if (record === newestRecord && index.slots.page(slot).leases !== undefined)
      page.setLease(at, index.slots.leaseOf(slot))
    const keyLength = index.slots.keys.lengthOf(slot)
    if (keyLength > 0 && keyLength <= offHeapKeyBytesMax) {
      index.slots.keys.locate(slot, this.#key)
      page.setKey(at, this.#key)
    } else this.#longKeySlots.push(slot)
    const end = record === newestRecord ? index.olderRecordsEnd(slot) : record
    if (end > 0) this.#histories.push({ slot, end })
    this.#revisions += 1 + end / numbersPerRecord
    positions.set(slot, this.#keys++, (page.versions[at] as number) > 0)
    return true
  }

  *#finishPage(positions: KeyPositions): Generator<Buffer> {
    if (this.#page.count === 0) return
    const { index } = this.#source
    const block = this.#block
    this.#page.moveTo(block.begin(tags.page))
    yield block.bytes

    block.begin(tags.longKeys)
    for (const slot of this.#longKeySlots) {
      const key = index.slots.keyOf(slot)
      block.number(positions.of(slot)).text(key)
      this.#stepRevisionsLeft -= key.length / keyBytesPerRevision
      yield* this.#afterRecord(tags.longKeys)
    }
    if (this.#longKeySlots.length > 0) yield block.bytes
    this.#longKeySlots = []

    block.begin(tags.history)
    for (const { slot, end } of this.#histories) {
      for (let record = 0; record < end; record += numbersPerRecord) {
        block.number(positions.of(slot))
        for (let i = 0; i < numbersPerRecord; i++) block.number(index.slots.histories.numberAt(slot, record + i))
        if (--this.#stepRevisionsLeft <= 0 || block.length >= blockBytes) yield* this.#afterRecord(tags.history)
      }
    }
    if (this.#histories.length > 0) yield block.bytes
    this.#histories = []
  }

  /** Omits the keys that are newer than the checkpoint. */
  #addLeaf({ from, skip, slots, heads }: LeafPart, positions: KeyPositions): void {
    this.#stepRevisionsLeft -= slots.length
    const keptPositions = new Int32Array(slots.length)
    const keptHeads = new Uint32Array(slots.length)
    let count = 0
    let live = 0
    for (let i = 0; i < slots.length; i++) {
      const slot = slots[i] as number
      const position = positions.of(slot)
      if (position < 0) continue
      if (positions.wasLive(slot)) live++
      keptPositions[count] = position
      keptHeads[count++] = heads[i] as number
    }
    if (count === 0) return
    this.#block.text(from).number(skip).number(count).number(live)
    this.#block.copy(keptPositions.subarray(0, count)).copy(keptHeads.subarray(0, count))
  }

  /** Starts another block if this one is full, and another step if this one is over. */
  *#afterRecord(tag: number): Generator<Buffer> {
    if (this.#block.length >= blockBytes) {
      yield this.#block.bytes
      this.#block.begin(tag)
    }
    if (this.#stepRevisionsLeft <= 0) yield* this.#endStep()
  }

  *#endStep(): Generator<Buffer> {
    yield pause
    this.#stepRevisionsLeft = this.#source.nextStepRevisions?.() ?? stepRevisionsMax
  }
}

/** Collects the keys of one page. */
class PageColumns {
  count = 0
  readonly mains = new Float64Array(pageSlots)
  readonly creates = new Float64Array(pageSlots)
  readonly versions = new Float64Array(pageSlots)
  readonly rowBytes = new Float64Array(pageSlots)
  readonly subs = new Float64Array(pageSlots)
  readonly #keyLengths = new Float64Array(pageSlots)
  readonly #hashes = new Float64Array(pageSlots)
  #leases: BigInt64Array | undefined = undefined
  readonly #keys = new BlockWriter()
  /** Keys that are adjacent in the index, and have not been copied yet. */
  readonly #run = new KeyBytes()

  setLease(at: number, lease: bigint): void {
    if (lease === 0n) return
    this.#leases ??= new BigInt64Array(pageSlots)
    this.#leases[at] = lease
  }

  setKey(at: number, key: KeyBytes): void {
    this.#keyLengths[at] = key.length
    this.#hashes[at] = hashKeyBytes(key) >>> 0
    const run = this.#run
    if (key.bytes !== run.bytes || key.start !== run.start + run.length) {
      this.#copyRun()
      run.bytes = key.bytes
      run.start = key.start
    }
    run.length += key.length
  }

  /** Writes the page, and starts an empty one. */
  moveTo(block: BlockWriter): void {
    const { count } = this
    block.number(count)
    const { mains, creates, versions, rowBytes, subs } = this
    for (const column of [mains, creates, versions, rowBytes, subs, this.#keyLengths, this.#hashes]) {
      block.column(column.subarray(0, count))
      column.fill(0)
    }
    if (this.#leases === undefined) block.number(0)
    else block.number(BigInt64Array.BYTES_PER_ELEMENT).copy(this.#leases.subarray(0, count))
    this.#copyRun()
    block.copy(this.#keys.bytes)
    this.#keys.length = this.count = 0
    this.#leases = undefined
  }

  #copyRun(): void {
    const run = this.#run
    this.#keys.copy(run.bytes.subarray(run.start, run.start + run.length))
    run.start += run.length
    run.length = 0
  }
}

class BlockWriter {
  length = 0
  #buffer = Buffer.allocUnsafeSlow(blockBytes)

  get bytes(): Buffer {
    return this.#buffer.subarray(0, this.length)
  }

  begin(tag: number): this {
    this.length = 0
    return this.number(tag)
  }

  number(value: number): this {
    this.#reserve(varintBytesMax)
    this.length = writeVarint(this.#buffer, this.length, value)
    return this
  }

  text(latin1: string): this {
    this.number(latin1.length).#reserve(latin1.length)
    this.length += this.#buffer.write(latin1, this.length, 'latin1')
    return this
  }

  copy({ buffer, byteOffset, byteLength }: ArrayBufferView): this {
    this.#reserve(byteLength)
    this.#buffer.set(new Uint8Array(buffer, byteOffset, byteLength), this.length)
    this.length += byteLength
    return this
  }

  /** Writes the values at the smallest width that holds all of them. */
  column(values: Float64Array): void {
    let highest = 0
    for (let i = 0; i < values.length; i++) if ((values[i] as number) > highest) highest = values[i] as number
    const width = highest === 0 ? 0 : (([1, 2, 4] as const).find((bytes) => highest < 256 ** bytes) ?? 8)
    this.number(width)
    if (width !== 0) this.copy(new columnArrays[width](values))
  }

  #reserve(bytes: number): void {
    if (this.length + bytes <= this.#buffer.length) return
    const larger = Buffer.allocUnsafeSlow(Math.max(this.#buffer.length * 2, this.length + bytes))
    this.#buffer.copy(larger, 0, 0, this.length)
    this.#buffer = larger
  }
}
