/**
 * Adapts JSON gateway requests to the services' call interfaces. A unary call has one JSON object in each direction,
 * and a stream has a sequence of them.
 */

import { formatRemoteAddress } from '../../platform/io/underlying-connection.ts'
import { Code } from '../../rules/errors.ts'
import { parseTimeout } from '../api/calls/grpc-timeout.ts'
import type { Identity } from '../api/calls/member-port.ts'
import {
  type BidiStream,
  type CallContext,
  type ChunkedResponse,
  type Failure,
  type Log,
  type RequestListener,
  type Timers,
  toFailure,
  type UnaryCall,
} from '../api/calls/service.ts'
import type { GatewayTransport } from './gateway-transport.ts'
import { plainHeaders } from './http-call-context.ts'
import type { JsonText } from './json-text.ts'
import { paceResponse } from './paced-response.ts'
import { UnreadMessages } from './unread-messages.ts'

export interface GatewayCallOptions {
  /** The user of a console session. The call fails once that user has a new password, which a JWT would outlive. */
  readonly identity: Identity | undefined
  readonly timers: Timers
  readonly log: Log
  /** Serializes a response. Stream messages are wrapped in a `result` object. */
  readonly toText: (response: unknown, shape: 'alone' | 'result') => JsonText
  /** Serializes a chunked unary response. */
  readonly toChunkedText: (chunked: ChunkedResponse<unknown>) => JsonText
  /** Called with the status code when the call completes. */
  readonly onEnd: (code: Code, span: CallContext['span']) => void
}

/** The HTTP status for each gRPC code, indexed by code. */
const httpStatusOf: readonly number[] = [
  200, 499, 500, 400, 504, 404, 409, 403, 429, 400, 409, 400, 501, 500, 503, 500, 401,
]

/** The base class of unary and streaming calls. */
class GatewayCall {
  readonly deadlineMs: number | undefined
  /** A certificate name does not identify the user here, because the certificate may belong to a shared proxy. */
  readonly commonName = undefined
  span: CallContext['span'] = undefined
  protected readonly transport: GatewayTransport
  protected readonly options: GatewayCallOptions
  #deadline: { cancel(): void } | undefined
  #finished = false
  #canceled = false

  constructor(transport: GatewayTransport, options: GatewayCallOptions) {
    this.transport = transport
    this.options = options
    const timeout = parseTimeout(transport.header('grpc-timeout') ?? '')
    if ('ms' in timeout) {
      this.deadlineMs = options.timers.nowMs() + timeout.ms
      this.#deadline = options.timers.after(timeout.ms, () => {
        this.#canceled = true
        this.onDeadline()
      })
    } else this.deadlineMs = undefined
    transport.onDisconnect(() => {
      if (this.#finished) return
      this.#canceled = true
      this.finish(Code.Canceled)
      this.onDisconnect()
    })
  }

  get identity(): Identity | undefined {
    return this.options.identity
  }

  get connection(): object {
    return this.transport.connection
  }

  get peer(): string | undefined {
    return formatRemoteAddress(this.transport.connection)
  }

  get canceled(): boolean {
    return this.#canceled
  }

  /** True if the deadline has passed, even if the timer has not fired yet. */
  get expired(): boolean {
    return this.deadlineMs !== undefined && this.options.timers.nowMs() >= this.deadlineMs
  }

  /** True once the call has completed or been cancelled. */
  protected get isFinished(): boolean {
    return this.#finished
  }

  metadata(name: string): string | undefined {
    return (
      this.transport.header(`grpc-metadata-${name}`) ??
      (name === 'authorization' || plainHeaders.has(name) ? this.transport.header(name) : undefined)
    )
  }

  metadataBytes(name: string): Buffer | undefined {
    const value = this.transport.header(`grpc-metadata-${name}`)
    return value === undefined ? undefined : Buffer.from(value, 'base64')
  }

  setResponseMetadata(place: 'initial' | 'trailing', name: string, value: string | Buffer): void {
    if (place === 'trailing') return
    this.transport.setHeader(`grpc-metadata-${name}`, typeof value === 'string' ? value : value.toString('base64'))
  }

  protected finish(code: Code): void {
    this.#finished = true
    this.#deadline?.cancel()
    this.options.onEnd(code, this.span)
  }

  protected onDeadline(): void {}

  /** Called when the client disconnects. */
  protected onDisconnect(): void {}
}

