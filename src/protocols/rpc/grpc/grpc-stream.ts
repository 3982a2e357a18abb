/**
 * The base class of all calls. It parses messages from the body, enforces the deadline and completes the call exactly
 * once.
 */

import { gunzipSync } from 'node:zlib'
import { assertCount } from '../../../base/bookkeeping.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { DecodeError } from '../../../generated/runtime/codec.ts'
import type { Client } from '../../../resources/clients.ts'
import { workCost } from '../../../resources/work-scheduler.ts'
import { Code, errorTable } from '../../../rules/errors.ts'
import type { ClientSocket, Protocol } from '../../api/calls/call-record.ts'
import type { CallContext } from '../../api/calls/service.ts'
import type { Connection } from '../http2/connection.ts'
import { readUint32 } from '../http2/frames.ts'
import type { SentField } from '../http2/hpack-encoder.ts'
import type { RequestHead } from '../http2/request-head.ts'
import { Stream } from '../http2/stream.ts'
import type { DeadlineEntry } from './deadlines.ts'
import { PartialMessage, prefixBytes } from './message-reader.ts'
import { findMetadata, type Route, type RoutingResult } from './routes.ts'
import type { GrpcSession } from './session.ts'
import { metadataField, responseHeaderFields, statusTrailers, trailersOnlyFields } from './status.ts'
import type { Upload } from './upload.ts'

interface ResponseMetadataFields {
  readonly initial: SentField[]
  readonly trailing: SentField[]
}

export type RoutedCall = RoutingResult & { readonly kind: 'call' }

export abstract class GrpcStream extends Stream implements CallContext, DeadlineEntry {
  readonly deadlineMs: number | undefined
  readonly client: Client
  /** True if the client cancelled or the deadline passed. */
  canceled = false
  span: CallContext['span'] = undefined
  protected readonly session: GrpcSession
  protected readonly route: Route
  /** True once the status is sent or the call is cancelled. */
  protected isFinished = false
  /** True once the response headers are sent. */
  protected headSent = false
  /** While true, no messages are delivered. */
  protected paused = false
  /** The response metadata. Most calls have none. */
  protected responseMetadata: ResponseMetadataFields | undefined = undefined
  readonly #routed: RoutedCall
  readonly #startMs: number
  #partial: PartialMessage | undefined = undefined
  /** The bytes that this call has added to the connection's `RequestMemory`. */
  #heldBytes = 0
  /** Set while a message that does not fit the stream window waits for memory or holds it. */
  #upload: Upload | undefined = undefined
  /** The bytes of the incomplete message that are part of `#heldBytes`. Its other bytes belong to `#upload`. */
  #partialHeldBytes = 0
  /** The memory of a complete upload, for a call that keeps its message. */
  #keptUpload: Upload | undefined = undefined

  wheelSlot = -1
  wheelNext: DeadlineEntry | undefined = undefined
  wheelPrevious: DeadlineEntry | undefined = undefined

