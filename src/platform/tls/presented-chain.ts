/**
 * Reads the certificates that the peer of a TLS connection sent.
 *
 * Only `getPeerX509Certificate` returns all of them. `getPeerCertificate(true)` returns just the one chain that OpenSSL
 * would link, which is not enough for cross-signed certificates.
 */
import type { TLSSocket } from 'node:tls'

/** Checks a peer's DER certificates, leaf first. Returns the reason for rejecting them, or undefined. */
export type ChainCheck = (presented: readonly Buffer[]) => string | undefined

/** Applies `check` to a connection whose handshake has just finished. Call it once for a connection. */
export function checkPresentedChain(socket: TLSSocket, check: ChainCheck): string | undefined {
  const chain: Buffer[] = []
  for (let at = socket.getPeerX509Certificate(); at !== undefined; at = at.issuerCertificate) chain.push(at.raw)
  return check(chain)
}
