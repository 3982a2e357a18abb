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
import { DecryptedFile } from '../backup/age-file.ts'
import {
  fileStore,
  findObjectFault,
  hashSnapshot,
  isOutOfSpace,
  isS3,
  isUnusableDirectory,
  readSnapshotChunks,
  type SnapshotStore,
  writeTemporaryCopy,
} from '../backup/snapshot-store.ts'
import { isSeries, type ListedSnapshot, listParts, listSnapshots, openHistory, openWith } from './catalog.ts'
import { findDiscontinuity } from './continuity.ts'
import { type History, readHistory } from './history.ts'
import { encodeSnapshot, type NewSnapshot, readBack } from './new-snapshot.ts'
import { applyRetention } from './retention.ts'

export interface Series {
  readonly store: SnapshotStore
  readonly pattern: string
  /** With 0, no snapshot is deleted. */
  readonly keep: number
  readonly signal: AbortSignal
  onDeleted(name: string): Promise<void>
  warn(message: string): void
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
    await onDeleted(name)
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
  await makeRoom(series, fileStore, { ...saved, name: copy.path })
  const file = await fileStore.open(copy.path)
  async function* readCopy(): AsyncGenerator<Buffer> {
    for await (const chunk of readSnapshotChunks(file)) {
      series.signal.throwIfAborted()
      yield Buffer.from(chunk)
    }
  }
  await series.store.write(name, readCopy()).finally(() => file.close())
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
async function makeRoom(series: Series, source: SnapshotStore, { name, envelope }: NewSnapshot): Promise<void> {
  const { store, pattern, keep, signal } = series
  await using history = await openWith(source, name, (stored) =>
    readHistory(envelope ? new DecryptedFile(stored, envelope) : stored, () => signal.throwIfAborted(), stored),
  )
  for (const snapshot of (await listSnapshots(store, pattern)).toReversed()) {
    if (snapshot.name === name) continue
    const problem = await checkFallback(series, snapshot, history).catch(errorMessage)
    signal.throwIfAborted()
    if (problem !== undefined) {
      series.warn(`${snapshot.name} does not count towards --keep: ${problem}`)
      continue
    }
    for await (const step of applyRetention(store, { pattern, newest: snapshot.name, history, keep, signal }))
      if (step.outcome === 'deleted') await series.onDeleted(step.name)
    return
  }
}

/** Returns why the snapshot could not stand in for the new one, if the save failed. */
async function checkFallback(
  { store, signal }: Series,
  { name, timeMs }: ListedSnapshot,
  history: History,
): Promise<string | undefined> {
  await using older = await openHistory(store, name, [], signal)
  const reason = await findDiscontinuity(history, older, { olderMs: timeMs })
  // Without the private key, the fingerprint is the evidence: it was written after a read-back, and has the file's size.
  if (reason !== undefined || older.isEncrypted) return reason
  const file = await store.open(name)
  const { digest, trailer } = await hashSnapshot(file, file.bytes - digestBytes, signal).finally(() => file.close())
  return digest === trailer ? undefined : 'it does not match its SHA-256'
}
