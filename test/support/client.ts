/**
 * A small gRPC client for tests. It uses `@grpc/grpc-js` with the project's own codecs, so a test can send any message,
 * even an invalid one.
 */
import { readFileSync } from 'node:fs'
import * as grpc from '@grpc/grpc-js'
import { ClusterService } from '../../src/generated/etcdserverpb/cluster.ts'
import { KvService } from '../../src/generated/etcdserverpb/kv.ts'
import { LeaseService } from '../../src/generated/etcdserverpb/lease.ts'
import { MaintenanceService } from '../../src/generated/etcdserverpb/maintenance.ts'
import { WatchService } from '../../src/generated/etcdserverpb/watch.ts'
import type { MethodDefinition } from '../../src/generated/runtime/service.ts'
import { connectTls } from '../../src/platform/tls/connect.ts'
import { withHandshake } from '../../src/platform/tls/grpc-handshake.ts'
import { withDeadline } from './deadline.ts'

type Decoded<C> = C extends { decode(buffer: Buffer): infer T } ? T : never
type Init<C> = C extends { encode(message: infer I): Buffer } ? I : never

export const methods = {
  ...KvService.methods,
  ...WatchService.methods,
  ...LeaseService.methods,
  ...ClusterService.methods,
  ...MaintenanceService.methods,
}

export class TestClient implements Disposable {
  readonly grpc: grpc.Client

  constructor(endpoint: string, credentials = grpc.credentials.createInsecure()) {
    this.grpc = new grpc.Client(endpoint, credentials, {
      'grpc.max_receive_message_length': -1,
      'grpc.max_send_message_length': -1,
      'grpc.use_local_subchannel_pool': 1,
      'grpc.enable_http_proxy': 0,
    })
  }

  /** Makes a unary call. Rejects with grpc-js's ServiceError (`code`, `details`). */
  call<M extends MethodDefinition>(
    method: M,
    request: Init<M['request']>,
    options: { metadata?: Readonly<Record<string, string>>; deadlineMs?: number } = {},
  ): Promise<Decoded<M['response']>> {
    const metadata = new grpc.Metadata()
    for (const [name, value] of Object.entries(options.metadata ?? {})) metadata.set(name, value)
    return new Promise((resolve, reject) => {
      this.grpc.makeUnaryRequest(
        method.path,
        (message: Init<M['request']>) => method.request.encode(message),
        (bytes: Buffer) => method.response.decode(bytes) as Decoded<M['response']>,
        request,
        metadata,
        { deadline: Date.now() + (options.deadlineMs ?? 30_000) },
        (error, response) => {
          if (error !== null) reject(error)
          else if (response === undefined) reject(new Error('no answer and no error'))
          else resolve(response)
        },
      )
    })
  }

  /** Opens a bidirectional stream. */
  stream<M extends MethodDefinition>(
    method: M,
    values: Readonly<Record<string, string>> = {},
  ): grpc.ClientDuplexStream<Init<M['request']>, Decoded<M['response']>> {
    const metadata = new grpc.Metadata()
    for (const [name, value] of Object.entries(values)) metadata.set(name, value)
    return this.grpc.makeBidiStreamRequest(
      method.path,
      (message: Init<M['request']>) => method.request.encode(message),
      (bytes: Buffer) => method.response.decode(bytes) as Decoded<M['response']>,
      metadata,
    )
  }

  /** Opens a server stream. */
  serverStream<M extends MethodDefinition>(
    method: M,
    request: Init<M['request']>,
  ): grpc.ClientReadableStream<Decoded<M['response']>> {
    return this.grpc.makeServerStreamRequest(
      method.path,
      (message: Init<M['request']>) => method.request.encode(message),
      (bytes: Buffer) => method.response.decode(bytes) as Decoded<M['response']>,
      request,
    )
  }

  put(key: string, value: string | Buffer): ReturnType<typeof this.call<typeof KvService.methods.put>> {
    return this.call(KvService.methods.put, { key, value: typeof value === 'string' ? Buffer.from(value) : value })
  }

  async get(key: string, revision = 0): Promise<Buffer | undefined> {
    const { kvs } = await this.call(KvService.methods.range, { key, revision })
    return kvs[0]?.value
  }

  [Symbol.dispose](): void {
    this.grpc.close()
  }
}

/** Opens a connection to `host:port`. */
export type Connect = (endpoint: string) => TestClient

export const connectPlain: Connect = (endpoint) => new TestClient(endpoint)

/** Verifies a member as 127.0.0.1 with OpenSSL. The handshake of grpc-js would send that address as the server name, which Node.js rejects. */
export function loopbackTls(
  ca: string,
  pair?: { readonly cert: string; readonly key: string },
): grpc.ChannelCredentials {
  const options = { ca, cert: pair?.cert, key: pair?.key, host: '127.0.0.1', ALPNProtocols: ['h2'] }
  return withHandshake(grpc.credentials.createSsl(), (socket) => connectTls({ ...options, socket }))
}

/** Connects to members on 127.0.0.1 over TLS. The arguments are paths, and `pair` is the client's certificate. */
export function connectWithTls(ca: string, pair?: { readonly cert: string; readonly key: string }): Connect {
  const [key = null, cert = null] = pair === undefined ? [] : [readFileSync(pair.key), readFileSync(pair.cert)]
  const credentials = grpc.credentials.createSsl(readFileSync(ca), key, cert)
  // grpc-js sends the host as the TLS server name, which must not be an IP address.
  return (endpoint) => new TestClient(endpoint.replace('127.0.0.1', 'localhost'), credentials)
}

/** Reads a stream's messages one at a time. Rejects with the stream's error once it has closed. */
export class StreamReader<T> {
  readonly #arrived: T[] = []
  readonly #waiting: { resolve: (message: T) => void; reject: (error: unknown) => void }[] = []
  #end: unknown

  constructor(stream: { on(event: 'data' | 'error' | 'end', listener: (value: T) => void): unknown }) {
    stream.on('data', (message) => {
      const waiting = this.#waiting.shift()
      if (waiting === undefined) this.#arrived.push(message)
      else waiting.resolve(message)
    })
    stream.on('error', (error) => this.#finish(error))
    stream.on('end', () => this.#finish(new Error('the stream ended')))
  }

  /** Number of unread messages. */
  get count(): number {
    return this.#arrived.length
  }

  next(): Promise<T> {
    const message = this.#arrived.shift()
    if (message !== undefined) return Promise.resolve(message)
    if (this.#end !== undefined) return Promise.reject(this.#end)
    const next = new Promise<T>((resolve, reject) => this.#waiting.push({ resolve, reject }))
    return withDeadline('the stream delivers a message', next)
  }

  #finish(error: unknown): void {
    this.#end ??= error
    for (const { reject } of this.#waiting.splice(0)) reject(error)
  }
}
