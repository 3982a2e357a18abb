/**
 * The sending side of a connection. It writes frames to the output, and paces bodies by the client's flow control
 * windows (RFC 9113 5.2) and by the network.
 *
 * When the network is busy, short bodies go before long ones, so a watch event is not stuck behind the same client's
 * multi-megabyte ranges. Long bodies are sent one at a time, so that the first completes early.
 */

import { assert } from '../../../base/assert.ts'
import { assertCount, assertQueue } from '../../../base/bookkeeping.ts'
import { assertNotFreed, isFreeable } from '../../../base/free-buffer.ts'
import {
  type ErrorCode,
  Flag,
  FrameType,
  frameHeaderBytes,
  initialWindowDefault,
  maxFrameDefault,
  uint31Max,
  writeFrameHeader,
  writeUint32,
} from './frames.ts'
import { HpackEncoder, type SentField } from './hpack-encoder.ts'
import { OutputBuffer } from './output.ts'
import type { ResponseMemory } from './response-memory.ts'
import type { Stream } from './stream.ts'

/** Smaller bodies are copied into the output. Larger ones are cheaper as separate buffers. */
const copyBytesMax = 4_096
/** Once the transport holds this many unsent bytes, new bodies are queued, and short bodies are sent first. */
const busyBytes = 256 * 1024
/** The same limit while memory is not plentiful, so that a slow connection holds less. */
const busyBytesMin = 64 * 1024
/**
 * The most body data given to the transport before it must drain. About what the kernel buffers for a fast connection.
 */
export const unsentBytesMax = 2 * 1024 * 1024
/** Marks a stream that ends with its last DATA frame. */
const noTrailers: readonly SentField[] = []

export interface SenderListener {
  /** Called when a stream's last frame is written. */
  onStreamDone(stream: Stream): void
  /** Called when there is new output. */
  onDirty(): void
  /** Called when the amount of queued data has decreased. */
  onBacklogReduced(): void
}

export class Sender {
  readonly output = new OutputBuffer()
  readonly encoder = new HpackEncoder()
  /** The client's initial stream window, and its connection window. */
  initialWindow = initialWindowDefault
  window = initialWindowDefault
  /** The largest frame we send. The client may allow more, but larger frames delay other streams. */
  readonly maxFrameBytes = maxFrameDefault
  /** Cumulative bytes of headers and bodies sent, excluding control frames such as ping acknowledgements. */
  responseBytesSent = 0
  /** Queued body bytes, excluding streams with `boundsOwnQueue`. */
  waitingBytes = 0
  #unsentBytes = 0
  /**
   * Streams with queued data that are blocked by other streams, in FIFO order. Streams blocked by their own window are
   * excluded: a client may have thousands, and they need no attention until their window grows.
   */
  readonly #waiting = new Set<Stream>()
  /** The bodies from `lastUseBody` that are still queued, by their memory, because a queue holds only a view of the rest. */
  readonly #queuedLastUses = new Map<ArrayBufferLike, Buffer>()
  readonly #listener: SenderListener
  readonly #memory: ResponseMemory

  constructor(listener: SenderListener, memory: ResponseMemory) {
    this.#memory = memory
    this.#listener = listener
  }

  /** The number of streams to scan on a connection window update. */
  get readyCount(): number {
    return this.#waiting.size
  }

  /** Body bytes given to the transport since it last drained. */
  get unsentBytes(): number {
    return this.#unsentBytes
  }

  settings(settings: readonly (readonly [setting: number, value: number])[]): void {
    let at = this.#begin(FrameType.Settings, 0, 0, settings.length * 6)
    const { buffer } = this.output
    for (const [setting, value] of settings) {
      buffer[at] = setting >>> 8
      buffer[at + 1] = setting
      at = writeUint32(buffer, at + 2, value)
    }
    this.output.at = at
  }

  settingsAck(): void {
    this.output.at = this.#begin(FrameType.Settings, Flag.Ack, 0, 0)
  }

  /** `payload` is eight bytes. */
  ping(payload: Buffer, ack: boolean): void {
    const at = this.#begin(FrameType.Ping, ack ? Flag.Ack : 0, 0, payload.length)
    this.output.buffer.set(payload, at)
    this.output.at = at + payload.length
  }

  resetStream(id: number, code: ErrorCode): void {
    const at = this.#begin(FrameType.RstStream, 0, id, 4)
    this.output.at = writeUint32(this.output.buffer, at, code)
  }

  goAway(lastId: number, code: ErrorCode, debug: string): void {
    const at = this.#begin(FrameType.GoAway, 0, 0, 8 + debug.length)
    const { buffer } = this.output
    writeUint32(buffer, writeUint32(buffer, at, lastId), code)
    this.output.at = at + 8 + buffer.write(debug, at + 8, 'latin1')
  }

