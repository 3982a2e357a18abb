/** Unary calls: one request and one response. A large response is encoded in chunks as the client reads it. */

import { BrokenInvariant } from '../../../base/assert.ts'
import { freeBuffer } from '../../../base/free-buffer.ts'
import { Code } from '../../../rules/errors.ts'
import type { CallOutcome, CallRecord } from '../../api/calls/call-record.ts'
import type { Blocked } from '../../api/calls/service.ts'
import { type ChunkedResponse, encodeNextChunk, toFailure, type UnaryCall } from '../../api/calls/service.ts'
import { ErrorCode } from '../http2/frames.ts'
import { narrowWindowBytes } from '../http2/stream-windows.ts'
import { GrpcStream } from './grpc-stream.ts'
import { prefixBytes } from './message-reader.ts'
import { checkMessageSize, encodeBody, encodeMessagePrefix, sendReply } from './reply.ts'
import { okTrailers } from './status.ts'

/** grpc-go's error for a call without a message. If a call has several messages, the first is used, as in grpc-go. */
export const missingRequestText = 'EOF'

/** The heap that a call takes while it waits, apart from its message. */
const callOverheadBytes = 1536

/** The unsent remainder of a chunked response. */
interface PendingChunks {
  readonly chunks: ChunkedResponse<unknown>
  remainingBytes: number
  /** True once the first chunk is sent. */
  begun: boolean
}

export class UnaryStream extends GrpcStream implements UnaryCall<unknown>, CallRecord, CallOutcome {
  // The call is its own record and outcome, so recording it allocates nothing.
  request: unknown = undefined
  requestBytes = 0
  response: unknown = undefined
  responseBytes = 0
  code: Code = Code.OK
  statusText = ''
  tookMs = 0
  #cancelListeners: (() => void)[] | undefined = undefined
  #pendingChunks: PendingChunks | undefined = undefined
  #hasHandlerRun = false
  #assembled: Buffer | undefined = undefined
  #isRequestReleased = false

  override onOpen(): void {
    const { requestMemory } = this.session
    if (requestMemory.mustRejectCall(this.client) && this.route.underOverload !== 'exempt') this.rejectAsOverloaded()
    else this.hold(callOverheadBytes)
  }

  protected override get keepsMessage(): boolean {
    return true
  }

  protected override hold(bytes: number): void {
    super.hold(bytes)
    if (bytes > 0 && this.session.requestMemory.needsNarrowWindow(this.client)) this.connection.windows.narrow()
  }

  override onData(buffer: Buffer, from: number, to: number, end: boolean): void {
    super.onData(buffer, from, to, end)
    if (!end && this.receiveWindow < prefixBytes) this.onWindowNarrowed()
  }

  /** Only a message's remainder waits for memory. The client can always send a length prefix, or end the stream. */
  override onWindowNarrowed(): void {
    if (this.isFinished || this.requestWindow() || this.receiveWindow >= prefixBytes) return
    this.connection.grantWindow(this, narrowWindowBytes - this.receiveWindow)
  }

  override get abortCode(): ErrorCode {
    return this.#hasHandlerRun && this.route.underOverload !== 'refusable'
      ? ErrorCode.InternalError
      : ErrorCode.RefusedStream
  }

  override get isSending(): boolean {
    return (
      super.isSending || (this.#pendingChunks !== undefined && this.session.chunkSlots.isWaiting(this.#pendingChunks))
    )
  }

  override get blocks(): Blocked | undefined {
    return this.#pendingChunks?.chunks.blocks
  }

  protected override onMessage(message: unknown, bytes: number, assembled: Buffer | undefined): void {
    if (this.request === undefined) this.#assembled = assembled
    this.request ??= message
    this.requestBytes += bytes
  }

  releaseRequest(): void {
    this.#isRequestReleased = true
  }

  protected override record(code: Code, statusText: string, tookMs: number): void {
    this.code = code
    this.statusText = statusText
    this.tookMs = tookMs
    this.session.ports.recorder?.onFinished(this, this)
    // The request references the socket's whole buffer, and the stream may stay open long after it has responded.
    this.request = undefined
    this.response = undefined
    if (this.#isRequestReleased && this.#assembled !== undefined) freeBuffer(this.#assembled)
    this.#assembled = undefined
  }

  protected override onHalfClose(): void {
    const { request } = this
    if (request === undefined) {
      this.finish(Code.Unknown, missingRequestText)
      return
    }
    if (this.deadlineMs !== undefined && this.deadlineMs <= this.session.ports.nowMs()) {
      this.onDeadline()
      return
    }
    const { method } = this.route
    if (method.kind !== 'unary') return
    if (this.route.underOverload === 'blocking') {
      this.moveUploadToRequests()
      if (this.session.requestMemory.mustRejectBlockingCall(this.client)) {
        this.rejectAsOverloaded()
        return
      }
    }
    this.#hasHandlerRun = true
    try {
      const rejection = this.session.ports.recorder?.admit(this)
      if (rejection === undefined) method.handle(request, this)
      else this.fail(rejection)
    } catch (error) {
      this.fail(error)
    }
  }

  onCancel(listener: () => void): void {
    if (this.canceled) listener()
    else {
      this.#cancelListeners ??= []
      this.#cancelListeners.push(listener)
    }
  }

  get isBehind(): boolean {
    return this.connection.backlog.isBehind
  }

  whenDrained(next: () => void): void {
    this.connection.backlog.whenDrained(next)
  }

  /** Called while a batch of Raft entries is being applied, so an error in one response must fail only its own call. */
  reply(response: unknown): void {
    if (this.isFinished) return
    try {
      this.#send(response)
    } catch (error) {
      this.fail(error)
    }
  }

  #send(response: unknown): void {
    if (this.responseMetadata !== undefined) {
      const body = encodeBody(this.route, response)
      this.sendHead()
      this.connection.sender.lastUseBody(this, body)
      this.#onResponse(response, body.length - prefixBytes)
      this.finish(Code.OK, '')
      return
    }
    this.#onResponse(response, sendReply(this.session, this, this.route, response))
    this.close(Code.OK)
  }

  #onResponse(response: unknown, bytes: number): void {
    this.response = response
    this.responseBytes = bytes
    this.session.ports.observer.onMessage(this.route.path, 'sent', bytes)
  }

