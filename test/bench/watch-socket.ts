/** A Watch RPC that counts responses and events and discards them. */
import { WatchService } from '../../src/generated/etcdserverpb/watch.ts'
import { GrpcSocket } from './grpc-socket.ts'

/** Fields of `WatchResponse` with their wire types. */
const createdTag = (3 << 3) | 0
const eventsTag = (11 << 3) | 2

export class WatchSocket implements Disposable {
  /** Number of `created` responses. */
  created = 0
  events = 0
  readonly #socket: GrpcSocket
  readonly #stream: number

  private constructor(socket: GrpcSocket) {
    this.#socket = socket
    this.#stream = socket.begin(WatchService.methods.watch.path, (bytes, from, end) => this.#count(bytes, from, end))
  }

  /** @param endpoint plaintext `host:port` */
  static async open(endpoint: string): Promise<WatchSocket> {
    return new WatchSocket(await GrpcSocket.open(endpoint))
  }

  /** @param message an encoded `WatchRequest` */
  request(message: Buffer): void {
    this.#socket.send(this.#stream, message)
  }

  /** @throws the first server or connection error */
  check(): void {
    this.#socket.check()
  }

  [Symbol.dispose](): void {
    this.#socket[Symbol.dispose]()
  }

  /** Scans the fields of a `WatchResponse`. */
  #count(bytes: Buffer, from: number, end: number): void {
    for (let at = from; at < end;) {
      const tag = bytes[at++] as number
      let value = 0
      for (let shift = 0; ; shift += 7) {
        const byte = bytes[at++] as number
        value += (byte & 0x7f) * 2 ** shift
        if (byte < 0x80) break
      }
      if (tag === eventsTag) this.events++
      else if (tag === createdTag) this.created++
      if ((tag & 7) === 2) at += value
    }
  }
}
