/**
 * The clean-stop record proves that RocksDB's files have not changed since a member stopped, so that the next start
 * need not count their rows.
 *
 * Every start verifies the row counts, either by counting or with the previous record, and the member then keeps them
 * exact. At a clean stop, it closes RocksDB, checks that no file was lost or replaced while it ran, and records:
 *
 * - for every file, its device, inode, size, and times of modification and change. A copy or a restore gets another
 *   inode or change time, and no program can set the change time.
 * - for every file except the tables, also the checksum of its contents. These files are written until the last moment
 *   and RocksDB's log may be unsynced, so a power failure can change their contents but not their times.
 *
 * The record needs no sync, because a lost or torn record only causes a count. It cannot be used twice either: RocksDB
 * starts a new MANIFEST whenever it is opened, even by a release that ignores the record.
 *
 *   | crc32c u32le of the rest | JSON of a `StopRecord` |
 */
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { crc32c } from '../../base/crc32c.ts'
import { errorMessage } from '../../base/error-message.ts'
import { errorCode, type Files, isDataLoss } from '../../platform/io/files.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import type { LastStop } from './engine.ts'
import { findHole } from './rocksdb-log.ts'
import { Manifest, readManifestName } from './rocksdb-manifest.ts'

export const cleanStopFileName = 'clean.stop'
const formatVersion = 1
const crcBytes = 4

interface StopRecord {
  readonly version: number
  readonly appliedIndex: number
  /** The fingerprint of each file, by name. */
  readonly files: Readonly<Record<string, string>>
}

interface FileState {
  readonly bytes: number
  readonly modifiedNs: bigint
  /** Changes if the file is replaced or written, but not if it gets a hard link. */
  readonly identity: string
  readonly fingerprint: string
}

type DatabaseFiles = ReadonlyMap<string, FileState>

export class CleanStop {
  readonly lastStop: LastStop
  readonly #directory: string
  readonly #filesAtOpen: DatabaseFiles

  private constructor(directory: string, filesAtOpen: DatabaseFiles, lastStop: LastStop) {
    this.#directory = directory
    this.#filesAtOpen = filesAtOpen
    this.lastStop = lastStop
  }

  /** Compares the files with the record, and removes the record. Call it before anything changes the directory. */
  static async check(directory: string): Promise<CleanStop> {
    const path = join(directory, cleanStopFileName)
    const record = (await realFiles.stat(path)) === undefined ? undefined : await readRecord(path)
    const files = await inspectFiles(directory, { checksums: record !== undefined })
    if (record === undefined) return new CleanStop(directory, files, { unproven: 'no clean stop was recorded' })
    await realFiles.remove(path)
    return new CleanStop(directory, files, compare(record, files))
  }

