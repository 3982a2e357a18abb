/**
 * One of the two compared servers. Executes a step and returns the response in a comparable form.
 *
 * Server-generated ids become `GeneratedId`, numbered in order of first appearance. Tokens become a placeholder.
 */
import * as grpc from '@grpc/grpc-js'
import { AuthService } from '../../../src/generated/etcdserverpb/auth.ts'
import { KvService } from '../../../src/generated/etcdserverpb/kv.ts'
import { LeaseService } from '../../../src/generated/etcdserverpb/lease.ts'
import type { MethodDefinition } from '../../../src/generated/runtime/service.ts'
import { TestClient } from '../../support/client.ts'
import { eventually } from '../../support/eventually.ts'
import { CompactionBugs } from './compaction-bugs.ts'
import { callAsJson } from './json-call.ts'
import { GeneratedId, RelativeRevision, type Step } from './step.ts'
import { WatchRecord } from './watch-record.ts'

/** A server that can be stopped and restarted on the same data. */
export interface Server {
  /** @returns `host:port` */
  start(): Promise<string>
  end(signal: 'SIGTERM' | 'SIGKILL'): Promise<void>
}

/** A response or an error, as data that can be compared and printed. */
export type StepResult =
  | { readonly messages: readonly unknown[]; readonly form?: unknown }
  | { readonly code: number; readonly text: string }
  | { readonly status: number; readonly error: unknown }

/** Longer than any of etcd's own timeouts. */
const deadlineMs = 20_000

/** Client-chosen ids in these tests are below this value. */
const minGeneratedId = 2n ** 32n

/** Lock and election keys end in the lease id. */
const ownersKey = /\/([0-9a-f]{9,16})$/

const firstTokens: readonly (readonly [user: string, token: string])[] = [['forger', 'forged.1']]

export class ComparedServer {
  readonly #server: Server
  #endpoint: string
  #client: TestClient
  #tokens = new Map(firstTokens)
  readonly #chosen: bigint[] = []
  readonly #watches = new Map<number, WatchRecord>()
  readonly #bugs = new CompactionBugs()
  #revision = 1

  private constructor(server: Server, endpoint: string) {
    this.#server = server
    this.#endpoint = endpoint
    this.#client = new TestClient(endpoint)
  }

  static async start(server: Server): Promise<ComparedServer> {
    return new ComparedServer(server, await server.start())
  }

  async end(): Promise<void> {
    this.#client[Symbol.dispose]()
    await this.#server.end('SIGKILL')
  }

