/**
 * The record format, used for everything in a segment after the magic bytes (see src/storage/wal/README.md).
 *
 *   0        4        8      9                          8 + length
 *   | length | crc32c | kind | payload, fixed per kind, data | zeros to a multiple of 8 |
 *
 * All numbers are little-endian. The 64-bit fields hold safe integers, except for the vote. `length` covers kind and
 * payload and is never 0, so zeros mark the end of the data. The CRC covers the same bytes and is seeded with the
 * previous record's CRC, even across segments. A record that is missing, reordered or from another log therefore breaks
 * the chain.
 */
import { assert, defined, unreachable } from '../../base/assert.ts'
import { crc32c } from '../../base/crc32c.ts'
import { assertNotFreed } from '../../base/free-buffer.ts'
import type { EntryType, HardState, LogEntry, LogSlot, SnapshotMarker } from './entry.ts'

export const recordAlignment = 8
/** The length and CRC fields. */
export const recordHeadBytes = 8
/** The fixed part of an entry or snapshot record: head, kind, type, zeros, term, index. No record is shorter. */
export const minRecordBytes = 32
const hardStateBytes = 40

export const recordKinds = {
  segment: 1,
  flush: 2,
  entry: 3,
  hardState: 4,
  /** A locally taken snapshot. The log is kept. */
  snapshot: 5,
  /** A snapshot received from the leader. It replaces the log. */
  restart: 6,
  slot: 7,
  /** A separate kind, so that a release without the fast path rejects the entry instead of dropping its mark. */
  markedEntry: 8,
} as const

const entryTypes: readonly EntryType[] = ['normal', 'confChange', 'confChangeV2']
const entryMarks = ['fast', 'recovered'] as const

export type LogRecord =
  | { readonly kind: 'entry'; readonly entry: LogEntry }
  | { readonly kind: 'slot'; readonly slot: LogSlot }
  | { readonly kind: 'hardState'; readonly hardState: HardState }
  | { readonly kind: 'snapshot' | 'restart'; readonly mark: SnapshotMarker }

export function alignUp(bytes: number, alignment: number): number {
  const over = bytes % alignment
  return over === 0 ? bytes : bytes + alignment - over
}

export function recordBytes(record: LogRecord): number {
  switch (record.kind) {
    case 'entry':
      return entryBytes(record.entry)
    case 'slot':
      return entryBytes(record.slot)
    case 'hardState':
      return hardStateBytes
    case 'snapshot':
    case 'restart':
      return alignUp(minRecordBytes + record.mark.data.length, recordAlignment)
    default:
      return unreachable(record)
  }
}

export function entryBytes({ data }: LogEntry | LogSlot): number {
  return alignUp(minRecordBytes + data.length, recordAlignment)
}

/** Writes an entry at `at`, where there must be enough space. Returns its CRC, which seeds the next record. */
export function putEntry(
  bytes: Buffer,
  at: number,
  chain: number,
  { term, index, type, data, mark }: LogEntry,
): number {
  const typeCode = entryTypes.indexOf(type)
  assert(typeCode >= 0, 'the entry has a known type', type)
  putTermAndIndex(bytes, at, term, index)
  if (mark === undefined) return putRecord(bytes, at, chain, recordKinds.entry, typeCode, data)
  assert(type === 'normal', 'only normal entries are marked', type)
  return putRecord(bytes, at, chain, recordKinds.markedEntry, entryMarks.indexOf(mark), data)
}

export function putSlot(bytes: Buffer, at: number, chain: number, { term, index, decided, data }: LogSlot): number {
  putTermAndIndex(bytes, at, term, index)
  return putRecord(bytes, at, chain, recordKinds.slot, Number(decided), data)
}

export function putHardState(bytes: Buffer, at: number, chain: number, { term, vote, commit }: HardState): number {
  putTermAndIndex(bytes, at, term, commit)
  bytes.writeBigUInt64LE(vote, at + 32)
  return seal(bytes, at, chain, recordKinds.hardState, 0, hardStateBytes)
}

export function putSnapshot(
  bytes: Buffer,
  at: number,
  chain: number,
  { kind, mark }: { kind: 'snapshot' | 'restart'; mark: SnapshotMarker },
): number {
  putTermAndIndex(bytes, at, mark.term, mark.index)
  return putRecord(bytes, at, chain, recordKinds[kind], 0, mark.data)
}

export function putSafeInteger(bytes: Buffer, value: number, at: number): void {
  bytes.writeUInt32LE(value % 2 ** 32, at)
  bytes.writeUInt32LE(Math.floor(value / 2 ** 32), at + 4)
}

/** Returns undefined for a value above 2^53 - 1, which Keelson never writes. */
export function getSafeInteger(bytes: Buffer, at: number): number | undefined {
  const value = bytes.readUInt32LE(at) + bytes.readUInt32LE(at + 4) * 2 ** 32
  return Number.isSafeInteger(value) ? value : undefined
}

