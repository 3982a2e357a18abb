/**
 * The run record proves that a crash has lost nothing but the newest writes, so that the next start need not count the rows.
 *
 * A member writes the record once its start has verified the row counts, and keeps the counts exact from then on. Every
 * batch carries its counts, so they are right in any state that holds a prefix of the batches. The files hold such a state
 * if all of these are true:
 *
 *  1. CURRENT and IDENTITY are the recorded files. So the directory is no copy, and no program has opened the database
 *     since, because each open replaces CURRENT.
 *  2. The MANIFEST has only grown, and is intact to its end. Each edit leads to a complete set of tables.
 *  3. Each table of that set is the file that the run found, or one that it finished before the last edit.
 *  4. RocksDB's logs begin exactly after the last flush, and at most the end of the newest is torn.
 *
 * A member that finds damage, or closes its engine, removes the record. Like the clean-stop record, it cannot reveal damage
 * that leaves a file's size and times unchanged. Such a block fails its checksum whenever it is read.
 */
import { basename, join } from 'node:path'
import { crc32c } from '../../../base/crc32c.ts'
import { type Files, readPart } from '../../../platform/io/files.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { findFault } from '../damage.ts'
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
import { findFirstWrite, findHole, liveLogs } from './files/log.ts'
import { readManifest, readManifestName } from './files/manifest.ts'

export const runRecordFileName = 'verified.run'
const constantFiles = ['CURRENT', 'IDENTITY']

interface RunStart {
  /** The fingerprint of each of `constantFiles`. */
  readonly files: Readonly<Record<string, string | undefined>>
  /** The start of the MANIFEST. */
  readonly manifest: { readonly name: string; readonly bytes: number; readonly crc: number }
  /** The identity of each table from before the run. */
  readonly tables: Readonly<Record<string, string>>
}

export class RunRecord {
  readonly #directory: string
  readonly #filesAtOpen: DatabaseFiles
  #written: Promise<unknown> | undefined
  #withdrawn: Promise<void> | undefined

  constructor(directory: string, filesAtOpen: DatabaseFiles) {
    this.#directory = directory
    this.#filesAtOpen = filesAtOpen
  }

  /** Compares the files with the record, and removes the record. Returns undefined if there is none. */
  static async check(directory: string, files: DatabaseFiles): Promise<LastStop | undefined> {
    const record = await takeRecord<RunStart>(directory, runRecordFileName)
    if (record === undefined) return undefined
    const unproven = typeof record === 'string' ? record : await findFault(() => verifyRun(directory, record, files))
    return unproven === undefined ? { crashed: true } : { unproven }
  }

  /** Does nothing the second time, or after `withdraw`. @throws the file system's error */
  async write(disk: Files): Promise<void> {
    if (this.#written !== undefined || this.#withdrawn !== undefined) return
    const writing = this.#describeStart().then((start) => writeRecord(disk, this.#path, start))
    this.#written = Promise.allSettled([writing])
    await writing
  }

  /** Removes the record for good. @throws the file system's error */
  withdraw(disk: Files): Promise<void> {
    this.#withdrawn ??= this.#written?.then(() => disk.remove(this.#path)) ?? Promise.resolve()
    return this.#withdrawn
  }

  get #path(): string {
    return join(this.#directory, runRecordFileName)
  }

  async #describeStart(): Promise<RunStart> {
    const files = await inspectFiles(this.#directory, { checksums: false })
    const name = await readManifestName(this.#directory)
    const edits = await realFiles.readFile(join(this.#directory, name))
    const tables = [...this.#filesAtOpen].filter(([table]) => isTable(table) && files.has(table))
    return {
      files: Object.fromEntries(constantFiles.map((each) => [each, files.get(each)?.fingerprint])),
      manifest: { name, bytes: edits.length, crc: crc32c(edits) },
      tables: Object.fromEntries(tables.map(([table, { identity }]) => [table, identity])),
    }
  }
}

/** @throws Error that names the first file that breaks one of the rules above */
async function verifyRun(directory: string, start: RunStart, files: DatabaseFiles): Promise<void> {
  for (const name of constantFiles) {
    if (!isSameFingerprint(start.files[name], files.get(name)?.fingerprint)) throw new Error(`${name} has changed`)
  }
  const manifest = await readManifest(directory)
  const manifestFile = files.get(start.manifest.name)
  const firstEdits = await readPart(realFiles, join(directory, manifest.name), Buffer.alloc(start.manifest.bytes))
  const hasOnlyGrown = manifest.name === start.manifest.name && crc32c(firstEdits) === start.manifest.crc
  if (manifestFile === undefined || !hasOnlyGrown) throw new Error(`${start.manifest.name} has changed`)
  if (manifest.bytes !== manifestFile.bytes) throw new Error(`${manifest.name} ends in an incomplete edit`)

  const history = { identityAtOpen: (name: string) => start.tables[name], lastEditNs: manifestFile.modifiedNs }
  for (const [name, bytes] of manifest.tables) {
    const file = files.get(name)
    if (file === undefined) throw new Error(`${name} is missing`)
    if (file.bytes !== bytes || file.createdNs > history.lastEditNs || hasTableChanged(name, file, history))
      throw new Error(`${name} has changed`)
  }

  const names = [...files.keys()]
  if (liveLogs(names, manifest.firstLiveLog).length === 0) throw new Error("RocksDB's log is missing")
  const hole = await findHole(directory, manifest)
  if (hole !== undefined && (hole.offset === 0 || hole.later.length > 0))
    throw new Error(`${basename(hole.file)} is damaged`)
  // RocksDB also replays a log that begins too early, such as an older one or another member's.
  const first = await findFirstWrite(directory, names, manifest.firstLiveLog)
  if (first !== undefined && first.sequence !== BigInt(manifest.firstLiveSequence))
    throw new Error(`${first.log} does not continue from the last flush`)
}
