/**
 * Per-method RPC metrics with the names that go-grpc-middleware uses: started, handled by code, and messages in each
 * direction.
 *
 * The series for etcd's core services start at 0, so rates are correct from the first call. As in etcd, the series for
 * the lock and election services appear with their first call.
 */
import { codeNames } from '../../rules/errors.ts'
import type { Counter, Family, Histogram } from './metric-cells.ts'
import type { SpanParent } from './tracing.ts'

export interface GrpcMethodName {
  readonly type: 'unary' | 'client_stream' | 'server_stream' | 'bidi_stream'
  /** The fully qualified name, such as `etcdserverpb.KV`. */
  readonly service: string
  readonly method: string
}

/** The value of the `grpc_type` label for a method. */
export function streamType(requestStream: boolean, responseStream: boolean): GrpcMethodName['type'] {
  if (requestStream) return responseStream ? 'bidi_stream' : 'client_stream'
  return responseStream ? 'server_stream' : 'unary'
}

interface GrpcFamilies {
  readonly grpcStarted: Family<Counter, readonly [string, string, string]>
  readonly grpcHandled: Family<Counter, readonly [string, string, string, string]>
  readonly grpcReceived: Family<Counter, readonly [string, string, string]>
  readonly grpcSent: Family<Counter, readonly [string, string, string]>
}

interface Series {
  readonly started: Counter
  readonly received: Counter
  readonly sent: Counter
  /** Indexed by status code. */
  readonly handled: readonly Counter[]
  readonly handling: Histogram | undefined
}

export class GrpcMethodCells {
  readonly #create: () => Series
  #series: Series | undefined

  constructor(
    families: GrpcFamilies,
    handling: Family<Histogram, readonly [string, string, string]> | null,
    method: GrpcMethodName & { readonly eager: boolean },
  ) {
    const labels = [method.type, method.service, method.method] as const
    this.#create = () => ({
      started: families.grpcStarted.with(...labels),
      received: families.grpcReceived.with(...labels),
      sent: families.grpcSent.with(...labels),
      handled: codeNames.map((code) => families.grpcHandled.with(...labels, code)),
      handling: handling?.with(...labels),
    })
    if (method.eager) this.#series = this.#create()
  }

  start(): void {
    this.#cells().started.value++
  }

  received(messages = 1): void {
    this.#cells().received.value += messages
  }

  sent(messages = 1): void {
    this.#cells().sent.value += messages
  }

  /**
   * Records the completion of a call.
   * @param code a gRPC status code; an unrecognized code counts as Unknown
   * @param span the call's span, if it is traced
   */
  handled(code: number, seconds: number, span?: SpanParent): void {
    const { handled, handling } = this.#cells()
    const counter = handled[code] ?? handled[2]
    if (counter !== undefined) counter.value++
    handling?.observe(seconds)
    if (span !== undefined) handling?.addExemplar(seconds, span)
  }

  #cells(): Series {
    this.#series ??= this.#create()
    return this.#series
  }
}
