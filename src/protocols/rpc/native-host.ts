/**
 * Hosts the services on Keelson's own HTTP/2 and gRPC implementation, with the same interface as `GrpcHost`.
 *
 * A burst is the work done until the next `process.nextTick`, such as responding to a batch of applied entries. Output
 * is flushed at the end of each burst, with one write per connection.
 */
import type { RequestListener } from 'node:http'
import type { Duplex } from 'node:stream'
import { formatRemoteAddress, isEncrypted } from '../../platform/io/underlying-connection.ts'
import { getVerifiedCommonName } from '../../platform/tls/accept.ts'
import { clientsTickMs } from '../../resources/clients.ts'
import { Resources } from '../../resources/resources.ts'
import type { Timer } from '../api/calls/service.ts'
import { type Dismissal, postponesGoAway } from './dismissal.ts'
import { openCall } from './grpc/calls.ts'
import { Deadlines } from './grpc/deadlines.ts'
import { GrpcStream } from './grpc/grpc-stream.ts'
import { RejectedStream } from './grpc/rejected-stream.ts'
import { Routes, type RoutingResult } from './grpc/routes.ts'
import { type CallPorts, GrpcSession } from './grpc/session.ts'
import { type GrpcHostOptions, receiveOverheadBytes } from './host-options.ts'
import { Http1Bridge } from './http1-bridge.ts'
import { Connection } from './http2/connection.ts'
import type { FieldsListener } from './http2/header-reader.ts'
import type { ConnectionLimits } from './http2/ports.ts'
import type { RequestHead } from './http2/request-head.ts'
import { type QueuedAllocations, ResponseMemory } from './http2/response-memory.ts'
import type { Stream } from './http2/stream.ts'
import { SocketTransport } from './socket-transport.ts'

const keepaliveMinTimeMsDefault = 5_000
/** The maximum interval between timeout checks. Short keepalive settings reduce it. */
const tickMsMax = 5_000

const fixedLimits = {
  headerListBytesMax: 64 * 1024,
  streamWindowBytes: 64 * 1024,
  connectionWindowBytes: 4 * 1024 * 1024,
  waitingBytesMax: 64 * 1024 * 1024,
  waitingBytesMin: 1024 * 1024,
  headersTimeoutMs: 10_000,
}

export class NativeHost {
  readonly #limits: ConnectionLimits
  readonly #routes: Routes
  readonly #ports: CallPorts
  readonly #onHeaderFields: FieldsListener | undefined
  readonly #tickMs: number
  readonly #connections = new Map<Connection, { readonly transport: SocketTransport; readonly session: GrpcSession }>()
  readonly #deadlines: Deadlines
  readonly #queuedAllocations: QueuedAllocations = new Map()
  #httpBridge: Http1Bridge | undefined
  #dirty: Connection[] = []
  /** The cached time of the current burst, or undefined if it has not been read yet. */
  #nowMs: number | undefined
  #burstEndScheduled = false
  #ticker: Timer | undefined
  /** True if there is no member to call `Clients.tick`, as in a proxy. */
  readonly #ownsResources: boolean
  #clientsTicker: Timer | undefined
  #draining = false
  #onEmpty: (() => void) | undefined

