/** The common name in a client certificate, which can identify a user (`--client-cert-auth`). */
import type { Duplex } from 'node:stream'
import { type PeerCertificate, TLSSocket } from 'node:tls'

/**
 * Returns the common name of the certificate verified during the handshake, '' if it has no name, or undefined if there
 * was no such certificate.
 */
export function getVerifiedCommonName(socket: Duplex): string | undefined {
  if (!(socket instanceof TLSSocket) || !socket.authorized) return undefined
  // Node returns null once the socket is destroyed, although its types do not say so.
  const certificate = socket.getPeerCertificate() as PeerCertificate | null
  return certificate?.raw === undefined ? undefined : commonName(certificate)
}

/** If there are several names, the last one is used, as in Go. */
export function commonName({ subject }: PeerCertificate): string {
  // Node's types assume a single name.
  const names: unknown = subject?.CN ?? ''
  return String(Array.isArray(names) ? names.at(-1) : names)
}
