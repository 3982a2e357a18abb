/**
 * Encrypts and decrypts large files in the age format (https://c2sp.org/age).
 *
 *   | header, as text | nonce, 16 bytes | chunk | chunk | ... | final chunk |
 *
 * A chunk is 64 KiB of plaintext sealed with ChaCha20-Poly1305. Its nonce holds its position and whether it is the final
 * one, so chunks can be read in any order, and a moved, missing or added chunk is detected.
 *
 * The `age-encryption` library wraps the file key and checks the header. The chunks use `node:crypto`, because the library's cipher
 * is plain JavaScript, and the library cannot seek.
 */
import { createCipheriv, createDecipheriv, createSecretKey, hkdfSync, type KeyObject, randomBytes } from 'node:crypto'
import type { Decrypter } from 'age-encryption'
import { noteBufferGarbage } from '../../base/buffer-garbage.ts'
import { errorMessage } from '../../base/error-message.ts'
import type { SizedFile } from '../../platform/io/files.ts'
import { finishHeader, macStart } from './age-header.ts'

/** The reader lacks the private key for a file. The file itself is intact. */
export class IdentityNeeded extends Error {
  override readonly name = 'IdentityNeeded'
}

export class CiphertextDamaged extends Error {
  override readonly name = 'CiphertextDamaged'

  constructor(detail: string, options?: ErrorOptions) {
    super(`the encrypted snapshot is damaged or truncated: ${detail}`, options)
  }
}

/** The start of one age file, and the key of its chunks. */
export interface Envelope {
  /** The header and the nonce. */
  readonly head: Buffer
  readonly payloadKey: KeyObject
}

const intro = 'age-encryption.org/v1\n'
/** age ignores a stanza of an unknown type, but authenticates it. */
const verifiedStanza = '\n-> keelson-verified\n'
const algorithm = 'chacha20-poly1305'
const nonceBytes = 16
const tagBytes = 16
const plainBytes = 64 << 10
const sealedBytes = plainBytes + tagBytes
/** Enough for hundreds of post-quantum recipients. */
const headBytesMax = 1 << 20
/** Chunks are passed on in batches, because each write costs a trip through the thread pool. */
const chunksPerBatch = 8

export function isEncrypted(file: Buffer): boolean {
  return file.toString('latin1', 0, intro.length) === intro
}

/** Returns the header and the nonce, or undefined if `start` does not hold all of them yet. */
function findHead(start: Buffer): Buffer | undefined {
  const macAt = start.indexOf(macStart)
  const nonceAt = macAt < 0 ? 0 : start.indexOf('\n', macAt + 1) + 1
  return nonceAt === 0 || start.length < nonceAt + nonceBytes ? undefined : start.subarray(0, nonceAt + nonceBytes)
}

/**
 * Returns the header and the nonce of an age file, or undefined for any other file.
 * @throws CiphertextDamaged
 */
export async function readHead(file: SizedFile): Promise<Buffer | undefined> {
  for (const bytes of [4096, headBytesMax]) {
    const buffer = Buffer.alloc(bytes)
    const start = buffer.subarray(0, await file.read(buffer, 0))
    if (start.toString('latin1').startsWith('-----BEGIN AGE'))
      throw new Error("the file is ASCII-armored, which is not supported: decrypt it with 'age -d' first")
    if (!isEncrypted(start)) return undefined
    const head = findHead(start)
    if (head !== undefined) return head
  }
  throw new CiphertextDamaged('its header has no end')
}

function deriveEnvelope(head: Buffer, fileKey: Uint8Array): Envelope {
  const key = hkdfSync('sha256', fileKey, head.subarray(-nonceBytes), 'payload', 32)
  return { head, payloadKey: createSecretKey(Buffer.from(key)) }
}

/**
 * Draws the key of a new file. An envelope must encrypt only one stream.
 * @param isVerified promises that the stream fails before its end unless the snapshot matches its SHA-256
 */
