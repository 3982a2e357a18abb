/**
 * Keeps a save from destroying the only copy of a write. If the name is taken by a snapshot with writes that the new one lacks, as
 * after a member came back empty, the old file gets the name `NAME.kept-TIME-ID` first.
 *
 * Invariants:
 *  1. The old file has its second name, durably, before the new file replaces it. A crash in between leaves both names.
 *  2. That name belongs to no series, so retention and the search for the latest backup never see it.
 */
import { randomBytes } from 'node:crypto'
import { lstat } from 'node:fs/promises'
import { errorMessage } from '../../base/error-message.ts'
import { IdentityNeeded } from '../backup/age-file.ts'
import {
  addFileName,
  copyChunks,
  findObjectFault,
  isDenied,
  isS3,
  type SnapshotStore,
} from '../backup/snapshot-store.ts'
import { predates } from '../lineage/inference.ts'
import { nameSnapshot, openHistory } from './catalog.ts'
import { findLostWrites, type SnapshotState } from './continuity.ts'
import { readOriginFile } from './origin-file.ts'

/** A database has at least four pages. */
const snapshotBytesMin = 4 * 4096

export interface Destination {
  readonly store: SnapshotStore
  readonly signal: AbortSignal
  warn(message: string): void
}

/** Opens the snapshot that is about to be stored. */
export type OpenNewSnapshot = () => Promise<SnapshotState & Partial<AsyncDisposable>>

/** True if a save under this name would replace a file's contents. Replacing a symbolic link leaves its target alone. */
export async function isTaken(store: SnapshotStore, name: string): Promise<boolean> {
  try {
    if (isS3(name)) return await store.exists(name)
    const stats = await lstat(name)
    return stats.isFile() && stats.size > 0
  } catch (error) {
    // Without `s3:ListBucket`, S3 reports a missing object as denied.
    if (findObjectFault(error) === 'missing' || isDenied(error)) return false
    throw error
  }
}

/**
 * Call it right before the new snapshot gets the name.
 * @throws if the old file has to be kept, and cannot be
 */
export async function keepIfIrreplaceable(
  destination: Destination,
  name: string,
  open: OpenNewSnapshot,
): Promise<void> {
  const { store, signal, warn } = destination
  if (!(await isTaken(store, name))) return
  const reason = await compare(destination, name, open).catch(async (error: unknown) => {
    signal.throwIfAborted()
    const evidence = await judgeUnreadable(store, name, open).catch((cause: unknown) => {
      warn(`the age and size of the old ${name} cannot be compared: ${errorMessage(cause)}`)
    })
    if (evidence !== undefined) return `${evidence}, and cannot be read: ${errorMessage(error)}`
    warn(`the old ${name} is replaced without a comparison: ${errorMessage(error)}`)
    return undefined
  })
  if (reason === undefined) return
  const keptName = `${name}${nameSnapshot('.kept-{time}', Date.now())}-${randomBytes(4).toString('hex')}`
  await addName(destination, name, keptName).catch((cause: Error) => {
    const problem = `the old file has writes that the new snapshot lacks, and could not be renamed: ${cause.message}`
    throw new Error(`${problem}. Move it, or save under another name`, { cause })
  })
  warn(`renamed the old ${name} to ${keptName}, because the new snapshot lacks some of its writes: ${reason}`)
}

async function compare(
  { store, signal }: Destination,
  name: string,
  open: OpenNewSnapshot,
): Promise<string | undefined> {
  await using older = await openHistory(store, name, [], signal).catch(async (error: unknown) => {
    const description = error instanceof IdentityNeeded ? await readOriginFile(store, name) : undefined
    if (description === undefined) throw error
    return { ...description, [Symbol.asyncDispose]: async () => {} }
  })
  const newer = await open()
  try {
    return await findLostWrites(newer, older).catch(async (error: unknown) => {
      // A damaged file may still be worth a salvage, if its records show that it is irreplaceable.
      const reason = await findLostWrites({ ...newer, changes: undefined }, older)
      if (reason === undefined) throw error
      return reason
    })
  } finally {
    await newer[Symbol.asyncDispose]?.()
  }
}

/**
 * Returns the evidence that a file which cannot be read is not a backup of this history. Keeping every such file would fill the
 * disk of a script that encrypts each snapshot in place, or gives it to another user.
 */
async function judgeUnreadable(store: SnapshotStore, name: string, open: OpenNewSnapshot): Promise<string | undefined> {
  if ((await store.size(name)) < snapshotBytesMin) return undefined
  const newer = await open()
  await newer[Symbol.asyncDispose]?.()
  if (isS3(name) || newer.origin === undefined)
    return newer.revision <= 1 ? 'it is not known to be empty like the new one' : undefined
  return predates((await lstat(name)).mtimeMs, newer.origin) ? 'it is older than this cluster' : undefined
}

/** S3 cannot rename, and its copy request is limited to 5 GB. A copy through this process needs no further permission. */
async function addName({ store, signal }: Destination, name: string, keptName: string): Promise<void> {
  if (isS3(name)) return store.write(keptName, copyChunks(store, name, signal))
  await addFileName(name, keptName)
}
