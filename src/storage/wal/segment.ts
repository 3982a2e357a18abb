/**
 * Segments are the files of the WAL, named `<sequence>-<first index>.wal` with 16 hexadecimal digits each.
 *
 * A segment's header holds the metadata, hard state and snapshot marker at its start, so the member can start without
 * the earlier segments and they can be deleted. It also records the CRC chain and the length of the previous segment,
 * so a missing or truncated file is detected.
 */
import { crc32c } from '../../base/crc32c.ts'
import type { HardState, SnapshotMarker } from './entry.ts'
import { flushAlignment } from './flush-marker.ts'
import {
  alignUp,
  getSafeInteger,
  isZero,
  putSafeInteger,
  recordHeadBytes,
  recordKinds,
  tryReadRecord,
} from './record.ts'

/** The format version, stored in the byte after the magic. Raise it whenever the meaning of any byte changes. */
export const formatVersion = 1
/** The same layout, written with the fast path enabled. Releases that cannot recover fast commits reject it. */
export const fastPathVersion = 2
const magic = Buffer.from('KEELWAL')
const magicBytes = 8
/** The size of the header record's fixed fields. */
const fixedBytes = 96

export interface SegmentHeader {
  /** Starts at 0 and increases by one per segment. */
  readonly sequence: number
  /** The last index before this segment, plus one. An entry with a lower index replaces the log from that index on. */
  readonly firstIndex: number
  /** The end offset of the previous segment's last flush, or 0 for the first segment. */
  readonly previousBytes: number
  /** The CRC at the end of the previous segment, which seeds the first record of this one. */
  readonly chain: number
  readonly hardState: HardState
  readonly snapshot: SnapshotMarker
  readonly metadata: Buffer
  readonly fastPath: boolean
  /** No earlier segment has a slot at or above this index. Stored only with `fastPath`, and never by release 0.3. */
  readonly earlierSlotsEnd?: number | undefined
}

export function segmentName({ sequence, firstIndex }: { sequence: number; firstIndex: number }): string {
  return `${hex(sequence)}-${hex(firstIndex)}.wal`
}

/** The name of a new segment until its header is complete. */
export function temporaryName(name: string): string {
  return `${name}.new`
}

export function isTemporaryName(name: string): boolean {
  return /^[0-9a-f]{16}-[0-9a-f]{16}\.wal\.new$/.test(name)
}

export function parseSegmentName(name: string): { sequence: number; firstIndex: number } | undefined {
  const [, sequence, firstIndex] = /^([0-9a-f]{16})-([0-9a-f]{16})\.wal$/.exec(name) ?? []
  if (sequence === undefined || firstIndex === undefined) return undefined
  return { sequence: Number.parseInt(sequence, 16), firstIndex: Number.parseInt(firstIndex, 16) }
}

/** Encodes the magic and the header record. The first flush starts right after them. */
export function encodeHeader(header: SegmentHeader): Buffer {
  const { hardState, snapshot, metadata } = header
  const end = magicBytes + fixedBytes + snapshot.data.length + metadata.length
  const bytes = Buffer.alloc(alignUp(end, flushAlignment))
  magic.copy(bytes)
  bytes[magicBytes - 1] = header.fastPath ? fastPathVersion : formatVersion
  const record = bytes.subarray(magicBytes)
  record.writeUInt32LE(end - magicBytes - recordHeadBytes, 0)
  record.writeUInt32LE(recordKinds.segment, 8)
  record.writeUInt8(Number(header.fastPath), 9)
  const slotReach = Math.max(0, (header.earlierSlotsEnd ?? Number.POSITIVE_INFINITY) - header.firstIndex) + 1
  if (header.fastPath && slotReach <= 0xffff) record.writeUInt16LE(slotReach, 10)
  record.writeUInt32LE(header.chain, 12)
  putSafeInteger(record, header.sequence, 16)
  putSafeInteger(record, header.firstIndex, 24)
  putSafeInteger(record, header.previousBytes, 32)
  putSafeInteger(record, hardState.term, 40)
  putSafeInteger(record, hardState.commit, 48)
  record.writeBigUInt64LE(hardState.vote, 56)
  putSafeInteger(record, snapshot.term, 64)
  putSafeInteger(record, snapshot.index, 72)
  putSafeInteger(record, snapshot.data.length, 80)
  putSafeInteger(record, metadata.length, 88)
  snapshot.data.copy(record, fixedBytes)
  metadata.copy(record, fixedBytes + snapshot.data.length)
  record.writeUInt32LE(crc32c(record, 0, recordHeadBytes, end - magicBytes), 4)
  return bytes
}

export type ParsedHeader =
  | { readonly header: SegmentHeader; readonly end: number }
  | { readonly fault: 'magic' | 'header' }
  | { readonly fault: 'version'; readonly version: number }

/** Parses the output of `encodeHeader`, copying its data. */
export function parseHeader(bytes: Buffer): ParsedHeader {
  if (bytes.length < magicBytes || bytes.compare(magic, 0, magic.length, 0, magic.length) !== 0)
    return { fault: 'magic' }
  const version = bytes.readUInt8(magicBytes - 1)
  if (version !== formatVersion && version !== fastPathVersion) return { fault: 'version', version }
  const raw = tryReadRecord(bytes, magicBytes, bytes.length, 0)
  if (raw === undefined || raw.kind !== recordKinds.segment || raw.end - raw.at < fixedBytes) return { fault: 'header' }
  const end = alignUp(raw.end, flushAlignment)
  if (end > bytes.length || !isZero(bytes, raw.end, end)) return { fault: 'header' }
  const record = bytes.subarray(raw.at, raw.end)
  // No CRC covers the version byte, so the record repeats it.
  const fastPath = version === fastPathVersion
  if (record.readUInt8(9) !== Number(fastPath)) return { fault: 'header' }
  const [sequence, firstIndex, previousBytes, term, commit] = [16, 24, 32, 40, 48].map((at) =>
    getSafeInteger(record, at),
  )
  const [snapshotTerm, snapshotIndex, dataBytes, metadataBytes] = [64, 72, 80, 88].map((at) =>
    getSafeInteger(record, at),
  )
  if (sequence === undefined || firstIndex === undefined || previousBytes === undefined) return { fault: 'header' }
  if (term === undefined || commit === undefined || snapshotTerm === undefined) return { fault: 'header' }
  if (snapshotIndex === undefined || dataBytes === undefined || metadataBytes === undefined) return { fault: 'header' }
  if (fixedBytes + dataBytes + metadataBytes !== record.length) return { fault: 'header' }
  const data = Buffer.from(record.subarray(fixedBytes, fixedBytes + dataBytes))
  const slotReach = record.readUInt16LE(10)
  const header: SegmentHeader = {
    sequence,
    firstIndex,
    previousBytes,
    chain: record.readUInt32LE(12),
    hardState: { term, commit, vote: record.readBigUInt64LE(56) },
    snapshot: { term: snapshotTerm, index: snapshotIndex, data },
    metadata: Buffer.from(record.subarray(fixedBytes + dataBytes)),
    fastPath,
    ...(slotReach > 0 && { earlierSlotsEnd: firstIndex + slotReach - 1 }),
  }
  return { header, end }
}

function hex(value: number): string {
  return value.toString(16).padStart(16, '0')
}
