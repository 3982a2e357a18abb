/**
 * The HTTP/1.1 server on the peer port.
 *
 *   GET  /version, /members            JSON, for any client that can connect
 *   GET  /keelson/stream               upgraded to a stream of frames
 *   POST /keelson/rpc/NAME             a call
 *   POST /keelson/snapshot             a snapshot, with no overall timeout
 */

import type { Server as HttpServer, IncomingMessage, RequestListener, ServerOptions, ServerResponse } from 'node:http'
import { createServer as createHttpsServer, type Server as HttpsServer } from 'node:https'
import { type AddressInfo, createServer as createNetServer, type Server as NetServer, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { TLSSocket } from 'node:tls'
import { connectionLimits } from '../../platform/io/connection-limit.ts'
import { closeOnError } from '../../platform/io/error-boundary.ts'
import { logRejectedConnection, tlsHandshakeRecordType } from '../../platform/io/handshake-failure.ts'
import { shouldUpgrade } from '../../platform/io/http-server-options.ts'
import { listen } from '../../platform/io/listen.ts'
import { createServer as createHttpServer, STATUS_CODES } from '../../platform/io/node-http.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { installTlsChecks } from '../../platform/tls/accept.ts'
import { handshakeTimeoutMs } from '../../platform/tls/context.ts'
import { malformedRequest, type PeerRejection } from './handshake.ts'
import type { PeerTls } from './peer-tls.ts'
import { formatBoundUrl, parsePeerUrl } from './peer-url.ts'

export interface PeerServerOptions {
  readonly tls: PeerTls | undefined
  readonly log: Logger
  readonly onRequest: RequestListener
  /** Must write its own response to the socket. */
  readonly onUpgrade: (request: IncomingMessage, socket: Duplex, head: Buffer) => void
}

export interface BoundAddress {
  /** Contains the port that was actually bound. */
  readonly url: string
  readonly host: string
  /** 0 for a Unix socket. */
  readonly port: number
}

/** Timeouts for receiving the request headers and for idle connections. */
const headersTimeoutMs = 10_000
const idleConnectionMs = 60_000
const connectionsCheckMs = 5_000
const keepAliveProbeMs = 15_000

export class PeerServer {
  readonly #options: PeerServerOptions
  readonly #servers = new Set<NetServer | HttpServer | HttpsServer>()
  readonly #sockets = new Set<Socket>()
  /** Connections whose certificate is still being checked. Their requests wait, and proceed if the result is true. */
  readonly #certificateChecks = new WeakMap<object, Promise<boolean>>()

  constructor(options: PeerServerOptions) {
    this.#options = options
  }

  /**
   * @param both serve the address with and without TLS, regardless of the URL's scheme
   * @throws Error if the address is in use or TLS cannot be set up
   */
  async listen(text: string, { both = false } = {}): Promise<BoundAddress> {
    const url = parsePeerUrl(text)
    const server = both ? this.#dualProtocolServer(text) : url.secure ? this.#tlsServer(text) : this.#plainServer()
    server.on('connection', (socket: Socket) => {
      this.#sockets.add(socket)
      // The error needs no other handling, because the code that uses the connection sees the `close` event.
      socket.on('error', () => socket.destroy())
      socket.on('close', () => this.#sockets.delete(socket))
    })
    const { log } = this.#options
    connectionLimits.peer.applyTo(server, log)
    server.on('drop', () => this.#closeIdleConnections())
    await listenForPeers(server, text, log)
    server.on('error', (error) => log.error('a peer listener failed', { url: text, error }))
    this.#servers.add(server)
    if ('path' in url.address) return { url: text, host: url.address.path, port: 0 }
    const { port } = server.address() as AddressInfo
    return { url: formatBoundUrl(url, port), host: url.address.host, port }
  }

  /** New connections use the current certificates. On failure the old ones stay in use. */
  reloadTls(): void {
    const { tls } = this.#options
    if (tls === undefined) return
    const options = tls.server()
    for (const server of this.#servers) if ('setSecureContext' in server) server.setSecureContext(options)
  }

  /** Closes the listeners and all connections. */
  async close(): Promise<void> {
    const closed = [...this.#servers].map((server) => new Promise<void>((resolve) => server.close(() => resolve())))
    this.#servers.clear()
    for (const socket of this.#sockets) socket.destroy()
    await Promise.all(closed)
  }

  /**
   * Frees capacity at the connection limit. Otherwise a monitor that leaks connections would lock out a restarted peer.
   */
  #closeIdleConnections(): void {
    for (const server of this.#servers) if ('closeIdleConnections' in server) server.closeIdleConnections()
    // Node.js does not count a connection as idle before its first request.
    for (const socket of this.#sockets) if (socket.bytesRead === 0) socket.destroy()
  }

  #plainServer(): HttpServer {
    return this.#attachHandlers(createHttpServer(serverOptions))
  }

  /**
   * Serves both plaintext and TLS, chosen by the first byte of each connection, for clusters that are enabling or
   * disabling peer TLS.
   */
  #dualProtocolServer(text: string): NetServer {
    const plain = this.#plainServer()
    const secure = this.#tlsServer(text)
    for (const server of [plain, secure]) {
      // Node starts enforcing the header and idle timeouts on `listening`. These servers never listen, because their
      // connections are passed in.
      server.emit('listening')
      this.#servers.add(server)
    }
    return createNetServer({ noDelay: true, keepAlive: true, keepAliveInitialDelay: keepAliveProbeMs }, (socket) => {
      socket.setTimeout(headersTimeoutMs, () => socket.destroy())
      socket.once('readable', () => {
        socket.setTimeout(0)
        socket.removeAllListeners('timeout')
        const bytes = socket.read() as Buffer | null
        if (bytes === null) {
          socket.destroy()
          return
        }
        socket.unshift(bytes)
        const server = bytes[0] === tlsHandshakeRecordType ? secure : plain
        server.emit('connection', socket)
      })
    })
  }

  #attachHandlers<S extends HttpServer | HttpsServer>(server: S): S {
    const { onRequest, onUpgrade, log } = this.#options
    server.on('request', (request, response) => {
      this.#afterCertificateCheck(request, () => closeOnError(log, request.socket, () => onRequest(request, response)))
    })
    server.on('upgrade', (request, socket, head) => {
      this.#afterCertificateCheck(request, () => closeOnError(log, socket, () => onUpgrade(request, socket, head)))
    })
    server.on('clientError', (_error, socket) => rejectUpgrade(socket, malformedRequest))
    return server
  }

  #tlsServer(text: string): HttpsServer {
    const { tls, log } = this.#options
    if (tls === undefined) throw new Error(`${text} requires TLS, but no peer certificates are configured`)
    const server = this.#attachHandlers(
      createHttpsServer({ ...serverOptions, ...tls.server(), handshakeTimeout: handshakeTimeoutMs }),
    )
    const reject = (socket: Socket, error: string): void => logRejectedConnection(log, 'peer', socket, error)
    const applyVerdict = (socket: TLSSocket, reason: string | undefined): boolean => {
      if (reason === undefined) return true
      reject(socket, reason)
      socket.destroy()
      return false
    }
    server.on('secureConnection', (socket: TLSSocket) => {
      const reason = tls.findRejectionReason?.(socket.getPeerCertificate(), socket.remoteAddress ?? '')
      if (!(reason instanceof Promise)) applyVerdict(socket, reason)
      else {
        const verdict = reason.then(
          (text) => applyVerdict(socket, text),
          (error: unknown) => applyVerdict(socket, `cannot check the certificate: ${String(error)}`),
        )
        this.#certificateChecks.set(socket, verdict)
      }
    })
    installTlsChecks(server, { options: () => tls.server(), verifyClient: tls.verifyClient, onRejected: reject })
    return server
  }

  #afterCertificateCheck({ socket }: IncomingMessage, serve: () => void): void {
    const verdict = this.#certificateChecks.get(socket)
    if (verdict === undefined) serve()
    else {
      // The check never rejects. An exception from `serve` is a bug and surfaces as an unhandled rejection.
      void verdict.then((allowed) => {
        if (allowed) serve()
      })
    }
  }
}

/** Rejects an upgrade request, or a malformed request, directly on the socket. */
export function rejectUpgrade(
  socket: Duplex,
  { status, text }: PeerRejection,
  headers: Readonly<Record<string, string>> = {},
): void {
  if (!socket.writable) {
    socket.destroy()
    return
  }
  socket.end(
    `HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ''}\r\nContent-Type: text/plain; charset=utf-8\r\n` +
      `Content-Length: ${Buffer.byteLength(text) + 1}\r\nConnection: close\r\n${headerLines(headers)}\r\n${text}\n`,
    () => socket.destroy(),
  )
}

export function headerLines(headers: Readonly<Record<string, string>>): string {
  return Object.entries(headers)
    .map(([name, value]) => `${name}: ${value}\r\n`)
    .join('')
}

/** Rejects a request with a status and a plain-text message. */
export function rejectRequest(response: ServerResponse, { status, text }: PeerRejection): void {
  response.writeHead(status, { 'content-type': 'text/plain; charset=utf-8' }).end(`${text}\n`)
}

/**
 * There is no overall request timeout, because a snapshot can take arbitrarily long. Headers and idle connections have
 * their own timeouts.
 */
const serverOptions: ServerOptions = {
  shouldUpgradeCallback: shouldUpgrade,
  requestTimeout: 0,
  headersTimeout: headersTimeoutMs,
  keepAliveTimeout: idleConnectionMs,
  connectionsCheckingInterval: connectionsCheckMs,
  noDelay: true,
  keepAlive: true,
  keepAliveInitialDelay: keepAliveProbeMs,
}

/** @throws Error that names the URL */
export async function listenForPeers(server: NetServer, url: string, log: PeerServerOptions['log']): Promise<void> {
  const onWait = (): void => log.warn('the port is in use by a local connection; waiting for it to close', { url })
  await listen(server, parsePeerUrl(url).address, { onWait }).catch(({ message }: Error) => {
    throw new Error(`cannot listen on ${url}: ${message}`)
  })
}
