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
  // A CA file alone requires certificates too. It is no such request where it has another use: for the metrics, for the client ports of
  // members behind a TLS proxy, and, in the peers' case, for outgoing connections.
  const asksByCa =
    values['trusted-ca-file'] !== '' && !hasTls([...values['listen-metrics-urls'], ...values['advertise-client-urls']])
  const sides = [
    { side: 'client', prefix: '', urls: clientListenUrls(values), others: asksByCa ? ['--trusted-ca-file'] : [] },
    { side: 'peer', prefix: 'peer-', urls: values['listen-peer-urls'], others: [] },
  ] as const
  for (const { side, prefix, urls, others } of sides) {
    const ignored = [...(values[`${prefix}client-cert-auth`] ? [`--${prefix}client-cert-auth`] : []), ...others]
    const open = urls.filter(isBeyondLoopback)
    if (ignored.length === 0 || open.length === 0 || hasTls(urls)) continue
    throw invalidConfigError(
      `${ignored[0]} has no effect, because no ${side} URL uses TLS: anyone can connect to ${formatUrlList(open)}. Nothing was changed. ` +
        `To require certificates, use https:// ${side} URLs with --${prefix}cert-file, --${prefix}key-file and --${prefix}trusted-ca-file: ` +
        `see docs/guides/security.md#a-cluster-that-already-runs. To keep serving without certificates, remove ${ignored.join(' and ')}`,
    )
  }
}

function hasTls(urls: readonly Url[]): boolean {
  return urls.some(({ scheme }) => isSecureScheme(scheme))
}