  constructor(connection: Connection, id: number, head: RequestHead, routing: RoutedCall, session: GrpcSession) {
    super(connection, id, head)
    const { observer, deadlines } = session.ports
    this.session = session
    this.route = routing.route
    this.#routed = routing
    this.client = session.client = session.ports.resources.clients.identify(this)
    this.#startMs = session.ports.nowMs()
    observer.onStarted(routing.route.path)
    if (routing.timeoutMs === undefined) this.deadlineMs = undefined
    else {
      this.deadlineMs = this.#startMs + routing.timeoutMs
      deadlines.add(this, this.deadlineMs, this.#startMs)
    }
  }

  /**
   * Handles a complete message, which may reference the socket's buffer.
   * @param assembled the buffer of a message that arrived in several frames. Only `message` has views of it.
   */
  protected abstract onMessage(message: unknown, bytes: number, assembled: Buffer | undefined): void

  /** Reports the finished call to the recorder. */
  protected abstract record(code: Code, statusText: string, tookMs: number): void

  /** True if a message's memory stays reserved until the call finishes, instead of until the message is delivered. */
  protected get keepsMessage(): boolean {
    return false
  }

  override get isUploading(): boolean {
    return this.#partial !== undefined && this.#upload?.isWaiting !== true && !this.paused
  }

  protected hold(bytes: number): void {
    this.#heldBytes += bytes
    assertCount('request bytes of a call', this.#heldBytes)
    this.session.requestMemory.add(this.client, bytes)
  }

  /** Called when the client has sent its last message. */
  protected abstract onHalfClose(): void

  /** Called when either side ends the call, except for a unary call that responded normally. */
  protected abstract onFinished(): void

  get commonName(): string | undefined {
    return this.session.commonName
  }

  metadata(name: string): string | undefined {
    const value = findMetadata(this.#routed.fields, name)
    return value === undefined || name.endsWith('-bin') ? undefined : value
  }

  metadataBytes(name: string): Buffer | undefined {
    const value = findMetadata(this.#routed.fields, name)
    return value === undefined ? undefined : Buffer.from(value, 'base64')
  }

  setResponseMetadata(place: 'initial' | 'trailing', name: string, value: string | Buffer): void {
    this.responseMetadata ??= { initial: [], trailing: [] }
    this.responseMetadata[place].push(metadataField(name, value))
  }

  /** Sends the response headers unless they are already sent. */
  protected sendHead(): void {
    if (this.headSent) return
    this.headSent = true
    const fields =
      this.responseMetadata === undefined
        ? responseHeaderFields
        : [...responseHeaderFields, ...this.responseMetadata.initial]
    this.connection.sender.headers(this, fields, false)
  }

  override onOpen(): void {
    // A unary call starts when its message arrives.
  }

  override onData(buffer: Buffer, from: number, to: number, end: boolean): void {
    this.read(buffer, from, to)
    if (end) this.readEnd()
  }

  /**
   * Delivers the messages in a chunk of the body. Returns the offset reached, which is before `to` only if the stream
   * is paused.
   */
  protected read(buffer: Buffer, from: number, to: number): number {
    let at = from
    let usedBytes = 0
    while (at < to && !this.isFinished && !this.paused) {
      if (this.#partial === undefined && to - at >= prefixBytes) {
        const bytes = readUint32(buffer, at + 1)
        const next = at + prefixBytes + bytes
        if (next <= to && bytes <= this.session.ports.maxMessageBytes) {
          if (this.keepsMessage) this.hold(bytes)
          this.connection.keepInput()
          this.#deliver(buffer, at, next, undefined)
          usedBytes += next - at
          at = next
          continue
        }
      }
      at = this.#collect(buffer, at, to)
    }
    if (usedBytes > 0) this.connection.credit(this, usedBytes)
    return this.isFinished ? to : at
  }

  protected readEnd(): void {
    if (this.isFinished) return
    if (this.#partial === undefined) this.onHalfClose()
    else this.finish(Code.Unknown, 'unexpected EOF')
  }

  override onReset(): void {
    if (this.isFinished) return
    this.canceled = true
    this.close(Code.Canceled)
    this.onFinished()
  }

  onDeadline(): void {
    if (this.isFinished) return
    this.canceled = true
    this.finish(Code.DeadlineExceeded, 'context deadline exceeded')
  }

  /** Sends the status, which ends the response. */
  protected finish(code: Code, text: string): void {
    if (this.isFinished) return
    this.close(code, text)
    const { sender } = this.connection
    if (this.responseMetadata !== undefined && this.responseMetadata.initial.length > 0) this.sendHead()
    if (this.headSent) sender.end(this, this.withTrailingMetadata(statusTrailers(code, text)))
    else sender.headers(this, this.withTrailingMetadata(trailersOnlyFields(code, text)), true)
    this.onFinished()
  }

  /** Appends the trailing metadata to the trailers. */
  protected withTrailingMetadata(fields: readonly SentField[]): readonly SentField[] {
    return this.responseMetadata === undefined ? fields : [...fields, ...this.responseMetadata.trailing]
  }

  /** Marks the call as finished and records its metrics. */
  protected close(code: Code, statusText = ''): void {
    const { deadlines, observer, timers } = this.session.ports
    this.isFinished = true
    if (this.wheelSlot >= 0) deadlines.remove(this)
    this.#partial = undefined
    this.#releaseMemory()
    // Read the clock instead of the time cached by `ports.nowMs`, because the handler itself may have been slow.
    const tookMs = timers.nowMs() - this.#startMs
    observer.onHandled(this.route.path, code, tookMs / 1000, this.span)
    this.record(code, statusText, tookMs)
  }

  get peer(): string {
    return this.session.peer
  }

  get socket(): ClientSocket | undefined {
    return this.session.socket
  }

  get protocol(): Protocol {
    return 'grpc'
  }

  get path(): string {
    return this.route.path
  }

  /** Accumulates a message that spans several frames. Returns the offset reached. */
  #collect(buffer: Buffer, from: number, to: number): number {
    const { maxMessageBytes } = this.session.ports
    this.#partial ??= new PartialMessage()
    const partial = this.#partial
    const at = partial.take(buffer, from, to)
    const grantedBytes = this.#upload?.grantedBytes ?? 0
    const unreservedBytes = partial.bytes - grantedBytes - this.#partialHeldBytes
    if (unreservedBytes > 0) {
      this.#partialHeldBytes += unreservedBytes
      this.hold(unreservedBytes)
    }
    if (partial.hasLength && partial.length > maxMessageBytes) {
      const text = `grpc: received message larger than max (${partial.length} vs. ${maxMessageBytes})`
      this.finish(Code.ResourceExhausted, text)
    } else if (partial.isComplete) this.#onCollected(partial)
    else if (grantedBytes === 0 && this.session.requestMemory.mustDropMessage(this.client)) this.rejectAsOverloaded()
    else this.requestWindow()
    return at
  }

  #onCollected({ buffer, bytes }: PartialMessage): void {
    this.#partial = undefined
    this.#partialHeldBytes = 0
    this.connection.credit(this, Math.max(0, bytes - (this.#upload?.grantedBytes ?? 0)))
    if (!this.keepsMessage) this.#releaseMemory()
    // A unary call may have a second message, which is ignored. An upload that still waits was completed by a wider window.
    else if (this.#keptUpload === undefined && this.#upload?.isWaiting === false) this.#keptUpload = this.#upload
    else this.#moveToRequests(this.#upload)
    this.#upload = undefined
    this.#deliver(buffer, 0, bytes, buffer)
  }

  /** Counts a message that may be kept indefinitely as a request, because other uploads wait for uploads to finish. */
  protected moveUploadToRequests(): void {
    this.#moveToRequests(this.#keptUpload)
    this.#keptUpload = undefined
  }

  #moveToRequests(upload: Upload | undefined): void {
    if (upload === undefined) return
    upload.release()
    this.hold(upload.grantedBytes)
  }

  protected rejectAsOverloaded(): void {
    this.session.ports.resources.memory.rejectedRequests++
    this.finish(errorTable.Overloaded.code, errorTable.Overloaded.text)
  }

  #releaseMemory(): void {
    if (this.#heldBytes !== 0) this.hold(-this.#heldBytes)
    this.#upload?.release()
    this.#keptUpload?.release()
  }

  /**
   * Lets the client send more of an incomplete message that exceeds the window, once there is memory for it.
   * Returns false if no message with a known length is incomplete.
   */
  protected requestWindow(): boolean {
    const partial = this.#partial
    if (partial === undefined || !partial.hasLength) return false
    const missingBytes = prefixBytes + partial.length - partial.bytes - this.receiveWindow
    if (missingBytes <= 0) return true
    this.#upload ??= this.session.requestMemory.openUpload(this.client)
    const { isWaiting, grantedBytes } = this.#upload
    if (isWaiting || (grantedBytes > 0 && 2 * this.receiveWindow > partial.bytes)) return true
    this.#upload.extend(missingBytes, (bytes) => {
      this.connection.grantWindow(this, bytes)
      partial.expect(this.receiveWindow)
      // The window may have been narrowed, so that this step does not open it.
      if (this.receiveWindow <= 0) this.requestWindow()
    })
    return true
  }

  /** Decodes and delivers the prefixed message in [`from`, `to`). */
  #deliver(buffer: Buffer, from: number, to: number, assembled: Buffer | undefined): void {
    const { path, request } = this.route
    const compressed = buffer[from] as number
    let bytes = buffer
    let start = from + prefixBytes
    let end = to
    if (compressed !== 0) {
      const unzipped = this.#decompress(compressed, buffer.subarray(start, end))
      if (unzipped === undefined) return
      if (this.keepsMessage) this.hold(unzipped.length)
      ;[bytes, start, end] = [unzipped, 0, unzipped.length]
    }
    this.session.ports.observer.onMessage(path, 'received', end - start)
    this.session.ports.resources.scheduler.credit(workCost.request)
    let message: unknown
    try {
      message = request.decode(bytes, start, end)
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error
      this.finish(Code.Internal, 'grpc: error unmarshalling request')
      return
    }
    this.onMessage(message, end - start, assembled)
  }

  /** On failure, ends the call with grpc-go's message and returns undefined. */
  #decompress(flag: number, message: Buffer): Buffer | undefined {
    const { maxMessageBytes } = this.session.ports
    if (flag !== 1) {
      this.finish(Code.Internal, `grpc: received unexpected payload format ${flag}`)
      return undefined
    }
    if (this.#routed.encoding === undefined) {
      this.finish(Code.Internal, 'grpc: compressed flag set with identity or empty encoding')
      return undefined
    }
    try {
      return gunzipSync(message, { maxOutputLength: maxMessageBytes })
    } catch (error) {
      if (error instanceof RangeError) {
        const text = `grpc: received message after decompression larger than max ${maxMessageBytes}`
        this.finish(Code.ResourceExhausted, text)
      } else {
        this.finish(Code.Internal, `grpc: failed to decompress the message: ${errorMessage(error)}`)
      }
      return undefined
    }
  }
}
