/** Implements the services' call interfaces for the three kinds of RPC. */

import { assert } from '../../../base/assert.ts'
import { assertCount } from '../../../base/bookkeeping.ts'
import { Code } from '../../../rules/errors.ts'
import type { CallRecord } from '../../api/calls/call-record.ts'
import {
  type BidiStream,
  type Blocked,
  type PartWriter,
  type RequestListener,
  type ResponseStream,
  type TransferStatus,
  toFailure,
} from '../../api/calls/service.ts'
import type { Connection } from '../http2/connection.ts'
import { ErrorCode } from '../http2/frames.ts'
import type { RequestHead } from '../http2/request-head.ts'
import type { Stream } from '../http2/stream.ts'
import { GrpcStream, type RoutedCall } from './grpc-stream.ts'
import { checkMessageSize, encodeMessagePrefix, sendMessage } from './reply.ts'
import type { GrpcSession } from './session.ts'
import { missingRequestText, UnaryStream } from './unary-stream.ts'

export function openCall(
  connection: Connection,
  id: number,
  head: RequestHead,
  routing: RoutedCall,
  session: GrpcSession,
): Stream {
  switch (routing.route.method.kind) {
    case 'unary':
      return new UnaryStream(connection, id, head, routing, session)
    case 'serverStream':
      return new ServerStream(connection, id, head, routing, session)
    case 'bidi':
      return new BidirectionalStream(connection, id, head, routing, session)
  }
}

/** `write` returns false once this many bytes are queued on the stream. */
const highWaterMarkBytes = 64 * 1024

abstract class SendingStream extends GrpcStream implements ResponseStream<unknown>, CallRecord {
  readonly request = undefined
  readonly requestBytes = 0
  readonly #recorder = this.session.ports.recorder?.openStream(this)
  /**
   * Excluded from the connection's backlog, because a client may leave a stream unread for a long time and still expect
   * responses to other calls.
   */
  override boundsOwnQueue = true
  readonly #endListeners: (() => void)[] = []
  #onDrain: (() => void) | undefined = undefined
  /** True after `write` has returned false. */
  #wantsDrain = false
  /** The bytes that the current message has announced and not written yet. */
  #unwrittenBytes = 0
  #transfer: TransferStatus | undefined = undefined

  override get blocks(): Blocked | undefined {
    return this.#transfer?.blocks
  }

  /** No streaming call changes data. Clients report this code as `Unavailable`, and resume their watches. */
  override get abortCode(): ErrorCode {
    return ErrorCode.RefusedStream
  }

  get ended(): boolean {
    return this.isFinished
  }

  write(response: unknown): boolean {
    if (this.isFinished) return true
    assert(this.#unwrittenBytes === 0, 'messages are not interleaved')
    this.sendHead()
    let bytes: number
    try {
      bytes = sendMessage(this, this.route, response)
    } catch (error) {
      this.end(error)
      return true
    }
    this.#recordMessage(response, bytes)
    return this.#onWritten()
  }

  writeEncoded(parts: readonly Buffer[], source?: unknown): boolean {
    const bytes = parts.reduce((sum, part) => sum + part.length, 0)
    this.#beginMessage(bytes, source)
    return this.#writeParts(parts)
  }

  writeInParts(bytes: number, status: TransferStatus): PartWriter {
    this.#transfer = status
    this.#beginMessage(bytes)
    return (part) => this.#writeParts([part])
  }

  #beginMessage(bytes: number, source?: unknown): void {
    const sizeError = checkMessageSize(bytes)
    if (sizeError !== undefined) this.end(sizeError)
    if (this.isFinished) return
    assert(this.#unwrittenBytes === 0, 'messages are not interleaved')
    this.#unwrittenBytes = bytes
    this.sendHead()
    this.connection.sender.body(this, encodeMessagePrefix(bytes))
    this.#recordMessage(source, bytes)
  }

  #writeParts(parts: readonly Buffer[]): boolean {
    if (this.isFinished) return true
    for (const part of parts) {
      this.#unwrittenBytes -= part.length
      assertCount('unwritten bytes of a message', this.#unwrittenBytes)
      this.connection.sender.body(this, part)
    }
    return this.#onWritten()
  }

  /** Clients report a status in the middle of a message as a protocol error, but they retry after a reset. */
  protected override finish(code: Code, text: string): void {
    if (this.isFinished || this.#unwrittenBytes === 0) {
      super.finish(code, text)
      return
    }
    this.close(code, text)
    this.connection.failStream(this, this.abortCode)
    this.onFinished()
  }

  #recordMessage(response: unknown, bytes: number): void {
    this.#recorder?.onResponse(response, bytes)
    this.session.ports.observer.onMessage(this.route.path, 'sent', bytes)
  }

