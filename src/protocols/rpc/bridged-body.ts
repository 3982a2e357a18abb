/**
 * Applies the connection's `RequestMemory` to the body of a non-gRPC request.
 *
 * An HTTP handler buffers a message until it is complete. The bridge cannot see message boundaries, so it counts the
 * bytes that have arrived since the handler last responded. The client may send more than one stream window only as
 * far as an `Upload` has memory for it.
 */
import type { Client } from '../../resources/clients.ts'
import type { RequestMemory } from './grpc/request-memory.ts'
import type { GrpcSession } from './grpc/session.ts'
import type { Upload } from './grpc/upload.ts'
import type { Stream } from './http2/stream.ts'

export class BridgedBody {
  readonly #stream: Stream
  readonly #memory: RequestMemory
  readonly #client: Client
  readonly #messageBytes: number
  #upload: Upload | undefined
  #isClosed = false
  #bufferedBytes = 0
  /** The part of `#bufferedBytes` that `#upload` does not cover. */
  #heldBytes = 0
  /** Bytes that the handler has accepted, and that are not yet returned to the stream's window. */
  #uncreditedBytes = 0

  constructor(stream: Stream, session: GrpcSession) {
    const { requestMemory, ports, commonName, peer } = session
    const { connection, head } = stream
    this.#stream = stream
    this.#memory = requestMemory
    this.#client = ports.resources.clients.identify({
      commonName,
      peer,
      connection,
      metadata: (name) => head.get(name),
    })
    this.#messageBytes =
      head.contentLength >= 0 ? Math.min(head.contentLength, 2 * ports.maxMessageBytes) : ports.maxMessageBytes
    session.client = this.#client
  }

  /** True while a large message is incomplete, and the client may send more of it. */
  get isUploading(): boolean {
    return this.#upload?.isWaiting === false
  }

  /** Returns false if the client holds too many bytes of incomplete messages. */
  onReceived(bytes: number): boolean {
    if (this.#isClosed) return true
    this.#bufferedBytes += bytes
    this.#hold(Math.max(this.#heldBytes, this.#bufferedBytes - (this.#upload?.grantedBytes ?? 0)))
    return this.isUploading || !this.#memory.mustDropMessage(this.#client)
  }

  /** Called when the handler has accepted bytes. */
  onAccepted(bytes: number): void {
    this.#uncreditedBytes += bytes
    if (this.#upload?.isWaiting === true) return
    const allowedBytes = (this.#stream.connection.limits.streamWindowBytes >> 1) + (this.#upload?.grantedBytes ?? 0)
    if (this.#bufferedBytes < allowedBytes || this.#messageBytes <= allowedBytes) this.#credit()
    else {
      this.#upload ??= this.#memory.openUpload(this.#client)
      this.#upload.extend(this.#messageBytes - allowedBytes, () => this.#credit())
    }
  }

  /** Called when the handler responds, which shows that it has consumed a message. */
  release(): void {
    if (this.#isClosed) return
    this.#hold(0)
    this.#bufferedBytes = 0
    this.#upload?.release()
    this.#upload = undefined
    this.#credit()
  }

  /** Called when the body is complete, or the handler discards the rest. */
  close(): void {
    this.release()
    this.#isClosed = true
  }

  #hold(bytes: number): void {
    this.#memory.add(this.#client, bytes - this.#heldBytes)
    this.#heldBytes = bytes
  }

  #credit(): void {
    this.#stream.connection.credit(this.#stream, this.#uncreditedBytes)
    this.#uncreditedBytes = 0
  }
}
