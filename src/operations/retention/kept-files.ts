/**
 * Names the files that a save keeps, and deletes those that a later kept file of their timeline replaces. Otherwise a script that
 * saves two clusters to one name would leave another file with each save.
 *
 * A kept file is named `NAME.kept-TIME-ID-rREVISION`. A file that could not be read has no revision in its name, and neither have
 * the files that release 0.9 kept with the promise never to delete them. Those files always stay.
 *
 * The comparison reads both files under their kept names, which no other save writes. It therefore does not matter whether
 * another save has overwritten `NAME` meanwhile.
 */
import { randomBytes } from 'node:crypto'
import { errorMessage } from '../../base/error-message.ts'
import { IdentityNeeded, readHead } from '../backup/age-file.ts'
import { copyChunks, type SnapshotStore } from '../backup/snapshot-store.ts'
import { judgeSnapshot } from '../lineage/ownership.ts'
import type { Standing } from '../lineage/records.ts'
import { type Destination, isIntact, nameSnapshot, openHistory } from './catalog.ts'
import { findDiscontinuity, type SnapshotState } from './continuity.ts'
import { fingerprintSuffix, identifyFile } from './fingerprint.ts'
import { originSuffix, readOriginFile, writeOriginFile } from './origin-file.ts'

const replaceableSuffix = /^\.kept-\d{8}T\d{6}Z-[\da-f]{8}-r\d+$/

type KeptState = SnapshotState & AsyncDisposable & { readonly isEncrypted: boolean }

/** @param revision undefined if the file could not be read */
export function nameKeptFile(name: string, revision: number | undefined): string {
  const unique = `${name}${nameSnapshot('.kept-{time}', Date.now())}-${randomBytes(4).toString('hex')}`
  return revision === undefined ? unique : `${unique}-r${revision}`
}

/**
 * True if `later` is a later state of the timeline of `earlier`.
 *
 * Example: the clusters A and B save to one name in turn. A's file with revision 9 replaces A's kept file with revision 7. It
 * replaces neither B's file, nor a file that A saved before it was reinstalled, restored or rolled back.
 *
 * @param contents `continued` if the changes in `later` continue those in `earlier`, and `unknown` if encryption hides either
 */
export function replacesKeptFile(
  later: Standing,
  earlier: Standing,
  contents: 'continued' | 'different' | 'unknown',
): boolean {
  if (contents === 'different') return false
  if ((earlier.authRevision ?? 0) > (later.authRevision ?? 0)) return false
  const ownership = judgeSnapshot(later, earlier, Number.POSITIVE_INFINITY)
  if (ownership.is === 'own') return true
  // etcd records no timeline, and a reinstalled etcd can have the same members.
  return ownership.is === 'unproven' && contents === 'continued'
}

/** Call it once the file `name` is stored as `keptName` too. A failure is only a warning, because it leaves more files. */
export async function deleteReplacedFiles(destination: Destination, name: string, keptName: string): Promise<void> {
  const { store, signal, warn } = destination
  const isReplaceable = (each: string): boolean => replaceableSuffix.test(each.slice(name.length))
  function report(error: unknown): void {
    signal.throwIfAborted()
    warn(`an earlier kept file of ${name} may stay needlessly: ${errorMessage(error)}`)
  }
  if (!isReplaceable(keptName)) return
  try {
    await copyDescription(destination, name, keptName)
    await using later = await openKeptFile(destination, keptName)
    if (later === undefined) return
    const earlierNames = (await store.list(name)).filter((each) => isReplaceable(each) && each !== keptName)
    if (earlierNames.length === 0) return
    if (!later.isEncrypted && !(await isIntact(destination, keptName)))
      throw new Error(`${keptName} does not match its SHA-256`)
    for (const earlierName of earlierNames)
      await deleteIfReplaced(destination, earlierName, later, keptName).catch(report)
  } catch (error) {
    report(error)
  }
}

async function deleteIfReplaced(
  destination: Destination,
  name: string,
  later: SnapshotState,
  laterName: string,
): Promise<void> {
  const { store, warn } = destination
  if (!(await isReplaced(destination, name, later, laterName))) return
  await store.remove(name)
  warn(`deleted ${name}, because ${laterName} is a later state of the same history`)
  for (const description of [name + fingerprintSuffix, name + originSuffix])
    if (await store.exists(description)) await store.remove(description)
}

async function isReplaced(
  destination: Destination,
  name: string,
  later: SnapshotState,
  laterName: string,
): Promise<boolean> {
  await using earlier = await openKeptFile(destination, name)
  if (earlier === undefined) return false
  // Two concurrent saves can keep the same state, and must not delete each other's copy.
  if (earlier.appliedIndex === later.appliedIndex && name > laterName) return false
  if (later.changes === undefined || earlier.changes === undefined) return replacesKeptFile(later, earlier, 'unknown')
  const discontinuity = await findDiscontinuity(later, earlier)
  return replacesKeptFile(later, earlier, discontinuity === undefined ? 'continued' : 'different')
}

/** Copies the files that describe an encrypted snapshot, so that later saves can compare the kept file without the private key. */
async function copyDescription({ store, signal }: Destination, name: string, keptName: string): Promise<void> {
  const fileId = await identifyEncrypted(store, keptName)
  if (fileId === undefined) return
  if (await store.exists(name + fingerprintSuffix))
    await store.write(keptName + fingerprintSuffix, copyChunks(store, name + fingerprintSuffix, signal))
  const description = await readOriginFile(store, name)
  if (description?.fileId === fileId) await writeOriginFile(store, keptName, description)
}

/** Returns undefined for an encrypted file that nothing describes. */
async function openKeptFile({ store, signal }: Destination, name: string): Promise<KeptState | undefined> {
  try {
    return await openHistory(store, name, [], signal)
  } catch (error) {
    if (!(error instanceof IdentityNeeded)) throw error
  }
  const description = await readOriginFile(store, name)
  if (description === undefined || description.fileId !== (await identifyEncrypted(store, name))) return undefined
  return { ...description, [Symbol.asyncDispose]: async () => {} }
}

/** Returns undefined for a plain file. */
async function identifyEncrypted(store: SnapshotStore, name: string): Promise<string | undefined> {
  const file = await store.open(name)
  const head = await readHead(file).finally(() => file.close())
  return head && identifyFile(head, file.bytes)
}
