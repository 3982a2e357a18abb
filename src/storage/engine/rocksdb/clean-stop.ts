/**
 * The clean-stop record proves that RocksDB's files have not changed since a member stopped, so that the next start
 * need not count their rows.
 *
 * Every start verifies the row counts, either by counting or with the previous record, and the member then keeps them
 * exact. At a clean stop, it closes RocksDB, checks that no file was lost or replaced while it ran, and records:
 *
 * - for every file, its inode, size, and times of modification and change. A copy or a restore gets another
 *   inode or change time, and no program can set the change time.
 * - for every file except the tables, also the checksum of its contents. These files are written until the last moment
 *   and RocksDB's log may be unsynced, so a power failure can change their contents but not their times.
 *
 * The record cannot be used twice: RocksDB starts a new MANIFEST whenever it is opened, even by a release that ignores the
 * record. After a crash, the run record takes its place (`run-record.ts`).
 */
import { join } from 'node:path'
import { errorMessage } from '../../../base/error-message.ts'
import type { Files } from '../../../platform/io/files.ts'
import type { LastStop } from '../engine.ts'
import {
  type DatabaseFiles,
  hasTableChanged,
  inspectFiles,
  isSameFingerprint,
  isTable,
  takeRecord,
  writeRecord,
} from './files/file-records.ts'
import { findHole } from './files/log.ts'
import { Manifest, readManifestName } from './files/manifest.ts'
import { RunRecord } from './run-record.ts'

export const cleanStopFileName = 'clean.stop'

interface StopRecord {
  readonly appliedIndex: number
  /** The fingerprint of each file, by name. */
  readonly files: Readonly<Record<string, string>>
}

export class CleanStop {
  readonly lastStop: LastStop
  readonly runRecord: RunRecord
  readonly #directory: string
  readonly #filesAtOpen: DatabaseFiles

  private constructor(directory: string, filesAtOpen: DatabaseFiles, lastStop: LastStop) {
    this.#directory = directory
    this.#filesAtOpen = filesAtOpen
    this.lastStop = lastStop
    this.runRecord = new RunRecord(directory, filesAtOpen)
  }

  /** Compares the files with the records, and removes the records. Call it before anything changes the directory. */
  static async check(directory: string): Promise<CleanStop> {
    const record = await takeRecord<StopRecord>(directory, cleanStopFileName)
    const files = await inspectFiles(directory, { checksums: record !== undefined })
    const crash = await RunRecord.check(directory, files)
    const lastStop = record === undefined ? crash : compare(record, files)
    return new CleanStop(directory, files, lastStop ?? { unproven: 'no clean stop was recorded' })
  }

  /**
   * Closes RocksDB with `close` and writes the record. RocksDB may still be open if no record is written. All flushes
   * must have finished.
   * @returns the reason why there is no record, or undefined
   */
  async record(disk: Files, appliedIndex: number, close: () => Promise<void>): Promise<string | undefined> {
    try {
      const filesBeforeClose = await inspectFiles(this.#directory, { checksums: false })
      // RocksDB 9.10 replaces a deleted or truncated MANIFEST when it closes, which would hide when its tables were finished.
      const manifestName = await readManifestName(this.#directory)
      await close()
      const files = await inspectFiles(this.#directory, { checksums: true })
      const damage = await this.#findDamage(manifestName, files, filesBeforeClose)
      if (damage !== undefined) return damage
      const fingerprints = Object.fromEntries([...files].map(([name, { fingerprint }]) => [name, fingerprint]))
      const record: StopRecord = { appliedIndex, files: fingerprints }
      await writeRecord(disk, join(this.#directory, cleanStopFileName), record)
      return undefined
    } catch (error) {
      return errorMessage(error)
    }
  }

  /**
   * Finds damage from the time when RocksDB was open, which RocksDB need not have noticed. The loss of its only live log is
   * found at the next start, because the applied index then differs from the record's.
   */
  async #findDamage(
    manifestName: string,
    files: DatabaseFiles,
    filesBeforeClose: DatabaseFiles,
  ): Promise<string | undefined> {
    if ((await readManifestName(this.#directory)) !== manifestName) return `${manifestName} is missing or was replaced`
    const manifest = files.get(manifestName)
    if (manifest === undefined) return `${manifestName} is missing`
    const edits = new Manifest(this.#directory, manifestName)
    await edits.readNewEdits()
    if (edits.bytes !== manifest.bytes) return `${manifestName} is damaged`
    const { tables } = edits
    // Closing updates the time of the MANIFEST, even if it adds no edit.
    const before = filesBeforeClose.get(manifestName)
    const lastEditNs = (before?.bytes === manifest.bytes ? before : manifest).modifiedNs
    const identityAtOpen = (name: string): string | undefined => this.#filesAtOpen.get(name)?.identity
    for (const name of new Set([...tables.keys(), ...[...files.keys()].filter(isTable)])) {
      const file = files.get(name)
      if (file === undefined) return `${name} is missing`
      if (file.bytes !== tables.get(name)) return `${name} does not match ${manifestName}`
      if (hasTableChanged(name, file, { identityAtOpen, lastEditNs })) return `${name} has changed`
    }
    const hole = await findHole(this.#directory, edits)
    return hole === undefined ? undefined : `${hole.file} is damaged`
  }
}

function compare(record: StopRecord | string, files: DatabaseFiles): LastStop {
  if (typeof record === 'string') return { unproven: record }
  for (const name of new Set([...Object.keys(record.files), ...files.keys()])) {
    const then = record.files[name]
    const now = files.get(name)?.fingerprint
    if (isSameFingerprint(then, now)) continue
    return { unproven: `${name} ${then === undefined ? 'is new' : now === undefined ? 'is missing' : 'has changed'}` }
  }
  const hasMoved = [...files].some(([name, { fingerprint }]) => fingerprint !== record.files[name])
  return { appliedIndex: record.appliedIndex, ...(hasMoved && { moved: true }) }
}
