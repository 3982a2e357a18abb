/**
 * Applies the connection's upload budget to the body of a non-gRPC request.
 *
 * An HTTP handler buffers a message until it is complete. The bridge cannot see message boundaries, so it counts the
 * bytes that have arrived since the handler last responded. The client may send more than one stream window only once
 * the budget can hold the whole message.
 */
import type { GrpcSession } from './grpc/session.ts'
import type { Upload, Uploads } from './grpc/uploads.ts'
import type { Stream } from './http2/stream.ts'

export class BridgedBody implements Upload {
  readonly uploadBytes: number
  readonly #stream: Stream
  readonly #uploads: Uploads
  #state: 'small' | 'waiting' | 'admitted' | 'closed' = 'small'
  #bufferedBytes = 0
  /** Bytes that the handler has accepted, and that are not yet returned to the stream's window. */
  #uncreditedBytes = 0

  constructor(stream: Stream, { uploads, ports }: GrpcSession) {
    this.#stream = stream
    this.#uploads = uploads
    this.uploadBytes = stream.head.contentLength >= 0 ? stream.head.contentLength : ports.maxMessageBytes
  }

  /** Returns false if the connection holds too many bytes of incomplete messages. */
  onReceived(bytes: number): boolean {
    if (this.#state === 'closed') return true
    this.#bufferedBytes += bytes
    return this.#uploads.reserve(bytes)
  }

  /** Called when the handler has accepted bytes. */
  onAccepted(bytes: number): void {
    this.#uncreditedBytes += bytes
    if (this.#state === 'small' && this.#bufferedBytes * 2 >= this.#stream.connection.limits.streamWindowBytes) {
      this.#state = 'waiting'
      this.#uploads.begin(this)
    } else if (this.#state !== 'waiting') this.#credit()
  }

  onAdmitted(): void {
    this.#state = 'admitted'
    this.#credit()
  }

  /** Called when the handler responds, which shows that it has consumed a message. */
  release(): void {
    if (this.#state === 'closed') return
    this.#uploads.reserve(-this.#bufferedBytes)
    this.#bufferedBytes = 0
    this.#state = 'small'
    this.#uploads.end(this)
    this.#credit()
  }

  /** Called when the body is complete, or the handler discards the rest. */
  close(): void {
    this.release()
    this.#state = 'closed'
  }

  #credit(): void {
    this.#stream.connection.credit(this.#stream, this.#uncreditedBytes)
    this.#uncreditedBytes = 0
  }
}
