/**
 * Hosts the services on `@grpc/grpc-js`. Messages use our own codecs, and connections are injected by the client port
 * after it detects the protocol. Each call is counted when its status is sent, whether by a handler or by grpc-js.
 */
import type { RequestListener } from 'node:http'
import type { Http2Session, IncomingHttpHeaders } from 'node:http2'
import type { Duplex } from 'node:stream'
import {
  type ConnectionInjector,
  logVerbosity,
  Server,
  ServerCredentials,
  type ServerDuplexStream,
  type ServerInterceptingCall,
  type ServerInterceptingCallInterface,
  type ServerUnaryCall,
  type ServerWritableStream,
  type sendUnaryData,
  setLogVerbosity,
  type UntypedHandleCall,
} from '@grpc/grpc-js'
import { assert, unreachable } from '../../base/assert.ts'
import { Clients } from '../../resources/clients.ts'
import { Code } from '../../rules/errors.ts'
import { recordedServices } from '../api/calls/recorded.ts'
import type { HostedMethod, Observer } from '../api/calls/service.ts'
import { closeDeadConnections } from './dead-connections.ts'
import { type Dismissal, postponesGoAway } from './dismissal.ts'
import { type CallPorts, GrpcBidiStream, GrpcResponseStream, GrpcUnaryCall, runHandler } from './grpc-call.ts'
import { emulateGrpcGo, getHttp2Server, statusText, timeoutMsMax } from './grpc-js-hooks.ts'
import { type GrpcHostOptions, receiveOverheadBytes } from './host-options.ts'
import { enforcePingPolicy } from './ping-policy.ts'

const keepaliveMinTimeMsDefault = 5_000

export class GrpcHost {
  readonly #server: Server
  readonly #injector: ConnectionInjector
  readonly #options: GrpcHostOptions
  readonly #paths: ReadonlySet<string>
  /** Each session, with the headers of its open calls. */
  readonly #sessions = new Map<Http2Session, Set<IncomingHttpHeaders>>()
  #httpHandler: RequestListener | undefined

  constructor(options: GrpcHostOptions) {
    // grpc-js would print client errors to stderr. The observer counts them instead.
    setLogVerbosity(logVerbosity.NONE)
    this.#options = options
    this.#server = new Server({
      'grpc.max_receive_message_length': options.maxRequestBytes + receiveOverheadBytes,
      'grpc.max_send_message_length': -1,
      'grpc.max_concurrent_streams': options.maxConcurrentStreams,
      'grpc.keepalive_time_ms': options.keepaliveTimeMs,
      // grpc-js cannot disable this timeout, and treats 0 as one millisecond.
      'grpc.keepalive_timeout_ms': options.keepaliveTimeoutMs > 0 ? options.keepaliveTimeoutMs : timeoutMsMax,
      'grpc.enable_channelz': 0,
      interceptors: [
        (definition, call) => {
          if (this.#paths.has(definition.path)) this.#instrumentCall(definition.path, call)
          // Return the call itself, although the type requires a forwarding wrapper.
          return call as unknown as ServerInterceptingCall
        },
      ],
    })
    // Unregistered methods are not counted, because a client could invent any number of them.
    this.#paths = new Set(options.services.flatMap(({ methods }) => methods.map(({ definition }) => definition.path)))
    const ports: CallPorts = { timers: options.timers, log: options.log }
    const { recorder, timers } = options
    const clients = options.resources?.clients ?? new Clients()
    const recording = recorder && ({ recorder, clients, timers, protocol: 'grpc' } as const)
    for (const { methods } of recordedServices(options.services, recording)) {
      for (const method of methods) register(this.#server, method, options.observer, ports)
    }
    emulateGrpcGo(this.#server, {
      services: new Set(options.services.map(({ name }) => name)),
      httpHandler: () => this.#httpHandler,
    })
    this.#injector = this.#server.createConnectionInjector(ServerCredentials.createInsecure())
    const minTimeMs = options.keepaliveMinTimeMs ?? keepaliveMinTimeMsDefault
    const http2Server = getHttp2Server(this.#server)
    enforcePingPolicy(http2Server, minTimeMs, () => options.timers.nowMs())
    closeDeadConnections(http2Server, options.timers)
    http2Server.on('session', (session) => {
      const calls = new Set<IncomingHttpHeaders>()
      this.#sessions.set(session, calls)
      session.on('stream', (stream, headers) => {
        calls.add(headers)
        stream.once('close', () => calls.delete(headers))
      })
      session.once('close', () => this.#sessions.delete(session))
    })
  }

  dismiss(dismissal: Dismissal): void {
    const postpones = (headers: IncomingHttpHeaders): boolean =>
      postponesGoAway(dismissal, headers[':path'] ?? '', headers['user-agent'])
    for (const [session, calls] of this.#sessions)
      if (dismissal.selects(session) && ![...calls].some(postpones)) session.close()
  }

  /** Accepts a plaintext or already decrypted HTTP/2 connection, with all its bytes unread. */
  accept(connection: Duplex): void {
    this.#injector.injectConnection(connection)
  }

  /** Sets the handler for non-gRPC requests over TLS. */
  setHttpHandler(listener: RequestListener): void {
    this.#httpHandler = listener
  }

  /** Sends GOAWAY and rejects new calls. Resolves once all connections have closed. */
  drain(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#server.tryShutdown((error) => (error === undefined ? resolve() : reject(error)))
    })
  }

