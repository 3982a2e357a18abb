/** Outgoing TLS connections to members, whose certificates are verified by Go's rules. */
import { Agent, type AgentOptions } from 'node:https'
import { isIP } from 'node:net'
import { type ConnectionOptions, connect, type TLSSocket } from 'node:tls'
import { checkChain, contextOptions, handshakeTimeoutMs } from './context.ts'
import { checkPresentedChain } from './presented-chain.ts'
import { systemTrustStore } from './system-trust.ts'
import { TrustStore } from './trust-store.ts'

/**
 * Options for `connectTls` and `TlsAgent`. Node's own functions ignore `verifyServer` and fall back to OpenSSL's
 * verification.
 */
export interface DialTlsOptions extends ConnectionOptions {
  /**
   * Replaces OpenSSL's verification. Returns the reason for rejecting the DER certificates that `host` sent, or
   * undefined to accept them.
   */
  readonly verifyServer?: (presented: readonly Buffer[], host: string) => string | undefined
}

/** Certificates and key in PEM format. Without `ca`, the system's CAs are trusted. */
export interface ClientCredentials {
  readonly ca?: Buffer | string | undefined
  readonly cert?: Buffer | string | undefined
  readonly key?: Buffer | string | undefined
  readonly insecureSkipVerify?: boolean | undefined
}

/** Connection options that present `cert` and verify the server against `ca`. */
export function dialTlsOptions(
  { ca, cert, key, insecureSkipVerify }: ClientCredentials = {},
  ciphers?: string,
): DialTlsOptions {
  const context = { ...contextOptions(ciphers), ca, cert, key }
  if (insecureSkipVerify === true) return { ...context, rejectUnauthorized: false }
  const anchors = ca === undefined ? undefined : new TrustStore(ca)
  return {
    ...context,
    verifyServer: (presented, serverHost) =>
      checkChain(presented, { anchors: anchors ?? systemTrustStore(), serverHost, nowMs: Date.now() }),
  }
}

/** Resolves once the server is verified. @throws Error when the connection or the handshake fails */
export function connectTls(options: DialTlsOptions): Promise<TLSSocket> {
  return new Promise((resolve, reject) => {
    const socket = startHandshake(options)
    socket.on('error', reject)
    socket.once('close', () => reject(new Error('the connection closed during the TLS handshake')))
    socket.once('secureConnect', () => {
      if (!socket.destroyed) resolve(socket)
    })
  })
}

/** An HTTPS agent that honours `verifyServer` in the options of a request. No request is sent to a rejected server. */
export class TlsAgent extends Agent {
  constructor(options: AgentOptions = {}) {
    super({ ...options, maxCachedSessions: 0 })
  }

  override createConnection(options: object): TLSSocket {
    return startHandshake(options)
  }
}

/** Never resumes a session: a resumed handshake has no certificates to verify. */
function startHandshake({ verifyServer, session: _session, ...options }: DialTlsOptions): TLSSocket {
  const host = options.servername || options.host || 'localhost'
  const socket = connect({
    ...options,
    // An IP address is not a server name (RFC 6066, 3).
    ...(isIP(options.servername ?? '') === 0 ? {} : { servername: '' }),
    ...(verifyServer === undefined ? {} : { rejectUnauthorized: false, checkServerIdentity: () => undefined }),
  })
  const timedOut = (): unknown =>
    socket.destroy(new Error(`no TLS handshake with ${host} within ${handshakeTimeoutMs} ms`))
  const deadline = setTimeout(timedOut, handshakeTimeoutMs).unref()
  socket.once('close', () => clearTimeout(deadline))
  // Data that was written early is sent only after this listener has returned.
  socket.once('secureConnect', () => {
    clearTimeout(deadline)
    if (verifyServer === undefined) return
    const problem = checkPresentedChain(socket, (presented) => verifyServer(presented, host))
    socket.authorized = problem === undefined
    if (problem !== undefined) socket.destroy(new Error(problem))
  })
  return socket
}
