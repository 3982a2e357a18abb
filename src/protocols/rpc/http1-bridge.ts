/**
 * Serves non-gRPC HTTP/2 requests with a `node:http` handler.
 *
 * These are rare (health, metrics, the JSON gateway over TLS), so they take a slow path: each is replayed as HTTP/1
 * over an in-process stream pair to a server that does not listen on any port. That takes up to a millisecond, and a
 * client may send thousands at once. So one request starts per event loop iteration, round-robin across connections.
 *
 * Every HTTP request on an HTTP/2 connection passes through this module, so the connection's memory budgets are
 * enforced here. No request starts while the client has too many unread responses, and request bodies share the upload
 * budget with gRPC messages.
 */

import type { IncomingMessage, RequestListener, Server } from 'node:http'
import { type Duplex, duplexPair } from 'node:stream'
import { closeOnError } from '../../platform/io/error-boundary.ts'
import { httpServerOptions } from '../../platform/io/http-server-options.ts'
import { createServer, request } from '../../platform/io/node-http.ts'
import { type ResponseBacklog, setBacklog } from '../../platform/io/response-backlog.ts'
import { setUnderlyingConnection } from '../../platform/io/underlying-connection.ts'
import type { Log } from '../api/calls/service.ts'
import { BridgedBody } from './bridged-body.ts'
import type { GrpcSession } from './grpc/session.ts'
import { type Http1Head, toHttp1Head } from './http1-head.ts'
import type { Connection } from './http2/connection.ts'
import { ErrorCode } from './http2/frames.ts'
import type { SentField } from './http2/hpack-encoder.ts'
import type { RequestHead } from './http2/request-head.ts'
import { Stream } from './http2/stream.ts'

export class Http1Bridge {
  readonly #server: Server
  readonly #log: Log
  /** Requests that have not started, by connection. */
  readonly #waiting = new Map<Duplex, Set<BridgedStream>>()
  /** Connections that wait for their client to read responses. They are not in `#waiting`. */
  readonly #blocked = new WeakMap<Duplex, Set<BridgedStream>>()
  #scheduled = false

  constructor(listener: RequestListener, log: Log) {
    this.#server = createServer(httpServerOptions, listener)
    this.#log = log
  }

  /** @param socket the connection's underlying socket */
  open(connection: Connection, id: number, head: RequestHead, socket: Duplex, session: GrpcSession): Stream {
    const http1 = toHttp1Head(head)
    if ('error' in http1) return new BadRequest(connection, id, head, http1.error)
    const stream: BridgedStream = new BridgedStream(connection, id, head, http1, {
      session,
      connect: () => this.#connect(socket, stream),
      onReset: () => this.#remove(socket, stream),
    })
    const streams = this.#blocked.get(socket) ?? this.#waiting.get(socket)
    if (streams === undefined) this.#waiting.set(socket, new Set([stream]))
    else streams.add(stream)
    this.#schedule()
    return stream
  }

  #connect(socket: Duplex, backlog: ResponseBacklog): Duplex {
    const [clientSide, serverSide] = duplexPair()
    setUnderlyingConnection(serverSide, socket)
    setBacklog(serverSide, backlog)
    this.#server.emit('connection', serverSide)
    return clientSide
  }

  #remove(socket: Duplex, stream: BridgedStream): void {
    this.#blocked.get(socket)?.delete(stream)
    const streams = this.#waiting.get(socket)
    if (streams?.delete(stream) === true && streams.size === 0) this.#waiting.delete(socket)
  }

  #schedule(): void {
    if (this.#scheduled || this.#waiting.size === 0) return
    this.#scheduled = true
    setImmediate(() => {
      this.#scheduled = false
      const [entry] = this.#waiting
      if (entry === undefined) return
      const [socket, streams] = entry
      const [next] = streams
      this.#waiting.delete(socket)
      if (next?.isBehind === true) {
        this.#blocked.set(socket, streams)
        next.whenDrained(() => {
          this.#blocked.delete(socket)
          this.#beginFirst(socket, streams)
        })
        this.#schedule()
      } else this.#beginFirst(socket, streams)
    })
  }

  /** Starts a connection's oldest request, and moves the connection to the back of the queue. */
  #beginFirst(socket: Duplex, streams: Set<BridgedStream>): void {
    const [first] = streams
    if (first !== undefined) {
      this.#waiting.set(socket, streams)
      this.#remove(socket, first)
      closeOnError(this.#log, socket, () => first.begin())
    }
    this.#schedule()
  }
}

/** Connection-specific HTTP/1 headers, which are not allowed in HTTP/2. */
const connectionFields: ReadonlySet<string> = new Set(['connection', 'keep-alive', 'transfer-encoding', 'upgrade'])

interface BridgePorts {
  readonly session: GrpcSession
  /** Opens a connection to the in-process server. */
  readonly connect: () => Duplex
  /** Called when the stream is reset. */
  readonly onReset: () => void
}

class BridgedStream extends Stream implements ResponseBacklog {
  readonly #body: BridgedBody
  readonly #http1: Http1Head
  readonly #ports: BridgePorts
  /** Undefined until the request starts. */
  #request: ReturnType<typeof request> | undefined
  #response: IncomingMessage | undefined
  #responseEnded = false
  /** Bytes that the handler holds for the response. */
  #reservedBytes = 0
  /** Body data received before the request started. Bounded by the stream window. */
  #earlyBody: Buffer[] = []

