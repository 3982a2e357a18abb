/**
 * One simulated call between a client and a member, replacing gRPC. Messages are encoded, delayed and delivered in
 * order.
 */

import type { MethodDefinition } from '../../../../src/generated/runtime/service.ts'
import {
  type BidiStream,
  type ChunkedResponse,
  encodeNextChunk,
  type RequestListener,
  runOrFail,
  toFailure,
  type UnaryCall,
} from '../../../../src/protocols/api/calls/service.ts'
import { checkAdmission } from '../checks/queues.ts'
import { isBug, type MemberProcess } from '../member-process.ts'
import { Inbox } from '../platform/scheduler.ts'
import type { World } from '../world.ts'

export interface Caller {
  readonly method: MethodDefinition
  /** Without a token, the caller presents root's certificate. */
  readonly token: string | undefined
  readonly timeoutMs: number
  /** If true, a member without a leader rejects the call, and closes it if it is a stream. */
  readonly requireLeader?: boolean
  readonly isGoClient?: boolean
  readonly onMessage: (response: unknown) => void
  /** `error` is undefined on success. */
  readonly onEnd: (error: string | undefined) => void
}

const goClientMetadata: Record<string, string> = { 'user-agent': 'grpc-go/1.75.0', 'client-api-version': '3.7' }

export class SimulatedCall implements UnaryCall<unknown>, BidiStream<unknown, unknown> {
  readonly deadlineMs: number
  readonly commonName: string | undefined
  /** Shared by all calls to a member. */
  readonly connection: object
  canceled = false
  ended = false
  readonly #world: World
  readonly #server: MemberProcess
  readonly #caller: Caller
  readonly #toServer: Inbox
  readonly #toClient: Inbox
  readonly #onEnd: (() => void)[] = []
  readonly #unread: unknown[] = []
  #paused = false
  #onDrain: (() => void) | undefined
  #listener: RequestListener<unknown> | undefined

  constructor(world: World, server: MemberProcess, caller: Caller) {
    this.#world = world
    this.#server = server
    this.connection = server
    this.#caller = caller
    this.#toServer = new Inbox(server)
    this.#toClient = new Inbox(world.outside)
    this.deadlineMs = server.monotonicMs() + caller.timeoutMs
    this.commonName = caller.token === undefined ? 'root' : undefined
  }

  // --- client side ---

  begin(request: unknown): void {
    this.#server.connections.add(this.#hangUp)
    this.#post(request, (decoded) => this.#handle(decoded))
  }

  /** Sends another message on the stream. */
  request(request: unknown): void {
    this.#post(request, (decoded) => this.#receive(decoded))
  }

