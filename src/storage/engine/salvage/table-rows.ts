/**
 * Reads the rows of a table file (`rocksdb/files/table.ts`), also from damaged blocks and without the index.
 *
 *   entry   | shared key length | rest of the key length | value length | rest of the key | sealed row |
 *   key     | row key | type u8: 0 deletion, 1 value | sequence number u56le |
 */
import { crc32c } from '../../../base/crc32c.ts'
import { readAroundErrors } from '../../../platform/io/bad-sectors.ts'
import type { OpenFile } from '../../../platform/io/files.ts'
import { findFault } from '../damage.ts'
import { decompressSnappy } from '../rocksdb/files/coding.ts'
import { maskCrc, maskedCrc } from '../rocksdb/files/log.ts'
import { type Handle, readDataHandles, readEntries, snappyCompression, trailerBytes } from '../rocksdb/files/table.ts'
import { getRowNote, unsealRow } from '../row-envelope.ts'
import { damagedValueBytes, type Findings, type RowVersion } from './source.ts'

/** Small, because all tables are read at once. */
const readBytes = 64 << 10
const keySuffixBytes = 8

export interface TableFile {
  readonly name: string
  readonly file: OpenFile
  readonly bytes: number
}

/** Yields the intact rows of each block, in key order. */
export async function* readTableRows(table: TableFile, findings: Findings): AsyncGenerator<RowVersion[]> {
  const { name, file, bytes } = table
  let handles: Iterable<Handle> = []
  const fault = await findFault(async () => {
    handles = await readDataHandles(file, bytes)
  })
  if (fault !== undefined) return yield* readWithoutIndex(table, findings)
  let buffer: Buffer = Buffer.alloc(0)
  let from = 0
  let damagedEnd = -1
  for (const { offset, size } of handles) {
    const end = offset + size + trailerBytes
    if (end > from + buffer.length) {
      from = offset
      buffer = await readAroundErrors(file, offset, Math.max(readBytes, end - offset))
    }
    const block = buffer.subarray(offset - from, end - from)
    const isVerified = block.readUInt32LE(size + 1) === maskedCrc(block, 0, size + 1)
    const { rows, isComplete } = decodeBlock(block, findings.damagedValues)
    if (!isVerified || !isComplete) {
      if (offset !== damagedEnd) findings.faults.push(`${name} is damaged at byte ${offset}`)
      damagedEnd = end
    }
    // A deletion has no checksum of its own.
    yield isVerified ? rows : rows.filter(({ value }) => value !== undefined)
  }
}

/** The data blocks come first, so all rows have been read once an intact block holds something else. */
async function* readWithoutIndex({ name, file, bytes }: TableFile, findings: Findings): AsyncGenerator<RowVersion[]> {
  const contents = await readAroundErrors(file, 0, bytes)
  for (let at = 0; ;) {
    const end = findBlockEnd(contents, at)
    if (end === undefined) return void findings.faults.push(`${name} is unreadable from byte ${at} on`)
    const { rows, isComplete } = decodeBlock(contents.subarray(at, end), [])
    if (rows.length === 0) return void findings.warnings.push(`${name} has a damaged index, which was not needed`)
    if (!isComplete) findings.faults.push(`${name} is damaged at byte ${at}`)
    yield rows
    at = end
  }
}

/** Finds the first trailer that has the checksum of the bytes from `start`. */
function findBlockEnd(bytes: Buffer, start: number): number | undefined {
  let crc = 0
  let summed = start
  for (let at = start; at + trailerBytes <= bytes.length; at++) {
    if (bytes.readUInt8(at) > snappyCompression) continue
    crc = crc32c(bytes, crc, summed, at + 1)
    summed = at + 1
    if (maskCrc(crc) === bytes.readUInt32LE(summed)) return at + trailerBytes
  }
  return undefined
}

function decodeBlock(block: Buffer, damagedValues: Buffer[]): { rows: RowVersion[]; isComplete: boolean } {
  const rows: RowVersion[] = []
  const stored = block.subarray(0, -trailerBytes)
  let isComplete = true
  try {
    const entries = readEntries(block[stored.length] === snappyCompression ? decompressSnappy(stored) : stored)
    for (let key = Buffer.alloc(0); entries.bytesLeft > 0;) {
      const shared = entries.varint()
      const rest = entries.varint()
      const valueBytes = entries.varint()
      key = Buffer.concat([key.subarray(0, shared), entries.bytes(rest)])
      const sealed = entries.bytes(valueBytes)
      const typeAt = key.length - keySuffixBytes
      const sequence = key.readUIntLE(typeAt + 1, 6)
      const isDeletion = key[typeAt] === 0 && valueBytes === 0
      const row = isDeletion ? { key: key.subarray(0, typeAt), value: undefined, sequence } : openRow(sealed, sequence)
      if (row !== undefined) rows.push(row)
      else damagedValues.push(Buffer.from(sealed.subarray(0, damagedValueBytes)))
      isComplete &&= row !== undefined
    }
  } catch {
    // The rest of the block is malformed, which the caller reports.
    isComplete = false
  }
  return { rows, isComplete }
}

/** Returns undefined if the row fails its checksum. */
export function openRow(sealed: Buffer, sequence: number): RowVersion | undefined {
  const row = unsealRow(sealed)
  return row && { key: row.key, value: row.value, note: getRowNote(sealed), sequence }
}