  constructor(connection: Connection, id: number, head: RequestHead, http1: Http1Head, ports: BridgePorts) {
    super(connection, id, head)
    this.#http1 = http1
    this.#ports = ports
    this.#body = new BridgedBody(this, ports.session)
  }

  override get isUploading(): boolean {
    return this.#body.isUploading
  }

  get isBehind(): boolean {
    return this.connection.backlog.isBehind
  }

  whenDrained(next: () => void): void {
    this.connection.backlog.whenDrained(next)
  }

  reserve(bytes: number): void {
    if (this.localClosed || this.#responseEnded) return
    this.#reservedBytes += bytes
    this.connection.backlog.reserve(bytes)
  }

  #unreserve(bytes = this.#reservedBytes): void {
    const released = Math.min(bytes, this.#reservedBytes)
    this.#reservedBytes -= released
    this.connection.backlog.reserve(-released)
  }

  begin(): void {
    const { method, path, fields } = this.#http1
    const http1Request = request({ method, path, setHost: false, createConnection: () => this.#ports.connect() })
    this.#request = http1Request
    for (const [name, values] of fields) http1Request.setHeader(name, values.length === 1 ? String(values[0]) : values)
    http1Request.on('response', (response) => this.#onResponse(response))
    http1Request.on('continue', () => {
      if (!this.localClosed) this.connection.sender.headers(this, [{ name: ':status', value: '100' }], false)
    })
    http1Request.on('error', () => this.#fail())
    const early = this.#earlyBody
    this.#earlyBody = []
    // Without this, a GET would count as complete although the client may still send a body.
    if (this.head.contentLength < 0 && (early.length > 0 || !this.remoteClosed))
      http1Request.setHeader('transfer-encoding', 'chunked')
    http1Request.flushHeaders()
    for (const bytes of early) this.#write(http1Request, bytes)
    if (!this.remoteClosed) return
    http1Request.end()
    this.#body.close()
  }

  override onOpen(): void {
    // The request starts when the scheduler reaches it.
  }

  override onData(buffer: Buffer, from: number, to: number, end: boolean): void {
    const bytes = Buffer.from(buffer.subarray(from, to))
    if (!this.#body.onReceived(bytes.length)) {
      this.#fail(ErrorCode.EnhanceYourCalm)
      return
    }
    if (this.#request === undefined) {
      if (bytes.length > 0) this.#earlyBody.push(bytes)
      return
    }
    if (bytes.length > 0) this.#write(this.#request, bytes)
    if (!end) return
    this.#request.end()
    this.#body.close()
    this.#endBody()
  }

  /** Credits the window only after the handler has accepted the bytes, so that a slow handler applies backpressure. */
  #write(to: ReturnType<typeof request>, bytes: Buffer): void {
    to.write(bytes, () => this.#body.onAccepted(bytes.length))
  }

  override onReset(): void {
    this.#body.close()
    this.#unreserve()
    this.#ports.onReset()
    this.#request?.destroy()
  }

  override onDrain(): void {
    this.#response?.resume()
  }

  #onResponse(response: IncomingMessage): void {
    this.#response = response
    if (this.localClosed) return
    const { sender } = this.connection
    const fields: SentField[] = [{ name: ':status', value: String(response.statusCode ?? 500) }]
    for (let i = 0; i + 1 < response.rawHeaders.length; i += 2) {
      const name = (response.rawHeaders[i] ?? '').toLowerCase()
      if (!connectionFields.has(name)) fields.push({ name, value: response.rawHeaders[i + 1] ?? '' })
    }
    sender.headers(this, fields, false)
    response.on('data', (chunk: Buffer) => {
      if (this.localClosed) return
      sender.body(this, chunk)
      this.#unreserve(chunk.length)
      this.#body.release()
      if (this.waiting !== undefined) response.pause()
    })
    response.on('end', () => {
      this.#responseEnded = true
      this.#unreserve()
      this.#body.close()
      this.#endBody()
    })
    response.on('error', () => this.#fail())
  }

  /**
   * HTTP/2 lets a response finish before its request, but curl discards a response that finishes during its upload. So
   * if the client declared a content length, wait for the whole request.
   */
  #endBody(): void {
    const awaitsRequestBody = !this.remoteClosed && this.head.contentLength >= 0
    if (this.#responseEnded && !this.localClosed && !awaitsRequestBody) this.connection.sender.endBody(this)
  }

  /** Resets the stream. The default code is for a response that was aborted or never arrived. */
  #fail(code: ErrorCode = ErrorCode.InternalError): void {
    if (!this.localClosed) this.connection.failStream(this, code)
  }
}

/** Responds immediately with 400 to a request that HTTP/1 cannot represent. */
class BadRequest extends Stream {
  readonly #error: string

  constructor(connection: Connection, id: number, head: RequestHead, error: string) {
    super(connection, id, head)
    this.#error = error
  }

  override onOpen(): void {
    const { sender } = this.connection
    const type = { name: 'content-type', value: 'text/plain; charset=utf-8' }
    sender.headers(this, [{ name: ':status', value: '400' }, type], false)
    sender.body(this, Buffer.from(`${this.#error}\n`))
    sender.endBody(this)
  }

  override onData(_buffer: Buffer, from: number, to: number): void {
    this.connection.credit(this, to - from)
  }

  override onReset(): void {
    // There is nothing to cancel.
  }

  override onDrain(): void {
    // There is nothing more to send.
  }
}
