/** Stores a new snapshot after comparing it with the stored ones, for which it first needs to be a local file. */
import { errorMessage } from '../../base/error-message.ts'
import {
  copyChunks,
  fileStore,
  isS3,
  isUnusableDirectory,
  writeFileAtomically,
  writeTemporaryCopy,
} from '../backup/snapshot-store.ts'
import { isIntact, listSnapshots, openHistory } from './catalog.ts'
import { findLostWrites, type SnapshotState } from './continuity.ts'
import type { Series } from './full-store.ts'
import { encodeSnapshot, type NewSnapshot, openNewHistory, writeSnapshot } from './new-snapshot.ts'
import { isTaken, keepIfIrreplaceable, type OpenNewSnapshot } from './replace.ts'

export interface StoreOptions {
  readonly name: string
  readonly recipients: readonly string[]
  /** Fails with `AlreadyStored` if the series has a snapshot of the same revision. */
  readonly isOncePerRevision: boolean
  /** Stands in for a snapshot that goes to S3, so that no temporary file is needed. */
  readonly describeSource?: OpenNewSnapshot | undefined
}

export class AlreadyStored extends Error {
  override readonly name = 'AlreadyStored'
}

/** Has no cause, because the remedies for a full store do not apply. */
export class NoTemporaryDirectory extends Error {
  override readonly name = 'NoTemporaryDirectory'
}

/**
 * Like `writeSnapshot`, but never replaces the only copy of a write.
 * @throws AlreadyStored; NoTemporaryDirectory, unless `describeSource` is given
 */
export async function storeSnapshot(
  series: Series,
  chunks: AsyncIterable<Buffer>,
  { name, recipients, isOncePerRevision, describeSource }: StoreOptions,
): Promise<NewSnapshot> {
  const { store, signal } = series
  async function review(open: OpenNewSnapshot): Promise<void> {
    if (isOncePerRevision) await rejectDuplicate(series, open)
    await keepIfIrreplaceable(series, name, open)
  }
  if (describeSource !== undefined) await review(describeSource)
  const needsLocalFile =
    describeSource === undefined && (!isS3(name) || isOncePerRevision || (await isTaken(store, name)))
  if (!needsLocalFile) return writeSnapshot(store, name, chunks, recipients)

  const encoded = await encodeSnapshot(name, chunks, recipients)
  const reviewFile = (path: string): Promise<void> =>
    review(() => openNewHistory(fileStore, { ...encoded.describe(), name: path }, signal))
  if (isS3(name)) {
    await using copy = await writeTemporaryCopy(encoded.chunks).catch((error: unknown) => {
      throw isUnusableDirectory(error) ? new NoTemporaryDirectory(errorMessage(error)) : error
    })
    await reviewFile(copy.path)
    await store.write(name, copyChunks(fileStore, copy.path, signal))
  } else await writeFileAtomically(name, encoded.chunks, reviewFile)
  return encoded.describe()
}

async function rejectDuplicate(series: Series, open: OpenNewSnapshot): Promise<void> {
  const newer = await open()
  try {
    for (const { name } of (await listSnapshots(series.store, series.pattern)).toReversed()) {
      const isDuplicate = await hasSameWrites(series, name, newer).catch((error: unknown) => {
        series.signal.throwIfAborted()
        series.warn(`${name} cannot be compared: ${errorMessage(error)}`)
      })
      if (isDuplicate) throw new AlreadyStored(`${name} already has its revision ${newer.revision}`)
    }
  } finally {
    await newer[Symbol.asyncDispose]?.()
  }
}

async function hasSameWrites(series: Series, name: string, newer: SnapshotState): Promise<boolean> {
  await using stored = await openHistory(series.store, name, [], series.signal)
  if (stored.revision !== newer.revision || (await findLostWrites(stored, newer)) !== undefined) return false
  return stored.isEncrypted || isIntact(series, name)
}
