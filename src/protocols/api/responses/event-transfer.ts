/**
 * Encodes the large messages of one watch stream, and writes them as the stream has room.
 *
 *   | 0x5a | length | 0x08 0x01, for a delete | 0x12 | length | key-value | 0x1a | length | previous row |   for each event
 *
 * A host without `writeInParts` needs each message whole, so the memory for the whole message is reserved first.
 */
import { assert } from '../../../base/assert.ts'
import { WatchResponse, type WatchResponseInit } from '../../../generated/etcdserverpb/watch.ts'
import { type Event, EventType, KeyValue } from '../../../generated/mvccpb/kv.ts'
import type { Resources } from '../../../resources/resources.ts'
import { RequestError } from '../../../rules/errors.ts'
import type { Change } from '../../../state/mvcc/types/change.ts'
import { keyRowBytes, writeKeyRow } from '../../../state/mvcc/types/row.ts'
import type { ListSize, RowPlan } from '../../../state/mvcc/types/row-plan.ts'
import type { EventRows, EventSizes } from '../../../state/mvcc/watch/event-plan.ts'
import {
  type Blocked,
  type Observer,
  type PartWriter,
  type ResponseStream,
  stallTimeoutsMs,
  type Timers,
  type TransferStatus,
} from '../calls/service.ts'
import { ClientRead, responseChunkBytes } from './client-read.ts'
import { eventTags, fieldBytes, writeField } from './response-layout.ts'
import { limitStall, Transfer } from './transfer.ts'

/** A whole message is in memory as chunks, and twice in base64 while the gateway joins its line. */
const wholeMessageCopies = 4
const decodedEventHeapBytes = 300

export const eventSizes: EventSizes = {
  batchBytesMax: responseChunkBytes,
  headBytesMax: 64,
  eventBytes: (change, previousBytes) => fieldBytes(eventBytes(change, previousBytes)),
}

export interface EventTransferPorts {
  readonly stream: ResponseStream<WatchResponseInit>
  readonly resources: Resources
  readonly timers: Timers
  readonly observer: Pick<Observer, 'onWatchSent'>
}

export class EventTransfer implements TransferStatus {
  readonly #ports: EventTransferPorts
  readonly #read: ClientRead
  #transfer: Transfer<EventRows, Buffer> | undefined
  #hasRoom = true
  #wake: (() => void) | undefined
  /** The time that the current message has spent in the host's write methods. */
  #writingMs = 0

  constructor(ports: EventTransferPorts) {
    this.#ports = ports
    this.#read = new ClientRead(ports.resources, ports.stream)
  }

  get blocks(): Blocked | undefined {
    return this.#transfer?.blocks
  }

  /**
   * Sends one message or its fragments, and resolves once the stream has room again. Rejects if the stream ends first.
   * @param head the response without its events
   */
  async run(head: WatchResponseInit, planning: Promise<RowPlan<EventRows>>): Promise<void> {
    const { stream, observer } = this.#ports
    const plan = await planning
    const transfer = new Transfer(plan, this.#read, encodeEvents)
    this.#transfer = transfer
    plan.onBlockingCompaction = () => this.#wake?.()
    try {
      if (stream.ended) throw new RequestError('Canceled')
      for (const message of plan.rows.lists) {
        const fields = { ...head, fragment: message !== plan.rows.lists.at(-1) }
        const encoded = WatchResponse.encode(fields)
        const write = stream.writeInParts?.(encoded.length + message.encodedBytes, this)
        if (write === undefined) await this.#sendWhole(fields, message, transfer)
        else {
          this.#write(() => write(encoded))
          for (let left = message.encodedBytes; left > 0;) left -= await this.#sendChunk(write, transfer)
        }
        observer.onWatchSent?.('events', this.#writingMs / 1000, message.count)
        this.#writingMs = 0
      }
    } finally {
      this.#transfer = undefined
      transfer.close()
      this.#read.release()
    }
    await this.#waitUntil(() => this.#hasRoom)
  }

  /** Call it when the stream drains or ends. */
  onStreamChanged(): void {
    if (this.#ports.stream.ended) this.#transfer?.close()
    this.#hasRoom = true
    this.#wake?.()
  }

  /** Returns the chunk's size. Chunks that outrun the client wait in the host, which counts a shared one only once. */
  async #sendChunk(write: PartWriter, transfer: Transfer<EventRows, Buffer>): Promise<number> {
    await this.#waitUntil(() => this.#hasRoom || transfer.shouldOutrunClient)
    const chunk = await transfer.next()
    this.#write(() => write(chunk))
    return chunk.length
  }

  async #sendWhole(fields: WatchResponseInit, message: ListSize, transfer: Transfer<EventRows, Buffer>): Promise<void> {
    const { stream, resources, timers } = this.#ports
    const bytes = wholeMessageCopies * message.encodedBytes + decodedEventHeapBytes * message.count
    if (bytes > resources.memory.readBytesMax) throw new RequestError('EventsTooLargeForMemory')
    await this.#read.acquire(bytes, 'large-reads')
    const decoded: Event[] = []
    while (decoded.length < message.count) decoded.push(...WatchResponse.decode(await transfer.next()).events)
    this.#write(() => stream.write({ ...fields, events: decoded.splice(0) }))
    // Only the queued copy remains, at most in base64.
    this.#read.hold((4 / 3) * message.encodedBytes, 'large-reads')
    const abort = (): void => {
      stream.end(new RequestError('Overloaded'))
      // Only closing the connection frees the bytes that the host has queued.
      stream.socket?.destroy()
    }
    // The host reports no progress within a whole message, so the longer timeout applies to both kinds of stall.
    const stall = limitStall(transfer, timers, abort, stallTimeoutsMs.compaction)
    await this.#waitUntil(() => this.#hasRoom).finally(() => stall.cancel())
  }

  #write(write: () => boolean): void {
    const { timers, resources } = this.#ports
    resources.clients.noteActive(this.#read.client)
    const startMs = timers.nowMs()
    this.#hasRoom = write()
    this.#writingMs += timers.nowMs() - startMs
  }

  async #waitUntil(isReady: () => boolean): Promise<void> {
    while (!this.#ports.stream.ended) {
      if (isReady()) return
      await new Promise<void>((resolve) => {
        this.#wake = resolve
      })
    }
    throw new RequestError('Canceled')
  }
}

function eventBytes({ deleted, kv }: Change, previousBytes: number | undefined): number {
  return (
    (deleted ? 2 : 0) + fieldBytes(KeyValue.size(kv)) + (previousBytes === undefined ? 0 : fieldBytes(previousBytes))
  )
}

function encodeEvents(events: readonly EventRows[], bytes: number): Buffer {
  const buffer = Buffer.allocUnsafeSlow(bytes)
  let at = 0
  for (const { change, previousRow } of events) {
    const previousBytes = previousRow && keyRowBytes(previousRow)
    at = writeField(buffer, at, eventTags.event, eventBytes(change, previousBytes))
    if (change.deleted) at = writeField(buffer, at, eventTags.type, EventType.DELETE)
    at = KeyValue.encodeInto(change.kv, buffer, writeField(buffer, at, eventTags.kv, KeyValue.size(change.kv)))
    if (previousRow === undefined || previousBytes === undefined) continue
    at = writeKeyRow(buffer, writeField(buffer, at, eventTags.prevKv, previousBytes), previousRow)
  }
  assert(at === bytes, 'a chunk of events has its planned size', at, bytes)
  return buffer
}
