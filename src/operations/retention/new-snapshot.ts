/** Stores a new snapshot and reads it back, which must succeed before any older one is deleted. */
import { digestBytes } from '../../client/snapshot.ts'
import { showProgress } from '../../platform/command-line/progress.ts'
import {
  CiphertextDamaged,
  createEnvelope,
  DecryptedFile,
  type Envelope,
  encryptStream,
  readHead,
} from '../backup/age-file.ts'
import { hashSnapshot, type SnapshotStore, type StoredSnapshot } from '../backup/snapshot-store.ts'
import { openWith } from './catalog.ts'
import { encodeFingerprint, fingerprintSuffix, identifyFile } from './fingerprint.ts'
import { type History, readHistory } from './history.ts'
import type { SnapshotDescription } from './origin-file.ts'

export interface NewSnapshot {
  readonly name: string
  /** The SHA-256 of the database, in hex. */
  readonly digest: string
  /** Lets this process decrypt the file without a private key. Undefined for a plain file. */
  readonly envelope: Envelope | undefined
}

class DigestMismatch extends Error {
  override readonly name = 'DigestMismatch'
}

/** Stores the bytes of a snapshot file, encrypted if there are recipients. `chunks` must fail unless they match their SHA-256. */
export async function writeSnapshot(
  store: SnapshotStore,
  name: string,
  chunks: AsyncIterable<Buffer>,
  recipients: readonly string[],
): Promise<NewSnapshot> {
  const encoded = await encodeSnapshot(name, chunks, recipients)
  await store.write(name, encoded.chunks)
  return encoded.describe()
}

/** Returns the bytes to store. `describe` is valid once they have all been read. */
export async function encodeSnapshot(
  name: string,
  chunks: AsyncIterable<Buffer>,
  recipients: readonly string[],
): Promise<{ readonly chunks: AsyncIterable<Buffer>; describe(): NewSnapshot }> {
  const envelope = recipients.length === 0 ? undefined : await createEnvelope(recipients, { isVerified: true })
  let tail = Buffer.alloc(0)
  async function* plain(): AsyncGenerator<Buffer> {
    for await (const chunk of chunks) {
      tail = Buffer.concat([tail, chunk.subarray(-digestBytes)]).subarray(-digestBytes)
      yield chunk
    }
  }
  return {
    chunks: envelope === undefined ? plain() : encryptStream(envelope, plain()),
    describe: () => ({ name, digest: tail.toString('hex'), envelope }),
  }
}

/** Opens a new snapshot without verifying it. `store` may hold only a temporary copy. */
export function openNewHistory(
  store: SnapshotStore,
  { name, envelope }: NewSnapshot,
  signal: AbortSignal,
): Promise<History> {
  return openWith(store, name, (stored) =>
    readHistory(envelope ? new DecryptedFile(stored, envelope) : stored, () => signal.throwIfAborted(), stored),
  )
}

/**
 * Verifies every stored byte, and stores the fingerprint of an encrypted snapshot. A snapshot that differs from what
 * was sent is deleted, so that it cannot be mistaken for a backup.
 */
export async function readBack(
  store: SnapshotStore,
  saved: NewSnapshot,
  signal: AbortSignal,
): Promise<History & SnapshotDescription> {
  const { name, digest, envelope } = saved
  using progress = showProgress({ label: `reading back ${name}` })
  let isVerifying = true
  const onRead = (bytes: number): void => {
    signal.throwIfAborted()
    if (isVerifying) progress.add(bytes)
  }

  async function verifyPlain(stored: StoredSnapshot): Promise<History> {
    const found = await hashSnapshot(stored, stored.bytes - digestBytes, signal, progress)
    const wrong = [found.digest, found.trailer].find((each) => each !== digest)
    if (wrong !== undefined) throw new DigestMismatch(`its SHA-256 is ${wrong}, not ${digest}`)
    return readHistory(stored, onRead)
  }

  /** Only this process has the key, so authentic chunks are the ones that it sent. One pass serves both purposes. */
  async function verifyEncrypted(stored: StoredSnapshot, sent: Envelope): Promise<History> {
    if (!(await readHead(stored))?.equals(sent.head)) throw new CiphertextDamaged('its header has changed')
    const file = new DecryptedFile(stored, sent)
    const history = await readHistory(file, onRead, stored)
    async function* fingerprint(): AsyncGenerator<Buffer> {
      yield* encodeFingerprint(history, identifyFile(sent.head, stored.bytes))
      // The write is atomic, so only a verified snapshot gets a fingerprint.
      await file.verifyUnread(signal)
    }
    await store.write(name + fingerprintSuffix, fingerprint())
    return history
  }

  try {
    return await openWith(store, name, async (stored) => {
      progress.setTotal(stored.bytes)
      const history = await (envelope === undefined ? verifyPlain(stored) : verifyEncrypted(stored, envelope))
      return { ...history, bytes: stored.bytes, isEncrypted: envelope !== undefined }
    })
  } catch (cause) {
    if (!(cause instanceof DigestMismatch || cause instanceof CiphertextDamaged)) throw cause
    const outcome = await store.remove(name).then(
      () => 'it was deleted',
      (error: Error) => `it could not be deleted: ${error.message}`,
    )
    throw new Error(`${cause.message}; ${outcome}`, { cause })
  } finally {
    isVerifying = false
  }
}
