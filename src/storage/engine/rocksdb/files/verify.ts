/**
 * Checks a copy of a database (`rocksdb/copy.ts`) before RocksDB opens it. Without `paranoid_checks`, RocksDB itself
 * accepts a truncated MANIFEST, a missing table file and a hole in its log.
 */
import { basename, join } from 'node:path'
import { realFiles } from '../../../../platform/io/real-files.ts'
import type { RowCounter } from '../../applied.ts'
import { checkpointFileName } from '../../checkpoint-file.ts'
import { findFaultError } from '../../damage.ts'
import { parseLogNumber } from './directory.ts'
import { findFirstWrite, findHole } from './log.ts'
import { Manifest, readManifestName } from './manifest.ts'
import { verifyRows } from './rows.ts'
import { verifyTable } from './table.ts'

export interface VerifyOptions {
  /** If given, every block and row is verified too, which reads the whole database. The rows are added to it. */
  readonly counts?: RowCounter | undefined
  readonly signal: AbortSignal
}

/** @throws Error that names the first damaged, missing or extra file */
export async function verifyDatabaseFiles(directory: string, { counts, signal }: VerifyOptions): Promise<void> {
  await sizeOf(directory, 'CURRENT')
  const manifest = new Manifest(directory, await readManifestName(directory))
  const manifestBytes = await sizeOf(directory, manifest.name)
  await manifest.readNewEdits()
  if (manifest.bytes !== manifestBytes) throw new Error(`${manifest.name} is damaged at offset ${manifest.bytes}`)

  const names = await realFiles.list(directory)
  for (const name of names) {
    const isListed = manifest.tables.has(name) || (parseLogNumber(name) ?? -1) >= manifest.firstLiveLog
    if (!isListed && !['CURRENT', manifest.name, checkpointFileName].includes(name))
      throw new Error(`${name} is not part of the database`)
  }
  // The start of the logs is checked below, with its own message.
  const hole = await findHole(directory, {
    firstLiveLog: manifest.firstLiveLog,
    namesFirstLog: false,
    flushedSequenceMax: Number.POSITIVE_INFINITY,
  })
  if (hole !== undefined) throw new Error(`${basename(hole.file)} is damaged at offset ${hole.offset}`)
  // A copy taken during a flush has two logs. The applied record is in the newer one, and the row counts would not reveal
  // the loss of an older one that only overwrites rows.
  const first = await findFirstWrite(directory, names, manifest.firstLiveLog)
  if (first !== undefined && first.sequence > manifest.flushedSequenceMax + 1)
    throw new Error(`the log before ${first.log} is missing`)

  for (const [name, bytes] of manifest.tables) {
    signal.throwIfAborted()
    await checkTable(directory, name, bytes, { verifyBlocks: false })
  }
  if (counts !== undefined) await verifyRows(directory, manifest, { counts, signal })
}

/** @throws Error that names the table file if it is missing or damaged, or the file system's error */
export async function checkTable(
  directory: string,
  name: string,
  bytes: number,
  { verifyBlocks }: { readonly verifyBlocks: boolean },
): Promise<void> {
  const found = await sizeOf(directory, name)
  if (found !== bytes) throw new Error(`${name} has ${found} bytes instead of ${bytes}`)
  const fault = verifyBlocks ? await findFaultError(() => verifyTable(join(directory, name), bytes)) : undefined
  if (fault !== undefined) throw new Error(`${name} is damaged: ${fault.message}`, { cause: fault })
}

export async function sizeOf(directory: string, name: string): Promise<number> {
  const found = await realFiles.stat(join(directory, name))
  if (found === undefined) throw new Error(`${name} is missing`)
  return found.bytes
}
