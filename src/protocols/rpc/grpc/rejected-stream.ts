/**
 * A request that is rejected on its headers alone: an unknown method, a non-gRPC request or a malformed header.
 *
 * A gRPC call is rejected immediately, because the client may wait for a response before sending more. A non-gRPC
 * request is rejected only once it is complete, so that errors in the rest of it are still detected. It gets a body,
 * because a person may read the response.
 */
import type { Connection } from '../http2/connection.ts'
import type { SentField } from '../http2/hpack-encoder.ts'
import type { RequestHead } from '../http2/request-head.ts'
import { Stream } from '../http2/stream.ts'
import type { RoutingResult } from './routes.ts'
import { trailersOnlyFields } from './status.ts'

export class RejectedStream extends Stream {
  readonly #responseFields: readonly SentField[]
  /** A human-readable body, or undefined for a gRPC client, which reads the trailers. */
  readonly #body: string | undefined

  constructor(
    connection: Connection,
    id: number,
    head: RequestHead,
    { code, text, httpStatus }: RoutingResult & { readonly kind: 'rejected' },
  ) {
    super(connection, id, head)
    this.#responseFields = trailersOnlyFields(code, text, httpStatus)
    this.#body = httpStatus === 415 ? `${text}\n` : undefined
  }

  override onOpen(): void {
    if (this.#body === undefined) this.connection.sender.headers(this, this.#responseFields, true)
  }

  override onData(_buffer: Buffer, from: number, to: number, end: boolean): void {
    this.connection.credit(this, to - from)
    if (!end || this.#body === undefined) return
    const { sender } = this.connection
    sender.headers(this, this.#responseFields, false)
    sender.body(this, Buffer.from(this.#body))
    sender.endBody(this)
  }

  override onReset(): void {
    // There is nothing to cancel.
  }

  override onDrain(): void {
    // Nothing is waiting to be written.
  }
}
