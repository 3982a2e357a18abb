/** Opens the store, or the snapshot, that a name on the command line refers to. */
import { stat } from 'node:fs/promises'
import { badArguments } from '../../platform/command-line/failure.ts'
import type { SizedFile } from '../../platform/io/files.ts'
import { DecryptedFile, type Envelope, readHead, unlock, wasVerified } from './age-file.ts'
import { withReadAhead } from './read-ahead.ts'
import {
  download,
  fileStore,
  isS3,
  type LocalCopy,
  type SnapshotStore,
  type StoreFlags,
  storeFlags,
} from './snapshot-store.ts'

/** Returns the S3 store or the file store, depending on `name`. Throws a `Failure` for invalid flags. */
export async function openSnapshotStore(
  name: string,
  flags: StoreFlags,
  environment: NodeJS.ProcessEnv,
): Promise<SnapshotStore> {
  if (isS3(name)) {
    // Imported lazily, because no other command needs the AWS SDK.
    const { S3Store } = await import('./s3-store.ts')
    return S3Store.open(name, flags, environment)
  }
  const s3Flag = Object.keys(storeFlags).find(
    (flag) => flags[flag as keyof StoreFlags] !== storeFlags[flag as keyof StoreFlags].fallback,
  )
  if (s3Flag !== undefined) throw badArguments(`--${s3Flag} is for names that begin with s3://, not for ${name}`)
  return fileStore
}

/**
 * Returns the file itself, or downloads an S3 object to a temporary file that is deleted on disposal. The identities are read only
 * if the snapshot is encrypted.
 * @throws IdentityNeeded; CiphertextDamaged
 */
export async function openLocalCopy(
  name: string,
  flags: StoreFlags & { readonly identity?: readonly string[] },
  environment: NodeJS.ProcessEnv,
  signal?: AbortSignal,
): Promise<LocalCopy> {
  const store = await openSnapshotStore(name, flags, environment)
  const original = { path: name, [Symbol.asyncDispose]: async () => {} }
  if (!isS3(name)) {
    const stats = await stat(name)
    if (!stats.isFile())
      throw new Error('a snapshot must be a regular file, because it is not read in order: save it to a file first')
    if (stats.size === 0) return original
  }
  const stored = await store.open(name)
  try {
    const head = await readHead(stored)
    const envelope = head && (await unlock(head, flags.identity ?? []))
    const copy = isS3(name) ? await download(name, stored, signal) : original
    return envelope === undefined
      ? copy
      : { ...copy, open: () => openDecrypted(copy.path, envelope), isAuthenticated: wasVerified(envelope) }
  } finally {
    await stored.close()
  }
}

async function openDecrypted(path: string, envelope: Envelope): Promise<SizedFile> {
  const file = await fileStore.open(path)
  try {
    return withReadAhead(new DecryptedFile(file, envelope))
  } catch (error) {
    await file.close()
    throw error
  }
}
