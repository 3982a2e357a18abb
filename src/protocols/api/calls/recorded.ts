/** Reports calls to a `CallRecorder`, for hosts that do not do so themselves. This costs one wrapper for each call. */
import { EventEmitter } from 'node:events'
import type { MethodDefinition } from '../../../generated/runtime/service.ts'
import type { Client, Clients } from '../../../resources/clients.ts'
import { Code } from '../../../rules/errors.ts'
import type { CallRecord, CallRecorder, ClientSocket, Protocol, StreamRecorder } from './call-record.ts'
import { DelegatingCall } from './inner-call.ts'
import {
  type BidiStream,
  type CallContext,
  type Failure,
  type HostedMethod,
  type HostedService,
  type RequestListener,
  type ResponseStream,
  runOrFail,
  statusOf,
  type Timers,
  type UnaryCall,
} from './service.ts'

export interface Recording {
  readonly recorder: CallRecorder
  readonly clients: Pick<Clients, 'identify'>
  readonly timers: Pick<Timers, 'nowMs'>
  readonly protocol: Protocol
}

const ok: Failure = { code: Code.OK, message: '' }
const canceled: Failure = { code: Code.Canceled, message: '' }

class RecordedCall<Caller extends CallContext> extends DelegatingCall<Caller> implements CallRecord {
  readonly client: Client
  readonly protocol: Protocol
  readonly path: string
  request: unknown = undefined
  requestBytes = 0

  constructor(caller: Caller, path: string, { clients, protocol }: Recording) {
    super(caller)
    this.client = clients.identify(caller)
    this.protocol = protocol
    this.path = path
  }

  override get socket(): ClientSocket | undefined {
    const { connection } = this.caller
    return connection instanceof EventEmitter && 'destroy' in connection
      ? (connection as EventEmitter & ClientSocket)
      : undefined
  }

  get span(): CallContext['span'] {
    return this.caller.span
  }

  set span(span: CallContext['span']) {
    this.caller.span = span
  }

  setResponseMetadata(...args: Parameters<CallContext['setResponseMetadata']>): void {
    this.caller.setResponseMetadata(...args)
  }

  /** The status of a call that its host has ended. */
  protected abortStatus(nowMs: number): Failure {
    const isLate = this.deadlineMs !== undefined && this.deadlineMs <= nowMs + timerSlackMs
    return isLate ? { code: Code.DeadlineExceeded, message: '' } : canceled
  }
}

/** Timers have a resolution of a millisecond, and may fire that much before a deadline. */
const timerSlackMs = 1

class RecordedUnaryCall extends RecordedCall<UnaryCall<unknown>> implements UnaryCall<unknown> {
  /** These two methods exist only if the wrapped call has them. */
  readonly whenDrained?: NonNullable<UnaryCall<unknown>['whenDrained']>
  readonly replyInChunks?: NonNullable<UnaryCall<unknown>['replyInChunks']>
  readonly #definition: MethodDefinition
  readonly #recording: Recording
  readonly #startMs: number
  #isFinished = false

