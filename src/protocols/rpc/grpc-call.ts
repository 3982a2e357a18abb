/** Adapts grpc-js calls to the services' call interfaces. */
import type { Http2Session } from 'node:http2'
import {
  Metadata,
  type ServerDuplexStream,
  type ServerErrorResponse,
  type ServerUnaryCall,
  type ServerWritableStream,
  type sendUnaryData,
} from '@grpc/grpc-js'
import { throwToProcess } from '../../base/assert.ts'
import { formatRemoteAddress } from '../../platform/io/underlying-connection.ts'
import { getVerifiedCommonName } from '../../platform/tls/accept.ts'
import {
  type BidiStream,
  type CallContext,
  type Failure,
  type Log,
  type RequestListener,
  type ResponseStream,
  type Timers,
  toFailure,
  type UnaryCall,
} from '../api/calls/service.ts'
import { getHttp2Session } from './grpc-js-hooks.ts'

export interface CallPorts {
  readonly timers: Timers
  readonly log: Log
}

export class GrpcUnaryCall implements UnaryCall<unknown> {
  readonly #call: ServerUnaryCall<unknown, unknown>
  readonly #callback: sendUnaryData<unknown>
  readonly #ports: CallPorts
  readonly deadlineMs: number | undefined
  readonly connection: Http2Session | undefined
  readonly peer: string | undefined
  readonly commonName: string | undefined
  span: CallContext['span'] = undefined
  readonly #responseMetadata = new ResponseMetadata()
  #responded = false

  constructor(call: ServerUnaryCall<unknown, unknown>, callback: sendUnaryData<unknown>, ports: CallPorts) {
    this.#call = call
    this.#callback = callback
    this.#ports = ports
    this.connection = getHttp2Session(call)
    const origin = originOf(this.connection)
    this.peer = origin.peer
    this.commonName = origin.commonName
    this.deadlineMs = monotonicDeadline(call.getDeadline(), ports.timers)
  }

  get canceled(): boolean {
    return this.#call.cancelled
  }