  windowUpdate(id: number, bytes: number): void {
    const at = this.#begin(FrameType.WindowUpdate, 0, id, 4)
    this.output.at = writeUint32(this.output.buffer, at, bytes)
  }

  /** Sends a header block immediately. `end` also ends the stream. */
  headers(stream: Stream, fields: readonly SentField[], end: boolean): void {
    assert(!stream.localClosed, 'nothing is sent after the stream ends', stream.id)
    const block = this.encoder.encode(fields)
    let from = 0
    do {
      const to = Math.min(block.length, from + this.maxFrameBytes)
      const flags = (to === block.length ? Flag.EndHeaders : 0) | (end && from === 0 ? Flag.EndStream : 0)
      const at = this.#begin(from === 0 ? FrameType.Headers : FrameType.Continuation, flags, stream.id, to - from)
      this.output.buffer.set(block.subarray(from, to), at)
      this.output.at = at + to - from
      from = to
    } while (from < block.length)
    this.responseBytesSent += block.length + frameHeaderBytes
    if (end) this.#done(stream)
  }

  /** Sends as much of the body data as is allowed now and queues the rest. The bytes must not change afterwards. */
  body(stream: Stream, bytes: Buffer): void {
    assertNotFreed(bytes)
    assert(!stream.localClosed && stream.trailers === undefined, 'nothing is sent after the stream ends', stream.id)
    if (stream.waiting !== undefined) {
      stream.waiting.push(bytes)
      this.#memory.onQueued(bytes)
      this.#addQueuedBytes(stream, bytes.length)
      return
    }
    const sent = this.#isBusy ? 0 : this.#sendSome(stream, bytes, bytes.length)
    if (sent === bytes.length) return
    stream.waiting = [bytes.subarray(sent)]
    this.#memory.onQueued(bytes)
    this.#addQueuedBytes(stream, bytes.length - sent)
    if (stream.sendWindow > 0) this.#waiting.add(stream)
  }

  /** Like `body`, for a Buffer of which nobody else has a view. It is freed once the transport has written all of it. */
  lastUseBody(stream: Stream, bytes: Buffer): void {
    this.body(stream, bytes)
    if (!isFreeable(bytes)) return
    if (stream.waiting === undefined) this.output.addSpent(bytes)
    else this.#queuedLastUses.set(bytes.buffer, bytes)
  }

  /**
   * Deducts body bytes from the windows, for a caller that writes its own frame to the output. Returns false if they
   * cannot be sent in one frame now.
   */
  tryConsumeWindow(stream: Stream, bytes: number): boolean {
    if (bytes > stream.sendWindow || bytes > this.window || bytes > this.maxFrameBytes) return false
    if (this.#isBusy) return false
    this.#consumeWindow(stream, bytes)
    this.#listener.onDirty()
    return true
  }

  /** Code that writes frames directly to the output must call this after the stream's last frame. */
  onLastWritten(stream: Stream): void {
    this.#done(stream)
  }

  /** Ends the body and sends the trailers after it. */
  end(stream: Stream, trailers: readonly SentField[]): void {
    if (stream.waiting === undefined) this.headers(stream, trailers, true)
    else stream.trailers = trailers
  }

  /** Ends the body without trailers. */
  endBody(stream: Stream): void {
    if (stream.waiting !== undefined) {
      stream.trailers = noTrailers
      return
    }
    this.output.at = this.#begin(FrameType.Data, Flag.EndStream, stream.id, 0)
    this.#done(stream)
  }

  /** Drops the queued data of a stream that was reset. */
  dropQueued(stream: Stream): void {
    if (stream.waiting === undefined) return
    this.#waiting.delete(stream)
    this.#addQueuedBytes(stream, -stream.waitingBytes)
    for (const bytes of stream.waiting) {
      this.#memory.onDequeued(bytes)
      this.#queuedLastUses.delete(bytes.buffer)
    }
    stream.waiting = undefined
    stream.trailers = undefined
    this.#listener.onBacklogReduced()
  }

  /** Increases the connection window. Returns false on overflow. */
  increaseWindow(bytes: number): boolean {
    this.window += bytes
    if (this.window > uint31Max) return false
    this.#resumeAll()
    return true
  }

  /** Adjusts a stream's window by a possibly negative amount. Returns false on overflow. */
  adjustStreamWindow(stream: Stream, bytes: number): boolean {
    stream.sendWindow += bytes
    if (stream.sendWindow > uint31Max) return false
    if (stream.waiting === undefined) return true
    if (stream.sendWindow > 0) this.#waiting.add(stream)
    this.#resume(stream)
    return true
  }

  /** Called when the transport has sent everything. */
  onSent(): void {
    const mayHaveQueued = this.#unsentBytes >= busyBytesMin
    this.#unsentBytes = 0
    if (mayHaveQueued) this.#resumeAll()
  }

  #addQueuedBytes(stream: Stream, bytes: number): void {
    stream.waitingBytes += bytes
    assertCount('queued bytes of a stream', stream.waitingBytes)
    if (stream.boundsOwnQueue) return
    this.waitingBytes += bytes
    assertCount('queued bytes of a connection', this.waitingBytes)
  }

