/**
 * Decides about a CA from which cert-manager issues the members' certificate.
 *
 * cert-manager puts only the signing CA into `ca.crt`, so only an operator can make two CAs overlap. The CA must therefore keep its
 * *identity*: its key, its name and its key identifier, which are what verifiers compare. A change goes unnoticed until the members'
 * certificate is renewed, weeks later. Until then, the members' `ca.crt` shows the CA that clients were given.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import type { KeyPair } from '../../../platform/io/x509.ts'
import { parseCertificate } from '../../../platform/tls/certificate.ts'
import { certificatesIn } from '../../../platform/tls/pem.ts'
import { isRenewalDue } from './renewal.ts'

export type AuthorityPlan =
  | { readonly kind: 'keep' | 'create' | 'extend' }
  /** The CA has the key of this trusted certificate, but another name or key identifier. */
  | { readonly kind: 'restore'; readonly cert: string }
  /** The key of every trusted CA is gone. */
  | { readonly kind: 'replaced' }

/**
 * @param trustedPem the members' `ca.crt`, or '' before their first certificate
 * @throws Error if a certificate or the key cannot be parsed
 */
export function planAuthority(authority: KeyPair | undefined, trustedPem: string, nowMs: number): AuthorityPlan {
  if (authority === undefined) return { kind: 'create' }
  const current = new X509Certificate(authority.cert)
  const trusted = trustedPem === '' ? [] : certificatesIn(trustedPem)
  if (trusted.length === 0 || trusted.some((each) => identityOf(each) === identityOf(current)))
    return { kind: isRenewalDue(current, nowMs) ? 'extend' : 'keep' }
  const original = trusted.find((each) => each.checkPrivateKey(createPrivateKey(authority.key)))
  return original === undefined ? { kind: 'replaced' } : { kind: 'restore', cert: original.toString() }
}

function identityOf({ raw }: X509Certificate): string {
  const { subject, subjectKeyId, publicKey } = parseCertificate(raw)
  return JSON.stringify([subject, subjectKeyId, publicKey.encoded.toString('hex')])
}
