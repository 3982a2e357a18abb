/**
 * Journals a simulated engine's writes to a file on the simulated disk, one checksummed record each. A crash leaves a
 * prefix of them.
 */
import { join } from 'node:path'
import { crc32c } from '../../../../src/base/crc32c.ts'
import type { Files, OpenFile } from '../../../../src/platform/io/files.ts'
import type { EngineWrite } from '../../../../src/storage/engine/engine.ts'

/** The file by which startup recognizes a RocksDB directory. */
export const journalName = 'CURRENT'
const headerBytes = 8

type Fields = Partial<Record<'key' | 'value' | 'packed' | 'note', Buffer | undefined>>

export class EngineJournal {
  readonly #file: OpenFile
  bytes: number

  private constructor(file: OpenFile, bytes: number) {
    this.#file = file
    this.bytes = bytes
  }

  /** Makes the recovered writes durable, as RocksDB does during recovery. */
  static async open(files: Files, directory: string): Promise<{ journal: EngineJournal; found: EngineWrite[] }> {
    const path = join(directory, journalName)
    await files.makeDirectory(directory)
    const found = (await files.stat(path)) === undefined ? [] : wholePrefix(await files.readFile(path))
    await files.remove(`${path}.new`)
    const journal = new EngineJournal(await files.open(`${path}.new`, { mode: 'create' }), 0)
    await journal.append(found)
    await journal.sync()
    await files.rename(`${path}.new`, path)
    await files.syncDirectory(directory)
    return { journal, found }
  }

  async append(ops: readonly EngineWrite[]): Promise<void> {
    const record = encodeRecord(ops)
    await this.#file.write([record], this.bytes)
    this.bytes += record.length
  }

  /** Writes the journal as it is now into another directory. */
  async copyTo(files: Files, directory: string): Promise<void> {
    const bytes = Buffer.alloc(this.bytes)
    await this.#file.read(bytes, 0)
    await writeNewFile(files, join(directory, journalName), bytes)
  }

  sync(): Promise<void> {
    return this.#file.sync()
  }
}

export async function writeNewFile(files: Files, path: string, bytes: Buffer): Promise<void> {
  const file = await files.open(path, { mode: 'create' })
  try {
    await file.write([bytes], 0)
  } finally {
    await file.close()
  }
}

/** | crc32c of the rest u32 | size u32 | for each of the four fields of each write: length i32 (-1: absent), bytes | */
function encodeRecord(ops: readonly Fields[]): Buffer {
  const fields: (Buffer | undefined)[] = []
  for (const { key, value, packed, note } of ops) fields.push(key, value, packed, note)
  const record = Buffer.allocUnsafe(fields.reduce((sum, field) => sum + 4 + (field?.length ?? 0), headerBytes))
  let at = record.writeUInt32LE(record.length, 4)
  for (const field of fields) {
    at = record.writeInt32LE(field?.length ?? -1, at)
    at += field?.copy(record, at) ?? 0
  }
  record.writeUInt32LE(crc32c(record.subarray(4)))
  return record
}

function wholePrefix(file: Buffer): EngineWrite[] {
  const ops: Fields[] = []
  let at = 0
  const field = (): Buffer | undefined => {
    const length = file.readInt32LE(at)
    at += 4 + Math.max(0, length)
    return length < 0 ? undefined : file.subarray(at - length, at)
  }
  while (at + headerBytes <= file.length) {
    const end = at + file.readUInt32LE(at + 4)
    if (end < at + headerBytes || file.readUInt32LE(at) !== crc32c(file.subarray(at + 4, end))) break
    at += headerBytes
    while (at < end) ops.push({ key: field(), value: field(), packed: field(), note: field() })
  }
  return ops as EngineWrite[]
}