  /**
   * Resumes the waiting streams in three passes: one frame of the oldest stream, so that it cannot starve; then all
   * short bodies; then the remaining streams in order.
   */
  #resumeAll(): void {
    const [first] = this.#waiting
    if (first !== undefined) this.#resume(first, this.maxFrameBytes)
    for (const stream of this.#waiting) {
      if (!this.#maySend) return
      if (stream.waitingBytes <= this.maxFrameBytes) this.#resume(stream)
    }
    for (const stream of this.#waiting) {
      if (!this.#maySend) return
      this.#resume(stream)
    }
  }

  get #isBusy(): boolean {
    return this.#unsentBytes >= busyBytesMin && (this.#unsentBytes >= busyBytes || !this.#memory.isPlentiful)
  }

  get #maySend(): boolean {
    return this.window > 0 && this.#unsentBytes < unsentBytesMax
  }

  /** Sends up to `bytesMax` of the stream's queued data. */
  #resume(stream: Stream, bytesMax = Number.MAX_SAFE_INTEGER): void {
    const { waiting } = stream
    if (waiting === undefined || this.window <= 0) return
    let left = bytesMax
    let done = 0
    for (; done < waiting.length; done++) {
      const bytes = waiting[done] as Buffer
      const sent = this.#sendSome(stream, bytes, Math.min(bytes.length, left))
      this.#addQueuedBytes(stream, -sent)
      left -= sent
      if (sent < bytes.length) {
        waiting[done] = bytes.subarray(sent)
        break
      }
      this.#onQueuedSent(bytes)
    }
    if (done < waiting.length) {
      if (done > 0) waiting.splice(0, done)
      if (stream.sendWindow <= 0) this.#waiting.delete(stream)
      return
    }
    this.#waiting.delete(stream)
    stream.waiting = undefined
    assertQueue('queued bytes of a stream', 0, stream.waitingBytes)
    this.#listener.onBacklogReduced()
    if (stream.trailers === undefined) stream.onDrain()
    else if (stream.trailers === noTrailers) this.endBody(stream)
    else this.headers(stream, stream.trailers, true)
  }

  #onQueuedSent(rest: Buffer): void {
    this.#memory.onDequeued(rest)
    const whole = this.#queuedLastUses.get(rest.buffer)
    if (whole === undefined) return
    this.#queuedLastUses.delete(rest.buffer)
    this.output.addSpent(whole)
  }

  /** Sends as many of the first `end` bytes as allowed, and returns the count. */
  #sendSome(stream: Stream, bytes: Buffer, end: number): number {
    let from = 0
    while (from < end && this.#unsentBytes < unsentBytesMax) {
      const length = Math.min(end - from, this.maxFrameBytes, stream.sendWindow, this.window)
      if (length <= 0) break
      this.#consumeWindow(stream, length)
      if (length <= copyBytesMax) {
        const at = this.#begin(FrameType.Data, 0, stream.id, length)
        this.output.buffer.set(bytes.subarray(from, from + length), at)
        this.output.at = at + length
      } else {
        this.#listener.onDirty()
        this.output.reserve(frameHeaderBytes)
        this.output.at = writeFrameHeader(this.output.buffer, this.output.at, {
          length,
          type: FrameType.Data,
          flags: 0,
          streamId: stream.id,
        })
        this.output.push(bytes.subarray(from, from + length))
      }
      from += length
    }
    return from
  }

  /** Deducts one DATA frame from the windows. */
  #consumeWindow(stream: Stream, bytes: number): void {
    stream.sendWindow -= bytes
    stream.transferredBytes += bytes
    this.window -= bytes
    // Only the window of a stream can be negative, after the client has reduced SETTINGS_INITIAL_WINDOW_SIZE.
    assertCount('send window of a connection', this.window)
    this.#unsentBytes += bytes
    this.responseBytesSent += bytes + frameHeaderBytes
  }

  #done(stream: Stream): void {
    stream.localClosed = true
    this.#listener.onStreamDone(stream)
  }

  /** Reserves space for a frame and writes its header. Returns the offset of the payload. */
  #begin(type: number, flags: number, streamId: number, length: number): number {
    this.#listener.onDirty()
    this.output.reserve(frameHeaderBytes + length)
    return writeFrameHeader(this.output.buffer, this.output.at, { length, type, flags, streamId })
  }
}
