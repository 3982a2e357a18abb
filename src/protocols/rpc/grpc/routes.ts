/** Routes a request to its method and parses its gRPC headers, once per distinct header block. */

import type { AnyCodec } from '../../../generated/runtime/service.ts'
import { Code } from '../../../rules/errors.ts'
import { type RpcProperties, rpcTable } from '../../../rules/rpc-table.ts'
import { parseTimeout } from '../../api/calls/grpc-timeout.ts'
import type { HostedMethod, HostedService } from '../../api/calls/service.ts'
import type { HeaderField } from '../http2/header-field.ts'
import type { RequestHead } from '../http2/request-head.ts'
import { unknownMethodText } from './unknown-method.ts'

/** A method, with the fields that its hot path needs. */
export interface Route {
  readonly method: HostedMethod
  readonly path: string
  readonly request: AnyCodec
  readonly response: AnyCodec
  readonly underOverload: RpcProperties['underOverload']
  /** The size of the previous response, used as an estimate for the next. */
  lastReplyBytes: number
}

/** The result of routing a request. */
export type RoutingResult =
  | {
      readonly kind: 'call'
      readonly route: Route
      /** Undefined if the call has no deadline. */
      readonly timeoutMs: number | undefined
      /** The encoding of compressed messages, or undefined for no compression. */
      readonly encoding: 'gzip' | undefined
      /** All headers. Read them with `findMetadata`. */
      readonly fields: readonly HeaderField[]
    }
  | { readonly kind: 'rejected'; readonly code: Code; readonly text: string; readonly httpStatus: number }
  /** A non-gRPC request on a connection that also serves HTTP. */
  | { readonly kind: 'http' }

/** Headers that belong to the transport and are not exposed as metadata. */
const transportFields: ReadonlySet<string> = new Set([
  'content-type',
  'content-length',
  'te',
  'grpc-timeout',
  'grpc-encoding',
  'grpc-accept-encoding',
])

/** Returns the first value of a header that is visible to handlers. */
export function findMetadata(fields: readonly HeaderField[], name: string): string | undefined {
  for (let i = 0; i < fields.length; i++) {
    const field = fields[i] as HeaderField
    if (field.name === name) return name.startsWith(':') || transportFields.has(name) ? undefined : field.value
  }
  return undefined
}

export class Routes {
  readonly #routes = new Map<string, Route>()
  readonly #services: ReadonlySet<string>

  constructor(services: readonly HostedService[]) {
    this.#services = new Set(services.map(({ name }) => name))
    for (const { methods } of services) {
      for (const method of methods) {
        const { path, request, response } = method.definition
        const underOverload = rpcTable.get(path)?.underOverload
        this.#routes.set(path, { method, path, request, response, underOverload, lastReplyBytes: 0 })
      }
    }
  }

  /**
   * Runs the checks in grpc-go's order.
   * @param servesHttp true if there is a handler for non-gRPC requests
   */
  read(head: RequestHead, servesHttp: boolean): RoutingResult {
    const contentType = head.get('content-type') ?? ''
    if (contentType !== 'application/grpc' && !/^application\/grpc(?:$|[+;])/.test(contentType)) {
      if (servesHttp) return { kind: 'http' }
      return rejectRequest(
        Code.InvalidArgument,
        `invalid gRPC request content-type ${JSON.stringify(contentType)}`,
        415,
      )
    }
    const timeout = readTimeout(head)
    if (timeout !== undefined && 'error' in timeout) {
      return rejectRequest(Code.Internal, `malformed grpc-timeout: ${timeout.error}`, 400)
    }
    if (head.method !== 'POST') {
      const text = `Received a HEADERS frame with :method ${JSON.stringify(head.method)} which should be POST`
      return rejectRequest(Code.Internal, text, 405)
    }
    const route = this.#routes.get(head.path)
    if (route === undefined) return rejectRequest(Code.Unimplemented, unknownMethodText(head.path, this.#services))
    const encoding = head.get('grpc-encoding') ?? 'identity'
    if (encoding !== 'identity' && encoding !== '' && encoding !== 'gzip') {
      const text = `grpc: Decompressor is not installed for grpc-encoding ${JSON.stringify(encoding)}`
      return rejectRequest(Code.Unimplemented, text)
    }
    return {
      kind: 'call',
      route,
      timeoutMs: timeout?.ms,
      encoding: encoding === 'gzip' ? encoding : undefined,
      fields: head.fields,
    }
  }
}

function readTimeout(head: RequestHead): ReturnType<typeof parseTimeout> | undefined {
  const text = head.get('grpc-timeout')
  return text === undefined ? undefined : parseTimeout(text)
}

function rejectRequest(code: Code, text: string, httpStatus = 200): RoutingResult {
  return { kind: 'rejected', code, text, httpStatus }
}
