/** Ties one read to its client's turns and memory. The memory is reserved until `release` is called. */
import { RequestError } from '../../base/errors.ts'
import type { Client } from '../../resources/clients.ts'
import type { MemoryPool, Reservation } from '../../resources/memory-pool.ts'
import type { Resources } from '../../resources/resources.ts'
import type { ReadControl } from '../../state/mvcc/requests.ts'
import type { UnaryCall } from './service.ts'

const KiB = 1024
/** A response of this size takes no more memory than its request did, so it never waits. */
const tinyBytes = KiB
/** A response of this size waits only if the pool is full. It does not queue behind the same client's lists. */
export const smallResponseBytes = 16 * KiB
/** A larger response is encoded in chunks. */
export const inlineResponseBytesMax = 1024 * KiB
/** A read that needs more than this fraction of the response pool uses the pool for large reads. */
const largeReadFraction = 1 / 4

export class ClientRead implements ReadControl {
  readonly mayDefer: boolean
  readonly client: Client
  readonly #resources: Resources
  readonly #call: UnaryCall<never>
  #held: { readonly pool: MemoryPool; readonly reservation: Reservation } | undefined = undefined

  constructor(resources: Resources, call: UnaryCall<never>, mayDefer: boolean) {
    this.mayDefer = mayDefer
    this.client = resources.clients.identify(call)
    this.#resources = resources
    this.#call = call
  }

  mayReturnInline(bytes: number): boolean {
    if (this.#isSmall(bytes)) return true
    const { scheduler, memory } = this.#resources
    return bytes < inlineResponseBytesMax && scheduler.mayRunInline && memory.responses.hasRoom(this.client, bytes)
  }

  async turn(cost: number): Promise<void> {
    await this.#resources.scheduler.turn(this.client, cost)
    if (this.#call.canceled) throw new RequestError('Canceled')
  }

  async reserve(bytes: number): Promise<void> {
    const { memory } = this.#resources
    if (bytes > memory.readBytesMax) throw new RequestError('RangeTooLargeForMemory')
    const pool = this.#poolFor(bytes)
    if (this.#isSmall(bytes) || pool.hasRoom(this.client, bytes)) {
      this.#held = { pool, reservation: pool.reserve(this.client, bytes) }
    } else {
      await new Promise<void>((resolve, reject) => {
        this.#held = { pool, reservation: pool.request(this.client, bytes, resolve) }
        this.#call.onCancel(() => reject(new RequestError('Canceled')))
      })
    }
    // Reading and encoding up to one chunk follows without another pause.
    if (bytes > smallResponseBytes && bytes < inlineResponseBytesMax) await this.turn(bytes)
  }

  tryResize(bytes: number): boolean {
    if (this.#held === undefined) return false
    const { pool, reservation } = this.#held
    if (pool.waiting > 0 || pool.usedBytes + bytes > pool.limitBytes / 2) return false
    reservation.resize(bytes)
    return true
  }

  /** Replaces the reservation by one for memory that the result already holds. */
  hold(bytes: number): void {
    const pool = this.#poolFor(bytes)
    this.release()
    this.#held = { pool, reservation: pool.reserve(this.client, bytes) }
  }

  /** True if other reads are waiting for the pool that this read holds memory from. */
  get blocksOthers(): boolean {
    return this.#held !== undefined && this.#held.pool.waiting > 0
  }

  release(): void {
    this.#held?.reservation.release()
    this.#held = undefined
  }

  #isSmall(bytes: number): boolean {
    const { responses } = this.#resources.memory
    return bytes <= tinyBytes || (bytes <= smallResponseBytes && responses.usedBytes < responses.limitBytes)
  }

  #poolFor(bytes: number): MemoryPool {
    const { responses, largeReads } = this.#resources.memory
    return bytes > largeReadFraction * responses.limitBytes ? largeReads : responses
  }
}