  cancel(): void {
    this.#toServer.post(this.#delayMs(), () => {
      this.canceled = !this.ended
      this.#finish('canceled')
    })
  }

  // --- member side ---

  metadata(name: string): string | undefined {
    if (name === 'hasleader') return this.#caller.requireLeader ? 'true' : undefined
    if (name === 'token') return this.#caller.token
    return this.#caller.isGoClient ? goClientMetadata[name] : undefined
  }

  // Simulated clients use no other metadata.
  readonly metadataBytes = (): undefined => undefined
  readonly setResponseMetadata = (): void => undefined

  pause(): void {
    this.#paused = true
  }

  resume(): void {
    this.#paused = false
    runOrFail(this, () => this.#receive())
  }

  listen(listener: RequestListener<unknown>): void {
    this.#listener = listener
  }

  reply(response: unknown): void {
    this.#send(this.#encode(response))
    this.end()
  }

  replyInChunks(answer: ChunkedResponse<unknown>): void {
    this.onEnd(() => answer.close())
    this.#takeParts(answer).catch((error: unknown) => this.fail(error))
  }

  write(response: unknown): boolean {
    return this.writeEncoded([this.#encode(response)])
  }

  writeEncoded(parts: readonly Buffer[]): boolean {
    this.#send(Buffer.concat(parts))
    return this.#drawRoom()
  }

  writeInParts(bytes: number): (part: Buffer) => boolean {
    const parts: Buffer[] = []
    let left = bytes
    this.#world.runLog.count('events in parts')
    return (part) => {
      parts.push(part)
      left -= part.length
      return left > 0 ? this.#drawRoom() : this.writeEncoded(parts)
    }
  }

  /** Sometimes simulates a client that reads slowly. */
  #drawRoom(): boolean {
    const { entropy } = this.#server
    if (!entropy.chance(0.05)) return true
    this.#server.after(entropy.below(800), () => this.ended || this.#onDrain?.())
    return false
  }

  fail(error: unknown): void {
    this.end(error)
  }

  end(error?: unknown): void {
    if (isBug(error)) throw error
    if (this.ended) return
    const log = {
      info: () => undefined,
      warn: () => undefined,
      error: () => this.#server.onUnplanned(error, this.#caller.method.name),
    }
    this.#finish(error === undefined ? undefined : toFailure(error, log).message)
  }

  onDrain(listener: () => void): void {
    this.#onDrain = listener
  }

  onEnd(listener: () => void): void {
    if (this.ended) listener()
    else this.#onEnd.push(listener)
  }

  onCancel(listener: () => void): void {
    this.onEnd(() => this.canceled && listener())
  }

  #post(request: unknown, deliver: (decoded: unknown) => void): void {
    const codec = this.#caller.method.request
    this.#toServer.post(this.#delayMs(), () => runOrFail(this, () => deliver(codec.decode(codec.encode(request)))))
  }

  #handle(request: unknown): void {
    const hosted = this.#server.methods?.get(this.#caller.method.path)
    if (hosted === undefined) this.#finish('connection refused')
    else if (hosted.kind !== 'bidi')
      checkAdmission(this.#world, this.#server.host?.running, () => hosted.handle(request, this))
    else {
      hosted.handle(this)
      this.#receive(request)
    }
  }

  #receive(...requests: unknown[]): void {
    this.#unread.push(...requests)
    while (this.#unread.length > 0 && !this.#paused && !this.ended) this.#listener?.onMessage(this.#unread.shift())
  }

  async #takeParts(answer: ChunkedResponse<unknown>): Promise<void> {
    const { runLog } = this.#world
    const { entropy } = this.#server
    const parts: Buffer[] = []
    while (!this.ended) {
      await answer.prepare()
      const part = encodeNextChunk(answer, this.#caller.method.response)
      if (part === undefined) break
      parts.push(part)
      await this.#server.sleep(entropy.below(entropy.chance(0.1) ? 800 : 5))
    }
    if (this.ended) return
    const bytes = Buffer.concat(parts)
    runLog.count('answers in parts')
    if (bytes.length !== answer.bytes)
      runLog.fail('an answer is as long as announced', `its parts have ${bytes.length} of ${answer.bytes} bytes`)
    this.#send(bytes)
    this.end()
  }

  #encode(response: unknown): Buffer {
    return this.#caller.method.response.encode(response)
  }

  #send(bytes: Buffer): void {
    if (this.ended) return
    const { method, onMessage } = this.#caller
    this.#world.runLog.onResponse(bytes)
    this.#toClient.post(this.#delayMs(), () => onMessage(method.response.decode(bytes)))
  }

  #finish(error: string | undefined): void {
    if (this.ended) return
    this.ended = true
    this.#server.connections.delete(this.#hangUp)
    this.#toClient.post(this.#delayMs(), () => this.#caller.onEnd(error))
    for (const listener of this.#onEnd) listener()
  }

  readonly #hangUp = (): void => this.#toClient.post(this.#delayMs(), () => this.#caller.onEnd('connection reset'))

  #delayMs(): number {
    return 0.1 + this.#server.entropy.fraction()
  }
}
