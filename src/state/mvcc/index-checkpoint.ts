/**
 * Serializes the key index into blocks for the index checkpoint, which the storage engine keeps next to its rows.
 *
 * A checkpoint describes the index at one revision. At startup, later rows are read from the engine and a later
 * compaction is replayed, so a checkpoint stays usable until a compaction passes its revision. It is written
 * concurrently with other work. Writes made in the meantime are omitted. However, the index keeps only each key's
 * newest lease, so the checkpoint lacks the lease of a key that such a write changed. The checkpoint is therefore
 * usable only if the engine also holds the rows of those writes.
 *
 * Keys are written in slot order, followed by the tree leaves that define their sort order. Visiting them in key order
 * would be several times slower, for both writing and reading, because of random memory access. For two million keys
 * put in random order, writing alone would take 6.5 s of CPU time instead of 1.3 s.
 *
 *   | 1 | revision | compactRevision + 1 |                               first block
 *   | 2 | key, key, ... |                                                any number of blocks
 *   | 4 | leaf, leaf, ... |                                              all keys in order; if absent, the keys were written sorted
 *   | 3 | number of revisions | newest revision seen while writing |     last block
 *
 *   key        | shared prefix length | suffix length | suffix | revisions * 2 + leased | revision ... | lease i64le, if leased |
 *   revision   | main | sub | rowBytes | version | main - createRevision, unless it is a tombstone |              oldest first
 *   leaf       | length of from | from | skip | number of keys | position, head u32le | ...                        see LeafPart
 *   position   the key's ordinal in the checkpoint, as a zigzag-encoded delta from the previous position + 1
 *
 * A key equal to the previous key continues that key's revisions. All numbers except leases and heads are varints.
 */

import { numbersPerRecord } from './key-history.ts'
import { type KeyIndex, newestRecord, notFound } from './key-index.ts'
import { KeyBytes } from './key-store.ts'
import type { LeafPart } from './key-tree.ts'
import { VarintReader, varintBytesMax, writeVarint } from './varint.ts'

const beginTag = 1
const keysTag = 2
const endTag = 3
const leavesTag = 4

/** The revisions, or leaf keys, in a full block: a few milliseconds of work. */
export const blockRevisionsMax = 4096
const leaseBytes = 8
const headBytes = 4

/** A revision that no store reaches. Recording it as the required revision marks a checkpoint as unusable. */
export const unreachableRevision = Number.MAX_SAFE_INTEGER

export interface IndexCheckpointSource {
  readonly index: KeyIndex
  /** The checkpoint's revision. All rows up to it are durable in the storage engine. */
  readonly revision: number
  /**
   * The revision of the last finished compaction, or -1. No other compaction may start until the checkpoint is
   * finished.
   */
  readonly compactRevision: number
  /**
   * Returns the revision of the newest change in the index, or `unreachableRevision` if that change may be rolled back.
   * After a rollback, a reader could not tell whether the rows stored at that revision come from that change or from a
   * later one that reused the revision.
   */
  readonly revisionNow: () => number
  /** Returns the number of revisions for the next block. Defaults to `blockRevisionsMax`. */
  readonly nextBlockRevisions?: () => number
}

/** Each block is valid only until the next one is requested. */
export function* writeIndex({
  index,
  revision,
  compactRevision,
  revisionNow,
  nextBlockRevisions = () => blockRevisionsMax,
}: IndexCheckpointSource): Generator<Buffer> {
  const block = new BlockWriter(index, nextBlockRevisions)
  block.begin(beginTag)
  block.number(revision)
  block.number(compactRevision + 1)
  yield block.bytes
  // Slot numbers are stable while the checkpoint is written: every key that it includes keeps its slot. A slot that is
  // allocated in the meantime belongs to a key that is newer than the checkpoint, and is omitted.
  const positions = new Int32Array(index.slots.highWaterMark)
  let keys = 0
  let revisions = 0
  let newestSeen = revision
  block.begin(keysTag)
  for (let slot = 0; slot < positions.length; slot++) {
    const count = countRevisionsAt(index, slot, revision)
    if (count === 0) continue
    positions[slot] = ++keys
    revisions += count
    for (let written = 0; written < count; ) {
      if (block.isFull) {
        newestSeen = Math.max(newestSeen, revisionNow())
        yield block.bytes
        block.begin(keysTag)
      }
      written = block.key(slot, written, count)
    }
  }
  newestSeen = Math.max(newestSeen, revisionNow())
  yield block.bytes
  block.begin(leavesTag)
  for (let next: string | undefined = ''; next !== undefined; ) {
    if (block.isFull) {
      yield block.bytes
      block.begin(leavesTag)
    }
    const part = index.leafPartFrom(next)
    block.leaf(part, positions)
    next = part.next
  }
  yield block.bytes
  block.begin(endTag)
  block.number(revisions)
  block.number(newestSeen)
  yield block.bytes
}

