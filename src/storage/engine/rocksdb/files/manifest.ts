/**
 * Reads which files make up a RocksDB database. CURRENT names the MANIFEST, which is a log (`log.ts`) of version
 * edits. Each edit is a sequence of tagged fields that add and delete table files (RocksDB's `db/version_edit.cc`).
 */
import { join } from 'node:path'
import { defined } from '../../../../base/assert.ts'
import type { FileReader } from '../../../../platform/io/files.ts'
import { realFiles } from '../../../../platform/io/real-files.ts'
import { newerFormatError } from '../../storage-error.ts'
import { FieldReader } from './coding.ts'
import { isManifestName, parseManifestNumber, tableName } from './directory.ts'
import { logBlockBytes, readLog } from './log.ts'

/** The tags that RocksDB 6.17 and 9.10 write, apart from ignorable ones, for a database with one column family and without blob files. */
const tags = {
  comparator: 1,
  logNumber: 2,
  nextFileNumber: 3,
  lastSequence: 4,
  deletedFile: 6,
  previousLogNumber: 9,
  minLogNumberToKeep: 10,
  newFile: 103,
  maxColumnFamily: 203,
}
/** Marks a field that RocksDB skips if it does not know the tag. */
const ignorableTagMask = 1 << 13
const endOfCustomFields = 1
/** A MANIFEST grows for as long as the database is open, so it is read in parts. */
const readBytes = 256 << 10

/** @throws Error if CURRENT is unreadable, or does not name a MANIFEST */
export async function readManifestName(directory: string, reader: FileReader = realFiles): Promise<string> {
  const text = (await reader.readFile(join(directory, 'CURRENT'))).toString('latin1')
  if (!text.endsWith('\n') || !isManifestName(text.slice(0, -1))) throw new Error('CURRENT does not name a MANIFEST')
  return text.slice(0, -1)
}

/** Reads the current MANIFEST up to its first incomplete or corrupt edit. */
export async function readManifest(directory: string, reader: FileReader = realFiles): Promise<Manifest> {
  const manifest = new Manifest(directory, await readManifestName(directory, reader), reader)
  await manifest.readNewEdits()
  return manifest
}

export class Manifest {
  readonly name: string
  /** The size of each live table file, by name. */
  readonly tables = new Map<string, number>()
  /** Logs with a lower number have been flushed to table files. */
  firstLiveLog = 0
  /** No write in those flushed logs has a higher sequence number. */
  flushedSequenceMax = 0
  /** The highest sequence number that any edit has recorded. */
  lastSequence = 0
  /** The highest number of any table file that was ever listed. */
  tableNumberMax = 0
  /** The offset after the last edit that has been read. */
  bytes = 0
  /** False until the edits of an open have been read. RocksDB rejects a MANIFEST that ends before that. */
  isUsable = false
  #hasSequence = false
  /** The highest sequence number in any table file that was ever listed. */
  #tableSequenceMax = 0
  readonly #directory: string
  readonly #reader: FileReader
  readonly #sequences = new Map<string, { readonly first: number; readonly last: number }>()
  readonly #smallestKeys = new Map<string, Buffer>()

  constructor(directory: string, name: string, reader: FileReader = realFiles) {
    this.#reader = reader
    this.#directory = directory
    this.name = name
  }

  /**
   * Applies the edits that were appended since the last call, up to the first incomplete or corrupt one.
   * @throws Error if the file is unreadable; StorageError `Unsupported` if an edit has an unknown field
   */
  async readNewEdits(): Promise<void> {
    const file = await this.#reader.open(join(this.#directory, this.name), { mode: 'read' })
    try {
      for (let partBytes = readBytes; ;) {
        const blockStart = this.bytes - (this.bytes % logBlockBytes)
        const part = Buffer.allocUnsafe(partBytes)
        const filled = await file.read(part, blockStart)
        const { records, end } = readLog(part.subarray(0, filled), this.bytes - blockStart)
        for (const { data } of records) this.#apply(new FieldReader(data))
        this.bytes = blockStart + end
        if (filled < partBytes) return
        if (records.length > 0) continue
        // An edit that lists every table file can be larger than a part. No edit comes near this limit.
        if (partBytes >= 64 * readBytes) return
        partBytes *= 2
      }
    } finally {
      await file.close()
    }
  }

  /** A flush records the number of the next log. An open records only a bound, below the number of its new MANIFEST. */
  get namesFirstLog(): boolean {
    return this.firstLiveLog > parseManifestNumber(this.name)
  }

  /** The sequence number at which the live logs begin. In 6.17, a flush's edit also counts later writes, but its table does not. */
  get firstLiveSequence(): number {
    return 1 + (this.namesFirstLog ? this.#tableSequenceMax : this.flushedSequenceMax)
  }

  /** The lowest and the highest sequence number in a table file. Unbounded if the file is not live. */
  sequencesOf(table: string): { readonly first: number; readonly last: number } {
    return this.#sequences.get(table) ?? { first: 0, last: Number.POSITIVE_INFINITY }
  }

  /** The first key of a live table file, followed by its type and sequence number. */
  smallestKeyOf(table: string): Buffer {
    return defined(this.#smallestKeys.get(table), 'the table is live', table)
  }

  #apply(edit: FieldReader): void {
    let isFlush = false
    while (edit.bytesLeft > 0) {
      const tag = edit.varint()
      switch (tag) {
        case tags.comparator:
          edit.lengthPrefixed()
          break
        case tags.logNumber:
          this.firstLiveLog = Math.max(this.firstLiveLog, edit.varint())
          isFlush = true
          break
        case tags.lastSequence: {
          // This field follows the log number.
          const sequence = edit.varint()
          this.lastSequence = Math.max(this.lastSequence, sequence)
          // An open that finds no log records its sequence number without a log number.
          if (isFlush || !this.#hasSequence) this.flushedSequenceMax = sequence
          this.#hasSequence = true
          break
        }
        case tags.nextFileNumber:
          edit.varint()
          this.isUsable = true
          break
        case tags.previousLogNumber:
        case tags.minLogNumberToKeep:
        case tags.maxColumnFamily:
          edit.varint()
          break
        case tags.deletedFile:
          // An edit that moves a file to another level deletes it first, then adds it.
          edit.varint() // the level
          this.#deleteTable(tableName(edit.varint()))
          break
        case tags.newFile:
          this.#addTable(edit)
          break
        default:
          // The edit has passed its checksum.
          if ((tag & ignorableTagMask) === 0) throw newerFormatError(this.#directory, `${this.name} has the tag ${tag}`)
          edit.lengthPrefixed()
      }
    }
  }

  #deleteTable(name: string): void {
    this.tables.delete(name)
    this.#sequences.delete(name)
    this.#smallestKeys.delete(name)
  }

  #addTable(edit: FieldReader): void {
    edit.varint() // the level
    const number = edit.varint()
    this.tableNumberMax = Math.max(this.tableNumberMax, number)
    this.tables.set(tableName(number), edit.varint())
    this.#smallestKeys.set(tableName(number), Buffer.from(edit.lengthPrefixed()))
    edit.lengthPrefixed() // the largest key
    const sequences = { first: edit.varint(), last: edit.varint() }
    this.#sequences.set(tableName(number), sequences)
    this.#tableSequenceMax = Math.max(this.#tableSequenceMax, sequences.last)
    while (edit.varint() !== endOfCustomFields) edit.lengthPrefixed()
  }
}
