/**
 * The client port serves HTTP/1 and gRPC on one address. The first bytes of each connection identify its protocol.
 *
 * An HTTP/2 client with prior knowledge starts with `PRI * HTTP/2.0` (RFC 9113 3.4), and no HTTP/1 request starts that
 * way. With TLS, ALPN selects the protocol, and the first bytes decide for clients without ALPN.
 */

import type { Server as HttpServer, IncomingMessage, RequestListener, ServerResponse } from 'node:http'
import type { Server, Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { createServer as createTlsServer, type PeerCertificate, type TLSSocket, type TlsOptions } from 'node:tls'
import { assert } from '../../base/assert.ts'
import { closeOnError } from '../../platform/io/error-boundary.ts'
import { logRejectedConnection, tlsHandshakeRecordType } from '../../platform/io/handshake-failure.ts'
import { httpServerOptions, shouldUpgrade } from '../../platform/io/http-server-options.ts'
import { createServer as createHttpServer } from '../../platform/io/node-http.ts'
import { getUnderlyingConnection } from '../../platform/io/underlying-connection.ts'
import { installTlsChecks } from '../../platform/tls/accept.ts'
import type { ChainCheck } from '../../platform/tls/presented-chain.ts'
import type { Dismissal } from './dismissal.ts'
import { Http1Connection } from './http1-connection.ts'
import { formatListenAddress, type ListenAddress, Listener, type ListenerOptions } from './listener.ts'

/** Accepts HTTP/2 connections. */
export interface ConnectionHost {
  accept(connection: Duplex): void
  /** Sets the handler for non-gRPC requests over TLS. */
  setHttpHandler(listener: RequestListener): void
  /** Sends GOAWAY on the selected connections, and keeps accepting new ones. */
  dismiss?(dismissal: Dismissal): void
  drain(): Promise<void>
}

export interface ClientPortOptions extends ListenerOptions {
  /** If undefined, the port serves only HTTP/1. */
  readonly grpc: ConnectionHost | undefined
  readonly http: RequestListener
  /** Handles a protocol upgrade. If the handler returns false, the request is served as plain HTTP/1. */
  readonly upgrade?: (request: IncomingMessage, socket: Duplex, head: Buffer) => boolean
  /** Timeout for a connection's first bytes, and for the headers of an HTTP/1 request. */
  readonly firstBytesTimeoutMs?: number
}

/** The TLS settings of a listener. */
export interface ListenTls {
  /** Called for each new connection. Returns the same object until the TLS settings change. */
  options(): TlsOptions
  /** Replaces OpenSSL's verification of client certificates. */
  readonly verifyClient?: ChainCheck
  /** Resolves to a reason to reject a verified client, or to undefined. No request is read before then. */
  readonly findRejectionReason?: (certificate: PeerCertificate, remoteAddress: string) => Promise<string | undefined>
}

interface PlaintextListener {
  /** A TLS server that does not listen itself, but receives the connections that start with a handshake. */
  tlsServer: Server | undefined
}

const http2Preface = Buffer.from('PRI * HTTP/2.0\r\n', 'latin1')
const defaultFirstBytesMs = 10_000
/** How often to check for slow HTTP/1 connections. */
const checkIntervalMs = 5_000

export class ClientPort {
  readonly #options: ClientPortOptions
  readonly #http: HttpServer
  readonly #firstBytesTimeoutMs: number
  readonly #listeners = new Set<Listener>()
  /** Plaintext listeners, keyed by address. */
  readonly #plaintextListeners = new Map<string, PlaintextListener>()
  readonly #connections = new Set<Socket>()
  /** By socket, the HTTP/1 response that is being sent, or `idle` between two requests. */
  readonly #responses = new WeakMap<object, ServerResponse | 'idle'>()
  readonly #dismissed = new WeakSet<object>()
  #draining = false
  #onEmpty: (() => void) | undefined

  constructor(options: ClientPortOptions) {
    this.#options = options
    this.#firstBytesTimeoutMs = options.firstBytesTimeoutMs ?? defaultFirstBytesMs
    this.#http = createHttpServer(
      {
        ...httpServerOptions,
        shouldUpgradeCallback: shouldUpgrade,
        headersTimeout: this.#firstBytesTimeoutMs,
        connectionsCheckingInterval: Math.min(this.#firstBytesTimeoutMs, checkIntervalMs),
      },
      (request, response) => {
        const socket = getUnderlyingConnection(request.socket)
        this.#responses.set(socket, response)
        if (this.#draining || this.#dismissed.has(socket)) response.setHeader('connection', 'close')
        this.#resumeAfterResponse(response)
        closeOnError(options.log, request.socket, () => options.http(request, response))
      },
    )
    this.#http.on('checkExpectation', (_request, response) => {
      this.#resumeAfterResponse(response)
      response.writeHead(417).end()
    })
    this.#http.on('clientError', (error, socket) => respondToClientError(error, asConnection(socket)))
    this.#http.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
      this.#responses.delete(getUnderlyingConnection(socket))
      closeOnError(options.log, socket, () => {
        if (!this.#draining && options.upgrade?.(request, socket, head) === true) asConnection(socket).startTunnel()
        else this.#replayWithoutUpgrade(request, socket, head)
      })
    })
    // Node starts checking for slow and idle connections on `listening`. This server never listens, because connections
    // are passed to it.
    this.#http.emit('listening')
    options.grpc?.setHttpHandler((request, response) => {
      closeOnError(options.log, request.socket, () => options.http(request, response))
    })
  }

  /**
   * Listens on an additional address and returns the bound address. Port 0 picks a free port. An address that is
   * already served in plaintext may be passed again with `tls`, and then serves both.
   * @throws Error if the address is in use or unusable
   */
  async listen(address: ListenAddress, tls?: ListenTls): Promise<ListenAddress> {
    const shared = this.#plaintextListeners.get(formatListenAddress(address))
    if (tls !== undefined && shared !== undefined) {
      shared.tlsServer = this.#createTlsServer(tls)
      return address
    }
    return this.adopt(await Listener.open(address, this.#options), tls)
  }

  /** Serves the connections of an open listener, including those that it holds, and closes it in `drain`. Returns its address. */
  adopt(listener: Listener, tls?: ListenTls): ListenAddress {
    this.#listeners.add(listener)
    if (tls === undefined) {
      const plaintext: PlaintextListener = { tlsServer: undefined }
      this.#plaintextListeners.set(formatListenAddress(listener.address), plaintext)
      listener.serve((socket) => {
        this.#track(socket)
        this.#detectProtocol(socket, plaintext)
      })
    } else {
      const tlsServer = this.#createTlsServer(tls)
      listener.serve((socket) => toTls(socket, tlsServer))
    }
    return listener.address
  }

  get connectionCount(): number {
    return this.#connections.size
  }

  /**
   * Asks clients to reconnect. HTTP/1 can announce a close only in a response, so an idle connection is closed only if
   * that is urgent, and an earlier call has selected it too.
   */
  dismiss(dismissal: Dismissal): void {
    const { selects, isUrgent } = dismissal
    this.#options.grpc?.dismiss?.(dismissal)
    for (const socket of this.#connections) {
      const response = this.#responses.get(socket)
      if (response === undefined || !selects(socket)) continue
      if (response === 'idle') {
        if (isUrgent && this.#dismissed.has(socket)) socket.destroySoon()
      } else if (!response.headersSent) response.setHeader('connection', 'close')
      this.#dismissed.add(socket)
    }
  }

  /**
   * Stops accepting connections and lets open ones finish their requests. Connections still open after `graceMs` are
   * destroyed. Resolves when all are closed.
   */
  async drain(graceMs: number): Promise<void> {
    this.#draining = true
    for (const listener of this.#listeners) listener.close()
    this.#listeners.clear()
    this.#http.close()
    const graceTimer = setTimeout(() => {
      const connections = this.#connections.size
      if (graceMs > 0) this.#options.log.info('closing connections that did not finish in time', { connections })
      for (const connection of this.#connections) connection.destroy()
    }, graceMs)
    const empty = new Promise<void>((resolve) => {
      this.#onEmpty = resolve
      if (this.#connections.size === 0) resolve()
    })
    await Promise.all([this.#options.grpc?.drain(), empty])
    clearTimeout(graceTimer)
  }

  #createTlsServer(tls: ListenTls): Server {
    const protocols = this.#options.grpc === undefined ? ['http/1.1'] : ['h2', 'http/1.1']
    const server = createTlsServer({
      ...tls.options(),
      ALPNProtocols: protocols,
      handshakeTimeout: this.#firstBytesTimeoutMs,
    })
    const onRejected = (socket: Socket, reason: string): void =>
      logRejectedConnection(this.#options.log, 'client', socket, reason)
    const serve = (socket: TLSSocket): void => {
      if (socket.alpnProtocol === 'h2') this.#toGrpc(socket)
      else if (socket.alpnProtocol === 'http/1.1') this.#toHttp(socket)
      else this.#detectProtocol(socket)
    }
    server.on('secureConnection', (socket: TLSSocket) => {
      this.#track(socket)
      if (tls.findRejectionReason === undefined) return serve(socket)
      const verdict = tls.findRejectionReason(socket.getPeerCertificate(), socket.remoteAddress ?? '').catch(String)
      void verdict.then((reason) => {
        if (socket.destroyed) return
        // Ignore ALPN here, because the HTTP server would miss the bytes that arrived during the check.
        if (reason === undefined) return this.#detectProtocol(socket)
        onRejected(socket, reason)
        socket.destroy()
      })
    })
    installTlsChecks(server, {
      options: () => tls.options(),
      verifyClient: tls.verifyClient,
      onRejected,
      firstBytesTimeoutMs: this.#firstBytesTimeoutMs,
    })
    return server
  }

  #track(socket: Socket): void {
    this.#connections.add(socket)
    // Socket errors are expected. The code that uses the socket handles the close event that follows.
    socket.on('error', () => socket.destroy())
    socket.once('close', () => {
      this.#connections.delete(socket)
      if (this.#connections.size === 0) this.#onEmpty?.()
    })
    if (this.#draining) socket.destroy()
  }

  /** Reads until the protocol is known, pushes the bytes back and dispatches the connection. */
  #detectProtocol(socket: Socket, plaintext?: PlaintextListener): void {
    socket.setTimeout(this.#firstBytesTimeoutMs, () => socket.destroy())
    const onEnd = (): void => {
      socket.destroy()
    }
    let bytes: Buffer = Buffer.alloc(0)
    const onReadable = (): void => {
      const more = socket.read() as Buffer | null
      if (more === null) return
      bytes = bytes.length === 0 ? more : Buffer.concat([bytes, more])
      const tlsServer = bytes[0] === tlsHandshakeRecordType ? plaintext?.tlsServer : undefined
      const compared = Math.min(bytes.length, http2Preface.length)
      const maybeHttp2 = bytes.compare(http2Preface, 0, compared, 0, compared) === 0
      if (maybeHttp2 && compared < http2Preface.length) return
      socket.off('readable', onReadable)
      socket.off('end', onEnd)
      socket.setTimeout(0)
      socket.removeAllListeners('timeout')
      socket.unshift(bytes)
      if (tlsServer !== undefined) toTls(socket, tlsServer)
      else if (maybeHttp2) this.#toGrpc(socket)
      else this.#toHttp(socket)
    }
    socket.on('readable', onReadable)
    socket.on('end', onEnd)
  }

  #toGrpc(socket: Socket): void {
    const { grpc } = this.#options
    if (grpc === undefined) {
      socket.destroy()
      return
    }
    // A half-closed HTTP/2 connection is finished.
    socket.allowHalfOpen = false
    grpc.accept(socket)
  }

  #toHttp(socket: Socket): void {
    this.#http.emit('connection', new Http1Connection(socket, this.#firstBytesTimeoutMs))
  }

  /** Lets the connection's next request start once this response is sent. */
  #resumeAfterResponse(response: ServerResponse): void {
    const connection = asConnection(response.req.socket)
    response.once('finish', () => {
      this.#responses.set(getUnderlyingConnection(connection), 'idle')
      if (this.#draining) connection.end()
      else connection.onResponseSent()
    })
  }

  /**
   * A server may ignore an upgrade request (RFC 9110 7.8), and curl asks for plaintext HTTP/2 on every request. Node
   * has already detached the connection, so replay the request without the upgrade headers.
   */
  #replayWithoutUpgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    const lines = [`${request.method} ${request.url} HTTP/${request.httpVersion}`]
    for (let i = 0; i + 1 < request.rawHeaders.length; i += 2) {
      const name = request.rawHeaders[i] ?? ''
      if (!/^(connection|upgrade|http2-settings)$/i.test(name)) lines.push(`${name}: ${request.rawHeaders[i + 1]}`)
    }
    if (/\bclose\b/i.test(request.headers.connection ?? '')) lines.push('Connection: close')
    // Node leaves these listeners behind when it detaches a connection, and adds them again for each replay.
    socket.removeAllListeners('pause').removeAllListeners('resume')
    socket.unshift(Buffer.concat([Buffer.from(`${lines.join('\r\n')}\r\n\r\n`, 'latin1'), head]))
    this.#http.emit('connection', socket)
  }
}

function toTls(socket: Socket, tlsServer: Server): void {
  // TLS has its own close message, so a TCP half-close without that message means a broken connection.
  socket.allowHalfOpen = false
  tlsServer.emit('connection', socket)
}

function asConnection(socket: Duplex): Http1Connection {
  assert(socket instanceof Http1Connection, 'the HTTP/1 server gets only wrapped sockets')
  return socket
}

function respondToClientError({ code = '' }: NodeJS.ErrnoException, connection: Http1Connection): void {
  if (notHttpErrorCodes.has(code)) connection.destroy()
  else connection.reject(clientErrorStatus[code] ?? '400 Bad Request')
}

/**
 * Errors for input that does not look like HTTP/1. The sender would not understand a response, and etcd sends none
 * either.
 */
const notHttpErrorCodes: ReadonlySet<string> = new Set([
  'HPE_INVALID_METHOD',
  'HPE_INVALID_CONSTANT',
  'HPE_INVALID_VERSION',
])

const clientErrorStatus: Readonly<Record<string, string>> = {
  ERR_HTTP_REQUEST_TIMEOUT: '408 Request Timeout',
  HPE_HEADER_OVERFLOW: '431 Request Header Fields Too Large',
}