/** The number of revisions that a slot's key had at `revision`, or 0 for a free slot. */
function countRevisionsAt(index: KeyIndex, slot: number, revision: number): number {
  if (index.mainRevisionOf(slot, newestRecord) === 0) return 0
  const last = index.recordAt(slot, revision)
  if (last === notFound) return 0
  const older = last === newestRecord ? index.olderRecordsEnd(slot) : last
  return older / numbersPerRecord + 1
}

class BlockWriter {
  readonly #index: KeyIndex
  readonly #nextCapacity: () => number
  #capacity = 0
  #buffer = Buffer.allocUnsafeSlow(256 << 10)
  #at = 0
  /** The number of revisions, or leaf keys, in this block. */
  #written = 0
  /** The last key written, possibly in an earlier block. */
  #previousKey = new KeyBytes()
  #key = new KeyBytes()
  #expectedPosition = 0

  constructor(index: KeyIndex, nextCapacity: () => number) {
    this.#index = index
    this.#nextCapacity = nextCapacity
  }

  get bytes(): Buffer {
    return this.#buffer.subarray(0, this.#at)
  }

  get isFull(): boolean {
    return this.#written >= this.#capacity
  }

  begin(tag: number): void {
    this.#at = 0
    this.#written = 0
    this.#capacity = this.#nextCapacity()
    this.number(tag)
  }

  number(value: number): void {
    this.#reserve(varintBytesMax)
    this.#number(value)
  }

  /**
   * Writes as many of a key's revisions as fit in the block, starting at position `from`.
   * @param count the total number of revisions to write
   * @returns the number of revisions written so far
   */
  key(slot: number, from: number, count: number): number {
    const { slots } = this.#index
    const key = this.#key
    slots.keys.locate(slot, key)
    const until = Math.min(count, from + this.#capacity - this.#written)
    this.#written += until - from
    this.#reserve(key.length + (3 + (until - from) * numbersPerRecord) * varintBytesMax + leaseBytes)
    this.#keySuffix(key, this.#previousKey)
    this.#key = this.#previousKey
    this.#previousKey = key
    // The revision that was newest when the checkpoint started may have moved into the history.
    const older = this.#index.olderRecordsEnd(slot) / numbersPerRecord
    const lease = until > older ? slots.leaseOf(slot) : 0n
    this.#number((until - from) * 2 + (lease === 0n ? 0 : 1))
    for (let i = from; i < until; i++) this.#revision(slot, i < older ? i * numbersPerRecord : newestRecord)
    if (lease !== 0n) this.#at = this.#buffer.writeBigInt64LE(lease, this.#at)
    return until
  }

  /** @param positions 1 + the position of each written key, indexed by slot; other keys are omitted */
  leaf({ from, skip, slots, heads }: LeafPart, positions: Int32Array): void {
    let written = 0
    for (let i = 0; i < slots.length; i++) if (getPosition(positions, slots[i] as number) >= 0) written++
    if (written === 0) return
    this.#written += written
    this.#reserve(from.length + 3 * varintBytesMax + written * (varintBytesMax + headBytes))
    this.#number(from.length)
    this.#at += this.#buffer.write(from, this.#at, 'latin1')
    this.#number(skip)
    this.#number(written)
    for (let i = 0; i < slots.length; i++) {
      const position = getPosition(positions, slots[i] as number)
      if (position < 0) continue
      const delta = position - this.#expectedPosition
      this.#number(delta < 0 ? -2 * delta - 1 : 2 * delta)
      this.#expectedPosition = position + 1
      this.#at = this.#buffer.writeUInt32LE(heads[i] as number, this.#at)
    }
  }

  #keySuffix({ bytes, start, length }: KeyBytes, previous: KeyBytes): void {
    const { bytes: previousBytes, start: previousStart } = previous
    const sharedMax = Math.min(length, previous.length)
    let shared = 0
    while (shared < sharedMax && bytes[start + shared] === previousBytes[previousStart + shared]) shared++
    this.#number(shared)
    this.#number(length - shared)
    const buffer = this.#buffer
    let at = this.#at
    for (let i = start + shared; i < start + length; i++) buffer[at++] = bytes[i] as number
    this.#at = at
  }

