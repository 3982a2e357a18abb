/**
 * Reads a RocksDB directory that may be damaged, incomplete or in use.
 *
 * Every write has a sequence number, so merging the files needs no levels, and a write that two files hold does no harm.
 * The MANIFEST serves only to exclude obsolete files, which could bring deleted rows back, and to notice missing ones.
 */
import { join } from 'node:path'
import { keyFromBytes } from '../../../base/bytes.ts'
import { formatKey } from '../../../base/format-key.ts'
import { readFileAroundErrors } from '../../../platform/io/bad-sectors.ts'
import { errorCode } from '../../../platform/io/files.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { findFault } from '../damage.ts'
import { spaceOf } from '../keyspace.ts'
import { isManifestName } from '../rocksdb/files/directory.ts'
import { liveLogs } from '../rocksdb/files/log.ts'
import { Manifest } from '../rocksdb/files/manifest.ts'
import { readDataHandles } from '../rocksdb/files/table.ts'
import { type LogRows, readLogRows } from './log-rows.ts'
import { mergeRuns } from './merge.ts'
import type { Findings, RowVersion, StateSource } from './source.ts'
import { readTableRows, type TableFile } from './table-rows.ts'

const attemptsMax = 20

/**
 * Opens the files at a moment when none is created or deleted. A running member may delete them afterwards.
 * @throws Error if the files keep changing
 */
export async function openRocksDbSource(directory: string): Promise<StateSource> {
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    const names = await realFiles.list(directory)
    const tables: TableFile[] = []
    try {
      const manifest = await readNewestManifest(directory, names)
      for (const name of names.filter((each) => /^\d+\.sst$/.test(each))) {
        const path = join(directory, name)
        const bytes = (await realFiles.stat(path))?.bytes ?? 0
        tables.push({ name, bytes, file: await realFiles.open(path, { mode: 'read' }) })
      }
      const logs = new Map<string, Buffer>()
      for (const name of liveLogs(names, manifest?.firstLiveLog ?? 0))
        logs.set(name, await readFileAroundErrors(realFiles, join(directory, name)))
      if ((await realFiles.list(directory)).join() === names.join())
        return new RocksDbSource(manifest, readLogRows(logs), tables.splice(0))
    } catch (error) {
      if (errorCode(error) !== 'ENOENT') throw error
    } finally {
      await closeAll(tables)
    }
  }
  throw new Error(`the files in ${directory} keep changing: stop the member, or use 'keelsonctl snapshot save FILE'`)
}

/** A damaged MANIFEST describes an earlier moment. Ignores CURRENT, which may be damaged too. */
async function readNewestManifest(directory: string, names: readonly string[]): Promise<Manifest | undefined> {
  const name = names.findLast(isManifestName)
  if (name === undefined) return undefined
  const manifest = new Manifest(directory, name)
  const fault = await findFault(() => manifest.readNewEdits())
  return fault === undefined && manifest.tables.size > 0 ? manifest : undefined
}

/** A merge resets sequence numbers. If only some of its inputs remain, one of them can wrongly win over its output. */
function mayBeNewer({ key, sequence, table = 0, value }: RowVersion, winner: RowVersion): boolean {
  if (sequence > 0 || table <= (winner.table ?? table) || value === undefined) return false
  return spaceOf(key) !== 'revisions' && winner.value?.equals(value) !== true
}

async function closeAll(tables: readonly TableFile[]): Promise<void> {
  for (const { file } of tables) await file.close()
}

class RocksDbSource implements StateSource {
  readonly #manifest: Manifest | undefined
  readonly #log: LogRows
  readonly #tables: readonly TableFile[]
  /** The lowest sequence number of a write that may be lost. */
  #firstLost = Number.POSITIVE_INFINITY
  /** The highest sequence number in the tables that have been read. */
  #lastFlushed = 0

  constructor(manifest: Manifest | undefined, log: LogRows, tables: readonly TableFile[]) {
    this.#manifest = manifest
    this.#log = log
    this.#tables = tables
  }

