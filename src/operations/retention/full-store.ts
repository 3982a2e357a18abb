/**
 * Lets `snapshot save --keep` succeed in a full store.
 *
 * Retention needs the new snapshot, to prove that the cluster continues the older ones. A snapshot that does not fit is therefore
 * saved in the temporary directory first. Comparing the stored snapshots only with each other would need no space, but would let
 * a cluster that came back empty delete its predecessor's backups.
 *
 * Invariants:
 *  1. Only a snapshot that retention would delete after the save is deleted before it.
 *  2. The save can still fail, so `keep` stored snapshots stay, and one of them has been checked.
 *
 * Example: with snapshots 1 to 4 and `--keep 2`, snapshots 1 and 2 make room for 5. Snapshot 3 stays until 5 has been read back.
 */
import { lstat } from 'node:fs/promises'
import { errorMessage } from '../../base/error-message.ts'
import { digestBytes } from '../../client/snapshot.ts'
import {
  copyChunks,
  fileStore,
  findObjectFault,
  hashSnapshot,
  isOutOfSpace,
  isS3,
  isUnusableDirectory,
  type SnapshotStore,
  writeTemporaryCopy,
} from '../backup/snapshot-store.ts'
import { isSeries, type ListedSnapshot, listParts, listSnapshots, openHistory } from './catalog.ts'
import { findDiscontinuity } from './continuity.ts'
import type { History } from './history.ts'
import { encodeSnapshot, type NewSnapshot, openNewHistory, readBack } from './new-snapshot.ts'
import { type Destination, keepIfIrreplaceable } from './replace.ts'
import { applyRetention } from './retention.ts'

export interface Series extends Destination {
  readonly pattern: string
  /** With 0, no snapshot is deleted. */
  readonly keep: number
  onDeleted(name: string): void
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

/** True if the store holds more snapshots than have to stay. */
export async function hasSurplus({ store, pattern, keep }: Series): Promise<boolean> {
  return keep > 0 && (await listSnapshots(store, pattern)).length > keep
}

/** Like `writeSnapshot`, but applies retention first. With recipients, the temporary file is encrypted too. */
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
  await makeRoom(series, fileStore, staged)
  await keepIfIrreplaceable(series, name, () => openNewHistory(fileStore, staged, series.signal))
  await series.store.write(name, copyChunks(fileStore, copy.path, series.signal))
  return saved
}

/** Like `readBack`, but applies retention if the snapshot has left no room for its fingerprint. */
export async function readBackMakingRoom(series: Series, saved: NewSnapshot): ReturnType<typeof readBack> {
  const { store, signal } = series
  try {
    return await readBack(store, saved, signal)
  } catch (error) {
    if (!isOutOfSpace(error) || !(await hasSurplus(series))) throw error
    await makeRoom(series, store, saved)
    return readBack(store, saved, signal)
  }
}

/** @param source the store that holds the new snapshot */
async function makeRoom(series: Series, source: SnapshotStore, saved: NewSnapshot): Promise<void> {
  const { store, pattern, keep, signal } = series
  await using history = await openNewHistory(source, saved, signal)
  for (const snapshot of (await listSnapshots(store, pattern)).toReversed()) {
    if (snapshot.name === saved.name) continue
    const problem = await checkFallback(series, snapshot, history).catch(errorMessage)
    signal.throwIfAborted()
    if (problem !== undefined) {
      series.warn(`${snapshot.name} does not count towards --keep: ${problem}`)
      continue
    }
    for await (const step of applyRetention(store, { pattern, newest: snapshot.name, history, keep, signal }))
      if (step.outcome === 'deleted') series.onDeleted(step.name)
    return
  }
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

/** True if an unencrypted snapshot matches its SHA-256. */
export async function isIntact({ store, signal }: Destination, name: string): Promise<boolean> {
  const file = await store.open(name)
  const { digest, trailer } = await hashSnapshot(file, file.bytes - digestBytes, signal).finally(() => file.close())
  return digest === trailer
}
