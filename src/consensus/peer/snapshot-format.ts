/**
 * The wire format of a snapshot, sent as the body of one HTTP request.
 *
 *   | bytes u32le | metadata | { | bytes u32le | chunk | } | 0 u32le | sha-256 of all preceding bytes, 32 bytes |
 *
 * The metadata and the chunks are opaque to the transport. Chunks are never empty, and their boundaries are preserved.
 *
 * SHA-256 takes more CPU time than the rest of a transfer on a processor without instructions for it. If the receiver has
 * announced that it can follow, the sender therefore puts `switchMarker` in place of one length. All later bytes go into a
 * GMAC, which is twenty times faster, and the SHA-256 covers its 128-bit tag instead of those bytes. Neither has a secret key:
 * the digest detects corruption, and TLS prevents forgery.
 */
import { type CipherGCM, createCipheriv, createHash } from 'node:crypto'

const digestBytes = 32
const lengthBytes = 4
/** Larger than any chunk, and not a pattern that damage tends to produce. */
const switchMarker = 0xfa57_d16e

/** The received data is not a valid, complete snapshot. */
export class SnapshotError extends Error {
  override readonly name = 'SnapshotError'
}

class StreamDigest {
  readonly #hash = createHash('sha256')
  #gmac: CipherGCM | undefined

  get isFast(): boolean {
    return this.#gmac !== undefined
  }

  switchToFast(): void {
    this.#gmac ??= createCipheriv('aes-128-gcm', Buffer.alloc(16), Buffer.alloc(12))
  }

  update(bytes: Buffer): void {
    if (this.#gmac === undefined) this.#hash.update(bytes)
    else this.#gmac.setAAD(bytes)
  }

  finish(): Buffer {
    if (this.#gmac !== undefined) {
      this.#gmac.final()
      this.#hash.update(this.#gmac.getAuthTag())
    }
    return this.#hash.digest()
  }
}

export class SnapshotWriter {
  /** Set it once the receiver has announced that it knows the fast digest. */
  mayUseFastDigest = false
  readonly #digest = new StreamDigest()

  /** Returns the bytes to send before `part`, and adds both to the digest. */
  encodeLengthPrefix(part: Buffer): Buffer {
    const marker = this.mayUseFastDigest && !this.#digest.isFast ? this.#encodeLength(switchMarker) : undefined
    if (marker !== undefined) this.#digest.switchToFast()
    const prefix = this.#encodeLength(part.length)
    this.#digest.update(part)
    return marker === undefined ? prefix : Buffer.concat([marker, prefix])
  }

  /** Returns the terminator and the digest. Nothing may follow them. */
  end(): Buffer {
    return Buffer.concat([this.#encodeLength(0), this.#digest.finish()])
  }

  #encodeLength(length: number): Buffer {
    const bytes = Buffer.allocUnsafe(lengthBytes)
    bytes.writeUInt32LE(length)
    this.#digest.update(bytes)
    return bytes
  }
}

type Part = 'metadata' | 'chunk' | 'digest' | 'nothing'

/** Splits the body back into its parts, each in its own buffer. */
export class SnapshotReader {
  readonly #digest = new StreamDigest()
  readonly #chunkBytesMax: number
  #expects: Part = 'metadata'
  /** Collects the length prefix, or the part itself if `#inPart` is set. */
  #buffer: Buffer = Buffer.allocUnsafe(lengthBytes)
  #filled = 0
  #inPart = false

  constructor({ chunkBytesMax }: { readonly chunkBytesMax: number }) {
    this.#chunkBytesMax = chunkBytesMax
  }

  /** True once the whole snapshot has arrived and its digest matches. */
  get isComplete(): boolean {
    return this.#expects === 'nothing'
  }

  /**
   * Returns the parts that `chunk` completes: first the metadata, then the snapshot's chunks.
   * @throws SnapshotError
   */
  feed(chunk: Buffer): Buffer[] {
    const parts: Buffer[] = []
    let at = 0
    while (at < chunk.length) {
      if (this.#expects === 'nothing') throw new SnapshotError('unexpected data after the end of the snapshot')
      const end = Math.min(chunk.length, at + this.#buffer.length - this.#filled)
      this.#filled += chunk.copy(this.#buffer, this.#filled, at, end)
      at = end
      if (this.#filled === this.#buffer.length) this.#onFull(parts)
    }
    return parts
  }

  #onFull(parts: Buffer[]): void {
    const full = this.#buffer
    if (this.#expects === 'digest') {
      if (!this.#digest.finish().equals(full)) throw new SnapshotError('the checksum of the snapshot is wrong')
      this.#expects = 'nothing'
      return
    }
    this.#digest.update(full)
    if (this.#inPart) {
      this.#onPart(full, parts)
      return
    }
    const bytes = full.readUInt32LE()
    if (bytes === switchMarker && this.#expects === 'chunk' && !this.#digest.isFast) {
      this.#digest.switchToFast()
      this.#begin(lengthBytes, false)
      return
    }
    if (bytes > this.#chunkBytesMax) {
      throw new SnapshotError(`a snapshot chunk of ${bytes} bytes exceeds the limit of ${this.#chunkBytesMax} bytes`)
    }
    if (bytes > 0) this.#begin(bytes, true)
    else if (this.#expects === 'metadata') this.#onPart(Buffer.alloc(0), parts)
    else {
      this.#expects = 'digest'
      this.#begin(digestBytes, true)
    }
  }

  #onPart(part: Buffer, parts: Buffer[]): void {
    parts.push(part)
    this.#expects = 'chunk'
    this.#begin(lengthBytes, false)
  }

  #begin(bytes: number, inPart: boolean): void {
    this.#buffer = Buffer.allocUnsafe(bytes)
    this.#filled = 0
    this.#inPart = inPart
  }
}