/** Reads the term of the record that starts at `at`, without parsing the rest. */
export function getRecordTerm(bytes: Buffer, at: number): number | undefined {
  return getSafeInteger(bytes, at + 16)
}

/** Reads the index of the record that starts at `at`, without parsing the rest. */
export function getRecordIndex(bytes: Buffer, at: number): number | undefined {
  return getSafeInteger(bytes, at + 24)
}

/** A record with valid framing and CRC whose payload has not been parsed yet. */
export interface RawRecord {
  readonly at: number
  readonly kind: number
  /** End of the payload. */
  readonly end: number
  /** Start of the next record. */
  readonly next: number
  readonly crc: number
}

/** Reads the record at `at`, which must end by `limit`. Returns undefined if there is none or it is invalid. */
export function tryReadRecord(bytes: Buffer, at: number, limit: number, chain: number): RawRecord | undefined {
  if (at + recordHeadBytes >= limit) return undefined
  const length = bytes.readUInt32LE(at)
  const end = at + recordHeadBytes + length
  const next = alignUp(end, recordAlignment)
  if (length === 0 || next > limit) return undefined
  const crc = bytes.readUInt32LE(at + 4)
  if (crc32c(bytes, chain, at + recordHeadBytes, end) !== crc || !isZero(bytes, end, next)) return undefined
  return { at, kind: defined(bytes[at + recordHeadBytes], 'a record is not empty'), end, next, crc }
}

/**
 * Parses a record. Its data is copied, so that one entry does not retain a whole segment.
 * @returns undefined for a record with a valid CRC that this version does not understand
 */
export function tryParseRecord(bytes: Buffer, { at, kind, end }: RawRecord): LogRecord | undefined {
  if (end - at < minRecordBytes) return undefined
  const term = getRecordTerm(bytes, at)
  const index = getRecordIndex(bytes, at)
  if (term === undefined || index === undefined) return undefined
  switch (kind) {
    case recordKinds.entry: {
      const type = entryTypes[bytes[at + 9] ?? -1]
      return (
        type && {
          kind: 'entry',
          entry: { term, index, type, data: copyOf(bytes, at + minRecordBytes, end) },
        }
      )
    }
    case recordKinds.markedEntry: {
      const mark = entryMarks[bytes.readUInt8(at + 9)]
      const data = copyOf(bytes, at + minRecordBytes, end)
      return mark && { kind: 'entry', entry: { term, index, type: 'normal', data, mark } }
    }
    case recordKinds.slot: {
      const decided = bytes.readUInt8(at + 9)
      const data = copyOf(bytes, at + minRecordBytes, end)
      return decided > 1 ? undefined : { kind: 'slot', slot: { term, index, decided: decided === 1, data } }
    }
    case recordKinds.hardState: {
      if (end - at !== hardStateBytes) return undefined
      return { kind: 'hardState', hardState: { term, vote: bytes.readBigUInt64LE(at + 32), commit: index } }
    }
    case recordKinds.snapshot:
    case recordKinds.restart: {
      const data = copyOf(bytes, at + minRecordBytes, end)
      return { kind: kind === recordKinds.snapshot ? 'snapshot' : 'restart', mark: { term, index, data } }
    }
    default:
      return undefined
  }
}

const zeros = Buffer.alloc(4096)

export function isZero(bytes: Buffer, from: number, to: number): boolean {
  let at = from
  // Each start checks the preallocated rest of the last segment, before V8 has optimized any loop.
  for (; at + zeros.length <= Math.min(to, bytes.length) && bytes[at] === 0; at += zeros.length)
    if (zeros.compare(bytes, at, at + zeros.length) !== 0) return false
  for (; at < to; at++) if (bytes[at] !== 0) return false
  return true
}

function copyOf(bytes: Buffer, start: number, end: number): Buffer {
  const copy = Buffer.allocUnsafe(end - start)
  bytes.copy(copy, 0, start, end)
  return copy
}

function putTermAndIndex(bytes: Buffer, at: number, term: number, index: number): void {
  putSafeInteger(bytes, term, at + 16)
  putSafeInteger(bytes, index, at + 24)
}

function putRecord(bytes: Buffer, at: number, chain: number, kind: number, detail: number, data: Buffer): number {
  assertNotFreed(data)
  data.copy(bytes, at + minRecordBytes)
  return seal(bytes, at, chain, kind, detail, minRecordBytes + data.length)
}

/** Fills in the kind, zeros, length and CRC around a payload that starts at offset 16. `size` includes the head. */
function seal(bytes: Buffer, at: number, chain: number, kind: number, detail: number, size: number): number {
  bytes.writeUInt32LE(size - recordHeadBytes, at)
  bytes.writeUInt32LE(kind | (detail << 8), at + 8)
  bytes.writeUInt32LE(0, at + 12)
  bytes.fill(0, at + size, at + alignUp(size, recordAlignment))
  const crc = crc32c(bytes, chain, at + recordHeadBytes, at + size)
  bytes.writeUInt32LE(crc, at + 4)
  return crc
}
