/**
 * Bounds the memory of one connection's incomplete messages, and admits the large ones in FIFO order.
 *
 * A client with a hundred large puts interleaves them, so none completes until nearly all have arrived. Therefore each
 * stream may send only its first 64 KiB freely. The window for the rest of a larger message is granted when the budget
 * can hold the whole message. Until then the message waits; it is not rejected.
 */
import type { SharedByteCount } from '../http2/ports.ts'

/** The maximum total size of admitted messages. A message larger than this budget is admitted alone. */
const uploadBudgetBytes = 64 * 1024 * 1024
/**
 * Once all connections together hold this many bytes, each connection is limited to `uploadBudgetBytes` plus one
 * maximum-size message.
 */
const allBytesMax = 512 * 1024 * 1024

/** A message that does not fit its stream's window. */
export interface Upload {
  /** The size of the whole message. */
  readonly uploadBytes: number
  /** Called on admission, when the client may send the rest. */
  onAdmitted(): void
}

export class Uploads {
  readonly #all: SharedByteCount
  readonly #reservedBytesMax: number
  /** Bytes received for incomplete messages. */
  #reservedBytes = 0
  /** The total announced size of the admitted messages. */
  #admittedBytes = 0
  readonly #admitted = new Set<Upload>()
  readonly #waiting = new Set<Upload>()

  /** @param all the total across all connections */
  constructor(all: SharedByteCount, messageBytesMax: number) {
    this.#all = all
    this.#reservedBytesMax = uploadBudgetBytes + messageBytesMax
  }

  /**
   * Accounts for bytes of incomplete messages, or releases them if negative. Returns false if the limit is exceeded,
   * which does not happen with a legitimate client.
   */
  reserve(bytes: number): boolean {
    this.#reservedBytes += bytes
    this.#all.bytes += bytes
    return this.#reservedBytes <= this.#reservedBytesMax || this.#all.bytes <= allBytesMax
  }

  begin(upload: Upload): void {
    this.#waiting.add(upload)
    this.#admitWaiting()
  }

  /** Called when the message is complete or abandoned. */
  end(upload: Upload): void {
    this.#waiting.delete(upload)
    if (!this.#admitted.delete(upload)) return
    this.#admittedBytes -= upload.uploadBytes
    this.#admitWaiting()
  }

  #admitWaiting(): void {
    for (const upload of this.#waiting) {
      if (this.#admittedBytes > 0 && this.#admittedBytes + upload.uploadBytes > uploadBudgetBytes) return
      this.#waiting.delete(upload)
      this.#admitted.add(upload)
      this.#admittedBytes += upload.uploadBytes
      upload.onAdmitted()
    }
  }
}
