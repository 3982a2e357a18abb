/** The checks that every TLS listener runs on a new connection, before any protocol reads from it. */
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { Server, TLSSocket, TlsOptions } from 'node:tls'
import { handshakeFailure, rememberAddress } from '../io/handshake-failure.ts'
import { parseCachedCertificate } from './certificate-cache.ts'
import { handshakeTimeoutMs } from './context.ts'
import { queueHandshakes } from './handshake-queue.ts'
import { type ChainCheck, checkPresentedChain } from './presented-chain.ts'

export interface AcceptOptions {
  /** Called for each connection; returns the same object until the files change. */
  readonly options: () => TlsOptions
  /** Replaces OpenSSL's verification of client certificates. */
  readonly verifyClient: ChainCheck | undefined
  /** Called for each connection that is rejected, or that ends before its handshake does. */
  readonly onRejected: (socket: Socket, reason: string) => void
  /** How long a new connection may stay silent. */
  readonly firstBytesTimeoutMs?: number
}

/**
 * The name is recorded during the check, because Node's `getPeerCertificate` decodes and hashes the certificate on each
 * call. It is a property of the socket, because `node:http2` exposes only a proxy of the socket.
 */
const commonName = Symbol('verified common name')
type NamedSocket = Duplex & { [commonName]?: string }

/**
 * Returns the common name of the client certificate that a listener has verified, which can identify a user. Returns ''
 * if the certificate has no name, and undefined if there is no such certificate.
 */
export function getVerifiedCommonName(socket: NamedSocket): string | undefined {
  return socket[commonName]
}

function verifyAndRecordName(socket: TLSSocket & NamedSocket, verifyClient: ChainCheck): string | undefined {
  return checkPresentedChain(socket, (presented) => {
    const problem = verifyClient(presented)
    const [leaf] = presented
    if (problem === undefined && leaf !== undefined) socket[commonName] = parseCachedCertificate(leaf).commonName
    return problem
  })
}

/**
 * Makes `server` pace its handshakes, reload its certificates, verify clients, and close every connection whose
 * handshake fails or times out.
 *
 * Add all `secureConnection` listeners before this call. They then run only for accepted connections, whereas a
 * listener added later would also run for rejected ones.
 */
export function installTlsChecks(server: Server, accept: AcceptOptions): void {
  const { options, verifyClient, onRejected, firstBytesTimeoutMs = handshakeTimeoutMs } = accept
  queueHandshakes(server, { firstBytesTimeoutMs, onRejected })
  let loaded: TlsOptions | undefined
  server.prependListener('connection', (socket: Socket) => {
    rememberAddress(socket)
    const current = options()
    if (current !== loaded) server.setSecureContext(current)
    loaded = current
  })
  const reject = (socket: TLSSocket, reason: string): void => {
    onRejected(socket, reason)
    socket.destroy()
  }
  // Node reports a handshake timeout and leaves the connection open.
  server.prependListener('tlsClientError', (error, socket) => reject(socket, handshakeFailure(error, socket)))
  if (verifyClient === undefined) return

  // `rejectUnauthorized` has two effects. First, OpenSSL sends the "certificate required" alert to a client without a
  // certificate. Later, Node closes the connection if OpenSSL distrusts the chain. Only the first is wanted, so clear
  // the flag in `keylog`, the only event that exposes the socket in between. If Node ever renames the field, a chain
  // must pass both OpenSSL and `verifyClient`, so none is accepted wrongly.
  server.on('keylog', (_line, socket) => Object.assign(socket, { _rejectUnauthorized: false }))
  const protocols = server.listeners('secureConnection')
  server.removeAllListeners('secureConnection')
  server.on('secureConnection', (socket) => {
    const problem = verifyAndRecordName(socket, verifyClient)
    socket.authorized = problem === undefined
    if (problem === undefined) for (const serve of protocols) serve.call(server, socket)
    else reject(socket, problem)
  })
}
