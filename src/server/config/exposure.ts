/** Decides which listeners other machines can reach, and rejects the settings that would leave them less protected than asked. */

import { isLoopback, isSecureScheme } from '../../base/address.ts'
import { invalidConfigError } from './config-error.ts'
import type { Values } from './flags.ts'
import { clientTls, requiresClientCertificate } from './tls.ts'
import { formatUrlList, type Url } from './urls.ts'

/** The listen URLs that serve keys. */
export function clientListenUrls(values: Values): Url[] {
  return [...values['listen-client-urls'], ...values['listen-client-http-urls'], ...values['listen-http-urls']]
}

/** False for a loopback address and for a Unix socket. */
function isBeyondLoopback({ host, path }: Url): boolean {
  return path === '' && !isLoopback(host)
}

/** The listen URLs that serve keys to other machines without asking for a certificate. */
export function anonymousClientUrls(values: Values): Url[] {
  const asksForCertificate = requiresClientCertificate(clientTls(values))
  return clientListenUrls(values).filter(
    (url) => isBeyondLoopback(url) && !(asksForCertificate && isSecureScheme(url.scheme)),
  )
}

/**
 * etcd ignores these flags on a port without TLS, and so serves everybody. A list with both schemes passes, because a running
 * cluster needs it to switch to TLS.
 * @throws ConfigError
 */
export function rejectIgnoredCertificateAuth(values: Values): void {
  const sides = [
    { side: 'client', prefix: '', urls: clientListenUrls(values) },
    { side: 'peer', prefix: 'peer-', urls: values['listen-peer-urls'] },
  ] as const
  for (const { side, prefix, urls } of sides) {
    const flag = `${prefix}client-cert-auth` as const
    const open = urls.filter(isBeyondLoopback)
    if (!values[flag] || open.length === 0 || urls.some(({ scheme }) => isSecureScheme(scheme))) continue
    throw invalidConfigError(
      `--${flag} has no effect, because no ${side} URL uses TLS: anyone can connect to ${formatUrlList(open)}. Nothing was changed. ` +
        `To require certificates, use https:// ${side} URLs with --${prefix}cert-file, --${prefix}key-file and --${prefix}trusted-ca-file: ` +
        `see docs/guides/security.md#a-cluster-that-already-runs. To keep serving without certificates, remove --${flag}`,
    )
  }
}
