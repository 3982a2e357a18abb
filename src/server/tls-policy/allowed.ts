/** The allow lists that restrict which verified certificates are accepted. */
import type { Certificate } from '../../platform/tls/certificate.ts'
import { coversHost } from '../../platform/tls/names.ts'

export interface AllowLists {
  /** Common names; empty allows any. */
  readonly allowedCns: readonly string[]
  /** Host names and addresses, one of which the certificate must cover; empty allows any. */
  readonly allowedHostnames: readonly string[]
}

/** etcd's error if the certificate is not on the allow lists. */
export function checkAllowLists({ commonName, names }: Certificate, allowed: AllowLists): string | undefined {
  const { allowedCns, allowedHostnames } = allowed
  const isAllowed =
    (allowedCns.length === 0 || allowedCns.includes(commonName)) &&
    (allowedHostnames.length === 0 || allowedHostnames.some((host) => coversHost(names, host)))
  return isAllowed ? undefined : 'client certificate authentication failed'
}
