/**
 * Reads the index checkpoints of release 0.6 and earlier, so that the first start after an upgrade, and a snapshot from
 * such a member, need not read all rows. They have no journal, and are usable only until a compaction passes their revision.
 *
 *   | 1 | revision | compactRevision + 1 |                               first block
 *   | 2 | key, key, ... |                                                any number of blocks
 *   | 4 | leaf, leaf, ... |                                              all keys in order; may be absent
 *   | 3 | number of revisions | newest revision seen while writing |     last block
 *
 *   key        | shared prefix length | suffix length | suffix | revisions * 2 + leased | revision ... | lease i64le, if leased |
 *   revision   | main | sub | rowBytes | version | main - createRevision, unless it is a tombstone |              oldest first
 *   leaf       | length of from | from | skip | number of keys | position, head u32le | ...                        see LeafPart
 *   position   the key's ordinal in the checkpoint, as a zigzag-encoded delta from the previous position + 1
 *
 * A key equal to the previous key continues that key's revisions. All numbers except leases and heads are varints.
 */

import type { KeyIndex } from '../index/key-index.ts'
import { KeyBytes } from '../index/key-store.ts'
import type { LeafPart } from '../index/key-tree.ts'
import { VarintReader } from '../types/varint.ts'

export const legacyBeginTag = 1
const keysTag = 2
const endTag = 3
const leavesTag = 4

const leaseBytes = 8
const headBytes = 4

/** Has the fields of `IndexCheckpointReader`. */
export class LegacyCheckpointReader extends VarintReader {
  readonly #index: KeyIndex
  /** The last key read, and its slot. */
  readonly #key = new KeyBytes()
  #slot = -1
  #expectedPosition = 0
  revision = 0
  /** The revision of the last compaction before the checkpoint, or -1. */
  compactRevision = -1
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
      case legacyBeginTag:
        this.revision = this.varint(block)
        this.compactRevision = this.varint(block) - 1
        return undefined
      case keysTag:
        while (this.at < block.length) this.#readKey(block)
        return undefined
      case leavesTag:
        while (this.at < block.length) this.#index.restoreLeaf(this.#readLeaf(block))
        return undefined
      case endTag: {
        const revisions = this.varint(block)
        this.requiredRevision = this.varint(block)
        this.#index.finishLeaves()
        if (revisions !== this.revisions) return `it has ${this.revisions} revisions, expected ${revisions}`
        const { keys, slots } = this.#index
        if (keys === 0 || keys === slots.allocatedCount) return undefined
        return `it has ${slots.allocatedCount} keys, but its leaves have ${keys}`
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
      if (slot < 0) slot = index.restoreNew(key, main, sub, createRevision, version)
      else index.restoreNext(slot, main, sub, createRevision, version)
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
    return { from, skip, slots, heads }
  }
}
