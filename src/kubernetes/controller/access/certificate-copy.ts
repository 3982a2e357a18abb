/**
 * Decides whether a user's Secret gets the certificate that cert-manager has issued for that user.
 *
 * cert-manager writes to a Secret of its own. If it wrote to the user's Secret, it could delete the password together with the
 * Certificate, and would replace the list of trusted CAs with one CA.
 *
 * Release 0.9 left these certificates to the operator, who may have put one into the user's Secret. Its application may log in by
 * that certificate's common name, so the certificate stays for as long as it is valid.
 */
import { X509Certificate } from 'node:crypto'
import { readKeyPair } from '../keepers/certificate-keeper.ts'
import type { KubeSecret } from '../model/kube.ts'
import { metadataKeys } from '../model/membership-map.ts'

export interface CertificateCopyFacts {
  readonly user: string
  readonly usesCertificate: boolean
  /** cert-manager's Secret. */
  readonly source: KubeSecret | undefined
  /** The user's Secret. */
  readonly target: KubeSecret | undefined
  readonly nowMs: number
}

export type CertificateCopy =
  { readonly kind: 'keep' | 'wait' } | ({ readonly kind: 'copy' } & Pick<KubeSecret, 'data' | 'annotations'>)

/** @throws Error if a certificate cannot be parsed */
export function planCertificateCopy(facts: CertificateCopyFacts): CertificateCopy {
  if (hasOperatorsCertificate(facts)) return { kind: 'keep' }
  const pair = readKeyPair(facts.source)
  if (pair === undefined) return { kind: 'wait' }
  const issued = new X509Certificate(pair.cert)
  // After a change of `certificate`, the source has the earlier name until cert-manager has issued again.
  const namesUser = issued.toLegacyObject().subject?.CN === facts.user
  if (namesUser !== facts.usesCertificate || hasExpired(issued, facts.nowMs)) return { kind: 'wait' }
  return {
    kind: 'copy',
    data: { 'tls.crt': pair.cert, 'tls.key': pair.key },
    annotations: { [metadataKeys.copiedCertificate]: issued.fingerprint256 },
  }
}

function hasOperatorsCertificate({ user, usesCertificate, target, nowMs }: CertificateCopyFacts): boolean {
  const pair = readKeyPair(target)
  if (usesCertificate || pair === undefined) return false
  const current = new X509Certificate(pair.cert)
  const { CN, O } = current.toLegacyObject().subject ?? {}
  const isFromAutoMode = CN === undefined && O === user
  const isCopy = target?.annotations[metadataKeys.copiedCertificate] === current.fingerprint256
  return !isFromAutoMode && !isCopy && !hasExpired(current, nowMs)
}

function hasExpired({ validTo }: X509Certificate, nowMs: number): boolean {
  return Date.parse(validTo) <= nowMs
}
