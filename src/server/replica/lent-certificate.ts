/**
 * Keeps a replica from lending its certificate to anonymous clients.
 *
 * A source without authentication may be protected only by client certificates, as kubeadm's etcd is. A replica holds all of that
 * source's keys, and forwards writes with its own certificate, so it must not admit a client that the source would reject.
 *
 * The rule needs only the flags and the replica's own state, which includes the source's auth status, so it also holds while the
 * source is down. It is applied in four places:
 *
 * - A first start and a demotion are rejected, because nothing depends on them yet.
 * - A member that has data starts, because it may hold the last copy, and rejects the anonymous calls (`app/anonymous-gate.ts`).
 * - A process on another machine cannot join without proof (`member-change-handlers.ts`).
 */
import { isSecureScheme, parseAddress } from '../../base/address.ts'
import type { RemoteAccess } from '../config/follow.ts'

export type CertificatePolicy = Pick<RemoteAccess, 'protectsCertificate' | 'anonymousUrls'>

export interface Source {
  readonly endpoints: readonly string[]
  readonly hasAuth: boolean
}

/** True if only the replica's certificate may stand between a client and this source. */
export function lendsCertificate({ protectsCertificate }: CertificatePolicy, { endpoints, hasAuth }: Source): boolean {
  return protectsCertificate && !hasAuth && endpoints.some((url) => isSecureScheme(parseAddress(url).scheme))
}

/** Returns the problem and its remedies if following `source` would open it to this member's clients. */
export function findExposure(policy: CertificatePolicy, source: Source): string | undefined {
  if (policy.anonymousUrls.length === 0 || !lendsCertificate(policy, source)) return undefined
  return (
    `the other cluster has no authentication, so anyone who reaches ${policy.anonymousUrls.join(',')} could read and write it with this member's --follow-cert. ` +
    'To require certificates here too, give every member only https:// client URLs, with --cert-file, --key-file, --trusted-ca-file and --client-cert-auth ' +
    '(in the chart, tls.client.mode=auto and tls.client.requireCertificate=true). ' +
    'To admit anonymous clients, set --follow-allow-anonymous (in the chart, follow.allowAnonymous=true)'
  )
}