  constructor(request: unknown, call: UnaryCall<unknown>, definition: MethodDefinition, recording: Recording) {
    super(call, definition.path, recording)
    this.request = request
    this.requestBytes = definition.request.size(request)
    this.#definition = definition
    this.#recording = recording
    this.#startMs = recording.timers.nowMs()
    call.onCancel(() => this.#finish(this.abortStatus(recording.timers.nowMs()), undefined, 0))
    if (call.whenDrained !== undefined) this.whenDrained = (next) => call.whenDrained?.(next)
    if (call.replyInChunks === undefined) return
    this.replyInChunks = (chunks) => {
      this.#finish(ok, chunks.summary, chunks.bytes)
      call.replyInChunks?.(chunks)
    }
  }

  get isBehind(): boolean {
    return this.caller.isBehind === true
  }

  onCancel(listener: () => void): void {
    this.caller.onCancel(listener)
  }

  reply(response: unknown): void {
    this.#finish(ok, response, this.#definition.response.size(response))
    this.caller.reply(response)
  }

  fail(error: unknown): void {
    this.#finish(statusOf(error), undefined, 0)
    this.caller.fail(error)
  }

  #finish({ code, message: statusText }: Failure, response: unknown, responseBytes: number): void {
    if (this.#isFinished) return
    this.#isFinished = true
    const { recorder, timers } = this.#recording
    recorder.onFinished(this, { code, statusText, response, responseBytes, tookMs: timers.nowMs() - this.#startMs })
  }
}

class RecordedStream<Caller extends ResponseStream<unknown>>
  extends RecordedCall<Caller>
  implements ResponseStream<unknown>
{
  readonly #definition: MethodDefinition
  readonly #recorder: StreamRecorder
  /** Set if the handler has closed the stream. */
  #status: Failure | undefined

  constructor(stream: Caller, definition: MethodDefinition, recording: Recording) {
    super(stream, definition.path, recording)
    this.#definition = definition
    this.#recorder = recording.recorder.openStream(this)
    stream.onEnd(() => {
      const { code, message } = this.#status ?? this.abortStatus(recording.timers.nowMs())
      this.#recorder.onFinished(code, message)
    })
  }

  get ended(): boolean {
    return this.caller.ended
  }

  /** Records a request. Closes the stream and returns false if the request is rejected. */
  admit(request: unknown): boolean {
    const rejection = this.#recorder.admit(request, this.#definition.request.size(request))
    if (rejection !== undefined) this.end(rejection)
    return rejection === undefined
  }

  write(response: unknown): boolean {
    if (!this.ended) this.#recorder.onResponse(response, this.#definition.response.size(response))
    return this.caller.write(response)
  }

  onDrain(listener: () => void): void {
    this.caller.onDrain(listener)
  }

  end(error?: unknown): void {
    this.#status ??= error === undefined ? ok : statusOf(error)
    this.caller.end(error)
  }

  onEnd(listener: () => void): void {
    this.caller.onEnd(listener)
  }
}

class RecordedBidiStream extends RecordedStream<BidiStream<unknown, unknown>> implements BidiStream<unknown, unknown> {
  listen(listener: RequestListener<unknown>): void {
    this.caller.listen({
      onMessage: (request) => {
        if (this.admit(request)) listener.onMessage(request)
      },
      onHalfClose: () => listener.onHalfClose(),
    })
  }

  pause(): void {
    this.caller.pause()
  }

  resume(): void {
    this.caller.resume()
  }
}

/** Returns the services unchanged if `recording` is undefined. */
export function recordedServices(
  services: readonly HostedService[],
  recording: Recording | undefined,
): readonly HostedService[] {
  if (recording === undefined) return services
  return services.map(({ name, methods }) => ({
    name,
    methods: methods.map((each) => recordedMethod(each, recording)),
  }))
}

function recordedMethod(method: HostedMethod, recording: Recording): HostedMethod {
  const { definition } = method
  switch (method.kind) {
    case 'unary':
      return {
        ...method,
        handle: (request: unknown, caller: UnaryCall<unknown>) => {
          const call = new RecordedUnaryCall(request, caller, definition, recording)
          const rejection = recording.recorder.admit(call)
          if (rejection === undefined) runOrFail(call, () => method.handle(request, call))
          else call.fail(rejection)
        },
      }
    case 'serverStream':
      return {
        ...method,
        handle: (request: unknown, caller: ResponseStream<unknown>) => {
          const stream = new RecordedStream(caller, definition, recording)
          if (stream.admit(request)) method.handle(request, stream)
        },
      }
    case 'bidi':
      return {
        ...method,
        handle: (caller: BidiStream<unknown, unknown>) =>
          method.handle(new RecordedBidiStream(caller, definition, recording)),
      }
  }
}

/** An HTTP route that acts on the member directly, instead of calling a service. */
export interface RecordedRoute {
  readonly path: string
  readonly call: CallContext
  /** What the route was asked to do, with the field names of the corresponding RPC. It is read when the route finishes. */
  readonly request?: object
}

/**
 * Runs a route and records it like a stream, because it may take any time.
 * @throws Failure if the recorder rejects the route, or whatever `run` throws
 */
export async function recordRoute<T>(
  recording: Recording | undefined,
  { path, call, request = {} }: RecordedRoute,
  run: () => Promise<T>,
): Promise<T> {
  if (recording === undefined) return run()
  const stream = recording.recorder.openStream(new RecordedCall(call, path, recording))
  let status = ok
  try {
    const rejection = stream.admit(request, 0)
    if (rejection !== undefined) throw rejection
    return await run()
  } catch (error) {
    status = statusOf(error)
    throw error
  } finally {
    stream.onFinished(status.code, status.message)
  }
}

/** Records a request that a route denies before it reaches a service. */
export function recordDenial(recording: Recording | undefined, { path, call }: RecordedRoute, denial: Failure): void {
  recording?.recorder.openStream(new RecordedCall(call, path, recording)).onFinished(denial.code, denial.message)
}
