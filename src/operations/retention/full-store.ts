/**
 * Lets `snapshot save --keep` succeed in a full store.
 *
 * Retention needs the new snapshot, to prove that the cluster continues the older ones. A snapshot that does not fit is therefore
 * saved in the temporary directory first. Comparing the stored snapshots only with each other would need no space, but would let
 * a cluster that came back empty delete its predecessor's backups.
 *
 * The save first deletes the surplus, which retention would delete afterwards. If a file system is still full, the save also deletes
 * the oldest snapshots that `room-plan.ts` chooses. A bucket does not say how much room it has, so only its surplus is deleted.
 *
 * Invariants:
 *  1. Only a snapshot that the new one continues is deleted.
 *  2. The save can still fail. `keep` snapshots therefore stay after the first step, and one of them has been checked. Two stay
 *     after the second step, and both have been checked.
 *
 * Example: with snapshots 1 to 4 and `--keep 2`, snapshots 1 and 2 make room for 5. Snapshot 3 stays until 5 has been read back.
 * With `--keep 28`, only snapshot 1 does, if it is large enough.
 */
import { lstat } from 'node:fs/promises'
import { assert } from '../../base/assert.ts'
import { errorMessage } from '../../base/error-message.ts'
import {
  copyChunks,
  fileStore,
  findObjectFault,
  isOutOfSpace,
  isS3,
  isUnusableDirectory,
  writeTemporaryCopy,
} from '../backup/snapshot-store.ts'
import {
  type Destination,
  isIntact,
  isSeries,
  type ListedSnapshot,
  listParts,
  listSnapshots,
  openHistory,
} from './catalog.ts'
import { findDiscontinuity } from './continuity.ts'
import { isDiskFull, measureRoom, measureSnapshot } from './disk-space.ts'
import { encodeFingerprint, fingerprintSuffix, identifyFile } from './fingerprint.ts'
import type { History } from './history.ts'
import { encodeSnapshot, type NewSnapshot, openNewHistory, readBack } from './new-snapshot.ts'
import { keepIfIrreplaceable } from './replace.ts'
import { applyRetention } from './retention.ts'
import { chooseOldestForRoom, olderSnapshotsMin, type SizedSnapshot } from './room-plan.ts'

export interface Series extends Destination {
  readonly pattern: string
  /** With 0, no snapshot is deleted. */
  readonly keep: number
  onDeleted(name: string): void
  /** Reports the deletion of a snapshot that `keep` would have kept. */
  onDeletedForRoom(name: string): void
}

/** A running save writes to its partial file all the time. */
const abandonedAfterMs = 15 * 60_000

/** Deletes the partial files that killed saves have left in a directory. A failure is only a warning. */
export async function deleteAbandonedParts({ store, pattern, keep, onDeleted, warn }: Series): Promise<void> {
  if ((keep === 0 && isSeries(pattern)) || isS3(pattern)) return
  const report = (error: unknown): undefined => {
    if (findObjectFault(error) !== 'missing') warn(`could not delete partial files: ${errorMessage(error)}`)
  }
  async function deleteIfAbandoned(name: string): Promise<void> {
    if (Date.now() - (await lstat(name)).mtimeMs < abandonedAfterMs) return
    await store.remove(name)
    onDeleted(name)
  }
  for (const name of (await listParts(store, pattern).catch(report)) ?? []) await deleteIfAbandoned(name).catch(report)
}

/** True if a write has failed for lack of space, and the store has snapshots that might be deleted for it. */
export async function mayMakeRoom(series: Series, error: unknown): Promise<boolean> {
  const { store, pattern, keep } = series
  if (keep === 0 || !isOutOfSpace(error)) return false
  const stayingMin = isOnFullDisk(series, error) ? Math.min(keep, olderSnapshotsMin) : keep
  return (await listSnapshots(store, pattern)).length > stayingMin
}

export function isOnFullDisk({ pattern }: Series, error: unknown): boolean {
  return !isS3(pattern) && isDiskFull(error)
}

/** Like `writeSnapshot`, but makes room first. With recipients, the temporary file is encrypted too. */
export async function writeToFullStore(
  series: Series,
  name: string,
  chunks: AsyncIterable<Buffer>,
  recipients: readonly string[],
): Promise<NewSnapshot> {
  const encoded = await encodeSnapshot(name, chunks, recipients)
  await using copy = await writeTemporaryCopy(encoded.chunks).catch((error: unknown) => {
    if (!isUnusableDirectory(error)) throw error
    // The error has no cause, because the advice for a full store does not apply.
    throw new Error(`${errorMessage(error)}. Set TMPDIR to a writable directory with room for one snapshot`)
  })
  const saved = encoded.describe()
  const staged = { ...saved, name: copy.path }
  const { store, signal } = series
  await using history = await openNewHistory(fileStore, staged, signal)
  await keepIfIrreplaceable(series, name, () => openNewHistory(fileStore, staged, signal))
  const bytes = await fileStore.size(copy.path)
  await writeMakingRoom(series, {
    name,
    history,
    measureFiles: async () => [bytes, await measureFingerprint(saved, history, bytes)],
    write: () => store.write(name, copyChunks(fileStore, copy.path, signal)),
  })
  return saved
}

