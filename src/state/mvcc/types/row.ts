/**
 * Encodes a row's value as an `mvccpb.KeyValue`, exactly as etcd stores it, so that HashKV matches etcd's.
 *
 *   1 key bytes · 2 create_revision · 3 mod_revision · 4 version · 5 value bytes · 6 lease     (zero fields are omitted)
 *
 * The codec is specialized because every put uses it: it makes one allocation and no intermediate object. A tombstone
 * row holds only the key.
 */

import { assert } from '../../../base/assert.ts'
import { assertNotFreed } from '../../../base/free-buffer.ts'
import type { Slab } from '../../../base/slab.ts'
import type { RawBuffer } from '../../../generated/runtime/codec.ts'
import {
  revisionKeyBytes,
  tombstoneKeyBytes,
  writeRevisionKey,
  writeTombstoneKey,
} from '../../../storage/engine/keyspace.ts'
import { finishPackedRow, trailerBytes } from '../../../storage/engine/row-envelope.ts'
import { detachKv, emptyValue, type KeyValue } from './key-value.ts'
import type { KeyRow } from './requests.ts'
import { VarintReader, varintSize, writeVarint } from './varint.ts'

const tagKey = 0x0a
const tagCreate = 0x10
const tagMod = 0x18
const tagVersion = 0x20
const tagValue = 0x2a
const tagLease = 0x30

/** Encodes one revision of a key. */
export function encodeRow(
  key: string,
  createRevision: number,
  modRevision: number,
  version: number,
  value: Buffer,
  lease: bigint,
): Buffer {
  const row = Buffer.allocUnsafe(rowBytes(key, createRevision, modRevision, version, value, lease))
  writeRow(row, 0, key, createRevision, modRevision, version, value, lease)
  return row
}

/** Like `encodeRow`, but in the on-disk format including the revision key, allocated from `slab`. See `PackedRow`. */
export function packRow(
  slab: Slab,
  key: string,
  createRevision: number,
  modRevision: number,
  sub: number,
  version: number,
  value: Buffer,
  lease: bigint,
): Buffer {
  const bytes = rowBytes(key, createRevision, modRevision, version, value, lease)
  const packed = slab.allocate(bytes + revisionKeyBytes + trailerBytes)
  const end = writeRow(packed, 0, key, createRevision, modRevision, version, value, lease)
  writeRevisionKey(packed, modRevision, sub, end)
  finishPackedRow(packed, revisionKeyBytes)
  return packed
}

/** Encodes a tombstone in the on-disk format. */
export function packTombstone(slab: Slab, key: string, main: number, sub: number): Buffer {
  const packed = slab.allocate(keyFieldBytes(key.length) + tombstoneKeyBytes + trailerBytes)
  writeTombstoneKey(packed, main, sub, writeKeyField(packed, 0, key))
  finishPackedRow(packed, tombstoneKeyBytes)
  return packed
}

function keyFieldBytes(keyBytes: number): number {
  return 1 + varintSize(keyBytes) + keyBytes
}

/** Returns the offset at which the field ends. */
function writeKeyField(row: Buffer, start: number, key: string): number {
  row[start] = tagKey
  const at = writeVarint(row, start + 1, key.length)
  return at + (row as RawBuffer).latin1Write(key, at, key.length)
}

function rowBytes(
  key: string,
  createRevision: number,
  modRevision: number,
  version: number,
  value: Buffer,
  lease: bigint,
): number {
  const bytes = bytesWithoutValue(key.length, createRevision, modRevision, version, lease)
  return value.length === 0 ? bytes : bytes + 1 + varintSize(value.length) + value.length
}

export function bytesWithoutValue(
  keyBytes: number,
  createRevision: number,
  modRevision: number,
  version: number,
  lease: bigint,
): number {
  let bytes = keyFieldBytes(keyBytes)
  bytes += 1 + varintSize(createRevision) + 1 + varintSize(modRevision) + 1 + varintSize(version)
  if (lease !== 0n) bytes += 1 + varint64Size(lease)
  return bytes
}

/**
 * Returns the size of the value in a put's row, so that the key index need not store it.
 * @param storedBytes the size of the row including its revision key, as the index records it
 */
export function valueBytesOfRow(
  storedBytes: number,
  keyBytes: number,
  createRevision: number,
  modRevision: number,
  version: number,
  lease: bigint,
): number {
  const fieldBytes =
    storedBytes - revisionKeyBytes - bytesWithoutValue(keyBytes, createRevision, modRevision, version, lease)
  if (fieldBytes === 0) return 0
  let valueBytes = fieldBytes - 2
  while (1 + varintSize(valueBytes) + valueBytes > fieldBytes) valueBytes--
  return valueBytes
}