  replyInChunks(chunks: ChunkedResponse<unknown>): void {
    const { bytes } = chunks
    const sizeError = checkMessageSize(bytes)
    if (this.isFinished || sizeError !== undefined) {
      chunks.close()
      this.fail(sizeError)
      return
    }
    this.#onResponse(chunks.summary, bytes)
    this.sendHead()
    this.boundsOwnQueue = true
    this.#pendingChunks = { chunks, remainingBytes: bytes, begun: false }
    this.close(Code.OK)
    this.#scheduleChunk()
  }

  fail(error: unknown): void {
    if (this.isFinished) return
    const { code, message } = toFailure(error, this.session.ports.log, this.span)
    this.finish(code, message)
  }

  override onDrain(): void {
    // The trailers need no turn.
    if (this.#pendingChunks?.remainingBytes === 0) this.#sendChunk()
    else this.#scheduleChunk()
  }

  override onReset(): void {
    if (this.#pendingChunks !== undefined) this.#closeChunks(this.#pendingChunks)
    super.onReset()
  }

  /** Sends the next chunk of a large response in the client's turn, once the chunk has been read. */
  #scheduleChunk(): void {
    const pending = this.#pendingChunks
    if (pending !== undefined) this.session.chunkSlots.renew(pending, () => this.#prepareChunk())
  }

  #prepareChunk(): void {
    this.#pendingChunks?.chunks
      .prepare()
      .then(() => this.#sendChunk())
      .catch((error: unknown) => this.#abortResponse(error))
  }

  #sendChunk(): void {
    const pending = this.#pendingChunks
    if (pending === undefined) return
    try {
      this.#writeChunk(pending, encodeNextChunk(pending.chunks, this.route.response))
    } catch (error) {
      this.#abortResponse(error)
    }
  }

  #writeChunk(pending: PendingChunks, chunk: Buffer | undefined): void {
    const { sender } = this.connection
    if (chunk === undefined) {
      if (pending.remainingBytes !== 0)
        throw new Error(`the response chunks ended ${pending.remainingBytes} bytes short of the announced size`)
      this.#closeChunks(pending)
      sender.end(this, this.withTrailingMetadata(okTrailers))
      return
    }
    if (!pending.begun) sender.body(this, encodeMessagePrefix(pending.remainingBytes))
    pending.remainingBytes -= chunk.length
    pending.begun = true
    sender.lastUseBody(this, chunk)
    if (this.waiting === undefined) this.onDrain()
    else if (this.waitingBytes > this.sendWindow) this.session.chunkSlots.park(pending)
  }

  #closeChunks(pending: PendingChunks): void {
    this.#pendingChunks = undefined
    this.session.chunkSlots.remove(pending)
    pending.chunks.close()
  }

  /** Aborts a partly sent message. Only a stream reset can tell the client that the rest is not coming. */
  #abortResponse(error: unknown): void {
    if (error instanceof BrokenInvariant) throw error
    if (this.#pendingChunks === undefined) return
    this.session.ports.log.warn('a large response was aborted', { remote: this.peer, error: String(error) })
    this.connection.failStream(this, this.abortCode)
  }

  protected override onFinished(): void {
    if (!this.canceled || this.#cancelListeners === undefined) return
    for (const listener of this.#cancelListeners.splice(0)) listener()
  }
}