export async function createEnvelope(recipients: readonly string[], { isVerified = false } = {}): Promise<Envelope> {
  const { encryptWithNewKey } = await import('./age-keys.ts')
  const file = await encryptWithNewKey(recipients, Buffer.alloc(0))
  const header = finishHeader(file, isVerified ? verifiedStanza : '')
  // The library has used its own nonce for the empty payload.
  return deriveEnvelope(Buffer.concat([header, randomBytes(nonceBytes)]), file.fileKey)
}

/** True if the file's writer has checked the snapshot. A file from the `age` program may hold one that was already damaged. */
export function wasVerified({ head }: Envelope): boolean {
  return head.includes(verifiedStanza)
}

/**
 * Recovers the key of a file with the private keys in `identityFiles`.
 * @throws IdentityNeeded; CiphertextDamaged; Failure for an invalid identity file
 */
export async function unlock(head: Buffer, identityFiles: readonly string[]): Promise<Envelope> {
  const identities = await (await import('./age-keys.ts')).readIdentities(identityFiles)
  if (identities === undefined)
    throw new IdentityNeeded('the snapshot is encrypted: give the file with its age private key (--identity)')
  return unwrap(head, identities)
}

async function unwrap(head: Buffer, identities: Decrypter): Promise<Envelope> {
  const { isWrongIdentity } = await import('./age-keys.ts')
  try {
    return deriveEnvelope(head, await identities.decryptHeader(head.subarray(0, -nonceBytes)))
  } catch (cause) {
    if (!isWrongIdentity(cause)) throw new CiphertextDamaged(errorMessage(cause), { cause })
    throw new IdentityNeeded('the snapshot is encrypted to another key: none of the given identities matches', {
      cause,
    })
  }
}

/** Layout: | index, 11 bytes, big-endian | 1 for the final chunk | */
function chunkNonce(index: number, isFinal: boolean): Buffer {
  const nonce = Buffer.alloc(12)
  nonce.writeUIntBE(index, 5, 6)
  nonce[11] = isFinal ? 1 : 0
  return nonce
}

function decryptChunk({ head, payloadKey }: Envelope, sealed: Buffer, index: number, isFinal: boolean): Buffer {
  const at = head.length + index * sealedBytes
  // Only an empty file has an empty chunk.
  if (sealed.length < tagBytes + Math.min(index, 1)) throw new CiphertextDamaged(`the chunk at byte ${at} is too short`)
  const decipher = createDecipheriv(algorithm, payloadKey, chunkNonce(index, isFinal), { authTagLength: tagBytes })
  decipher.setAuthTag(sealed.subarray(-tagBytes))
  const plain = decipher.update(sealed.subarray(0, -tagBytes))
  try {
    decipher.final()
  } catch (cause) {
    throw new CiphertextDamaged(`the chunk at byte ${at} fails authentication`, { cause })
  }
  noteBufferGarbage(plain.length)
  return plain
}

/** Cuts a stream into chunks of `chunkBytes` and a final one, and yields what `convert` makes of them. */
async function* convertChunks(
  source: AsyncIterable<Buffer>,
  chunkBytes: number,
  convert: (chunk: Buffer, index: number, isFinal: boolean) => Buffer[],
): AsyncGenerator<Buffer> {
  const chunk = Buffer.allocUnsafe(chunkBytes)
  const batch: Buffer[] = []
  let filled = 0
  let index = 0
  for await (const bytes of source) {
    for (let at = 0; at < bytes.length;) {
      const part = bytes.subarray(at, at + chunkBytes - filled)
      at += part.length
      // Even a full chunk waits for the next byte, because it may be the final one.
      const mustWait = at === bytes.length
      if (mustWait || filled > 0) filled += part.copy(chunk, filled)
      if (mustWait) break
      batch.push(...convert(filled > 0 ? chunk : part, index++, false))
      filled = 0
      if (index % chunksPerBatch === 0) yield Buffer.concat(batch.splice(0))
    }
  }
  yield Buffer.concat([...batch, ...convert(chunk.subarray(0, filled), index, true)])
}

