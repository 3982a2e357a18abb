/**
 * A client for the etcd v3 API. It works with both Keelson and etcd.
 *
 *   await using client = new Client({ endpoints: ['10.0.0.1:2379', '10.0.0.2:2379'] })
 *   await client.put('greeting', 'hello')
 *   await using watch = await client.watch('greeting').ready()
 *   for await (const { events } of watch) …
 */

import type { MethodDefinition, RequestInitOf, ResponseOf } from '../generated/runtime/service.ts'
import { checkArgument, checkOptions, must, type Rule } from './arguments.ts'
import { Auth } from './auth.ts'
import { Clients } from './clients.ts'
import { Cluster } from './cluster.ts'
import type { Election } from './election.ts'
import { KeyPrefix } from './key-prefix.ts'
import type { Bytes } from './keys.ts'
import { Maintenance } from './maintenance.ts'
import { Namespace } from './namespace.ts'
import { type CallOptions, type ClientOptions, callRules } from './options.ts'
import { Quotas } from './quotas.ts'
import type { Session, SessionOptions } from './session.ts'
import { Transport } from './transport.ts'
import type { Watch, WatchOptions } from './watch.ts'

function methodRule(example: string): Rule {
  return {
    expected: `a method definition such as ${example}`,
    accepts: (value) => must.object.accepts(value) && typeof value['path'] === 'string',
  }
}

const unaryMethod = methodRule('KvService.methods.range')
const streamingMethod = methodRule('KvService.methods.rangeStream')

/** The connection to a cluster. It has every method of `Namespace`, for all keys. */
export class Client extends Namespace implements AsyncDisposable {
  // `kv`, `leases`, `watch`, `session` and `election` are inherited. They are declared again here because the type
  // declaration of 0.9 has them on `Client` itself.
  declare readonly kv: Namespace['kv']
  declare readonly leases: Namespace['leases']
  readonly cluster: Cluster
  readonly maintenance: Maintenance
  readonly auth: Auth
  readonly clients: Clients
  readonly quotas: Quotas
  readonly #transport: Transport

  /**
   * Does not connect until the first call.
   * @throws TypeError if an endpoint or an option is invalid
   */
  constructor(options: ClientOptions)
  // Keelson's own programs pass a transport that several clients share.
  constructor(options: ClientOptions | Transport)
  constructor(options: ClientOptions | Transport) {
    const transport = options instanceof Transport ? options : new Transport(options, { explainsErrors: true })
    super(transport, KeyPrefix.none)
    this.#transport = transport
    this.cluster = new Cluster(this.#transport)
    this.maintenance = new Maintenance(this.#transport)
    this.auth = new Auth(this.#transport)
    this.clients = new Clients(this.#transport)
    this.quotas = new Quotas(this.#transport)
  }

  /** The current endpoints, in the order in which they will be tried. */
  get endpoints(): readonly string[] {
    return this.#transport.endpoints
  }

  setEndpoints(endpoints: readonly string[] | string): void {
    this.#transport.setEndpoints(endpoints)
  }

  override watch(key: Bytes, options?: WatchOptions): Watch {
    return super.watch(key, options)
  }

  override session(options?: SessionOptions & CallOptions): Promise<Session<this>> {
    return super.session(options)
  }

  override election(name: string): Election {
    return super.election(name)
  }

  /**
   * Calls any unary method with raw protobuf messages, using this client's timeouts, retries and credentials, as in
   * `client.call(KvService.methods.range, { key: 'raw' })`. A key in these messages is a string with one character per
   * byte, as from `Buffer.from(key).toString('latin1')`.
   */
  async call<M extends MethodDefinition>(
    method: M,
    request: RequestInitOf<M>,
    options: CallOptions = {},
  ): Promise<ResponseOf<M>> {
    checkArgument('the method of call', method, unaryMethod)
    return this.#transport.call(method, request, checkOptions('call', options, callRules))
  }

  /** Like `call`, for a server-streaming method. Leaving the loop cancels the stream. */
  async *stream<M extends MethodDefinition>(
    method: M,
    request: RequestInitOf<M>,
    options: CallOptions = {},
  ): AsyncGenerator<ResponseOf<M>> {
    checkArgument('the method of stream', method, streamingMethod)
    yield* this.#transport.readStream(method, request, checkOptions('stream', options, callRules))
  }

  /**
   * Closes all connections and stops all renewals, registrations and caches. Watches and later calls fail with
   * `Canceled`.
   */
  close(): void {
    this.#transport.close()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close()
  }
}
