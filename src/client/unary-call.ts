/**
 * Sends one unary call on a gRPC channel.
 *
 * `grpc.Client.makeUnaryRequest` also builds an interceptor chain, an event emitter and a stack trace for every call.
 * This client uses none of them, so it creates the call on the channel directly.
 */
import * as grpc from '@grpc/grpc-js'
import { errorMessage } from '../base/error-message.ts'
import type { MethodDefinition, RequestInitOf, ResponseOf } from '../generated/runtime/service.ts'
import { Code } from '../rules/errors.ts'
import { callError, interruptionPrefix, isOutOfStreamIds, RpcError } from './errors.ts'
import type { InFlight, Link } from './link.ts'
import { toWallClockMs } from './metadata.ts'
import type { Recovery } from './retry.ts'

export interface UnaryOptions extends Pick<InFlight, 'recovery' | 'patientUntilMs'> {
  readonly metadata: grpc.Metadata
  /** On the `performance.now` clock, or infinite. */
  readonly deadlineMs: number
  readonly signal: AbortSignal | undefined
}

/** @throws RequestError or RpcError, with `Canceled` if the signal aborts */
export function sendUnary<M extends MethodDefinition>(
  link: Link,
  method: M,
  request: RequestInitOf<M>,
  options: UnaryOptions,
): Promise<ResponseOf<M>> {
  return new Promise((resolve, reject) => {
    const message = convert('Request message serialization failure', () => method.request.encode(request))
    new UnaryCall(link, method, message, options, resolve, reject).send()
  })
}

/** One object is the call's gRPC listener, its abort listener and its entry in the link, to save allocations. */
class UnaryCall<M extends MethodDefinition> implements InFlight {
  readonly recovery: Recovery
  readonly patientUntilMs: number
  readonly #link: Link
  readonly #method: M
  readonly #message: Buffer
  readonly #options: UnaryOptions
  readonly #channel: grpc.Client
  readonly #call: ReturnType<grpc.ChannelInterface['createCall']>
  readonly #resolve: (response: ResponseOf<M>) => void
  readonly #reject: (error: unknown) => void
  #response: Buffer | undefined

  constructor(
    link: Link,
    method: M,
    message: Buffer,
    options: UnaryOptions,
    resolve: (response: ResponseOf<M>) => void,
    reject: (error: unknown) => void,
  ) {
    this.recovery = options.recovery
    this.patientUntilMs = options.patientUntilMs
    this.#link = link
    this.#method = method
    this.#message = message
    this.#options = options
    this.#channel = link.grpc
    this.#resolve = resolve
    this.#reject = reject
    this.#call = link.grpc.getChannel().createCall(method.path, toWallClockMs(options.deadlineMs), null, null, null)
  }

  send(): void {
    this.#link.calls.add(this)
    this.#call.start(this.#options.metadata, this)
    this.#options.signal?.addEventListener('abort', this, { once: true })
    this.#call.startRead()
    this.#call.sendMessageWithContext({}, this.#message)
    this.#call.halfClose()
  }

  interrupt(why: string): void {
    this.#call.cancelWithStatus(grpc.status.UNAVAILABLE, interruptionPrefix + why)
  }

  handleEvent(): void {
    this.#call.cancelWithStatus(grpc.status.CANCELLED, 'Cancelled on client')
  }

  onReceiveMetadata(): void {}

  onReceiveMessage(bytes: Buffer): void {
    this.#response = bytes
  }

  onReceiveStatus(status: grpc.StatusObject): void {
    this.#link.calls.delete(this)
    const { signal } = this.#options
    signal?.removeEventListener('abort', this)
    const isUnsent = status.code !== grpc.status.OK && isOutOfStreamIds(status.details)
    if (isUnsent && this.#link.renew(this.#channel) && signal?.aborted !== true) {
      new UnaryCall(this.#link, this.#method, this.#message, this.#options, this.#resolve, this.#reject).send()
      return
    }
    try {
      this.#resolve(decodeResponse(this.#method, status, this.#response))
    } catch (error) {
      this.#reject(error)
    }
  }
}

function decodeResponse<M extends MethodDefinition>(
  method: M,
  status: grpc.StatusObject,
  response: Buffer | undefined,
): ResponseOf<M> {
  const { code, details } = status
  if (code !== grpc.status.OK) {
    throw callError(Object.assign(new Error(`${code} ${grpc.status[code]}: ${details}`), status))
  }
  if (response === undefined) throw new RpcError(Code.Unimplemented, 'No message received')
  return convert('Response message parsing error', () => method.response.decode(response) as ResponseOf<M>)
}

/** Reports a codec failure with the same status and text as grpc-js. */
function convert<T>(failure: string, codec: () => T): T {
  try {
    return codec()
  } catch (cause) {
    throw new RpcError(Code.Internal, `${failure}: ${errorMessage(cause)}`, { cause })
  }
}