  /** Returns true if more can be written. */
  #onWritten(): boolean {
    this.connection.flushIfLarge()
    if (this.waitingBytes < highWaterMarkBytes) return true
    this.#wantsDrain = true
    return false
  }

  /** A handler calls this with a listener to register it. The sender calls it without one when the queue is empty. */
  onDrain(listener?: () => void): void {
    if (listener !== undefined) {
      this.#onDrain = listener
      return
    }
    if (!this.#wantsDrain || this.isFinished) return
    this.#wantsDrain = false
    this.#onDrain?.()
  }

  end(error?: unknown): void {
    if (this.isFinished) return
    if (error === undefined) this.finish(Code.OK, '')
    else {
      const { code, message } = toFailure(error, this.session.ports.log, this.span)
      this.finish(code, message)
    }
  }

  onEnd(listener: () => void): void {
    if (this.isFinished) listener()
    else this.#endListeners.push(listener)
  }

  protected override onFinished(): void {
    for (const listener of this.#endListeners.splice(0)) listener()
  }

  protected override record(code: Code, statusText: string): void {
    this.#recorder?.onFinished(code, statusText)
  }

  /** Records a request. Closes the stream and returns false if the request is rejected. */
  protected admit(message: unknown, bytes: number): boolean {
    const rejection = this.#recorder?.admit(message, bytes)
    if (rejection !== undefined) this.end(rejection)
    return rejection === undefined
  }

  /** Runs handler code. An exception closes the stream. */
  protected run(handler: () => void): void {
    try {
      handler()
    } catch (error) {
      this.end(error)
    }
  }
}

class ServerStream extends SendingStream {
  #request: unknown = undefined

  protected override onMessage(message: unknown, bytes: number): void {
    if (this.#request === undefined && this.admit(message, bytes)) this.#request = message
  }

  protected override onHalfClose(): void {
    const request = this.#request
    this.#request = undefined
    const { method } = this.route
    if (request === undefined) this.finish(Code.Unknown, missingRequestText)
    else if (method.kind === 'serverStream') this.run(() => method.handle(request, this))
  }
}

/** Body data that arrived while the stream was paused. */
interface UnreadData {
  readonly bytes: Buffer
  readonly end: boolean
}

class BidirectionalStream extends SendingStream implements BidiStream<unknown, unknown> {
  #listener: RequestListener<unknown> | undefined = undefined
  /** Bounded by the stream's flow control window, because unread bytes are not credited back. */
  readonly #unread: UnreadData[] = []
  #reading = false

  override onOpen(): void {
    const { method } = this.route
    if (method.kind === 'bidi') this.run(() => method.handle(this))
  }

  listen(listener: RequestListener<unknown>): void {
    this.#listener = listener
  }

  pause(): void {
    this.paused = true
  }

  resume(): void {
    this.paused = false
    this.#readBuffered()
  }

  override onData(buffer: Buffer, from: number, to: number, end: boolean): void {
    let at = from
    if (this.#unread.length === 0 && !this.paused && !this.#reading) {
      this.#reading = true
      at = this.read(buffer, from, to)
      this.#reading = false
      if (at === to && !this.paused) {
        if (end) this.readEnd()
        return
      }
    }
    this.#unread.push({ bytes: Buffer.from(buffer.subarray(at, to)), end })
    this.#readBuffered()
  }

  protected override onMessage(message: unknown, bytes: number): void {
    const listener = this.#listener
    if (listener !== undefined && this.admit(message, bytes)) this.run(() => listener.onMessage(message))
  }

  protected override onHalfClose(): void {
    const listener = this.#listener
    if (listener !== undefined) this.run(() => listener.onHalfClose())
  }

  /** Processes the data that was buffered while paused. */
  #readBuffered(): void {
    while (!this.paused && !this.#reading) {
      const unread = this.#unread.shift()
      if (unread === undefined) return
      const { bytes, end } = unread
      this.#reading = true
      const at = this.read(bytes, 0, bytes.length)
      this.#reading = false
      if (at < bytes.length || (this.paused && end)) this.#unread.unshift({ bytes: bytes.subarray(at), end })
      else if (end) this.readEnd()
    }
  }
}