/** Yields an age file. The source may reuse its buffer. */
export async function* encryptStream(
  { head, payloadKey }: Envelope,
  source: AsyncIterable<Buffer>,
): AsyncGenerator<Buffer> {
  yield head
  yield* convertChunks(source, plainBytes, (chunk, index, isFinal) => {
    const cipher = createCipheriv(algorithm, payloadKey, chunkNonce(index, isFinal), { authTagLength: tagBytes })
    noteBufferGarbage(chunk.length)
    return [cipher.update(chunk), cipher.final(), cipher.getAuthTag()]
  })
}

/**
 * Yields the plaintext of an age file. The source may reuse its buffer.
 * @throws IdentityNeeded; CiphertextDamaged
 */
export function decryptStream(identities: Decrypter, source: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let envelope: Envelope | undefined
  async function* payload(): AsyncGenerator<Buffer> {
    let start = Buffer.alloc(0)
    for await (const bytes of source) {
      if (envelope !== undefined) {
        yield bytes
        continue
      }
      if (start.length > headBytesMax) return
      start = Buffer.concat([start, bytes])
      const head = findHead(start)
      if (head === undefined) continue
      envelope = await unwrap(head, identities)
      yield start.subarray(head.length)
    }
  }
  return convertChunks(payload(), sealedBytes, (chunk, index, isFinal) => {
    if (envelope === undefined) throw new CiphertextDamaged('its header has no end')
    return [decryptChunk(envelope, chunk, index, isFinal)]
  })
}

/** Reads the plaintext of an age file at any offset. A read throws `CiphertextDamaged` if it meets a damaged chunk. */
export class DecryptedFile implements SizedFile {
  readonly bytes: number
  readonly #file: SizedFile
  readonly #envelope: Envelope
  /** For each chunk, 1 once it has been authenticated. */
  readonly #verified: Uint8Array
  /** The buffer of the last read, unless another read is using it. */
  #spare: Buffer | undefined

  /** @throws CiphertextDamaged if no snapshot gives a file of this size */
  constructor(file: SizedFile, envelope: Envelope) {
    const payloadBytes = file.bytes - envelope.head.length
    const chunks = Math.max(1, Math.ceil(payloadBytes / sealedBytes))
    this.bytes = payloadBytes - chunks * tagBytes
    if (this.bytes <= (chunks - 1) * plainBytes) throw new CiphertextDamaged('its last chunk has no data')
    this.#file = file
    this.#envelope = envelope
    this.#verified = new Uint8Array(chunks)
  }

  async read(buffer: Buffer, at: number): Promise<number> {
    const end = Math.min(at + buffer.length, this.bytes)
    if (end <= at) return 0
    const first = Math.floor(at / plainBytes)
    const wanted = (Math.ceil(end / plainBytes) - first) * sealedBytes
    const space = this.#spare !== undefined && this.#spare.length >= wanted ? this.#spare : Buffer.allocUnsafe(wanted)
    this.#spare = undefined
    const read = await this.#file.read(space.subarray(0, wanted), this.#envelope.head.length + first * sealedBytes)
    let done = 0
    for (let index = first, from = 0; from < wanted; index++, from += sealedBytes) {
      const sealed = space.subarray(from, Math.min(from + sealedBytes, read))
      const plain = decryptChunk(this.#envelope, sealed, index, index === this.#verified.length - 1)
      done += plain.copy(buffer, done, index === first ? at % plainBytes : 0)
      this.#verified[index] = 1
    }
    this.#spare = space
    return done
  }

  /** Authenticates the chunks that no read has covered yet. */
  async verifyUnread(signal: AbortSignal): Promise<void> {
    const buffer = Buffer.allocUnsafe(64 * plainBytes)
    for (let index = this.#verified.indexOf(0); index >= 0; index = this.#verified.indexOf(0, index)) {
      signal.throwIfAborted()
      await this.read(buffer, index * plainBytes)
    }
  }

  close(): Promise<void> {
    return this.#file.close()
  }
}
