/**
 * Keeps a save from destroying the only copy of a write. If the name is taken by a snapshot with writes that the new one lacks, as
 * after a member came back empty, the old file first gets a second name from `kept-files.ts`.
 *
 * Invariants:
 *  1. The old file has its second name, durably, before the new file replaces it. A crash in between leaves both names.
 *  2. That name belongs to no series, so retention and the search for the latest backup never see it.
 */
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
import { type Destination, openHistory } from './catalog.ts'
import { findLostWrites, type SnapshotState } from './continuity.ts'
import { deleteReplacedFiles, nameKeptFile } from './kept-files.ts'
import { readOriginFile } from './origin-file.ts'
import { judgeReplacement, type ReplaceFacts, type UnreadFile } from './replace-verdict.ts'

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
  const { store, warn } = destination
  if (!(await isTaken(store, name))) return
  const facts = await gatherFacts(destination, name, open)
  const verdict = judgeReplacement(facts)
  if (verdict.action === 'replaceUncompared')
    warn(`the old ${name} is replaced without a comparison: ${verdict.reason}`)
  if (verdict.action !== 'keep') return
  const { reason } = verdict
  const keptName = nameKeptFile(name, facts.revision)
  await addName(destination, name, keptName).catch((cause: Error) => {
    const problem = `the old file has writes that the new snapshot lacks, and could not be renamed: ${cause.message}`
    throw new Error(`${problem}. Move it, or save under another name`, { cause })
  })
  warn(`renamed the old ${name} to ${keptName}, because the new snapshot lacks some of its writes: ${reason}`)
  await deleteReplacedFiles(destination, name, keptName)
}

async function gatherFacts(destination: Destination, name: string, open: OpenNewSnapshot): Promise<ReplaceFacts> {
  const { store, signal, warn } = destination
  const facts = await compare(destination, name, open).catch(
    (error: unknown): ReplaceFacts => ({ readError: errorMessage(error) }),
  )
  if (facts.readError === undefined) return facts
  signal.throwIfAborted()
  const unread = await inspectUnread(store, name, open).catch((cause: unknown): undefined => {
    warn(`the age and size of the old ${name} cannot be compared: ${errorMessage(cause)}`)
  })
  return { ...facts, unread }
}

/** @throws if one of the snapshots cannot be opened */
async function compare({ store, signal }: Destination, name: string, open: OpenNewSnapshot): Promise<ReplaceFacts> {
  await using older = await openHistory(store, name, [], signal).catch(async (error: unknown) => {
    const description = error instanceof IdentityNeeded ? await readOriginFile(store, name) : undefined
    if (description === undefined) throw error
    return { ...description, [Symbol.asyncDispose]: async () => {} }
  })
  const newer = await open()
  try {
    return { revision: older.revision, lostWrites: await findLostWrites(newer, older) }
  } catch (error) {
    const lostByRecords = await findLostWrites({ ...newer, changes: undefined }, older)
    return { readError: errorMessage(error), lostByRecords }
  } finally {
    await newer[Symbol.asyncDispose]?.()
  }
}

async function inspectUnread(store: SnapshotStore, name: string, open: OpenNewSnapshot): Promise<UnreadFile> {
  const bytes = await store.size(name)
  const newer = await open()
  await newer[Symbol.asyncDispose]?.()
  const hasAges = !isS3(name) && newer.origin !== undefined
  const isOlderThanCluster = hasAges ? predates((await lstat(name)).mtimeMs, newer.origin) : undefined
  return { bytes, isOlderThanCluster, isNewEmpty: newer.revision <= 1 }
}

/** S3 cannot rename, and its copy request is limited to 5 GB. A copy through this process needs no further permission. */
async function addName({ store, signal }: Destination, name: string, keptName: string): Promise<void> {
  if (isS3(name)) return store.write(keptName, copyChunks(store, name, signal))
  await addFileName(name, keptName)
}
