/**
 * Applies the connection's `RequestMemory` to the body of a non-gRPC request.
 *
 * An HTTP handler buffers a message until it is complete. The bridge cannot see message boundaries, so it counts the
 * bytes that have arrived since the handler last responded. The client may send more than one stream window only once
 * the upload pool can hold the whole message.
 */
import type { Client } from '../../resources/clients.ts'
import type { Reservation } from '../../resources/memory-pool.ts'
import type { RequestMemory } from './grpc/request-memory.ts'
import type { GrpcSession } from './grpc/session.ts'
import type { Stream } from './http2/stream.ts'

export class BridgedBody {
  readonly #stream: Stream
  readonly #memory: RequestMemory
  readonly #client: Client
  readonly #messageBytes: number
  #upload: Reservation | undefined
  #state: 'small' | 'waiting' | 'admitted' | 'closed' = 'small'
  #bufferedBytes = 0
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

  /** True while the client may send a message for which memory is reserved. */
  get isUploading(): boolean {
    return this.#state === 'admitted'
  }

  get blocksOthers(): boolean {
    return this.isUploading && this.#memory.areUploadsWaiting
  }

  /** Returns false if the client holds too many bytes of incomplete messages. */
  onReceived(bytes: number): boolean {
    if (this.#state === 'closed') return true
    this.#bufferedBytes += bytes
    this.#memory.add(this.#client, bytes)
    return this.isUploading || !this.#memory.mustDropMessage(this.#client)
  }

  /** Called when the handler has accepted bytes. */
  onAccepted(bytes: number): void {
    this.#uncreditedBytes += bytes
    if (this.#state === 'small' && this.#bufferedBytes * 2 >= this.#stream.connection.limits.streamWindowBytes) {
      this.#state = 'waiting'
      this.#upload = this.#memory.admitUpload(this.#client, this.#messageBytes, () => {
        this.#state = 'admitted'
        this.#credit()
      })
    } else if (this.#state !== 'waiting') this.#credit()
  }

  /** Called when the handler responds, which shows that it has consumed a message. */
  release(): void {
    if (this.#state === 'closed') return
    this.#memory.add(this.#client, -this.#bufferedBytes)
    this.#bufferedBytes = 0
    this.#state = 'small'
    this.#upload?.release()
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
