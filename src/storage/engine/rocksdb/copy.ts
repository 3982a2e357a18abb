/**
 * Copies a RocksDB database that is in use. The `rocksdb` package does not expose RocksDB's own checkpoints.
 *
 * The state is defined by a prefix of the MANIFEST, the table files that this prefix lists, and the logs that it has not
 * flushed. Table files never change, so they are hard-linked. The MANIFEST and the logs only grow, so a prefix of each is
 * copied. RocksDB flushes and merges throughout, and deletes a file once the MANIFEST no longer lists it.
 *
 * 1. Link the index checkpoint. It comes first, because it must not be newer than the rows.
 * 2. Link the table files that the MANIFEST lists, so that little is left for the pause.
 * 3. Pause writes, and open the logs. A log that was deleted before it could be opened is flushed according to any later
 *    MANIFEST, and a log that is created later is empty.
 * 4. Read the rest of the MANIFEST, and link its new table files. Repeat this if a merge has just deleted one of them.
 * 5. Resume writes, and copy the logs and the MANIFEST through their open descriptors.
 *
 * Nothing is synced, because a copy is deleted at the next start.
 */
import { link } from 'node:fs/promises'
import { join } from 'node:path'
import { errorCode, type OpenFile } from '../../../platform/io/files.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { checkpointFileName } from '../checkpoint-file.ts'
import { parseLogNumber } from './files/directory.ts'
import { Manifest, readManifestName } from './files/manifest.ts'

const attemptsMax = 20
const copyBytes = 1 << 20

export interface CopyOptions<T> {
  readonly from: string
  /** An empty directory on the same file system. The caller removes it after a failure. */
  readonly to: string
  /** Runs `work` between two writes. */
  readonly pauseWrites: <R>(work: () => Promise<R>) => Promise<R>
  /** Called while writes are paused at the state that is copied. */
  readonly readState: () => Promise<T>
}

/** The start of a file that RocksDB appends to. */
interface Prefix {
  readonly name: string
  readonly file: OpenFile
  readonly bytes: number
}

/**
 * Returns the result of `readState` for the copied state.
 * @throws the file system's error, such as ENOSPC, or EPERM if it has no hard links
 */
export async function copyDatabase<T>({ from, to, pauseWrites, readState }: CopyOptions<T>): Promise<T> {
  await linkIfPresent(from, to, checkpointFileName)
  const linked = new Set<string>()
  let manifest = new Manifest(from, await readManifestName(from))
  /** Catches up with the MANIFEST. Returns a listed table file that no longer exists, if there is one. */
  const linkTables = async (): Promise<string | undefined> => {
    // RocksDB starts a new MANIFEST when the old one reaches 1 GB.
    const name = await readManifestName(from)
    if (name !== manifest.name) manifest = new Manifest(from, name)
    await manifest.readNewEdits()
    let missing: string | undefined
    for (const table of manifest.tables.keys()) {
      if (linked.has(table) || (await linkIfPresent(from, to, table))) linked.add(table)
      else missing = table
    }
    return missing
  }
  await linkTables()
  const opened: Prefix[] = []
  try {
    const state = await pauseWrites(async () => {
      await openLogs(from, opened)
      for (let attempt = 1, missing = await linkTables(); missing !== undefined; missing = await linkTables()) {
        if (++attempt > attemptsMax) throw new Error(`${join(from, missing)} is missing`)
      }
      const { name, bytes } = manifest
      opened.push({ name, bytes, file: await realFiles.open(join(from, name), { mode: 'read' }) })
      return readState()
    })
    for (const table of linked) if (!manifest.tables.has(table)) await realFiles.unlink(join(to, table))
    for (const prefix of opened) {
      const isFlushed = (parseLogNumber(prefix.name) ?? Number.POSITIVE_INFINITY) < manifest.firstLiveLog
      if (!isFlushed) await createFile(join(to, prefix.name), readPrefix(prefix))
    }
    await createFile(join(to, 'CURRENT'), [Buffer.from(`${manifest.name}\n`)])
    return state
  } finally {
    for (const { file } of opened) await file.close()
  }
}

async function linkIfPresent(from: string, to: string, name: string): Promise<boolean> {
  return (await unlessDeleted(link(join(from, name), join(to, name)).then(() => true))) ?? false
}

async function openLogs(directory: string, opened: Prefix[]): Promise<void> {
  for (const name of await realFiles.list(directory)) {
    if (parseLogNumber(name) === undefined) continue
    const path = join(directory, name)
    const found = await realFiles.stat(path)
    const file = await unlessDeleted(realFiles.open(path, { mode: 'read' }))
    if (file !== undefined) opened.push({ name, file, bytes: found?.bytes ?? 0 })
  }
}

async function unlessDeleted<T>(call: Promise<T>): Promise<T | undefined> {
  try {
    return await call
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return undefined
    throw error
  }
}

/** Each part is valid until the next is requested. */
async function* readPrefix({ name, file, bytes }: Prefix): AsyncGenerator<Buffer> {
  const buffer = Buffer.allocUnsafe(Math.min(bytes, copyBytes))
  for (let at = 0; at < bytes; at += buffer.length) {
    const part = buffer.subarray(0, bytes - at)
    if ((await file.read(part, at)) < part.length) throw new Error(`${name} was truncated while it was copied`)
    yield part
  }
}

async function createFile(path: string, parts: AsyncIterable<Buffer> | Iterable<Buffer>): Promise<void> {
  const file = await realFiles.open(path, { mode: 'create' })
  try {
    let at = 0
    for await (const part of parts) {
      await file.write([part], at)
      at += part.length
    }
  } finally {
    await file.close()
  }
}