  /** @returns undefined if the step's effects show up in `watched` instead */
  async do(step: Step): Promise<StepResult | undefined> {
    switch (step.does) {
      case 'call':
        return this.#call(step)
      case 'watch':
        await this.#watch(step.stream, this.#bugs.adaptWatch(this.#resolve(step.message)), step.user)
        return undefined
      case 'restart':
        this.#client[Symbol.dispose]()
        this.#watches.clear()
        // Whether a token survives the restart depends on what had reached the disk.
        this.#tokens = new Map(firstTokens)
        await this.#server.end(step.signal)
        this.#endpoint = await this.#server.start()
        this.#client = new TestClient(this.#endpoint)
        return undefined
      case 'outlive':
        await eventually('a lease expires', async () => (await this.#isLeaseGone(step.lease)) || undefined, deadlineMs)
        return undefined
    }
  }

  closeWatches(): void {
    for (const record of this.#watches.values()) record.close()
    this.#watches.clear()
  }

  /** Everything that the watch streams have received. */
  get watched(): unknown {
    return Object.fromEntries([...this.#watches].map(([stream, record]) => [stream, this.#plain(record.told)]))
  }

  async #call({ method, message: unresolved, user, json }: Extract<Step, { does: 'call' }>): Promise<StepResult> {
    // Compaction continues after its response unless `physical` is set.
    const more = method === KvService.methods.compact ? { physical: true } : {}
    const message = { ...this.#bugs.adaptCall(method, this.#resolve(unresolved) as object, this.#revision), ...more }
    if (json) {
      const answer = await callAsJson(this.#endpoint, method, { message, token: this.#tokens.get(user) })
      if ('error' in answer) return answer
      this.#learn(method, message, answer.message)
      return { messages: [this.#plain(answer.message)], form: answer.form }
    }
    try {
      const messages = await this.#messages(method, message, user)
      for (const answer of messages) this.#learn(method, message, answer)
      return { messages: messages.map((answer) => this.#plain(answer)) }
    } catch (error) {
      const { code, details } = error as grpc.ServiceError
      if (code === undefined) throw error
      return { code, text: details }
    }
  }

  /** Checks as root. */
  async #isLeaseGone(id: bigint): Promise<boolean> {
    try {
      const [answer] = await this.#messages(LeaseService.methods.leaseTimeToLive, { id, keys: false }, 'root')
      return (answer as { readonly ttl: number }).ttl < 0
    } catch (error) {
      if ((error as grpc.ServiceError).code === undefined) throw error
      return true
    }
  }

  #messages(method: MethodDefinition, message: unknown, user: string): Promise<unknown[]> {
    const metadata = new grpc.Metadata()
    const token = this.#tokens.get(user)
    if (token !== undefined) metadata.set('token', token)
    const encode = (value: unknown): Buffer => (method.request as { encode(value: unknown): Buffer }).encode(value)
    const decode = (bytes: Buffer): unknown => method.response.decode(bytes)
    const options = { deadline: Date.now() + deadlineMs }
    const client = this.#client.grpc
    return new Promise((resolve, reject) => {
      if (!method.requestStream && !method.responseStream) {
        client.makeUnaryRequest(method.path, encode, decode, message, metadata, options, (error, answer) =>
          error === null ? resolve([answer]) : reject(error),
        )
        return
      }
      const answers: unknown[] = []
      const listen = (stream: grpc.ClientReadableStream<unknown>): void => {
        stream.on('data', (answer: unknown) => answers.push(answer))
        stream.on('error', reject)
        stream.on('end', () => resolve(answers))
      }
      if (!method.requestStream) {
        listen(client.makeServerStreamRequest(method.path, encode, decode, message, metadata, options))
        return
      }
      const stream = client.makeBidiStreamRequest(method.path, encode, decode, metadata, options)
      listen(stream)
      stream.end(message)
    })
  }

  /** Records the latest revision, and the token after a login. */
  #learn(method: MethodDefinition, request: unknown, answer: unknown): void {
    const { header, token } = answer as { header?: { revision: number }; token?: string }
    this.#revision = Math.max(this.#revision, header?.revision ?? 0)
    this.#bugs.learn(method, request, answer)
    if (method === AuthService.methods.authenticate) {
      this.#tokens.set((request as { name: string }).name, token ?? '')
    }
  }

  async #watch(stream: number, message: unknown, user: string): Promise<void> {
    let record = this.#watches.get(stream)
    if (record === undefined) {
      record = new WatchRecord(this.#client, this.#tokens.get(user))
      this.#watches.set(stream, record)
    }
    await record.send(message, this.#revision)
  }

  /** Replaces `RelativeRevision` and `GeneratedId` with this server's values. */
  #resolve(value: unknown): unknown {
    if (value instanceof RelativeRevision) return Math.max(0, this.#revision - value.revisions)
    if (value instanceof GeneratedId) return this.#chosen[value.nth] ?? minGeneratedId - 1n
    if (Array.isArray(value)) return value.map((item) => this.#resolve(item))
    if (typeof value !== 'object' || value === null || Buffer.isBuffer(value)) return value
    return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, this.#resolve(field)]))
  }

  #plain(value: unknown): unknown {
    if (typeof value === 'bigint') return this.#nameOf(value)
    if (Buffer.isBuffer(value)) return value.toString('latin1')
    if (typeof value === 'string')
      return value.replace(ownersKey, (_, id: string) => `/${this.#nameOf(BigInt(`0x${id}`))}`)
    if (Array.isArray(value)) return value.map((item) => this.#plain(item))
    if (typeof value !== 'object' || value === null) return value
    return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, this.#plain(field)]))
  }

  #nameOf(id: bigint): string {
    if (id < minGeneratedId) return String(id)
    let nth = this.#chosen.indexOf(id)
    if (nth < 0) nth = this.#chosen.push(id) - 1
    return `chosen#${nth}`
  }
}
