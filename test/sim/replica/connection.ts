/** A simulated gRPC connection from a replica's member to one process of the remote cluster. */

import { callError, RpcError } from '../../../src/client/errors.ts'
import type { MethodDefinition, RequestInitOf, ResponseOf } from '../../../src/generated/runtime/service.ts'
import type { CallOptions, Connection, Stream } from '../../../src/operations/follower/connection.ts'
import { NotSent } from '../../../src/operations/follower/errors.ts'
import { Code, RequestError } from '../../../src/rules/errors.ts'
import type { BackupState } from '../../../src/state/etcd-database/open-snapshot.ts'
import { SimulatedCall } from '../cluster/clients/simulated-call.ts'
import type { MemberProcess } from '../cluster/member-process.ts'
import { Inbox, type Process } from '../cluster/platform/scheduler.ts'
import type { World } from '../cluster/world.ts'
import type { CallFaultName } from './plan.ts'

export interface CallFault {
  readonly name: CallFaultName
  readonly forMs: number
}

export interface ConnectionOptions {
  readonly world: World
  readonly owner: Process
  readonly server: MemberProcess
  /** Called for each request, including those on streams. Returns the fault that it suffers. */
  readonly onRequest: (method: MethodDefinition, request: unknown) => CallFault | undefined
  readonly readSnapshot: () => Promise<BackupState>
  /** The connection's bandwidth for responses. */
  readonly bytesPerMs: () => number
}

const streamTimeoutMs = 3_600_000
/** The transport's ping interval plus its ping timeout, after which it closes a silent connection. */
const keepAliveMs = 16_000

export class SimulatedConnection implements Connection {
  isReady = true
  /** Set once the connection is monitored: true if the replica knows another member to move to. */
  hasAlternative: (() => boolean) | undefined
  readonly readSnapshot: () => Promise<BackupState>
  readonly #options: ConnectionOptions
  readonly #serverInbox: Inbox
  readonly #ownerInbox: Inbox
  /** The functions that fail the open calls and streams. */
  readonly #calls = new Set<(error: Error) => void>()
  readonly #streams = new Set<(error: Error) => void>()
  /** The bytes of all responses so far, and the time at which the last of them has arrived. */
  #sentBytes = 0
  #busyUntilMs = 0
  #bytesPerMs = 0
  /** Responses that wait for bandwidth. */
  readonly #queued: (() => void)[] = []