  #revision(slot: number, record: number): void {
    const index = this.#index
    const main = index.mainRevisionOf(slot, record)
    const version = index.versionOf(slot, record)
    this.#number(main)
    this.#number(index.subRevisionOf(slot, record))
    this.#number(index.rowBytesOf(slot, record))
    this.#number(version)
    if (version > 0) this.#number(main - index.createRevisionOf(slot, record))
  }

  #number(value: number): void {
    this.#at = writeVarint(this.#buffer, this.#at, value)
  }

  #reserve(bytes: number): void {
    if (this.#at + bytes <= this.#buffer.length) return
    const larger = Buffer.allocUnsafeSlow(Math.max(this.#buffer.length * 2, this.#at + bytes))
    this.#buffer.copy(larger, 0, 0, this.#at)
    this.#buffer = larger
  }
}

function getPosition(positions: Int32Array, slot: number): number {
  return slot < positions.length ? (positions[slot] as number) - 1 : -1
}

/** Loads the blocks of a checkpoint into an empty index. The caller must then call `finishRestore`. */
export class IndexCheckpointReader extends VarintReader {
  readonly #index: KeyIndex
  /** The last key read, and its slot. */
  readonly #key = new KeyBytes()
  #slot = -1
  #expectedPosition = 0
  #keysInParts = 0
  keys = 0
  /** Undefined if the keys were written in sorted order. */
  parts: LeafPart[] | undefined
  /** The checkpoint's revision. 0 until the first block is read. */
  revision = 0
  compactRevision = -1
  /** The revision that the engine's rows must reach. 0 until the last block is read. */
  requiredRevision = 0
  revisions = 0

  constructor(index: KeyIndex) {
    super()
    this.#index = index
  }

  /** Reads one block. Returns the reason why the checkpoint is unusable, or undefined. */
  readBlock(block: Buffer): string | undefined {
    this.at = 0
    switch (this.varint(block)) {
      case beginTag:
        this.revision = this.varint(block)
        this.compactRevision = this.varint(block) - 1
        return undefined
      case keysTag:
        while (this.at < block.length) this.#readKey(block)
        return undefined
      case leavesTag:
        this.parts ??= []
        while (this.at < block.length) this.parts.push(this.#readLeaf(block))
        return undefined
      case endTag: {
        const revisions = this.varint(block)
        this.requiredRevision = this.varint(block)
        this.#index.finishCheckpoint()
        if (revisions !== this.revisions) return `it has ${this.revisions} revisions, expected ${revisions}`
        if (this.parts === undefined || this.#keysInParts === this.keys) return undefined
        return `it has ${this.keys} keys, but its leaves have ${this.#keysInParts}`
      }
      default:
        return 'another version of this program wrote it'
    }
  }

  #readKey(block: Buffer): void {
    const index = this.#index
    const key = this.#key
    const shared = this.varint(block)
    const keyBytes = shared + this.varint(block)
    let slot = shared === keyBytes && keyBytes === key.length ? this.#slot : -1
    if (keyBytes > key.bytes.length) key.bytes = Buffer.concat([key.bytes], 2 * keyBytes)
    const { bytes } = key
    const offset = this.at - shared
    for (let i = shared; i < keyBytes; i++) bytes[i] = block[offset + i] as number
    this.at = offset + keyBytes
    key.length = keyBytes
    const counted = this.varint(block)
    const revisions = counted >>> 1
    for (let i = 0; i < revisions; i++) {
      const main = this.varint(block)
      const sub = this.varint(block)
      const rowBytes = this.varint(block)
      const version = this.varint(block)
      const createRevision = version === 0 ? 0 : main - this.varint(block)
      if (slot < 0) {
        slot = index.restoreNew(key, main, sub, createRevision, version)
        this.keys++
      } else index.restoreNext(slot, main, sub, createRevision, version)
      index.setRowBytes(slot, rowBytes)
    }
    this.#slot = slot
    this.revisions += revisions
    if ((counted & 1) === 0) return
    index.slots.setLease(slot, block.readBigInt64LE(this.at))
    this.at += leaseBytes
  }

  #readLeaf(block: Buffer): LeafPart {
    const fromBytes = this.varint(block)
    const from = block.toString('latin1', this.at, this.at + fromBytes)
    this.at += fromBytes
    const skip = this.varint(block)
    const size = this.varint(block)
    const slots = new Int32Array(size)
    const heads = new Uint32Array(size)
    for (let i = 0; i < size; i++) {
      const delta = this.varint(block)
      const position = this.#expectedPosition + (delta % 2 === 0 ? delta / 2 : -(delta + 1) / 2)
      slots[i] = position
      this.#expectedPosition = position + 1
      heads[i] = block.readUInt32LE(this.at)
      this.at += headBytes
    }
    this.#keysInParts += size
    return { from, skip, slots, heads }
  }
}
