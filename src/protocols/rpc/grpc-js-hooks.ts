/**
 * Patches grpc-js to behave like grpc-go, which etcd clients expect.
 *
 * grpc-js has no public hook for unknown methods or non-gRPC requests, and does not expose its HTTP/2 server. This
 * module replaces two methods on the server instance and reads private fields. The grpc-js version is pinned. If an
 * upgrade removes these internals, an assertion fails at startup.
 */
import type { RequestListener } from 'node:http'
import {
  constants,
  type Http2Server,
  Http2ServerRequest,
  Http2ServerResponse,
  type Http2Session,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from 'node:http2'
import { type Server, type ServerDuplexStream, status } from '@grpc/grpc-js'
import { assert, defined } from '../../base/assert.ts'
import { Code } from '../../rules/errors.ts'
import { unknownMethodText } from './grpc/unknown-method.ts'

/** The internals of the grpc-js 1.14.7 server that this module uses. */
interface ServerInternals {
  /** Keyed by HTTP/2 server: one for each port and each connection injector. */
  readonly http2Servers: ReadonlyMap<Http2Server, unknown>
  _retrieveHandler(path: string): RegisteredHandler | null
  _verifyContentType(stream: ServerHttp2Stream, headers: IncomingHttpHeaders): boolean
}

/** grpc-js's record of a registered method. */
interface RegisteredHandler {
  readonly path: string
  readonly type: 'bidi'
  readonly func: (stream: ServerDuplexStream<unknown, unknown>) => void
  readonly serialize: (message: unknown) => Buffer
  readonly deserialize: (bytes: Buffer) => unknown
}

export interface GrpcGoCompatOptions {
  /** Full names of the hosted services. */
  readonly services: ReadonlySet<string>
  /**
   * Returns the handler for non-gRPC requests over TLS. Without TLS or without a handler, such requests are rejected.
   */
  readonly httpHandler: () => RequestListener | undefined
}

/** Rejects unknown methods with grpc-go's messages, and handles non-gRPC requests as etcd does. */
export function emulateGrpcGo(server: Server, { services, httpHandler }: GrpcGoCompatOptions): void {
  const internals = server as unknown as ServerInternals
  assert(typeof internals._retrieveHandler === 'function', 'grpc-js looks handlers up in _retrieveHandler')
  assert(typeof internals._verifyContentType === 'function', 'grpc-js checks requests in _verifyContentType')

  const retrieve = internals._retrieveHandler.bind(server)
  internals._retrieveHandler = (path) => retrieve(path) ?? unimplementedHandler(path, unknownMethodText(path, services))

  internals._verifyContentType = (stream, headers) => {
    // Node reports a stream one tick after its headers, and the client may have reset it in the same packet.
    if (stream.destroyed || stream.closed) return false
    const contentType = headers['content-type'] ?? ''
    if (contentType.startsWith('application/grpc')) {
      dropOverflowingTimeout(headers)
      return true
    }
    const listener = stream.session?.encrypted === true ? httpHandler() : undefined
    if (listener === undefined) rejectContentType(stream, contentType)
    else serveHttp(listener, stream, headers)
    return false
  }
}

/** Returns the HTTP/2 server of a grpc-js server that has one connection injector and no ports. */
export function getHttp2Server(server: Server): Http2Server {
  const servers = [...(server as unknown as ServerInternals).http2Servers.keys()]
  assert(servers.length === 1, 'grpc-js keeps its HTTP/2 servers in http2Servers', servers.length)
  return defined(servers[0], 'there is exactly one server')
}

/** Returns the HTTP/2 session that carries a call, or undefined if the call's stream is already destroyed. */
export function getHttp2Session(call: object): Http2Session | undefined {
  const stream = (call as { readonly call?: { readonly stream?: ServerHttp2Stream } }).call?.stream
  return defined(stream, 'grpc-js keeps the stream of a call in call.stream').session
}

/**
 * Passes a non-gRPC request to an HTTP/1 handler. Node's compatibility classes provide everything that our handlers
 * use.
 */
function serveHttp(listener: RequestListener, stream: ServerHttp2Stream, headers: IncomingHttpHeaders): void {
  const request = new Http2ServerRequest(stream, headers, {}, [])
  const response = new Http2ServerResponse(stream)
  const [asRequest, asResponse] = [request, response] as unknown as Parameters<RequestListener>
  listener(asRequest, asResponse)
}

/** The longest delay that the timers of grpc-js support, about 24 days. */
export const timeoutMsMax = 2 ** 31 - 1
const timeoutUnitsMs: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1_000 }

/** A timeout above 24 days overflows in grpc-js and would expire immediately, so treat it as no timeout. */
function dropOverflowingTimeout(headers: IncomingHttpHeaders): void {
  const timeout = headers['grpc-timeout']
  if (typeof timeout !== 'string') return
  const unitMs = timeoutUnitsMs[timeout.at(-1) ?? ''] ?? 0
  if (Number.parseInt(timeout, 10) * unitMs > timeoutMsMax) delete headers['grpc-timeout']
}

function unimplementedHandler(path: string, text: string): RegisteredHandler {
  return {
    path,
    type: 'bidi',
    func: (stream) => stream.emit('error', { code: status.UNIMPLEMENTED, details: text }),
    serialize: () => Buffer.alloc(0),
    deserialize: () => undefined,
  }
}

function rejectContentType(stream: ServerHttp2Stream, contentType: string): void {
  const text = `invalid gRPC request content-type ${JSON.stringify(contentType)}`
  stream.respond(
    {
      [constants.HTTP2_HEADER_STATUS]: constants.HTTP_STATUS_UNSUPPORTED_MEDIA_TYPE,
      [constants.HTTP2_HEADER_CONTENT_TYPE]: 'application/grpc',
      'grpc-status': String(Code.InvalidArgument),
      'grpc-message': encodeURI(text),
    },
    { endStream: true },
  )
}

/** Rewrites a grpc-js status message in grpc-go's wording. Our own messages are unchanged. */
export function statusText(code: number, details: string): string {
  switch (code) {
    case Code.DeadlineExceeded:
      return details === 'Deadline exceeded' ? 'context deadline exceeded' : details
    case Code.ResourceExhausted:
      return details
        .replace(
          /^Received message larger than max \((\d+) vs (\d+)\)$/,
          'grpc: received message larger than max ($1 vs. $2)',
        )
        .replace(
          /^Received message that decompresses to a size larger than (\d+)$/,
          'grpc: received message after decompression larger than max $1',
        )
    case Code.Internal:
      return details === 'Error deserializing request' ? 'grpc: error unmarshalling request' : details
    default:
      return details
  }
}
