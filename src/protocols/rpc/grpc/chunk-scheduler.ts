/**
 * Round-robin scheduler for the chunked responses of one connection.
 *
 * It encodes one chunk per event loop iteration, so that other requests are served in between. The client might not
 * read at all, so at most `maxChunksInFlight` responses have a chunk in flight. The others wait until one of those
 * chunks is sent.
 */

/** A response that is sent in chunks. */
export interface ChunkSender {
  sendNextChunk(): void
}

const maxChunksInFlight = 16

export class ChunkScheduler {
  readonly #soon: (next: () => void) => void
  /** Responses waiting to send their next chunk, in order. */
  readonly #waiting = new Set<ChunkSender>()
  /** Responses whose current chunk is still being read from the store or waiting to be sent. */
  readonly #inFlight = new Set<ChunkSender>()
  #scheduled = false

  /** @param soon schedules a callback for the next event loop iteration */
  constructor(soon: (next: () => void) => void) {
    this.#soon = soon
  }

  add(response: ChunkSender): void {
    this.#waiting.add(response)
    this.#schedule()
  }

  /** Called when the response's previous chunk has been sent. */
  onChunkSent(response: ChunkSender): void {
    this.#inFlight.delete(response)
    this.add(response)
  }

  /** Called when the response has no more chunks to send. */
  remove(response: ChunkSender): void {
    this.#waiting.delete(response)
    this.#inFlight.delete(response)
    this.#schedule()
  }

  #schedule(): void {
    if (this.#scheduled || this.#waiting.size === 0 || this.#inFlight.size >= maxChunksInFlight) return
    this.#scheduled = true
    this.#soon(() => {
      this.#scheduled = false
      const [next] = this.#waiting
      if (next === undefined) return
      this.#waiting.delete(next)
      this.#inFlight.add(next)
      next.sendNextChunk()
      this.#schedule()
    })
  }
}
