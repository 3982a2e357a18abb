/** Describes failed TLS handshakes for the log, with etcd's fields and, where possible, Go's wording. */
import type { Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { formatHostPort } from '../../base/address.ts'
import { unmapIpv4 } from './dual-stack.ts'

/** The first byte of a TLS connection (RFC 8446 5.1). No HTTP request starts with it. */
export const tlsHandshakeRecordType = 22

/** Maps OpenSSL's alert names to Go's where they differ. */
const alerts: Readonly<Record<string, string>> = {
  'certificate expired': 'expired certificate',
  'certificate revoked': 'revoked certificate',
  'certificate unknown': 'unknown certificate',
  'decode error': 'error decoding message',
  'decrypt error': 'error decrypting message',
  'insufficient security': 'insufficient security level',
  'protocol version': 'protocol version not supported',
  'unknown ca': 'unknown certificate authority',
}

/**
 * Most clients send an alert when they reject a certificate, but Node, and therefore a Keelson member, just disconnects.
 * A client whose timeout expires during the handshake does the same, so only the client knows the cause.
 * The text starts with Go's words for the alert, because etcd's tests and operators search for them.
 */
const abandoned =
  "remote error: tls: bad certificate, or the client timed out or stopped: it closed the connection during the handshake; see the client's log"

export const handshakeTimedOut = 'tls: handshake timed out'

/** Describes a failed handshake, given the arguments of the `tlsClientError` event. */
export function handshakeFailure(error: NodeJS.ErrnoException, socket: TLSSocket): string {
  if (error.code === 'ERR_TLS_HANDSHAKE_TIMEOUT') return handshakeTimedOut
  if (error.code === 'ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE') return "tls: client didn't provide a certificate"
  if (error.code === 'ECONNRESET') return underlyingSocket(socket).bytesWritten > 0 ? abandoned : 'EOF'
  if (!('reason' in error) || typeof error.reason !== 'string') return error.message
  const alert = /^(?:sslv3|tlsv1|tlsv13|ssl\/tls) alert (.+)$/.exec(error.reason)?.[1]
  if (alert !== undefined) return `remote error: tls: ${alerts[alert] ?? alert}`
  // Use OpenSSL's reason, because its message adds a thread ID and a source location.
  return `tls: ${error.reason}`
}

/** Call before the handshake. A closed socket reports its remote address only if that was read while it was open. */
export function rememberAddress(socket: Socket): void {
  void socket.remoteAddress
}

type WriteLine = (message: string, fields: Readonly<Record<string, string>>) => void

/** A TCP health check disconnects before the handshake starts. As in etcd, that is logged only at the debug level. */
export function logRejectedConnection(
  log: { readonly warn: WriteLine; readonly debug?: WriteLine },
  endpoint: 'client' | 'peer',
  socket: Socket,
  error: string,
): void {
  const level = error === 'EOF' ? 'debug' : 'warn'
  log[level]?.(`rejected connection on ${endpoint} endpoint`, rejectedConnectionFields(socket, error))
}

/** The first row whose pattern matches the error applies. A remote error comes first, because it describes this member's certificate. */
const remedies: readonly (readonly [error: RegExp, advice: string])[] = [
  [/^remote error/, "read the other side's log: it has rejected this member's certificate or settings, or timed out"],
  [/didn't provide a certificate/, 'give the client a certificate'],
  [/signed by unknown authority/, "add the issuing CA to this port's trusted CA file"],
  [/has expired or is not yet valid/, 'renew the certificate, or correct the clock'],
  [/incompatible key usage/, 'allow clientAuth in the certificate and its CAs'],
  [/insecure algorithm/, 'reissue the certificate with SHA-256'],
  [/client certificate authentication failed/, 'use a certificate with one of the allowed names'],
  [/certificate serial \S+ revoked/, 'issue a new certificate'],
  [
    /certificate is valid for|does not match any of DNSNames/,
    "add the peer's address to its certificate; behind NAT, set --peer-skip-client-san-verification, " +
      'or --client-skip-client-san-verification for a metrics URL',
  ],
  [/http request/, 'use https:// in the client'],
  [/unsupported protocol|no shared cipher/, 'give both sides a common TLS version and cipher suite'],
]

/** The fields of etcd's `rejected connection` lines, and `advice` if the error has a known remedy. */
export function rejectedConnectionFields(socket: Socket, error: string): Readonly<Record<string, string>> {
  const fields = { 'remote-addr': formatRemoteAddress(socket), 'server-name': serverName(socket), error }
  const advice = remedies.find(([pattern]) => pattern.test(error))?.[1]
  return advice === undefined ? fields : { ...fields, advice }
}

function serverName(socket: Socket): string {
  // False if the client sent no SNI.
  const { servername } = socket as { servername?: string | false | null }
  return typeof servername === 'string' ? servername : ''
}

function formatRemoteAddress(socket: Socket): string {
  const { remoteAddress, remotePort } = socket.remoteAddress === undefined ? underlyingSocket(socket) : socket
  if (remoteAddress === undefined) return ''
  return formatHostPort({ host: unmapIpv4(remoteAddress), port: remotePort ?? 0 })
}

/** The TCP socket still has the cached remote address after the TLS socket's handle is closed. */
function underlyingSocket(socket: Socket): Socket {
  return (socket as { _parent?: Socket })._parent ?? socket
}
