/**
 * Sends one large watch message, or its fragments, at the pace of the client.
 *
 * A chunk is read only when the stream has room, so a stalled stream holds about one chunk. Once a compaction waits for
 * the rows, the remaining chunks are queued at once if memory is plentiful. Otherwise the host resets a stalled stream.
 *
 * A host without `writeInParts` needs each message whole, so the memory for the whole message is reserved first.
 */
import { RequestError } from '../../base/errors.ts'
import { WatchResponse, type WatchResponseInit } from '../../generated/etcdserverpb/watch.ts'
import type { Event } from '../../generated/mvccpb/kv.ts'
import type { Client } from '../../resources/clients.ts'
import type { MemoryUse, Reservation } from '../../resources/memory-pool.ts'
import type { Resources } from '../../resources/resources.ts'
import { workCost } from '../../resources/work-scheduler.ts'
import type { DeferredEvents, DeferredEventsListener } from '../../state/mvcc/deferred-events.ts'
import type { EventChunk, MessagePlan } from '../../state/mvcc/event-chunks.ts'
import {
  type Blocked,
  type Observer,
  type PartWriter,
  type ResponseStream,
  stallTimeoutsMs,
  type Timer,
  type Timers,
} from './service.ts'

/** A whole message is in memory as chunks, and twice in base64 while the gateway joins its line. */
const wholeMessageCopies = 4
const decodedEventHeapBytes = 300

export interface EventTransferPorts {
  readonly stream: ResponseStream<WatchResponseInit>
  readonly client: Client
  readonly resources: Resources
  readonly timers: Timers
  readonly observer: Pick<Observer, 'onWatchSent'>
}

export class EventTransfer implements DeferredEventsListener {
  readonly #ports: EventTransferPorts
  /** A separate object, because the host keeps it after the transfer. */
  readonly #status: { blocks: Blocked | undefined } = { blocks: undefined }
  #hasRoom = true
  #unsentBytes = 0
  #reservation: Reservation | undefined
  #stallTimer: Timer | undefined
  #wake: (() => void) | undefined
  /** The time that the current message has spent in the host's write methods. */
  #writingMs = 0

  constructor(ports: EventTransferPorts) {
    this.#ports = ports
  }

  /**
   * Resolves once all events are written and the stream has room again. Rejects if the stream ends first.
   * @param head the response without its events
   */
  async run(head: WatchResponseInit, events: DeferredEvents): Promise<void> {
    const { stream, observer } = this.#ports
    try {
      const messages = await events.messages
      for (const { bytes } of messages) this.#unsentBytes += bytes
      for (const message of messages) {
        const fields = { ...head, fragment: message !== messages.at(-1) }
        const encoded = WatchResponse.encode(fields)
        const write = stream.writeInParts?.(encoded.length + message.bytes, this.#status)
        if (write === undefined) await this.#sendWhole(fields, message, events)
        else {
          this.#write(() => write(encoded))
          for (const chunk of message.chunks) await this.#sendChunk(write, chunk, events)
        }
        observer.onWatchSent?.('events', this.#writingMs / 1000, message.eventCount)
        this.#writingMs = 0
      }
      await this.#waitUntil(() => this.#hasRoom)
    } finally {
      this.#release()
      this.#close(events)
    }
  }

  /** Call it when the stream drains or ends. */
  onStreamChanged(): void {
    this.#hasRoom = true
    this.#wake?.()
  }

  onBlockingCompaction(): void {
    this.#status.blocks = 'compaction'
    this.#wake?.()
  }

  onStoreClosed(): void {
    this.#ports.stream.end(new RequestError('Stopped'))
  }

  async #sendChunk(write: PartWriter, chunk: EventChunk, events: DeferredEvents): Promise<void> {
    const { memory } = this.#ports.resources
    await this.#waitUntil(
      () => this.#hasRoom || (this.#status.blocks !== undefined && memory.isPlentiful(this.#unsentBytes)),
    )
    await this.#waitForTurn(chunk)
    await this.#reserve('responses', chunk.bytes)
    const part = await this.#read(chunk, events)
    // The host accounts for what it queues.
    this.#release()
    this.#write(() => write(part))
  }

  async #sendWhole(fields: WatchResponseInit, message: MessagePlan, events: DeferredEvents): Promise<void> {
    const bytes = wholeMessageCopies * message.bytes + decodedEventHeapBytes * message.eventCount
    if (bytes > this.#ports.resources.memory.readBytesMax) throw new RequestError('EventsTooLargeForMemory')
    await this.#reserve('large-reads', bytes)
    const decoded: Event[] = []
    for (const chunk of message.chunks) {
      await this.#waitForTurn(chunk)
      decoded.push(...WatchResponse.decode(await this.#read(chunk, events)).events)
    }
    this.#write(() => this.#ports.stream.write({ ...fields, events: decoded.splice(0) }))
    // Only the queued copy remains, at most in base64.
    this.#reservation?.resize(this.#ports.resources.memory.chargeFor((4 / 3) * message.bytes))
    this.#limitStall()
    await this.#waitUntil(() => this.#hasRoom)
    this.#release()
  }

  /** The host reports no progress within a whole message, so the longer timeout applies to both kinds of stall. */
  #limitStall(): void {
    const { stream, timers, resources, client } = this.#ports
    this.#stallTimer = timers.after(stallTimeoutsMs.compaction, () => {
      if (this.#status.blocks === undefined && !resources.memory.blocksOthers(client)) this.#limitStall()
      else {
        stream.end(new RequestError('Overloaded'))
        // Only closing the connection frees the bytes that the host has queued.
        stream.socket?.destroy()
      }
    })
  }

  async #read(chunk: EventChunk, events: DeferredEvents): Promise<Buffer> {
    if (this.#ports.stream.ended) throw new RequestError('Canceled')
    const part = await events.read(chunk)
    this.#unsentBytes -= chunk.bytes
    if (this.#unsentBytes === 0) this.#close(events)
    return part
  }

  #write(write: () => boolean): void {
    const { timers } = this.#ports
    const startMs = timers.nowMs()
    this.#hasRoom = write()
    this.#writingMs += timers.nowMs() - startMs
  }

  #waitForTurn({ bytes, eventCount }: EventChunk): Promise<void> {
    const { resources, client } = this.#ports
    resources.clients.noteActive(client)
    return resources.scheduler.turn(client, bytes + workCost.key * eventCount)
  }

  async #reserve(use: MemoryUse, bytes: number): Promise<void> {
    const { client, resources } = this.#ports
    const { memory } = resources
    let isGranted = memory.hasRoom(client, bytes)
    this.#reservation = isGranted
      ? memory.reserve(client, use, memory.chargeFor(bytes))
      : memory.request(client, use, memory.chargeFor(bytes), () => {
          isGranted = true
          this.#wake?.()
        })
    await this.#waitUntil(() => isGranted)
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

  #release(): void {
    this.#reservation?.release()
    this.#stallTimer?.cancel()
    this.#stallTimer = undefined
  }

  #close(events: DeferredEvents): void {
    events.close()
    this.#status.blocks = undefined
  }
}
