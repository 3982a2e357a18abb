/**
 * One request and its response on a connection. The gRPC and HTTP layers extend this class, so that each request needs
 * only one object.
 */

import type { Blocked } from '../../api/calls/service.ts'
import type { Connection } from './connection.ts'
import { ErrorCode } from './frames.ts'
import type { SentField } from './hpack-encoder.ts'
import type { RequestHead } from './request-head.ts'

export abstract class Stream {
  readonly connection: Connection
  readonly id: number
  readonly head: RequestHead
  /** Body bytes that we may send. It can be negative after the client shrinks its window (RFC 9113 6.9.2). */
  sendWindow: number
  /** Body bytes that the client may send before the next window update. */
  receiveWindow: number
  /** Bytes consumed but not yet returned to the receive window. */
  uncreditedBytes = 0
  /** Body bytes still expected according to `content-length`. Negative if that header is absent. */
  remainingContentBytes: number
  /** True once the client has finished sending. */
  remoteClosed = false
  /** True once our last frame is written or either side has reset the stream. */
  localClosed = false
  /** Body data waiting for the client's window. `trailers` holds the fields to send after it. */
  waiting: Buffer[] | undefined = undefined
  waitingBytes = 0
  /** If true, queued data does not count towards the connection's total, because the stream limits its own queue. */
  boundsOwnQueue = false
  trailers: readonly SentField[] | undefined = undefined
  /** Body bytes sent and received. */
  transferredBytes = 0
  /** True once the stream has been compensated for a narrow window. */
  #hasNormalWindow = false

  constructor(connection: Connection, id: number, head: RequestHead) {
    this.connection = connection
    this.id = id
    this.head = head
    this.sendWindow = connection.sender.initialWindow
    this.receiveWindow = connection.windows.initialBytes
    this.remainingContentBytes = head.contentLength
  }

  /** True while response data is waiting to be sent. */
  get isSending(): boolean {
    return this.waiting !== undefined
  }

  /** True while a message is incomplete, and the client may send more of it. */
  get isUploading(): boolean {
    return false
  }

  /** What is waiting for this stream's transfer to finish, apart from requests that need the connection's memory. */
  get blocks(): Blocked | undefined {
    return undefined
  }

  /**
   * The code with which we abort this stream. Clients resend a request after REFUSED_STREAM, even if its response has
   * begun, so only a request that is safe to repeat may get that code.
   */
  get abortCode(): ErrorCode {
    return ErrorCode.InternalError
  }

  /** Called when the stream's window is smaller than normal. By default, the stream gets the difference back. */
  onWindowNarrowed(): void {
    if (this.#hasNormalWindow) return
    this.#hasNormalWindow = true
    this.connection.grantWindow(this, this.connection.windows.missingBytes)
  }

  /** Called when the stream opens. A response may be sent from now on. */
  abstract onOpen(): void

  /**
   * Receives body data in [`from`, `to`), which is freed after the call unless the stream calls `connection.keepInput`.
   * `end` marks the last chunk, which may be empty. Call `connection.credit` once the bytes are consumed.
   */
  abstract onData(buffer: Buffer, from: number, to: number, end: boolean): void

  /** Called when the client resets the stream or the connection is lost. No further callbacks follow. */
  abstract onReset(): void

  /** Called when all queued data has been written. */
  abstract onDrain(): void
}