  /**
   * Closes RocksDB with `close` and writes the record. RocksDB may still be open if no record is written. All flushes
   * must have finished.
   * @returns the reason why there is no record, or undefined
   */
  async record(disk: Files, appliedIndex: number, close: () => Promise<void>): Promise<string | undefined> {
    try {
      const filesBeforeClose = await inspectFiles(this.#directory, { checksums: false })
      await close()
      const files = await inspectFiles(this.#directory, { checksums: true })
      const damage = await this.#findDamage(files, filesBeforeClose)
      if (damage !== undefined) return damage
      const fingerprints = Object.fromEntries([...files].map(([name, { fingerprint }]) => [name, fingerprint]))
      const record: StopRecord = { version: formatVersion, appliedIndex, files: fingerprints }
      const bytes = Buffer.concat([Buffer.alloc(crcBytes), Buffer.from(JSON.stringify(record))])
      bytes.writeUInt32LE(crc32c(bytes, 0, crcBytes))
      const file = await disk.open(join(this.#directory, cleanStopFileName), { mode: 'create' })
      await file.write([bytes], 0).finally(() => file.close())
      return undefined
    } catch (error) {
      return errorMessage(error)
    }
  }

  /**
   * Finds damage from the time when RocksDB was open, which RocksDB need not have noticed. The loss of its only live log is
   * found at the next start, because the applied index then differs from the record's.
   */
  async #findDamage(files: DatabaseFiles, filesBeforeClose: DatabaseFiles): Promise<string | undefined> {
    const manifestName = await readManifestName(this.#directory)
    const manifest = files.get(manifestName)
    if (manifest === undefined) return `${manifestName} is missing`
    const edits = new Manifest(this.#directory, manifestName)
    await edits.readNewEdits()
    if (edits.bytes !== manifest.bytes) return `${manifestName} is damaged`
    const { tables } = edits
    // Closing updates the time of the MANIFEST, even if it adds no edit.
    const before = filesBeforeClose.get(manifestName)
    const lastEditNs = (before?.bytes === manifest.bytes ? before : manifest).modifiedNs
    for (const name of new Set([...tables.keys(), ...[...files.keys()].filter(isTable)])) {
      const file = files.get(name)
      if (file === undefined) return `${name} is missing`
      if (file.bytes !== tables.get(name)) return `${name} does not match ${manifestName}`
      // RocksDB finishes a table before it names the table in the MANIFEST, and never writes to it again.
      const identity = this.#filesAtOpen.get(name)?.identity
      const isChanged = identity === undefined ? file.modifiedNs > lastEditNs : file.identity !== identity
      if (isChanged) return `${name} has changed`
    }
    const hole = await findHole(this.#directory, edits)
    return hole === undefined ? undefined : `${hole.file} is damaged`
  }
}

/** An unreadable record counts as a damaged one. */
function readRecord(path: string): Promise<Buffer> {
  return realFiles.readFile(path).catch((error: unknown) => {
    if (!isDataLoss(error)) throw error
    return Buffer.alloc(0)
  })
}

function compare(bytes: Buffer, files: DatabaseFiles): LastStop {
  if (bytes.length <= crcBytes || bytes.readUInt32LE() !== crc32c(bytes, 0, crcBytes))
    return { unproven: `${cleanStopFileName} is damaged` }
  const record: StopRecord = JSON.parse(bytes.toString('utf8', crcBytes))
  if (record.version !== formatVersion) return { unproven: `another release wrote ${cleanStopFileName}` }
  for (const name of new Set([...Object.keys(record.files), ...files.keys()])) {
    const [then, now] = [record.files[name], files.get(name)?.fingerprint]
    if (then === now) continue
    return { unproven: `${name} ${then === undefined ? 'is new' : now === undefined ? 'is missing' : 'has changed'}` }
  }
  return { appliedIndex: record.appliedIndex }
}

/** Inspects the files from which RocksDB reads rows, and the file that identifies the database. */
async function inspectFiles(directory: string, { checksums }: { readonly checksums: boolean }): Promise<DatabaseFiles> {
  const files = new Map<string, FileState>()
  for (const name of await realFiles.list(directory)) {
    if (!/^(CURRENT|IDENTITY|MANIFEST-\d+|\d+\.(log|sst))$/.test(name)) continue
    const path = join(directory, name)
    try {
      const { dev, ino, size, mtimeNs, ctimeNs } = await stat(path, { bigint: true })
      const identity = `${dev} ${ino} ${size} ${mtimeNs}`
      const checksum = checksums && !isTable(name) ? crc32c(await realFiles.readFile(path)) : 0
      const fingerprint = `${identity} ${ctimeNs} ${checksum}`
      files.set(name, { bytes: Number(size), modifiedNs: mtimeNs, identity, fingerprint })
    } catch (error) {
      // Another process that has the database open deletes files. RocksDB's lock reports that process.
      if (errorCode(error) !== 'ENOENT') throw error
    }
  }
  return files
}

function isTable(name: string): boolean {
  return name.endsWith('.sst')
}
