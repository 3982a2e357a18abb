/**
 * Schedules the renewal of certificates and their CA so that members never stop trusting each other.
 *
 *   two thirds of the CA's lifetime           a new CA is created and trusted alongside the old one
 *   two thirds of a certificate's lifetime    a new certificate is issued by the newest CA
 *   five sixths instead, for a new CA         clients that hold a copy of the old CA have time to get the new one
 *   the old CA expires                        it is no longer trusted; its key was discarded when it was replaced
 *
 * A new CA signs only after its certificate has had time to reach every member (`propagationMs`). A member that has not
 * loaded the new CA yet would reject certificates signed by that CA.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { isIPv6, SocketAddress } from 'node:net'
import type { KeyPair } from '../../../platform/io/x509.ts'
import { certificatesIn } from '../../../platform/tls/pem.ts'

export interface CertificateLifetimes {
  /** The lifetime of a certificate. */
  readonly certificateMs: number
  /** The lifetime of a CA. At least three times that of a certificate, so that no certificate outlives its issuer. */
  readonly authorityMs: number
}

/** The stored certificates and keys, in PEM. */
export interface StoredCertificates {
  /** The CA's certificate and its key. */
  readonly authority: KeyPair | undefined
  /** The members' certificate and its key. */
  readonly pair: KeyPair | undefined
  readonly trusted: TrustBundle
  /** True if the operator has requested a new certificate regardless of the current one's age. */
  readonly renewalRequested: boolean
}

export interface TrustBundle {
  /** All trusted CAs concatenated, newest first. */
  readonly pem: string
  /** When the newest CA was added, or NaN if unknown. */
  readonly sinceMs: number
}

export interface RenewalOptions extends CertificateLifetimes {
  readonly nowMs: number
  /** The host names and addresses that the certificate must cover. */
  readonly hosts: readonly string[]
  /** True if programs may hold a copy of the CA, instead of reading it from the Secret. */
  readonly isCaCopied: boolean
}

const maxPropagationMs = 5 * 60_000
/** The share of its lifetime after which a certificate or a CA is renewed. */
const renewalShare = 2 / 3
/** Leaves a notice of at least a sixth of the certificate's lifetime, which is 15 days by default. */
const delayedRenewalShare = 5 / 6

/**
 * How long a new CA is trusted before it signs. The kubelet takes up to two minutes to update the files of a Secret.
 */
function propagationMs({ certificateMs }: CertificateLifetimes): number {
  return Math.min(maxPropagationMs, certificateMs / 10)
}

/**
 * Decides what to issue now, and which CAs to trust from now on.
 * @throws Error if a stored certificate or key cannot be parsed
 */
export function planRenewal(
  { authority: pair, trusted, ...stored }: StoredCertificates,
  options: RenewalOptions,
): { readonly toIssue: 'authority' | 'certificate' | undefined; readonly trusted: TrustBundle } {
  const { nowMs, hosts } = options
  const authority = pair && new X509Certificate(pair.cert)
  if (authority === undefined || isRenewalDue(authority, nowMs)) return { toIssue: 'authority', trusted }
  const known = certificatesIn(trusted.pem).filter(({ validTo }) => Date.parse(validTo) > nowMs)
  const others = known.filter(({ fingerprint256 }) => fingerprint256 !== authority.fingerprint256)
  const isNew = others.length === known.length || Number.isNaN(trusted.sinceMs)
  const next = { pem: [authority, ...others].join(''), sinceMs: isNew ? nowMs : trusted.sinceMs }
  const certificate = findUsableCertificate(stored.pair, known, nowMs)
  // Without a usable certificate the members cannot connect anyway, so do not wait for the CA to reach them.
  if (certificate === undefined) return { toIssue: 'certificate', trusted: next }
  const keepsCa = certificate.verify(authority.publicKey)
  const share = options.isCaCopied && !keepsCa ? delayedRenewalShare : renewalShare
  const due = stored.renewalRequested || isRenewalDue(certificate, nowMs, share) || !coversHosts(certificate, hosts)
  // A member that accepts the current certificate also accepts a new one from the same CA.
  const isCaPropagated = keepsCa || nowMs - next.sinceMs >= propagationMs(options)
  return { toIssue: due && isCaPropagated ? 'certificate' : undefined, trusted: next }
}

/** Why the next certificate will come from another CA: the old one is near its expiry, or its Secret was deleted or overwritten. */
export type AuthorityChange = 'scheduled' | 'lost'

/** Finds a change of the CA that the operator has not requested. Clients would notice it only at the renewal, weeks later. */
export function findAuthorityChange(
  { authority, pair, trusted, renewalRequested }: StoredCertificates,
  nowMs: number,
): AuthorityChange | undefined {
  if (authority === undefined || pair === undefined || renewalRequested) return undefined
  const certificate = new X509Certificate(pair.cert)
  if (certificate.verify(new X509Certificate(authority.cert).publicKey)) return undefined
  const signer = certificatesIn(trusted.pem).find((each) => certificate.verify(each.publicKey))
  return signer && (isRenewalDue(signer, nowMs) ? 'scheduled' : 'lost')
}

export function isRenewalDue({ validFrom, validTo }: X509Certificate, nowMs: number, share = renewalShare): boolean {
  const from = Date.parse(validFrom)
  const to = Date.parse(validTo)
  return nowMs >= from + (to - from) * share
}

/** Returns the certificate if it is unexpired, matches its key and was issued by a trusted CA. */
export function findUsableCertificate(
  pair: KeyPair | undefined,
  trusted: readonly X509Certificate[],
  nowMs: number,
): X509Certificate | undefined {
  if (pair === undefined) return undefined
  const certificate = new X509Certificate(pair.cert)
  const isUsable =
    Date.parse(certificate.validTo) > nowMs &&
    certificate.checkPrivateKey(createPrivateKey(pair.key)) &&
    trusted.some((authority) => certificate.checkIssued(authority) && certificate.verify(authority.publicKey))
  return isUsable ? certificate : undefined
}

function coversHosts({ subjectAltName = '' }: X509Certificate, hosts: readonly string[]): boolean {
  const named = subjectAltName.split(', ').map((name) => name.replace(/^(DNS|IP Address):/, ''))
  return canonical(named) === canonical(hosts)
}

/**
 * Normalizes host names for comparison. A certificate spells `fd00::1` as `FD00:0:0:0:0:0:0:1`, so without
 * normalization it would be renewed endlessly.
 */
function canonical(hosts: readonly string[]): string {
  const normalized = hosts.map((host) =>
    isIPv6(host) ? new SocketAddress({ address: host, family: 'ipv6' }).address : host,
  )
  return [...new Set(normalized)].toSorted().join()
}
