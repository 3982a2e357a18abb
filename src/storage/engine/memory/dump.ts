/**
 * Persists the memory engine's state in a single file, `state.dump`. A new dump is written to a temporary file and
 * renamed over the old one, so a complete dump always exists.
 *
 *   "keelson state dump 1\n"
 *   row   | key length u32le | value length u32le | key | value | crc32c u32le |   in key order
 *   end   | 0 u32le          | number of rows u32le             | crc32c u32le |   keys are never empty
 *
 * Each checksum covers the file up to that point, so a lost, duplicated or reordered row is detected just like a
 * flipped bit.
 */
import { join } from 'node:path'
import { crc32c } from '../../../base/crc32c.ts'
import type { Files, OpenFile } from '../../../platform/io/files.ts'
import { newerFormatError, StorageError } from '../storage-error.ts'
import { iterateSnapshot, type RowsSnapshot, SortedRows } from './sorted-rows.ts'

export const fileHeader = Buffer.from('keelson state dump 1\n')
const newerHeaderPattern = /^keelson state dump [2-9](?=\n)/
export const lengthsBytes = 8
export const crcBytes = 4
/**
 * Rows are written in slices of about this size. Each takes under a millisecond, and the event loop runs between
 * slices.
 */
const sliceBytes = 256 << 10
const readBytes = 1 << 20

export const dumpName = 'state.dump'
const dumpPath = (directory: string) => join(directory, dumpName)
const unfinishedPath = (directory: string) => join(directory, `${dumpName}.unfinished`)

/** Resolves once the file and its directory entry are durable. */
export async function writeDump(files: Files, directory: string, snapshot: RowsSnapshot): Promise<void> {
  await removeUnfinished(files, directory)
  const file = await files.open(unfinishedPath(directory), { mode: 'create' })
  try {
    let position = 0
    for (const slice of encodeDumpSlices(snapshot)) {
      await file.write(slice, position)
      for (const buffer of slice) position += buffer.length
    }
    await file.sync()
  } finally {
    await file.close()
  }
  await files.rename(unfinishedPath(directory), dumpPath(directory))
  await files.syncDirectory(directory)
}

function* encodeDumpSlices(snapshot: RowsSnapshot): Generator<readonly Buffer[], void, undefined> {
  let slice: Buffer[] = [fileHeader]
  let bytes = fileHeader.length
  let crc = crc32c(fileHeader)
  let rows = 0
  const add = (first: number, second: number, body: readonly Buffer[]): void => {
    const lengths = Buffer.allocUnsafe(lengthsBytes)
    lengths.writeUInt32LE(first, 0)
    lengths.writeUInt32LE(second, 4)
    for (const buffer of [lengths, ...body]) {
      crc = crc32c(buffer, crc)
      slice.push(buffer)
      bytes += buffer.length
    }
    const trailer = Buffer.allocUnsafe(crcBytes)
    trailer.writeUInt32LE(crc)
    crc = crc32c(trailer, crc)
    slice.push(trailer)
    bytes += crcBytes
  }
  for (const [key, value] of iterateSnapshot(snapshot)) {
    add(key.length, value.length, [Buffer.from(key, 'latin1'), value])
    rows++
    if (bytes < sliceBytes) continue
    yield slice
    slice = []
    bytes = 0
  }
  add(0, rows, [])
  yield slice
}

/**
 * Loads the rows of the last dump, or no rows if there is no dump.
 * @throws StorageError `Damaged`, with the file and offset
 */
export async function readDump(files: Files, directory: string): Promise<SortedRows> {
  await removeUnfinished(files, directory)
  const path = dumpPath(directory)
  if ((await files.stat(path)) === undefined) return new SortedRows()
  const file = await files.open(path, { mode: 'read' })
  try {
    return await readRows(file, directory, (offset, what) => {
      const text = `${path} is damaged at offset ${offset}: ${what}`
      return new StorageError('Damaged', directory, text)
    })
  } finally {
    await file.close()
  }
}

async function readRows(
  file: OpenFile,
  directory: string,
  damage: (offset: number, what: string) => Error,
): Promise<SortedRows> {
  const rows = new SortedRows()
  let bytes = await readMore(file, Buffer.alloc(0), 0)
  rejectNewerDump(bytes, directory)
  if (!bytes.subarray(0, fileHeader.length).equals(fileHeader)) throw damage(0, 'invalid file header')
  let crc = crc32c(fileHeader)
  let at = fileHeader.length
  /** The file offset at which `bytes` starts. */
  let base = 0
  for (;;) {
    const size = recordSize(bytes, at)
    if (at + size > bytes.length) {
      const rest = bytes.subarray(at)
      base += at
      at = 0
      bytes = await readMore(file, rest, base + rest.length)
      if (bytes.length === rest.length) throw damage(base, 'the file ends in the middle of a record')
      continue
    }
    const crcAt = at + size - crcBytes
    const sum = crc32c(bytes, crc, at, crcAt)
    if (bytes.readUInt32LE(crcAt) !== sum) throw damage(base + at, 'wrong checksum')
    crc = crc32c(bytes, sum, crcAt, crcAt + crcBytes)
    const keyEnd = at + lengthsBytes + bytes.readUInt32LE(at)
    if (keyEnd === at + lengthsBytes) {
      if (bytes.readUInt32LE(at + 4) !== rows.size) throw damage(base + at, 'rows are missing')
      return rows
    }
    // Copy the value, because a view would retain the whole read buffer.
    rows.set(bytes.toString('latin1', at + lengthsBytes, keyEnd), Buffer.from(bytes.subarray(keyEnd, crcAt)))
    at += size
  }
}

/** @throws StorageError `Unsupported` if the file starts with the header of a later format */
export function rejectNewerDump(bytes: Buffer, directory: string): void {
  const newerHeader = newerHeaderPattern.exec(bytes.toString('latin1', 0, fileHeader.length))
  if (newerHeader !== null) throw newerFormatError(directory, newerHeader[0])
}

/** The size of the record at `at`, or the minimum size if its length fields have not been read yet. */
export function recordSize(bytes: Buffer, at: number): number {
  if (at + lengthsBytes > bytes.length) return lengthsBytes + crcBytes
  const keyBytes = bytes.readUInt32LE(at)
  return lengthsBytes + keyBytes + (keyBytes === 0 ? 0 : bytes.readUInt32LE(at + 4)) + crcBytes
}

/**
 * Returns `rest` followed by the next bytes of the file. At the end of the file, the result has the length of `rest`.
 */
async function readMore(file: OpenFile, rest: Buffer, position: number): Promise<Buffer> {
  const more = Buffer.allocUnsafe(Math.max(readBytes, rest.length))
  const got = await file.read(more, position)
  return Buffer.concat([rest, more.subarray(0, got)])
}

async function removeUnfinished(files: Files, directory: string): Promise<void> {
  if ((await files.stat(unfinishedPath(directory))) !== undefined) await files.unlink(unfinishedPath(directory))
}
