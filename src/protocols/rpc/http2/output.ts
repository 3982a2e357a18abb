/**
 * Buffers a connection's output until the connection flushes it.
 *
 * Small writes are packed into a chunk, and large ones are queued without copying. Bytes are never modified after they
 * are handed out, so the socket may keep them indefinitely.
 */

const chunkBytes = 16_384

const noChunk = Buffer.alloc(0)
const noneSpent: readonly Buffer[] = []

export class OutputBuffer {
  /** After calling {@link reserve}, write to this buffer at offset {@link at}, then advance `at`. */
  buffer: Buffer = noChunk
  at = 0
  /** Bytes in `buffer` before this offset have been handed out or are in `#chunks`. */
  #from = 0
  #chunks: Buffer[] = []
  #chunksBytes = 0
  #spent: Buffer[] | undefined = undefined

  /** The number of buffered bytes. */
  get length(): number {
    return this.#chunksBytes + this.at - this.#from
  }

  /** Ensures space for `bytes` at `at`. */
  reserve(bytes: number): void {
    if (this.buffer.length - this.at >= bytes) return
    this.#sealChunk()
    this.buffer = Buffer.allocUnsafeSlow(Math.max(bytes, chunkBytes))
    this.at = 0
    this.#from = 0
  }

  /** Appends a copy of the bytes. */
  copy(bytes: Buffer): void {
    this.reserve(bytes.length)
    this.buffer.set(bytes, this.at)
    this.at += bytes.length
  }

  /** Appends the bytes without copying. The caller must not modify them afterwards. */
  push(bytes: Buffer): void {
    this.#sealChunk()
    this.#chunks.push(bytes)
    this.#chunksBytes += bytes.length
  }

  /** Returns all buffered output in order, and transfers ownership to the caller. */
  take(): readonly Buffer[] {
    this.#sealChunk()
    const chunks = this.#chunks
    this.#chunks = []
    this.#chunksBytes = 0
    return chunks
  }

  /** Marks a Buffer whose last bytes have been appended, and that has no other use. */
  addSpent(bytes: Buffer): void {
    this.#spent ??= []
    this.#spent.push(bytes)
  }

  /** Returns the Buffers that may be freed once all output that has been taken is written. Call it right after `take`. */
  takeSpent(): readonly Buffer[] {
    const spent = this.#spent ?? noneSpent
    this.#spent = undefined
    return spent
  }

  #sealChunk(): void {
    if (this.at === this.#from) return
    this.#chunks.push(this.buffer.subarray(this.#from, this.at))
    this.#chunksBytes += this.at - this.#from
    this.#from = this.at
  }
}