  /**
   * Counts a call and rewrites grpc-js's status messages to the ones that etcd clients expect. The call's methods are
   * patched because grpc-js sends some statuses itself (deadline exceeded, message too large), bypassing interceptors.
   */
  #instrumentCall(path: string, call: ServerInterceptingCallInterface): void {
    const { observer, timers } = this.#options
    const startMs = timers.nowMs()
    let open = true
    const close = (code: Code): void => {
      if (!open) return
      open = false
      observer.onHandled(path, code, (timers.nowMs() - startMs) / 1000)
    }
    observer.onStarted(path)

    const start = call.start.bind(call)
    call.start = (listener) => {
      const onCancel = listener.onCancel.bind(listener)
      listener.onCancel = () => {
        // Fires after every call. If no status was sent yet, the client cancelled.
        close(Code.Canceled)
        onCancel()
      }
      start(listener)
    }
    const sendStatus = call.sendStatus.bind(call)
    call.sendStatus = (sent) => {
      close(sent.code as number as Code)
      sendStatus({ ...sent, details: statusText(sent.code, sent.details) })
    }
  }
}

function register(server: Server, method: HostedMethod, observer: Observer, ports: CallPorts): void {
  const { path, request, response } = method.definition
  const serialize = (message: unknown): Buffer => {
    const bytes = response.encode(message as never)
    observer.onMessage(path, 'sent', bytes.length)
    return bytes
  }
  const deserialize = (bytes: Buffer): unknown => {
    observer.onMessage(path, 'received', bytes.length)
    return request.decode(bytes)
  }
  const added = server.register(path, grpcHandler(method, ports), serialize, deserialize, method.kind)
  assert(added, 'a method is hosted once', path)
}

function grpcHandler(method: HostedMethod, ports: CallPorts): UntypedHandleCall {
  switch (method.kind) {
    case 'unary':
      return (grpcCall: ServerUnaryCall<unknown, unknown>, callback: sendUnaryData<unknown>) => {
        const call = new GrpcUnaryCall(grpcCall, callback, ports)
        runHandler(call, () => method.handle(grpcCall.request, call))
      }
    case 'serverStream':
      return (grpcStream: ServerWritableStream<unknown, unknown>) => {
        const stream = new GrpcResponseStream(grpcStream, ports)
        runHandler(stream, () => method.handle(grpcStream.request, stream))
      }
    case 'bidi':
      return (grpcStream: ServerDuplexStream<unknown, unknown>) => {
        const stream = new GrpcBidiStream(grpcStream, ports)
        runHandler(stream, () => method.handle(stream))
      }
    default:
      return unreachable(method)
  }
}
