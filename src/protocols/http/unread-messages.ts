/**
 * Queues the messages that a gateway stream has received but not handled. Pausing the transport is not enough, because
 * a transport pauses only between chunks, and one chunk (a WebSocket message) can hold a million requests.
 */
import type { GatewayTransport } from './gateway-transport.ts'

/** Yield to the event loop after this many messages. */
const messagesPerIteration = 256

export class UnreadMessages {
  readonly #transport: Pick<GatewayTransport, 'pause' | 'resume'>
  readonly #chunks: Iterator<unknown>[] = []
  #paused = false
  /** True while reading is in progress or scheduled. */
  #reading = false
  /**
   * Messages handled since the last yield. A pause does not reset the count, because the stream can resume within the
   * same event loop iteration.
   */
  #steps = 0

  constructor(transport: Pick<GatewayTransport, 'pause' | 'resume'>) {
    this.#transport = transport
  }

  /** @param steps an iterator that handles one message per step */
  add(steps: Iterator<unknown>): void {
    this.#chunks.push(steps)
    if (!this.#reading) this.#read()
  }

  pause(): void {
    this.#paused = true
    this.#transport.pause()
  }

  resume(): void {
    this.#paused = false
    if (!this.#reading) this.#read()
  }

  #read(): void {
    this.#reading = true
    while (this.#chunks.length > 0 && !this.#paused) {
      if (this.#steps++ === messagesPerIteration) {
        this.#steps = 0
        this.#transport.pause()
        setImmediate(() => this.#read())
        return
      }
      if (this.#chunks[0]?.next().done) this.#chunks.shift()
    }
    this.#reading = false
    if (!this.#paused) this.#transport.resume()
  }
}
