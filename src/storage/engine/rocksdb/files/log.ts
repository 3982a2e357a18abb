/**
 * Truncates RocksDB's own log at its first corrupt record, before RocksDB reads it.
 *
 * That log is not synced on every write, so a power loss can leave arbitrary contents in unsynced pages, such as zeros
 * followed by intact pages. The `rocksdb` package opens the database without `paranoid_checks`, so RocksDB skips
 * unreadable records and continues. The state would then lack some writes from the middle of its history (a hole),
 * which no replay can restore. Truncating at the hole only makes the state older, and the Raft log is replayed from its
 * applied index. Synced data is intact, so the truncation never removes it.
 *
 * The log and the MANIFEST share a format (RocksDB's `db/log_format.h`): 32 KiB blocks that contain records.
 *
 *   | crc32c of kind and data, masked, u32le | length u16le | kind u8 | data |    kind: 1 whole, 2 first, 3 middle, 4 last
 *
 * If fewer than 7 bytes remain in a block, they are zero. Each log record is a write batch, which starts with its
 * sequence number (u64le) and its number of changes (u32le). The next batch's sequence number is the sum of the two.
 */
import { join } from 'node:path'
import { crc32c } from '../../../../base/crc32c.ts'
import { errorCode, type FileReader, readPart } from '../../../../platform/io/files.ts'
import { realFiles } from '../../../../platform/io/real-files.ts'
import { parseLogNumber } from './directory.ts'

export const logBlockBytes = 32 << 10
const headerBytes = 7
export const batchHeaderBytes = 12
const kind = { whole: 1, first: 2, middle: 3, last: 4 }

export interface LogRecord {
  /** The file offset of the record's first byte. */
  readonly offset: number
  readonly data: Buffer
}

/**
 * Reads the records of a log up to the first corrupt one. `end` is the offset after the last intact record.
 * @param bytes a part of the file that starts at a block
 * @param start the offset of the first record in `bytes`
 * @param copiedBytesMax shortens the records that span blocks, which have to be copied
 */
export function readLog(
  bytes: Buffer,
  start = 0,
  copiedBytesMax = Number.POSITIVE_INFINITY,
): { readonly records: readonly LogRecord[]; readonly end: number } {
  const records: LogRecord[] = []
  let end = start
  let parts: Buffer[] = []
  let offset = 0
  for (let at = start; at < bytes.length;) {
    const leftInBlock = logBlockBytes - (at % logBlockBytes)
    if (leftInBlock < headerBytes) {
      at += leftInBlock
      continue
    }
    const part = readFragment(bytes, at, leftInBlock)
    const begins = part?.kind === kind.whole || part?.kind === kind.first
    if (part === undefined || begins !== (parts.length === 0)) break
    if (begins) offset = at
    parts.push(part.data)
    at += headerBytes + part.data.length
    if (part.kind === kind.first || part.kind === kind.middle) continue
    const copiedBytes = Math.min(
      copiedBytesMax,
      parts.reduce((sum, { length }) => sum + length, 0),
    )
    records.push({ offset, data: parts.length === 1 ? part.data : Buffer.concat(parts, copiedBytes) })
    parts = []
    end = at
  }
  return { records, end }
}

function readFragment(bytes: Buffer, at: number, leftInBlock: number): { kind: number; data: Buffer } | undefined {
  if (at + headerBytes > bytes.length) return undefined
  const dataAt = at + headerBytes
  const dataEnd = dataAt + bytes.readUInt16LE(at + 4)
  const found = bytes.readUInt8(at + 6)
  if (found < kind.whole || found > kind.last || dataEnd > Math.min(bytes.length, at + leftInBlock)) return undefined
  if (bytes.readUInt32LE(at) !== maskedCrc(bytes, at + 6, dataEnd)) return undefined
  return { kind: found, data: bytes.subarray(dataAt, dataEnd) }
}

/** RocksDB masks stored checksums, so that a checksum over data that contains checksums is not degenerate. */
export function maskedCrc(bytes: Buffer, start: number, end: number): number {
  return maskCrc(crc32c(bytes, 0, start, end))
}

export function maskCrc(crc: number): number {
  return (((crc >>> 15) | (crc << 17)) + 0xa282ead8) >>> 0
}