export class GatewayUnaryCall extends GatewayCall implements UnaryCall<unknown> {
  readonly #cancelListeners: (() => void)[] = []

  onCancel(listener: () => void): void {
    if (this.canceled) listener()
    else this.#cancelListeners.push(listener)
  }

  get isBehind(): boolean {
    return this.transport.backlog?.isBehind ?? false
  }

  whenDrained(next: () => void): void {
    this.transport.backlog?.whenDrained(next)
  }

  reply(response: unknown): void {
    if (this.isFinished) return
    const body = this.options.toText(response, 'alone')
    this.finish(Code.OK)
    this.transport.respond(200, body)
  }

  replyInChunks(chunked: ChunkedResponse<unknown>): void {
    if (this.isFinished) {
      chunked.close()
      return
    }
    this.finish(Code.OK)
    const paced = paceResponse(chunked, this.options.timers, (error) => this.transport.abort(error))
    this.transport.onDisconnect(() => paced.close())
    this.transport.respond(200, this.options.toChunkedText(paced))
  }

  fail(error: unknown): void {
    if (this.isFinished) return
    const failure = toFailure(error, this.options.log, this.span)
    this.finish(failure.code)
    sendFailure(this.transport, failure)
  }

  protected override onDeadline(): void {
    this.fail(deadlineExceeded)
    this.onDisconnect()
  }

  protected override onDisconnect(): void {
    for (const listener of this.#cancelListeners.splice(0)) listener()
  }
}

export class GatewayStream extends GatewayCall implements BidiStream<unknown, unknown> {
  readonly unread = new UnreadMessages(this.transport)
  readonly #endListeners: (() => void)[] = []
  #listener: RequestListener<unknown> | undefined

  get ended(): boolean {
    return this.isFinished
  }

  write(response: unknown): boolean {
    if (this.isFinished) return true
    return this.transport.write(this.options.toText(response, 'result'))
  }

  onDrain(listener: () => void): void {
    this.transport.onDrain(() => {
      if (!this.isFinished) listener()
    })
  }

  end(error?: unknown): void {
    if (this.isFinished) return
    const failure = error === undefined ? undefined : toFailure(error, this.options.log, this.span)
    this.finish(failure?.code ?? Code.OK)
    if (failure === undefined) this.transport.end(200, undefined)
    else {
      const { code, message } = failure
      this.transport.end(httpStatus(code), JSON.stringify({ error: { code, message } }))
    }
    this.#notifyEnd()
  }

  onEnd(listener: () => void): void {
    if (this.isFinished) listener()
    else this.#endListeners.push(listener)
  }

  listen(listener: RequestListener<unknown>): void {
    this.#listener = listener
  }

  /** Delivers a client message. Called by the code that reads the request body. */
  deliver(message: unknown): void {
    if (!this.isFinished) this.#listener?.onMessage(message)
  }

  deliverHalfClose(): void {
    if (!this.isFinished) this.#listener?.onHalfClose()
  }

  pause(): void {
    this.unread.pause()
  }

  resume(): void {
    this.unread.resume()
  }

  protected override onDeadline(): void {
    this.end(deadlineExceeded)
  }

  protected override onDisconnect(): void {
    this.#notifyEnd()
  }

  #notifyEnd(): void {
    for (const listener of this.#endListeners.splice(0)) listener()
  }
}

export const deadlineExceeded: Failure = { code: Code.DeadlineExceeded, message: 'context deadline exceeded' }

/** Sends `{"code":…,"message":…}` with the HTTP status for the code. */
export function sendFailure(transport: GatewayTransport, { code, message }: Failure): void {
  transport.respond(httpStatus(code), JSON.stringify({ code, message }))
}

export function httpStatus(code: Code): number {
  return httpStatusOf[code] ?? 500
}
