/**
 * Certificate chain verification with the rules of Go's crypto/x509 and crypto/tls, which decide what etcd accepts.
 *
 * OpenSSL cannot be configured to agree with Go. It insists on a self-signed root, checks key usage bits, follows only
 * one of several possible chains, and accepts SHA-1 and host names in the common name. So OpenSSL only proves that the
 * peer holds the leaf's private key, and this module decides whether the leaf is trusted:
 *
 *  1. Every presented certificate must parse, and the leaf must be valid now and cover the host, if there is one.
 *  2. A leaf that is itself in the trust store is a complete chain. Otherwise every path to a trust anchor is tried,
 *     through the presented certificates in any order.
 *  3. One path must satisfy the extended key usages, name constraints and policies of all its certificates.
 */

import type { Certificate } from './certificate.ts'
import { parseCachedCertificate } from './certificate-cache.ts'
import { CertificateError } from './der.ts'
import { checkNameConstraints } from './name-constraints.ts'
import { coversHost, formatIp } from './names.ts'
import { type PathRules, requirePath } from './path-building.ts'
import { hasValidPolicies } from './policies.ts'
import { checkSignature, rsaBitsMax, rsaBitsMin } from './signature.ts'
import type { TrustStore } from './trust-store.ts'

/** The leaf comes first. */
export type Chain = readonly [Certificate, ...Certificate[]]

export interface VerifyOptions {
  readonly anchors: TrustStore
  readonly nowMs: number
  /** The name or address that was dialed. Undefined when verifying a client. */
  readonly serverHost?: string | undefined
}

const extendedKeyUsages = { server: '1.3.6.1.5.5.7.3.1', client: '1.3.6.1.5.5.7.3.2', any: '2.5.29.37.0' }

/**
 * @param presented the DER certificates that the peer sent
 * @returns the same certificates, parsed
 * @throws CertificateError
 */
export function verifyChain(presented: readonly Buffer[], options: VerifyOptions): Chain {
  const [leaf, ...others] = presented.map(parseCachedCertificate)
  if (leaf === undefined) throw new CertificateError('x509: no certificate')
  checkKeys([leaf, ...others])
  checkValidity(leaf, options.nowMs)
  if (options.serverHost !== undefined) checkHost(leaf, options.serverHost)
  requirePath(leaf, { anchors: options.anchors, presented: others }, pathRules(options))
  return [leaf, ...others]
}

function pathRules(options: VerifyOptions): PathRules {
  return {
    signature: ({ certificate, issued }) => checkSignedBy(issued.certificate, certificate),
    issuer: ({ certificate, isAnchor, depth }) => checkIssuer(certificate, isAnchor, depth - 1, options.nowMs),
    path: (path) => checkPath(path, options),
  }
}

function checkKeys(presented: Chain): void {
  const { type, rsaBits } = presented[0].publicKey
  if (type === undefined) throw new CertificateError('x509: certificate contains an unsupported type of public key')
  if (type === 'rsa' && rsaBits < rsaBitsMin) throw new CertificateError(`crypto/rsa: ${rsaBits}-bit keys are insecure`)
  if (presented.some(({ publicKey }) => publicKey.rsaBits > rsaBitsMax)) {
    throw new CertificateError(`x509: certificate contains an RSA key larger than ${rsaBitsMax} bits`)
  }
}

function checkValidity({ unhandledCritical, notBeforeMs, notAfterMs }: Certificate, nowMs: number): void {
  if (unhandledCritical !== undefined)
    throw new CertificateError(`x509: unhandled critical extension ${unhandledCritical}`)
  if (nowMs >= notBeforeMs && nowMs <= notAfterMs) return
  const formatTime = (ms: number): string => new Date(ms).toISOString().replace(/\.\d+Z/, 'Z')
  const limit = nowMs < notBeforeMs ? `before ${formatTime(notBeforeMs)}` : `after ${formatTime(notAfterMs)}`
  throw new CertificateError(
    `x509: certificate has expired or is not yet valid: current time ${formatTime(nowMs)} is ${limit}`,
  )
}

function checkHost({ names }: Certificate, host: string): void {
  if (coversHost(names, host)) return
  const valid = [...names.dns, ...names.ips.map(formatIp)]
  throw new CertificateError(
    valid.length > 0
      ? `x509: certificate is valid for ${valid.join(', ')}, not ${host}`
      : `x509: certificate is not valid for any names, but wanted to match ${host}: add a subject alternative name`,
  )
}

function checkSignedBy({ signature }: Certificate, issuer: Certificate): void {
  // Version 1 has no extensions, so such a certificate cannot say that it is a CA.
  const isCa = issuer.basicConstraints?.isCa ?? issuer.version < 3
  if (!isCa || issuer.forbidsSigningCertificates === true) {
    throw new CertificateError('x509: invalid signature: parent certificate cannot sign this kind of certificate')
  }
  checkSignature(signature, issuer.publicKey)
}

function checkIssuer(issuer: Certificate, isAnchor: boolean, intermediatesBelow: number, nowMs: number): void {
  checkValidity(issuer, nowMs)
  const { basicConstraints } = issuer
  if (basicConstraints === undefined) {
    if (!isAnchor) throw new CertificateError('x509: certificate is not authorized to sign other certificates')
  } else if (intermediatesBelow > basicConstraints.pathLengthMax) {
    throw new CertificateError('x509: too many intermediates for path length constraint')
  }
}

/** @param path from the leaf to the trust anchor */
function checkPath(path: readonly Certificate[], { serverHost }: VerifyOptions): void {
  const usage = serverHost === undefined ? extendedKeyUsages.client : extendedKeyUsages.server
  const allowsUsage = ({ extendedKeyUsages: listed }: Certificate): boolean =>
    listed.length === 0 || listed.includes(usage) || listed.includes(extendedKeyUsages.any)
  if (!path.every(allowsUsage)) throw new CertificateError('x509: certificate specifies an incompatible key usage')
  if (!hasValidPolicies(path)) throw new CertificateError('x509: no valid chains built: invalid policies')
  for (const [depth, { nameConstraints }] of path.entries()) {
    if (nameConstraints === undefined) continue
    for (const { names } of path.slice(0, depth)) checkNameConstraints(names, nameConstraints)
  }
}