/**
 * Finds the end of the last batch with a contiguous sequence number. `expected` is the sequence number of the first
 * batch.
 */
function findContiguousEnd(
  bytes: Buffer,
  expected: bigint | undefined,
): { end: number; first: bigint | undefined; next: bigint | undefined } {
  const { records, end } = readLog(bytes, 0, batchHeaderBytes)
  let next = expected
  let first: bigint | undefined
  for (const { offset, data } of records) {
    const sequence = data.length >= batchHeaderBytes ? data.readBigUInt64LE(0) : undefined
    if (sequence === undefined || (next !== undefined && sequence !== next)) return { end: offset, first, next }
    first ??= sequence
    next = sequence + BigInt(data.readUInt32LE(8))
  }
  return { end, first, next }
}

export interface LogHole {
  readonly file: string
  /** The offset at which to truncate the file. */
  readonly offset: number
  /** Newer logs, which must not be read either. */
  readonly later: readonly string[]
}

/** Where the live logs must begin, according to the MANIFEST. */
export interface LogStart {
  readonly firstLiveLog: number
  /** True if `firstLiveLog` is the number of a file, and not only a lower bound. */
  readonly namesFirstLog: boolean
  /** The logs continue from this sequence number at the latest. */
  readonly flushedSequenceMax: number
}

/** Finds the first corruption or gap in a database's live logs. Undefined if they are intact. */
export async function findHole(
  directory: string,
  start: LogStart,
  reader: FileReader = realFiles,
): Promise<LogHole | undefined> {
  const names = liveLogs(await realFiles.list(directory), start.firstLiveLog)
  const lacksFirstLog = start.namesFirstLog && !names.some((name) => parseLogNumber(name) === start.firstLiveLog)
  const logs = names.map((name) => join(directory, name))
  let next: bigint | undefined
  for (const [i, file] of logs.entries()) {
    const bytes = await reader.readFile(file)
    const found = findContiguousEnd(bytes, next)
    // RocksDB starts another log only after it has written to the current one, so the oldest write is in the oldest log.
    const lacksStart =
      next === undefined &&
      found.first !== undefined &&
      (i > 0 || lacksFirstLog || found.first > start.flushedSequenceMax + 1)
    const offset = lacksStart ? 0 : found.end
    if (offset < bytes.length) return { file, offset, later: logs.slice(i + 1) }
    next = found.next
  }
  return undefined
}

/** Returns the oldest write in the live logs, or undefined if they are empty. They must have no hole. */
export async function findFirstWrite(
  directory: string,
  names: readonly string[],
  live: number,
): Promise<{ readonly log: string; readonly sequence: bigint } | undefined> {
  for (const log of liveLogs(names, live)) {
    const [first] = readLog(await realFiles.readFile(join(directory, log)), 0, batchHeaderBytes).records
    if (first !== undefined) return { log, sequence: first.data.readBigUInt64LE(0) }
  }
  return undefined
}

/** False if the log is missing or empty, or was emptied. RocksDB keeps its offset then, so the file starts with zeros. */
export async function hasFirstRecord(path: string): Promise<boolean> {
  const header = Buffer.alloc(headerBytes)
  try {
    await readPart(realFiles, path, header)
  } catch (error) {
    if (errorCode(error) !== 'ENOENT') throw error
  }
  return header.some((byte) => byte !== 0)
}

/** Oldest first. */
export function liveLogs(names: readonly string[], live: number): string[] {
  const logs = names.filter((name) => (parseLogNumber(name) ?? -1) >= live)
  return logs.sort((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10))
}

/**
 * Truncates the log at the hole, and renames later logs so that RocksDB ignores them. The database must not be open.
 */
export async function truncateAtHole({ file, offset, later }: LogHole): Promise<void> {
  // Rename the later logs first, so that after a crash between the two steps the hole is found again.
  for (const log of later) await realFiles.rename(log, `${log}.unusable`)
  const open = await realFiles.open(file, { mode: 'write' })
  try {
    await open.truncate(offset)
    await open.sync()
  } finally {
    await open.close()
  }
  await realFiles.syncDirectory(join(file, '..'))
}