  constructor(options: GrpcHostOptions) {
    const { timers, keepaliveTimeMs, keepaliveTimeoutMs } = options
    this.#limits = {
      ...fixedLimits,
      maxConcurrentStreams: options.maxConcurrentStreams,
      keepaliveTimeMs,
      keepaliveTimeoutMs,
      pingMinTimeMs: options.keepaliveMinTimeMs ?? keepaliveMinTimeMsDefault,
    }
    this.#routes = new Routes(options.services)
    this.#deadlines = new Deadlines(timers)
    this.#onHeaderFields = options.onHeaderFields
    this.#ownsResources = options.resources === undefined
    this.#ports = {
      timers,
      observer: options.observer,
      log: options.log,
      deadlines: this.#deadlines,
      maxMessageBytes: options.maxRequestBytes + receiveOverheadBytes,
      recorder: options.recorder,
      nowMs: () => this.#cachedNowMs(),
      resources: options.resources ?? new Resources(setImmediate),
    }
    const shortest = Math.min(keepaliveTimeMs || tickMsMax, keepaliveTimeoutMs || tickMsMax, tickMsMax * 4)
    this.#tickMs = Math.max(10, shortest / 4)
  }

  get connectionCount(): number {
    return this.#connections.size
  }

  /** Accepts a plaintext or already decrypted HTTP/2 connection, with all its bytes unread. */
  accept(socket: Duplex): void {
    if (this.#draining) {
      socket.destroy()
      return
    }
    const session = new GrpcSession(
      this.#ports,
      formatRemoteAddress(socket) ?? 'unknown',
      getVerifiedCommonName(socket),
      socket,
    )
    const { resources, timers, log } = this.#ports
    const transport = new SocketTransport(socket, timers, log, (resume) =>
      resources.inputTurns.wait(session.client, resume),
    )
    const connection = new Connection(this.#limits, {
      transport,
      nowMs: () => this.#cachedNowMs(),
      soon: setImmediate,
      responseMemory: new ResponseMemory(resources.memory, this.#queuedAllocations, () => session.client),
      isShared: () => resources.clients.isShared,
      onStalled: (blocked) =>
        log.warn('aborting a stalled transfer that blocks other work', {
          client: session.client.id,
          remote: session.peer,
          blocked,
        }),
      onDirty: (dirty) => {
        this.#dirty.push(dirty)
        this.#scheduleBurstEnd()
      },
      openStream: (owner, id, head) => this.#openStream(owner, id, head, session, socket),
      onHeaderFields: this.#onHeaderFields,
    })
    this.#connections.set(connection, { transport, session })
    this.#ticker ??= this.#scheduleTick()
    if (this.#ownsResources) this.#clientsTicker ??= this.#scheduleClientsTick()
    transport.start(connection, () => {
      this.#connections.delete(connection)
      if (this.#connections.size > 0) return
      this.#ticker?.cancel()
      this.#ticker = undefined
      this.#clientsTicker?.cancel()
      this.#clientsTicker = undefined
      this.#onEmpty?.()
    })
  }

  /** Sets the handler for non-gRPC requests over TLS. */
  setHttpHandler(listener: RequestListener): void {
    this.#httpBridge = new Http1Bridge(listener, this.#ports.log)
  }

  /** Sends GOAWAY and rejects new connections. Resolves once all connections have closed. */
  async drain(): Promise<void> {
    this.#draining = true
    for (const connection of this.#connections.keys()) connection.drain()
    if (this.#connections.size > 0) {
      await new Promise<void>((resolve) => {
        this.#onEmpty = resolve
      })
    }
    this.#deadlines.close()
  }

  /** Spares a connection during its handshake, which could only be aborted. An HTTP request names the socket. */
  dismiss(dismissal: Dismissal): void {
    const postpones = (stream: Stream): boolean =>
      stream instanceof GrpcStream && postponesGoAway(dismissal, stream.path, stream.metadata('user-agent'))
    for (const [connection, { session }] of this.#connections) {
      const isSelected = dismissal.selects(connection) || dismissal.selects(session.socket ?? connection)
      if (isSelected && connection.isEstablished && !connection.hasStream(postpones)) connection.drain()
    }
  }

  /** Closes all connections immediately. */
  destroy(): void {
    this.#draining = true
    for (const { transport } of this.#connections.values()) transport.destroy()
    this.#deadlines.close()
  }

  #openStream(connection: Connection, id: number, head: RequestHead, session: GrpcSession, socket: Duplex): Stream {
    const bridge = isEncrypted(socket) ? this.#httpBridge : undefined
    // Cache the route, so that later requests with the same header block on this connection skip routing.
    head.routingResult ??= this.#routes.read(head, bridge !== undefined)
    const routing = head.routingResult as RoutingResult
    if (routing.kind === 'call') return openCall(connection, id, head, routing, session)
    if (routing.kind === 'http' && bridge !== undefined) return bridge.open(connection, id, head, socket, session)
    return new RejectedStream(connection, id, head, routing as RoutingResult & { readonly kind: 'rejected' })
  }

  #cachedNowMs(): number {
    this.#nowMs ??= this.#ports.timers.nowMs()
    this.#scheduleBurstEnd()
    return this.#nowMs
  }

  #scheduleBurstEnd(): void {
    if (this.#burstEndScheduled) return
    this.#burstEndScheduled = true
    process.nextTick(() => this.#endBurst())
  }

  #endBurst(): void {
    this.#burstEndScheduled = false
    this.#nowMs = undefined
    const dirty = this.#dirty
    this.#dirty = []
    for (const connection of dirty) connection.flush()
  }

  #scheduleClientsTick(): Timer {
    return this.#ports.timers.after(clientsTickMs, () => {
      this.#ports.resources.clients.tick()
      this.#clientsTicker = this.#scheduleClientsTick()
    })
  }

  #scheduleTick(): Timer {
    return this.#ports.timers.after(this.#tickMs, () => {
      const nowMs = this.#ports.timers.nowMs()
      for (const [connection, { session }] of this.#connections) {
        if (session.requestMemory.mayWidenWindow(session.client)) connection.windows.widen()
        connection.tick(nowMs)
      }
      this.#ticker = this.#connections.size > 0 ? this.#scheduleTick() : undefined
    })
  }
}
