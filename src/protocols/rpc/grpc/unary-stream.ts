/** Unary calls: one request and one response. A large response is encoded in chunks as the client reads it. */

import { BrokenInvariant } from '../../../base/assert.ts'
import { Code } from '../../../base/errors.ts'
import { type ChunkedResponse, toFailure, type UnaryCall } from '../../api/service.ts'
import { ErrorCode } from '../http2/frames.ts'
import { GrpcStream } from './grpc-stream.ts'
import { prefixBytes } from './message-reader.ts'
import { checkMessageSize, encodeBody, sendReply } from './reply.ts'
import { okTrailers } from './status.ts'

/** grpc-go's error for a call without a message. If a call has several messages, the first is used, as in grpc-go. */
export const missingRequestText = 'EOF'

/** The unsent remainder of a chunked response. */
interface PendingChunks {
  readonly chunks: ChunkedResponse<unknown>
  remainingBytes: number
  /** True once the first chunk is sent. */
  begun: boolean
}

export class UnaryStream extends GrpcStream implements UnaryCall<unknown> {
  #request: unknown = undefined
  #cancelListeners: (() => void)[] | undefined = undefined
  #pendingChunks: PendingChunks | undefined = undefined

  protected override onMessage(message: unknown): void {
    this.#request ??= message
  }

  protected override onHalfClose(): void {
    const request = this.#request
    if (request === undefined) {
      this.finish(Code.Unknown, missingRequestText)
      return
    }
    if (this.deadlineMs !== undefined && this.deadlineMs <= this.session.ports.nowMs()) {
      this.onDeadline()
      return
    }
    // Drop the request, because it references the socket's whole buffer. The Raft log keeps its own copy.
    this.#request = undefined
    const { method } = this.route
    if (method.kind !== 'unary') return
    try {
      method.handle(request, this)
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
    const { path } = this.route
    if (this.responseMetadata !== undefined) {
      const body = encodeBody(this.route, response)
      this.sendHead()
      this.connection.sender.body(this, body)
      this.session.ports.observer.onMessage(path, 'sent', body.length - prefixBytes)
      this.finish(Code.OK, '')
      return
    }
    const bytes = sendReply(this.session, this, this.route, response)
    this.session.ports.observer.onMessage(path, 'sent', bytes)
    this.close(Code.OK)
  }

  replyInChunks(chunks: ChunkedResponse<unknown>): void {
    const { bytes } = chunks
    const sizeError = checkMessageSize(bytes)
    if (this.isFinished || sizeError !== undefined) {
      chunks.close()
      this.fail(sizeError)
      return
    }
    this.session.ports.observer.onMessage(this.route.path, 'sent', bytes)
    this.sendHead()
    this.boundsOwnQueue = true
    this.#pendingChunks = { chunks, remainingBytes: bytes, begun: false }
    this.close(Code.OK)
    this.session.chunkScheduler.add(this)
  }

  fail(error: unknown): void {
    if (this.isFinished) return
    const { code, message } = toFailure(error, this.session.ports.log, this.span)
    this.finish(code, message)
  }

  override onDrain(): void {
    if (this.#pendingChunks !== undefined) this.session.chunkScheduler.onChunkSent(this)
  }

  override onReset(): void {
    if (this.#pendingChunks !== undefined) this.#closeChunks(this.#pendingChunks)
    super.onReset()
  }

  /** Sends the next chunk of a large response. The session's `ChunkScheduler` is notified once the chunk is written. */
  sendNextChunk(): void {
    const pending = this.#pendingChunks
    if (pending === undefined) return
    try {
      const chunk = pending.chunks.next()
      if (chunk instanceof Promise) {
        chunk.then((read) => this.#writeChunk(read)).catch((error: unknown) => this.#abortResponse(error))
      } else this.#writeChunk(chunk)
    } catch (error) {
      this.#abortResponse(error)
    }
  }

  #writeChunk(chunk: unknown): void {
    const pending = this.#pendingChunks
    if (pending === undefined) return
    const { sender } = this.connection
    if (chunk === undefined) {
      if (pending.remainingBytes !== 0)
        throw new Error(`the response chunks ended ${pending.remainingBytes} bytes short of the announced size`)
      this.#closeChunks(pending)
      sender.end(this, this.withTrailingMetadata(okTrailers))
      return
    }
    const body = pending.begun
      ? this.route.response.encode(chunk)
      : encodeBody(this.route, chunk, pending.remainingBytes)
    pending.remainingBytes -= body.length - (pending.begun ? 0 : prefixBytes)
    pending.begun = true
    sender.body(this, body)
    if (this.waiting === undefined) this.onDrain()
  }

  #closeChunks({ chunks }: PendingChunks): void {
    this.#pendingChunks = undefined
    this.session.chunkScheduler.remove(this)
    chunks.close()
  }

  /**
   * Aborts a partly sent message. Only a stream reset can tell the client that the rest is not coming. REFUSED_STREAM
   * is the code that clients map to `Unavailable` and retry.
   */
  #abortResponse(error: unknown): void {
    if (error instanceof BrokenInvariant) throw error
    if (this.#pendingChunks === undefined) return
    this.session.ports.log.warn('a large response was aborted', { remote: this.peer, error: String(error) })
    this.connection.failStream(this, ErrorCode.RefusedStream)
  }

  protected override onFinished(): void {
    if (!this.canceled || this.#cancelListeners === undefined) return
    for (const listener of this.#cancelListeners.splice(0)) listener()
  }
}