  async *rows(findings: Findings): AsyncGenerator<RowVersion[]> {
    const tables = await this.#selectTables(findings)
    const runs = [...tables.map((table) => this.#readTable(table, findings)), [this.#log.rows].values()]
    const names = new Set(tables.map(({ name }) => name))
    const hasListedTables =
      this.#manifest !== undefined && [...this.#manifest.tables.keys()].every((name) => names.has(name))
    yield* mergeRuns(runs, (older, newest) => {
      if (!hasListedTables && mayBeNewer(older, newest))
        findings.faults.push(
          `${spaceOf(older.key)}: the row ${formatKey(keyFromBytes(older.key.subarray(1)))} may be outdated`,
        )
    })
    findings.warnings.push(...this.#log.warnings)
    for (const { from, to, what } of this.#log.gaps) {
      // A merge erases sequence numbers, so only an up-to-date MANIFEST knows where the logs must start.
      const isStart = from === 0 && to <= this.#latestLogStart(tables)
      if (isStart || to <= this.#lastFlushed + 1) continue
      findings.faults.push(what)
      this.#firstLost = Math.min(this.#firstLost, to)
    }
  }

  async *rowsBeforeDamage(findings: Findings): AsyncGenerator<RowVersion[]> {
    const manifest = this.#manifest
    if (manifest === undefined) return
    // A table has only the newest write of each key, so it cannot be cut in the middle.
    const ranges = [...manifest.tables.keys()].map((name) => ({ name, ...manifest.sequencesOf(name) }))
    let end = this.#firstLost
    for (const { first, last } of ranges.sort((a, b) => b.last - a.last)) if (last >= end) end = Math.min(end, first)
    const older = new Set(ranges.filter(({ last }) => last < end).map(({ name }) => name))
    const runs = this.#tables.filter(({ name }) => older.has(name)).map((table) => readTableRows(table, findings))
    const continuesTables = (this.#log.gaps[0]?.to ?? 0) <= manifest.lastSequence + 1
    const logRows = this.#log.rows.filter(({ sequence }) => continuesTables && sequence < end)
    yield* mergeRuns([...runs, [logRows].values()])
  }

  [Symbol.asyncDispose](): Promise<void> {
    return closeAll(this.#tables)
  }

  #latestLogStart(tables: readonly TableFile[]): number {
    const manifest = this.#manifest
    const isCurrent = manifest !== undefined && tables.every(({ name }) => manifest.tables.has(name))
    return isCurrent ? manifest.lastSequence + 1 : Number.POSITIVE_INFINITY
  }

  async #selectTables({ faults, warnings }: Findings): Promise<readonly TableFile[]> {
    const manifest = this.#manifest
    if (manifest === undefined) {
      if (this.#tables.length > 0) warnings.push('no MANIFEST lists the table files, so all of them were read')
      return this.#tables
    }
    const listed = this.#tables.filter(({ name }) => manifest.tables.has(name))
    const newer: TableFile[] = []
    for (const table of this.#tables) {
      if (Number.parseInt(table.name, 10) <= manifest.tableNumberMax) continue
      // The rows of a table that RocksDB was still writing are in other files.
      if ((await findFault(() => readDataHandles(table.file, table.bytes))) === undefined) newer.push(table)
      else warnings.push(`${table.name} was skipped, because it is unfinished and not in the MANIFEST`)
    }
    for (const name of manifest.tables.keys()) {
      if (listed.some((table) => table.name === name)) continue
      if (newer.length > 0) warnings.push(`${name} is missing, probably because a newer table file replaced it`)
      else faults.push(`${name} is missing`)
      this.#markLost(name)
    }
    return [...listed, ...newer]
  }

  async *#readTable(table: TableFile, findings: Findings): AsyncGenerator<RowVersion[]> {
    const faults: string[] = []
    const number = Number.parseInt(table.name, 10)
    for await (const rows of readTableRows(table, { ...findings, faults })) {
      if (faults.length === 0)
        for (const { sequence } of rows) this.#lastFlushed = Math.max(this.#lastFlushed, sequence)
      for (const row of rows) row.table = number
      yield rows
    }
    findings.faults.push(...faults)
    if (faults.length > 0) this.#markLost(table.name)
  }

  #markLost(table: string): void {
    this.#firstLost = Math.min(this.#firstLost, this.#manifest?.sequencesOf(table).first ?? 0)
  }
}
