/**
 * Compares the files of an open database with what RocksDB has in memory. RocksDB keeps using a deleted file through its
 * descriptor, and reads its MANIFEST and its log only at the next start.
 */
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { deviceReader } from '../../../platform/io/device-reader.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { type DamageLatch, damageError, findFault, findFaultError } from '../damage.ts'
import type { LiveFiles } from '../engine.ts'
import type { StorageError } from '../storage-error.ts'
import { findDatabaseFile, tableName } from './files/directory.ts'
import { findHole, hasFirstRecord, liveLogs } from './files/log.ts'
import { readManifest } from './files/manifest.ts'
import { checkTable, sizeOf } from './files/verify.ts'
import type { RocksDbHandle } from './handle.ts'

/** An edit that RocksDB is appending looks damaged until it is complete. */
const appendWaitMs = 2_000

export interface OpenDatabase {
  readonly directory: string
  /** The result of `Files.identify` for the directory when it was opened. */
  readonly identity: string | undefined
  readonly handle: RocksDbHandle
  readonly damage: DamageLatch
  readonly fail: (damage: StorageError) => void
  readonly pauseWrites: <R>(work: () => Promise<R>) => Promise<R>
  /** Writes the memtables to table files, which makes RocksDB's logs obsolete. */
  readonly flush: () => Promise<void>
}

export class RocksDbLiveFiles implements LiveFiles {
  readonly #database: OpenDatabase

  constructor(database: OpenDatabase) {
    this.#database = database
  }

  tables(): ReadonlyMap<string, number> {
    // The line of each file starts with " number:bytes[".
    const lines = this.#database.handle.textProperty('sstables').matchAll(/^ (\d+):(\d+)\[/gm)
    return new Map([...lines].map(([, number, bytes]) => [tableName(Number(number)), Number(bytes)]))
  }

  async checkDirectory(): Promise<void> {
    const { directory, identity, damage, fail } = this.#database
    const names = (await realFiles.identify?.(directory)) === identity ? await realFiles.list(directory) : []
    if (findDatabaseFile(names) === undefined)
      fail(damageError(directory, 'the directory was deleted, emptied or replaced'))
    else if (!names.includes('CURRENT')) damage.report(damageError(directory, 'CURRENT is missing'))
  }

  async verifyMetadata(): Promise<string | undefined> {
    const { directory, damage, pauseWrites, flush } = this.#database
    const tables = this.tables()
    const fault = await findFaultError(() => verifyManifest(directory, tables))
    if (fault !== undefined) {
      damage.report(damageError(directory, fault.message, fault))
      return undefined
    }
    // A write or a flush in progress can make the logs look damaged, so a second check with writes paused decides.
    const check = (): Promise<string | undefined> => findFault(() => verifyLogs(directory))
    const logFault = (await check()) && (await pauseWrites(async () => (await check()) && check()))
    if (logFault !== undefined) await flush()
    return logFault
  }

  /** True if the log of a memtable was deleted or emptied. Reads only a few bytes. Writes must be paused. */
  async lacksLog(): Promise<boolean> {
    const { directory, handle } = this.#database
    let logs = 0
    for (const name of liveLogs(await realFiles.list(directory), handle.property('min-log-number-to-keep')))
      if (await hasFirstRecord(join(directory, name))) logs++
    const activeMemtables = handle.property('num-entries-active-mem-table') > 0 ? 1 : 0
    return logs < activeMemtables + handle.property('num-immutable-mem-table')
  }

  /** Reads all table files on this thread, a megabyte at a time. Reports and returns the first damage. */
  async findDamagedTable(): Promise<StorageError | undefined> {
    const { directory, damage } = this.#database
    for (const [name, bytes] of this.tables()) {
      const fault = await findFaultError(() => checkTable(directory, name, bytes, { verifyBlocks: true }))
      // A merge may have deleted the file meanwhile.
      if (this.tables().has(name) && fault !== undefined)
        return damage.report(damageError(directory, fault.message, fault))
    }
    return undefined
  }
}

/** @param tables in use before this call, so the MANIFEST must have listed each of them */
async function verifyManifest(directory: string, tables: ReadonlyMap<string, number>): Promise<void> {
  const manifest = await readManifest(directory, deviceReader)
  const bytes = await sizeOf(directory, manifest.name)
  if (manifest.bytes < bytes) {
    await pause(appendWaitMs)
    await manifest.readNewEdits()
  }
  const lacksTable = [...tables.keys()].some((name) => Number.parseInt(name, 10) > manifest.tableNumberMax)
  if (manifest.bytes < bytes || !manifest.isUsable || lacksTable)
    throw new Error(`${manifest.name} is damaged at offset ${manifest.bytes}`)
}

async function verifyLogs(directory: string): Promise<void> {
  const manifest = await readManifest(directory, deviceReader)
  if (liveLogs(await realFiles.list(directory), manifest.firstLiveLog).length === 0)
    throw new Error(`RocksDB's log in ${directory} is missing`)
  const hole = await findHole(directory, manifest, deviceReader)
  if (hole !== undefined) throw new Error(`${hole.file} is damaged at offset ${hole.offset}`)
}
