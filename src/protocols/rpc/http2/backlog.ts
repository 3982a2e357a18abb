/**
 * Holds back a client's requests while too many responses are waiting to be sent to that client.
 *
 * The connection keeps reading, because incoming frames include the window updates that release responses, as well as
 * lease renewals and other requests with small responses.
 */
import type { ConnectionLimits } from './ports.ts'
import type { ResponseMemory } from './response-memory.ts'

interface BacklogPorts {
  /** Bytes queued for this client. */
  readonly waitingBytes: () => number
  readonly memory: ResponseMemory
  readonly soon: (next: () => void) => void
}

export class Backlog {
  readonly #limits: ConnectionLimits
  readonly #ports: BacklogPorts
  #waiters: (() => void)[] = []
  #scheduled = false

  constructor(limits: ConnectionLimits, ports: BacklogPorts) {
    this.#limits = limits
    this.#ports = ports
  }

  /** True if so much is queued for the client that requests with large responses must wait. */
  get isBehind(): boolean {
    return this.#waiters.length > 0 || !this.#hasCapacity()
  }

  /** Calls `next` once the client has caught up. Waiters run in FIFO order. */
  whenDrained(next: () => void): void {
    this.#waiters.push(next)
  }

  /** Counts bytes of a response that is not queued yet, or releases them if negative. */
  reserve(bytes: number): void {
    this.#ports.memory.addUnqueued(bytes)
    if (bytes < 0) this.onBacklogReduced()
  }

  /** Called when queued data has been sent. */
  onBacklogReduced(): void {
    if (this.#waiters.length === 0 || this.#scheduled) return
    this.#scheduled = true
    this.#ports.soon(() => {
      this.#scheduled = false
      let served = 0
      while (served < this.#waiters.length && this.#hasCapacity()) this.#waiters[served++]?.()
      this.#waiters.splice(0, served)
    })
  }

  /** Drops all waiters after the client disconnects. */
  clear(): void {
    this.#waiters = []
  }

  #hasCapacity(): boolean {
    const { waitingBytesMax, waitingBytesMin } = this.#limits
    const { memory, waitingBytes } = this.#ports
    return waitingBytes() + memory.unqueuedBytes <= (memory.isPlentiful ? waitingBytesMax : waitingBytesMin)
  }
}
