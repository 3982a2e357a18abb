/**
 * Reads the certificates that the peer of a TLS connection sent.
 *
 * Only `getPeerX509Certificate` returns all of them, and before Node.js 24 each call leaks the memory of every
 * certificate after the leaf. `getPeerCertificate(true)` does not leak, but returns just the one chain that OpenSSL
 * would link. This linked chain is enough for ordinary certificates, but not for cross-signed ones. So on the older
 * versions:
 *
 *  1. An accepted peer's certificates are cached by linked chain, so that a reconnect leaks nothing.
 *  2. Once the leak reaches `leakedBytesMax`, which unauthenticated peers can cause, only the linked chain
 *     of a new peer is checked.
 */
import { createHash } from 'node:crypto'
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls'

/** Checks a peer's DER certificates, leaf first. Returns the reason for rejecting them, or undefined. */
export type ChainCheck = (presented: readonly Buffer[]) => string | undefined

const isLeaking = Number.parseInt(process.versions.node, 10) < 24
/** Measured as DER bytes. The leaked OpenSSL objects are several times larger. */
const leakedBytesMax = 4 * 1024 * 1024
const rememberedMax = 4096

let leakedBytes = 0
const remembered = new Map<string, readonly Buffer[]>()

/** Applies `check` to a connection whose handshake has just finished. Call it once for a connection. */
export function checkPresentedChain(socket: TLSSocket, check: ChainCheck): string | undefined {
  if (!isLeaking) return check(completeChain(socket))
  const linked = linkedChain(socket)
  const key = createHash('sha256').update(Buffer.concat(linked)).digest('base64')
  const known = remembered.get(key)
  if (known !== undefined && check(known) === undefined) return undefined
  if (leakedBytes >= leakedBytesMax) return check(linked)
  const complete = completeChain(socket)
  for (const { length } of complete.slice(1)) leakedBytes += length
  const problem = check(complete)
  if (problem === undefined && complete.length > 1) {
    if (remembered.size >= rememberedMax) remembered.clear()
    remembered.set(key, complete)
  }
  return problem
}

function completeChain(socket: TLSSocket): Buffer[] {
  const chain: Buffer[] = []
  for (let at = socket.getPeerX509Certificate(); at !== undefined; at = at.issuerCertificate) chain.push(at.raw)
  return chain
}

function linkedChain(socket: TLSSocket): Buffer[] {
  // A self-signed certificate is its own issuer.
  const seen = new Set<DetailedPeerCertificate>()
  for (let at = socket.getPeerCertificate(true); at?.raw !== undefined && !seen.has(at); at = at.issuerCertificate) {
    seen.add(at)
  }
  return [...seen].map(({ raw }) => raw)
}