/** Like `encodeRow`, but writes to `row` at `start`. Returns the offset at which the row ends. */
function writeRow(
  row: Buffer,
  start: number,
  key: string,
  createRevision: number,
  modRevision: number,
  version: number,
  value: Buffer,
  lease: bigint,
): number {
  assertNotFreed(value)
  const valueLength = value.length
  let at = writeKeyField(row, start, key)
  row[at] = tagCreate
  at = writeVarint(row, at + 1, createRevision)
  row[at] = tagMod
  at = writeVarint(row, at + 1, modRevision)
  row[at] = tagVersion
  at = writeVarint(row, at + 1, version)
  if (valueLength !== 0) {
    row[at] = tagValue
    at = writeVarint(row, at + 1, valueLength)
    row.set(value, at)
    at += valueLength
  }
  if (lease === 0n) return at
  row[at] = tagLease
  return writeVarint64(row, at + 1, lease)
}

export function keyRowBytes(row: KeyRow): number {
  if (row instanceof Uint8Array) return row.length
  return rowBytes(row.key, row.createRevision, row.modRevision, row.version, row.value, row.lease)
}

/** Returns the offset at which the row ends. */
export function writeKeyRow(into: Buffer, start: number, row: KeyRow): number {
  if (!(row instanceof Uint8Array))
    return writeRow(into, start, row.key, row.createRevision, row.modRevision, row.version, row.value, row.lease)
  into.set(row, start)
  return start + row.length
}

/** Returns a key-value that keeps no cache segment alive. */
export function decodeKeyRow(row: KeyRow): KeyValue {
  return detachKv(row instanceof Uint8Array ? decodeRow(row) : row)
}

export function encodeTombstone(key: string): Buffer {
  const row = Buffer.allocUnsafe(keyFieldBytes(key.length))
  writeKeyField(row, 0, key)
  return row
}

/**
 * Decodes a row. The value is a view of `row`. A row that passes its checksum but does not parse was not written by
 * this code, so it fails an assertion and stops the member.
 */
export function decodeRow(row: Buffer): KeyValue {
  const reader = new RowReader()
  reader.read(row)
  return {
    key: reader.key,
    createRevision: reader.createRevision,
    modRevision: reader.modRevision,
    version: reader.version,
    value: reader.valueIn(row),
    lease: reader.lease,
  }
}

/** Decodes rows into reusable fields. Startup reads millions of rows, and an object per row would be too expensive. */
export class RowReader extends VarintReader {
  key = ''
  keyAt = 0
  keyLength = 0
  createRevision = 0
  modRevision = 0
  version = 0
  valueAt = 0
  valueLength = 0
  lease = 0n

  read(row: Buffer): void {
    this.locate(row)
    this.key = row.toString('latin1', this.keyAt, this.keyAt + this.keyLength)
  }

  /** Like `read`, but does not set `key`, because creating the string is half the cost. */
  locate(row: Buffer): void {
    assertNotFreed(row)
    this.keyAt = this.keyLength = 0
    this.createRevision = this.modRevision = this.version = this.valueAt = this.valueLength = 0
    this.lease = 0n
    this.at = 0
    while (this.at < row.length) {
      const tag = row[this.at++]
      if (tag === tagKey) {
        this.keyLength = this.varint(row)
        this.keyAt = this.at
        this.at += this.keyLength
      } else if (tag === tagCreate) this.createRevision = this.varint(row)
      else if (tag === tagMod) this.modRevision = this.varint(row)
      else if (tag === tagVersion) this.version = this.varint(row)
      else if (tag === tagValue) {
        this.valueLength = this.varint(row)
        this.valueAt = this.at
        this.at += this.valueLength
      } else if (tag === tagLease) this.lease = this.#varint64(row)
      else assert(false, 'a row has only the fields of KeyValue', tag)
    }
    assert(this.at === row.length, 'a row is not truncated', this.at, row.length)
  }

  /** A view of the value in the row that was read last. */
  valueIn(row: Buffer): Buffer {
    return this.valueLength === 0 ? emptyValue : row.subarray(this.valueAt, this.valueAt + this.valueLength)
  }

  #varint64(row: Buffer): bigint {
    let result = 0n
    for (let shift = 0n; ; shift += 7n) {
      const byte = row[this.at++]
      assert(byte !== undefined, 'a varint in a row is not truncated', this.at)
      result |= BigInt(byte & 0x7f) << shift
      if (byte < 0x80) return BigInt.asIntN(64, result)
    }
  }
}

/** The smallest value that needs each varint size from 1 to 9 bytes. Comparing bigints allocates nothing. */
const varint64Minimums = Array.from({ length: 9 }, (_, i) => (i === 0 ? 0n : 1n << BigInt(7 * i)))

function varint64Size(value: bigint): number {
  if (value < 0n || value >= 0x8000_0000_0000_0000n) return 10
  let size = varint64Minimums.length
  while (value < (varint64Minimums[size - 1] as bigint)) size--
  return size
}

function writeVarint64(into: Buffer, at: number, value: bigint): number {
  let rest = BigInt.asUintN(64, value)
  while (rest >= 0x80n) {
    into[at++] = Number(rest & 0x7fn) | 0x80
    rest >>= 7n
  }
  into[at++] = Number(rest)
  return at
}
