/** Ties one read to its client's turns and memory. The memory is reserved until `release` is called. */

import type { Client } from '../../../resources/clients.ts'
import { type MemoryUse, type Reservation, smallBytes } from '../../../resources/memory-pool.ts'
import { rangeTooLargeError } from '../../../resources/memory-shortage.ts'
import { MemoryTally } from '../../../resources/memory-tally.ts'
import type { Resources } from '../../../resources/resources.ts'
import { RequestError } from '../../../rules/errors.ts'
import type { RangeRequest, ReadControl, TxnRequest } from '../../../state/mvcc/types/requests.ts'
import type { ResponseStream, UnaryCall } from '../calls/service.ts'
import { fieldBytes } from './response-layout.ts'

const KiB = 1024
/** A larger response is encoded in chunks. */
export const inlineResponseBytesMax = 1024 * KiB
/**
 * The approximate chunk size: large enough to keep the network busy, and small enough to encode in a fraction of a
 * millisecond.
 */
export const responseChunkBytes = 128 * KiB
/** The chunk size for which a list always has memory. */
export const reservedChunkBytes = (3 / 4) * responseChunkBytes
/** A larger reservation is for a result that is in memory whole. */
const streamedBytesMax = 8192 * KiB

export class ClientRead implements ReadControl {
  readonly mayDefer: boolean
  readonly itemBytes = fieldBytes
  readonly chunkBytes = reservedChunkBytes
  readonly client: Client
  readonly #resources: Resources
  readonly #call: UnaryCall<never> | ResponseStream<never>
  readonly #request: RangeRequest | TxnRequest | undefined
  readonly #followsWrite: boolean
  #reservation: Reservation | undefined = undefined
  #reservedBytes = 0
  #extra: MemoryTally | undefined = undefined
  /** Rejects the latest wait for memory. A stream may wait many times, but gets only one listener. */
  #cancelWait: (() => void) | undefined = undefined

  /**
   * @param request names the keys that the read scans, for the client's statistics
   * @param followsWrite true if the read completes the result of a write that has been applied
   */
  constructor(
    resources: Resources,
    call: UnaryCall<never> | ResponseStream<never>,
    request?: RangeRequest | TxnRequest,
    followsWrite = false,
  ) {
    this.#request = request
    this.#followsWrite = followsWrite
    this.mayDefer = call.replyInChunks !== undefined
    this.client = resources.clients.identify(call)
    this.#resources = resources
    this.#call = call
  }

  mayReturnInline(bytes: number): boolean {
    const { scheduler, memory } = this.#resources
    return (
      memory.hasRoom(this.client, bytes) &&
      (bytes <= smallBytes || (scheduler.mayRunInline && this.maySendWhole(bytes)))
    )
  }

  maySendWhole(bytes: number): boolean {
    return bytes < (this.isPlentiful(bytes) ? inlineResponseBytesMax : responseChunkBytes)
  }

  isPlentiful(bytes: number): boolean {
    return this.#resources.memory.isPlentiful(bytes)
  }

  hasRoomForLargeChunk(bytes: number): boolean {
    return this.#resources.memory.hasRoomForLargeChunk(this.client, bytes)
  }

  onScanned(keys: number): void {
    // The keys of a write are counted from its response.
    if (keys > 0 && !this.#followsWrite) this.#resources.onScanned?.(this.client, keys, this.#request, this.#call.span)
  }

  async turn(cost: number, weight = 1): Promise<void> {
    await this.#resources.scheduler.turn(this.client, cost, weight)
    // A lock whose client has gone needs the result of its write in order to leave the queue.
    if (this.#call.canceled && !this.#followsWrite) throw new RequestError('Canceled')
  }

  async reserve(bytes: number, purpose?: 'plan'): Promise<void> {
    const { memory } = this.#resources
    if (bytes > memory.readBytesMax) {
      if (this.#followsWrite) throw new RequestError('ResponseTooLargeForMemory')
      throw rangeTooLargeError(bytes - memory.readBytesMax, memory.historyBytes, bytes)
    }
    await this.acquire(bytes, useFor(bytes))
    // Reading and encoding up to one chunk follows without another pause.
    if (purpose !== 'plan' && bytes > smallBytes && bytes < inlineResponseBytesMax) await this.turn(bytes)
  }

  /** Replaces the reservation once the pool has room. Rejects if the client goes in the meantime. */
  async acquire(bytes: number, use: MemoryUse): Promise<void> {
    const { memory } = this.#resources
    this.release()
    if (memory.hasRoom(this.client, bytes)) return this.hold(bytes, use)
    await new Promise<void>((resolve, reject) => {
      this.#reservation = memory.request(this.client, use, memory.chargeFor(bytes), resolve)
      this.#reservedBytes = bytes
      const isListening = this.#cancelWait !== undefined
      this.#cancelWait = () => reject(new RequestError('Canceled'))
      // A call that is already canceled runs a new listener immediately.
      if (isListening && !this.#call.canceled) return
      const cancel = (): void => this.#cancelWait?.()
      if ('onCancel' in this.#call) this.#call.onCancel(cancel)
      else this.#call.onEnd(cancel)
    })
  }

  get reservedBytes(): number {
    return this.#reservedBytes
  }

  /** Charges memory beyond the reservation, without waiting. Only a negative charge returns it. */
  chargeExtra(bytes: number): void {
    if (bytes === 0) return
    this.#extra ??= new MemoryTally(this.#resources.memory, 'responses')
    this.#extra.add(this.client, bytes)
  }

  /** Changes the size of the reservation, if memory is plentiful. */
  tryResize(bytes: number): boolean {
    if (this.#reservation === undefined || !this.isPlentiful(bytes)) return false
    this.#reservation.resize(bytes)
    this.#reservedBytes = bytes
    return true
  }

  /** Replaces the reservation by one for memory that the result already holds. */
  hold(bytes: number, use = useFor(bytes)): void {
    const { memory } = this.#resources
    this.release()
    this.#reservation = memory.reserve(this.client, use, memory.chargeFor(bytes))
    this.#reservedBytes = bytes
  }

  /** True if other requests are waiting for this read's memory. */
  get blocksOthers(): boolean {
    return this.#reservation !== undefined && this.#resources.memory.blocksOthers(this.client)
  }

  release(): void {
    this.#reservation?.release()
    this.#reservation = undefined
    this.#reservedBytes = 0
  }
}

function useFor(bytes: number): MemoryUse {
  return bytes > streamedBytesMax ? 'large-reads' : 'responses'
}
