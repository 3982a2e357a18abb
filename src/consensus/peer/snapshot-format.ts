/**
 * The wire format of a snapshot, sent as the body of one HTTP request.
 *
 *   | bytes u32le | metadata | { | bytes u32le | chunk | } | 0 u32le | sha-256 of all preceding bytes, 32 bytes |
 *
 * The metadata and the chunks are opaque to the transport. Chunks are never empty, and their boundaries are preserved.
 */
import { createHash } from 'node:crypto'

const digestBytes = 32
const lengthBytes = 4

/** The received data is not a valid, complete snapshot. */
export class SnapshotError extends Error {
  override readonly name = 'SnapshotError'
}

export class SnapshotWriter {
  readonly #hash = createHash('sha256')

  /** Returns the length prefix to send before `part`, and adds both to the digest. */
  encodeLengthPrefix(part: Buffer): Buffer {
    const prefix = Buffer.allocUnsafe(lengthBytes)
    prefix.writeUInt32LE(part.length)
    this.#hash.update(prefix).update(part)
    return prefix
  }

  /** Returns the terminator and the digest. Nothing may follow them. */
  end(): Buffer {
    const end = Buffer.alloc(lengthBytes + digestBytes)
    this.#hash.update(end.subarray(0, lengthBytes)).digest().copy(end, lengthBytes)
    return end
  }
}

type Part = 'metadata' | 'chunk' | 'digest' | 'nothing'

/** Splits the body back into its parts, each in its own buffer. */
export class SnapshotReader {
  readonly #hash = createHash('sha256')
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
      if (!this.#hash.digest().equals(full)) throw new SnapshotError('the checksum of the snapshot is wrong')
      this.#expects = 'nothing'
      return
    }
    this.#hash.update(full)
    if (this.#inPart) {
      this.#onPart(full, parts)
      return
    }
    const bytes = full.readUInt32LE()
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
