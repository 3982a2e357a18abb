/** Reads the base of a generation, and checks it against segment 0. */
import { createHash } from 'node:crypto'
import { digestBytes } from '../../client/snapshot.ts'
import { showProgress } from '../../platform/command-line/progress.ts'
import { decryptStream } from '../backup/age-file.ts'
import { type LocalCopy, writeTemporaryCopy } from '../backup/snapshot-store.ts'
import { type Archive, ArchiveDamaged } from './archive.ts'
import { withLastRestorablePoint } from './chain.ts'
import { checksumMismatch, type SegmentHeader } from './segment.ts'

/**
 * Reads the whole base. An encrypted base is checked without being decrypted.
 * @throws ArchiveDamaged
 */
export async function verifyBase(archive: Archive, first: SegmentHeader, signal?: AbortSignal): Promise<void> {
  for await (const _ of readChecked(archive, first, signal));
}

/**
 * Returns the base as a local snapshot file, downloading and decrypting it into a temporary file if necessary.
 * @throws ArchiveDamaged; IdentityNeeded
 */
export async function fetchBase(archive: Archive, first: SegmentHeader, signal?: AbortSignal): Promise<LocalCopy> {
  if (first.recipients === undefined) {
    if (archive.isRemote) return writeTemporaryCopy(readChecked(archive, first, signal))
    await verifyBase(archive, first, signal)
    return { path: archive.location + first.base, [Symbol.asyncDispose]: async () => {} }
  }
  // Segment 0 has the same recipients, and fails with a clear error if the identity is missing or wrong.
  await (await archive.readSegment({ id: first.generation, segments: [0] }, 0)).records()
  try {
    return await writeTemporaryCopy(decryptStream(archive.identitiesFor(first), readChecked(archive, first, signal)))
  } catch (error) {
    // Decryption meets damage before the checksum does, but its error does not name the file.
    if (!(error instanceof ArchiveDamaged)) await verifyBase(archive, first, signal)
    throw error
  }
}

/** Yields the stored bytes, and throws at the end if they do not match the digest in segment 0. */
async function* readChecked(archive: Archive, first: SegmentHeader, signal?: AbortSignal): AsyncGenerator<Buffer> {
  // A plain snapshot ends with the digest of its other bytes. For an encrypted base, the digest covers the whole file.
  const trailerBytes = first.recipients === undefined ? digestBytes : 0
  const hash = createHash('sha256')
  let trailer = ''
  using progress = showProgress({ label: `reading ${first.base}` })
  try {
    for await (const { chunk, at, bytes } of archive.readChunks(first.base)) {
      signal?.throwIfAborted()
      const split = Math.max(0, bytes - trailerBytes - at)
      hash.update(chunk.subarray(0, split))
      trailer += chunk.subarray(split).toString('hex')
      progress.setTotal(bytes)
      progress.add(chunk.length)
      yield chunk
    }
    if (hash.digest('hex') !== first.previous || (trailerBytes > 0 && trailer !== first.previous))
      throw archive.damageError(first.base, checksumMismatch)
  } catch (error) {
    throw error instanceof ArchiveDamaged ? withLastRestorablePoint(error, undefined) : error
  }
}