  constructor(options: ConnectionOptions) {
    this.#options = options
    this.readSnapshot = options.readSnapshot
    this.#serverInbox = new Inbox(options.server)
    this.#ownerInbox = new Inbox(options.owner)
    options.server.connections.add(() => this.#toOwner(() => this.#reset()))
  }

  get bytesReceived(): number {
    const pendingMs = this.#busyUntilMs - this.#options.world.nowMs
    return this.#sentBytes - (pendingMs > 0 ? pendingMs * this.#bytesPerMs : 0)
  }

  async call<M extends MethodDefinition>(
    method: M,
    request: RequestInitOf<M>,
    { timeoutMs }: CallOptions,
  ): Promise<ResponseOf<M>> {
    const { world, owner, server, onRequest } = this.#options
    this.#requireReady()
    if (server.methods?.has(method.path) === false) throw new RpcError(Code.Unimplemented, 'unknown service')
    const fault = onRequest(method, request)
    return new Promise((resolve, reject) => {
      const finish = (settle: () => void): void => {
        timer.cancel()
        this.#calls.delete(fail)
        settle()
      }
      const fail = (error: Error): void => finish(() => reject(error))
      const timer = owner.after(timeoutMs, () => fail(new RequestError('DeadlineExceeded')))
      this.#calls.add(fail)
      const onResponse = (response: ResponseOf<M>): void => {
        const deliver = (): void => finish(() => resolve(response))
        if (fault?.name === 'slow-response') owner.after(fault.forMs, deliver)
        else if (fault?.name === 'lose-response') this.#reset()
        else deliver()
      }
      // As in gRPC, the server's deadline starts when the request arrives.
      const send = (): void => this.#toServer(() => this.#newCall(method, timeoutMs, onResponse, fail).begin(request))
      if (fault?.name === 'lose-request') owner.after(keepAliveMs, () => this.#reset())
      if (fault?.name === 'delay-request') owner.soon(() => this.#reset())
      if (fault?.name === 'delay-request' || fault?.name === 'slow-request') world.outside.after(fault.forMs, send)
      else if (fault?.name !== 'lose-request') send()
    })
  }

  /** A stream neither loses nor reorders messages, so every fault of a request breaks the connection. */
  async openStream<M extends MethodDefinition>(method: M): Promise<Stream<M>> {
    const { owner, onRequest } = this.#options
    this.#requireReady()
    const responses: ResponseOf<M>[] = []
    let failure: Error | undefined
    let wakeReader: (() => void) | undefined
    let call: SimulatedCall | undefined
    const onResponse = (response: ResponseOf<M>): void => {
      if (failure === undefined) responses.push(response)
      wakeReader?.()
    }
    const fail = (error: Error): void => {
      if (this.#streams.delete(fail)) this.#toServer(() => call?.cancel())
      failure ??= error
      wakeReader?.()
    }
    const deliver = (request: RequestInitOf<M>): void => {
      const isFirst = call === undefined
      call ??= this.#newCall(method, streamTimeoutMs, onResponse, fail)
      if (isFirst) call.begin(request)
      else call.request(request)
    }
    this.#streams.add(fail)
    return {
      write: (request) => {
        if (failure !== undefined) return
        const fault = onRequest(method, request)
        if (fault?.name !== 'lose-request') this.#toServer(() => deliver(request))
        if (fault !== undefined) owner.soon(() => this.#reset())
      },
      async read() {
        for (;;) {
          const response = responses.shift()
          if (response !== undefined) return response
          if (failure !== undefined) throw failure
          await new Promise<void>((resolve) => {
            wakeReader = resolve
          })
        }
      },
      [Symbol.dispose]: () => fail(toCallError('the stream was closed')),
    }
  }

  /** The simulation has no health probes. `Sites.stall` resets the connection when they would. */
  monitor(alternatives: () => readonly string[]): void {
    this.hasAlternative = () => alternatives().length > 0
  }

  close(): void {
    this.isReady = false
    for (const fail of this.#streams) fail(toCallError('the stream was closed'))
  }

  #newCall<M extends MethodDefinition>(
    method: M,
    timeoutMs: number,
    onResponse: (response: ResponseOf<M>) => void,
    fail: (error: Error) => void,
  ): SimulatedCall {
    return new SimulatedCall(this.#options.world, this.#options.server, {
      method,
      timeoutMs,
      token: undefined,
      requireLeader: true,
      onMessage: (response) => {
        const bytes = method.response.encode(response as never).length
        this.#toOwner(() => this.#receive(bytes, () => onResponse(response as ResponseOf<M>)))
      },
      onEnd: (message) => {
        if (message !== undefined || method.responseStream)
          this.#toOwner(() => this.#receive(0, () => fail(toCallError(message ?? 'the stream was closed'))))
      },
    })
  }

  /** Delivers a response once it and all earlier ones have passed the link. */
  #receive(bytes: number, deliver: () => void): void {
    const { world, owner, bytesPerMs } = this.#options
    const rate = bytesPerMs()
    this.#sentBytes += bytes
    if (this.#queued.length === 0 && !Number.isFinite(rate)) {
      deliver()
      return
    }
    if (Number.isFinite(rate)) this.#bytesPerMs = rate
    this.#busyUntilMs = Math.max(this.#busyUntilMs, world.nowMs) + bytes / rate
    this.#queued.push(deliver)
    owner.after(this.#busyUntilMs - world.nowMs, () => this.#queued.shift()?.())
  }

  /** Breaks the connection from outside its owner. */
  break(): void {
    this.isReady = false
    this.#options.owner.soon(() => this.#reset())
  }

  #reset(): void {
    this.isReady = false
    for (const fail of [...this.#calls, ...this.#streams]) fail(toCallError('connection reset'))
  }

  #requireReady(): void {
    if (!this.isReady) throw new NotSent('the connection was lost')
  }

  #toServer(deliver: () => void): void {
    this.#transmit(this.#options.owner, this.#options.server, this.#serverInbox, deliver)
  }

  #toOwner(deliver: () => void): void {
    this.#transmit(this.#options.server, this.#options.owner, this.#ownerInbox, deliver)
  }

  /** A cut link holds messages until it heals, even those whose sender has given up or crashed. */
  #transmit(from: Process, to: Process, inbox: Inbox, deliver: () => void): void {
    const { network } = this.#options.world
    const link = network.link(from.address, to.address)
    link.pass(() => inbox.post(network.delayMs(link), deliver))
  }
}

/** A message that is not in the error table comes from the transport. */
function toCallError(details: string): Error {
  return callError(Object.assign(new Error(details), { code: Code.Unavailable, details }))
}