  metadata(name: string): string | undefined {
    return firstValue(this.#call.metadata, name)
  }

  metadataBytes(name: string): Buffer | undefined {
    return firstBytes(this.#call.metadata, name)
  }

  setResponseMetadata(place: 'initial' | 'trailing', name: string, value: string | Buffer): void {
    this.#responseMetadata.add(place, name, value)
  }

  onCancel(listener: () => void): void {
    if (this.#call.cancelled) {
      listener()
      return
    }
    // grpc-js also emits `cancelled` after a response.
    this.#call.once('cancelled', () => {
      if (!this.#responded) listener()
    })
  }

  reply(response: unknown): void {
    if (this.#responded) return
    this.#responded = true
    this.#responseMetadata.sendInitial(this.#call)
    this.#callback(null, response, this.#responseMetadata.trailing)
  }

  fail(error: unknown): void {
    if (this.#responded) return
    const failure = toFailure(error, this.#ports.log, this.span)
    this.#responded = true
    this.#responseMetadata.sendInitial(this.#call)
    this.#callback(errorResponse(failure, this.#responseMetadata.trailing))
  }
}

type AnyStream = ServerWritableStream<unknown, unknown> | ServerDuplexStream<unknown, unknown>

export class GrpcResponseStream<S extends AnyStream = AnyStream> implements ResponseStream<unknown> {
  protected readonly stream: S
  readonly #ports: CallPorts
  readonly deadlineMs: number | undefined
  readonly connection: Http2Session | undefined
  readonly peer: string | undefined
  readonly commonName: string | undefined
  span: CallContext['span'] = undefined
  readonly #endListeners: (() => void)[] = []
  readonly #responseMetadata = new ResponseMetadata()
  #ended = false

  constructor(stream: S, ports: CallPorts) {
    this.stream = stream
    this.#ports = ports
    this.connection = getHttp2Session(stream)
    const origin = originOf(this.connection)
    this.peer = origin.peer
    this.commonName = origin.commonName
    this.deadlineMs = monotonicDeadline(stream.getDeadline(), ports.timers)
    if (stream.cancelled) this.#ended = true
    else stream.once('cancelled', () => this.#onEnded())
  }

  get canceled(): boolean {
    return this.stream.cancelled
  }

  get ended(): boolean {
    return this.#ended
  }

  metadata(name: string): string | undefined {
    return firstValue(this.stream.metadata, name)
  }

  metadataBytes(name: string): Buffer | undefined {
    return firstBytes(this.stream.metadata, name)
  }

  setResponseMetadata(place: 'initial' | 'trailing', name: string, value: string | Buffer): void {
    this.#responseMetadata.add(place, name, value)
  }

  write(response: unknown): boolean {
    if (this.#ended) return true
    this.#responseMetadata.sendInitial(this.stream)
    return this.stream.write(response)
  }

  onDrain(listener: () => void): void {
    this.stream.on('drain', () => {
      if (!this.#ended) listener()
    })
  }

  end(error?: unknown): void {
    if (this.#ended) return
    this.#responseMetadata.sendInitial(this.stream)
    if (error === undefined) this.stream.end(this.#responseMetadata.trailing)
    // This is how grpc-js ends a stream with a status. Earlier writes are sent first.
    else
      this.stream.emit(
        'error',
        errorResponse(toFailure(error, this.#ports.log, this.span), this.#responseMetadata.trailing),
      )
    this.#onEnded()
  }

  onEnd(listener: () => void): void {
    if (this.#ended) listener()
    else this.#endListeners.push(listener)
  }

  #onEnded(): void {
    if (this.#ended) return
    this.#ended = true
    for (const listener of this.#endListeners.splice(0)) listener()
  }
}

export class GrpcBidiStream
  extends GrpcResponseStream<ServerDuplexStream<unknown, unknown>>
  implements BidiStream<unknown, unknown>
{
  listen(listener: RequestListener<unknown>): void {
    this.stream.on('data', (message: unknown) => {
      if (!this.ended) runHandler(this, () => listener.onMessage(message))
    })
    this.stream.on('end', () => {
      if (!this.ended) runHandler(this, () => listener.onHalfClose())
    })
  }

  pause(): void {
    this.stream.pause()
  }

  resume(): void {
    this.stream.resume()
  }
}

/**
 * Runs a handler, and fails its call if it throws. A broken invariant must stop the process, but grpc-js would catch
 * the exception, so it is rethrown asynchronously.
 */
export function runHandler(
  call: { fail(error: unknown): void } | { end(error: unknown): void },
  handler: () => void,
): void {
  try {
    handler()
  } catch (error) {
    try {
      if ('fail' in call) call.fail(error)
      else call.end(error)
    } catch (broken) {
      throwToProcess(broken)
    }
  }
}

/** The initial and trailing metadata set by a handler. */
class ResponseMetadata {
  #initial: Metadata | undefined
  trailing: Metadata | undefined

  add(place: 'initial' | 'trailing', name: string, value: string | Buffer): void {
    if (place === 'initial') {
      this.#initial ??= new Metadata()
      this.#initial.add(name, value)
    } else {
      this.trailing ??= new Metadata()
      this.trailing.add(name, value)
    }
  }

  sendInitial(call: { sendMetadata(metadata: Metadata): void }): void {
    if (this.#initial !== undefined) call.sendMetadata(this.#initial)
    this.#initial = undefined
  }
}

function errorResponse(
  { code, message }: Failure,
  trailing: Metadata | undefined,
): ServerErrorResponse & { readonly code: number } {
  return { name: 'Failure', message, code, details: message, ...(trailing === undefined ? {} : { metadata: trailing }) }
}

type Origin = Pick<CallContext, 'peer' | 'commonName'>

const origins = new WeakMap<Http2Session, Origin>()

/** Reads a connection's address and certificate once. A closed socket has neither, and a write can outlive its socket. */
function originOf(session: Http2Session | undefined): Origin {
  if (session === undefined || session.destroyed) return { peer: undefined, commonName: undefined }
  let origin = origins.get(session)
  if (origin === undefined) {
    origin = { peer: formatRemoteAddress(session.socket), commonName: getVerifiedCommonName(session.socket) }
    origins.set(session, origin)
  }
  return origin
}

function firstBytes(metadata: Metadata, name: string): Buffer | undefined {
  const [value] = metadata.get(name)
  return Buffer.isBuffer(value) ? value : undefined
}

function firstValue(metadata: Metadata, name: string): string | undefined {
  const [value] = metadata.get(name)
  return typeof value === 'string' ? value : undefined
}

/** grpc-js deadlines use the wall clock, and Infinity means no deadline. */
function monotonicDeadline(deadline: Date | number, timers: Timers): number | undefined {
  const atMs = Number(deadline)
  return Number.isFinite(atMs) ? timers.nowMs() + (atMs - Date.now()) : undefined
}