/** Like `readBack`, but makes room if the snapshot has left none for its fingerprint. */
export async function readBackMakingRoom(series: Series, saved: NewSnapshot): ReturnType<typeof readBack> {
  const { store, signal } = series
  try {
    return await readBack(store, saved, signal)
  } catch (error) {
    if (!(await mayMakeRoom(series, error))) throw error
  }
  await using history = await openNewHistory(store, saved, signal)
  return await writeMakingRoom(series, {
    name: saved.name,
    history,
    measureFiles: async () => [await measureFingerprint(saved, history, await store.size(saved.name))],
    write: () => readBack(store, saved, signal),
  })
}

/** A write of the new snapshot, or of its fingerprint, that has failed for lack of space. */
interface PendingWrite<T> {
  /** The name and the history of the new snapshot. */
  readonly name: string
  readonly history: History
  /** Returns the sizes of the files that the save has yet to store. */
  measureFiles(): Promise<number[]>
  write(): Promise<T>
}

async function writeMakingRoom<T>(series: Series, pending: PendingWrite<T>): Promise<T> {
  await deleteSurplus(series, pending)
  try {
    return await pending.write()
  } catch (error) {
    const chosen = isOnFullDisk(series, error) ? await findOldestForRoom(series, pending) : []
    if (chosen.length === 0) throw error
    for (const { name } of chosen) await deleteForRoom(series, name)
    return await pending.write()
  }
}

async function deleteSurplus(series: Series, { name, history }: PendingWrite<unknown>): Promise<void> {
  const { store, pattern, keep, signal } = series
  const stored = await listSnapshots(store, pattern)
  if (stored.length <= keep) return
  const older = stored.filter((each) => each.name !== name)
  const fallback = await takeFallback(series, older, history)
  if (fallback === undefined) return
  for await (const step of applyRetention(store, { pattern, newest: fallback.name, history, keep, signal }))
    if (step.outcome === 'deleted') series.onDeleted(step.name)
}

/** A comparison reads a whole snapshot, so this function compares only as many as the choice needs. */
async function findOldestForRoom(series: Series, pending: PendingWrite<unknown>): Promise<SizedSnapshot[]> {
  const { name, history } = pending
  const older = (await listSnapshots(series.store, series.pattern)).filter((each) => each.name !== name)
  const staying: SizedSnapshot[] = []
  while (staying.length < olderSnapshotsMin) {
    const fallback = await takeFallback(series, older, history)
    if (fallback === undefined) return []
    staying.unshift({ name: fallback.name, bytes: await measureSnapshot(fallback.name) })
  }
  const room = await measureRoom(name, await pending.measureFiles())
  const oldest: SizedSnapshot[] = []
  for (const snapshot of older) {
    if (!(await isContinued(series, snapshot, history))) continue
    oldest.push({ name: snapshot.name, bytes: await measureSnapshot(snapshot.name) })
    const chosen = chooseOldestForRoom({ continued: [...oldest, ...staying], ...room })
    assert(!staying.some((each) => chosen.includes(each)), 'the checked snapshots stay', name)
    if (chosen.length > 0) return chosen
  }
  return []
}

async function deleteForRoom({ store, onDeletedForRoom }: Series, name: string): Promise<void> {
  await store.remove(name)
  onDeletedForRoom(name)
  if (await store.exists(name + fingerprintSuffix)) await store.remove(name + fingerprintSuffix)
}

/** Returns 0 for a plain snapshot, which has no fingerprint. */
async function measureFingerprint({ envelope }: NewSnapshot, history: History, snapshotBytes: number): Promise<number> {
  if (envelope === undefined) return 0
  let bytes = 0
  for await (const chunk of encodeFingerprint(history, identifyFile(envelope.head, snapshotBytes)))
    bytes += chunk.length
  return bytes
}

async function isContinued(series: Series, { name, timeMs }: ListedSnapshot, history: History): Promise<boolean> {
  try {
    await using older = await openHistory(series.store, name, [], series.signal)
    return (await findDiscontinuity(history, older, { olderMs: timeMs })) === undefined
  } catch (error) {
    series.signal.throwIfAborted()
    series.warn(`${name} cannot be compared: ${errorMessage(error)}`)
    return false
  }
}

/** Returns the newest snapshot that could stand in for the new one. Removes it and all newer ones from `snapshots`. */
async function takeFallback(
  series: Series,
  snapshots: ListedSnapshot[],
  history: History,
): Promise<ListedSnapshot | undefined> {
  for (let snapshot = snapshots.pop(); snapshot !== undefined; snapshot = snapshots.pop()) {
    const problem = await checkFallback(series, snapshot, history).catch(errorMessage)
    series.signal.throwIfAborted()
    if (problem === undefined) return snapshot
    series.warn(`${snapshot.name} does not count towards --keep: ${problem}`)
  }
  return undefined
}

/** Returns why the snapshot could not stand in for the new one, if the save failed. */
async function checkFallback(
  series: Series,
  { name, timeMs }: ListedSnapshot,
  history: History,
): Promise<string | undefined> {
  await using older = await openHistory(series.store, name, [], series.signal)
  const reason = await findDiscontinuity(history, older, { olderMs: timeMs })
  // Without the private key, the fingerprint is the evidence: it was written after a read-back, and has the file's size.
  if (reason !== undefined || older.isEncrypted) return reason
  return (await isIntact(series, name)) ? undefined : 'it does not match its SHA-256'
}
