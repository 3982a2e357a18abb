/**
 * The memory for the part of a message that does not fit its stream's window.
 *
 * Announcing a large message costs a client nothing, so the memory follows the bytes that arrive: each step is as large
 * as what the client has sent so far. A step costs a round trip, and the message therefore gets all of its memory at
 * once while the pool is nearly empty.
 *
 * A step is taken only if there is room for the whole rest. Otherwise the upload waits for the whole rest, because
 * further steps would spread the last free memory over messages of which none can complete.
 */
import type { Client } from '../../../resources/clients.ts'
import type { MemoryPool, Reservation } from '../../../resources/memory-pool.ts'

const stepBytesMin = 64 * 1024

export class Upload {
  /** The bytes that the client has been allowed to send beyond the stream's window. */
  grantedBytes = 0
  isWaiting = false
  readonly #pool: MemoryPool
  readonly #client: Client
  readonly #reservations: Reservation[] = []
  #hasWaited = false

  constructor(pool: MemoryPool, client: Client) {
    this.#pool = pool
    this.#client = client
  }

  /**
   * Reserves some or all of `missingBytes`, and passes that amount to `onGranted`, possibly synchronously. Call it again
   * only once most of the amount has arrived.
   */
  extend(missingBytes: number, onGranted: (bytes: number) => void): void {
    const pool = this.#pool
    const grant = (bytes: number): void => {
      this.isWaiting = false
      this.grantedBytes += bytes
      onGranted(bytes)
    }
    // A narrowed window can make an upload ask again. Other uploads may be waiting for it to finish by then.
    if (this.#hasWaited || pool.hasRoom(this.#client, missingBytes)) {
      const stepBytes = Math.max(stepBytesMin, this.grantedBytes)
      const bytes = pool.isPlentiful(missingBytes) ? missingBytes : Math.min(missingBytes, stepBytes)
      this.#reservations.push(pool.reserve(this.#client, 'uploads', bytes))
      grant(bytes)
    } else {
      this.isWaiting = this.#hasWaited = true
      this.#reservations.push(pool.request(this.#client, 'uploads', missingBytes, () => grant(missingBytes)))
    }
  }

  release(): void {
    for (const reservation of this.#reservations.splice(0)) reservation.release()
  }
}
