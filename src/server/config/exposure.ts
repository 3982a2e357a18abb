/** Decides which listeners other machines can reach, and rejects the settings that would leave them less protected than asked. */

import { isLoopback, isSecureScheme } from '../../base/address.ts'
import { invalidConfigError } from './config-error.ts'
import type { Values } from './flags.ts'
import { clientTls, peerTls, requiresClientCertificate } from './tls.ts'
import { formatUrlList, type Url } from './urls.ts'

/** The listen URLs that serve keys. */
export function clientListenUrls(values: Values): Url[] {
  return [...values['listen-client-urls'], ...values['listen-client-http-urls'], ...values['listen-http-urls']]
}

/** False for a loopback address and for a Unix socket. */
function isBeyondLoopback({ host, path }: Url): boolean {
  return path === '' && !isLoopback(host)
}

export type Side = 'client' | 'peer'

/** Divides a side's listen URLs into those that require a certificate, and those that serve other machines without one. */
function classifyUrls(side: Side, values: Values): { readonly certified: Url[]; readonly anonymous: Url[] } {
  const urls = side === 'client' ? clientListenUrls(values) : values['listen-peer-urls']
  const asksForCertificate = requiresClientCertificate(side === 'client' ? clientTls(values) : peerTls(values))
  const certified = urls.filter((url) => asksForCertificate && isSecureScheme(url.scheme))
  return { certified, anonymous: urls.filter((url) => isBeyondLoopback(url) && !certified.includes(url)) }
}

/** The listen URLs that serve keys to other machines without asking for a certificate. */
export function anonymousClientUrls(values: Values): Url[] {
  return classifyUrls('client', values).anonymous
}

/**
 * Returns the URLs that serve other machines without a certificate, and that would require one with the `intended` settings.
 * If those settings name other ports, the URLs count only if the side now has no port that requires certificates.
 */
export function findUnprotectedUrls(side: Side, actual: Values, intended: Values): Url[] {
  const now = classifyUrls(side, actual)
  const wanted = classifyUrls(side, intended)
  const opened = now.anonymous.filter(
    (url) => !wanted.anonymous.some(({ scheme, port }) => scheme === url.scheme && port === url.port),
  )
  if (now.certified.length === 0 && wanted.certified.some(isBeyondLoopback)) return opened
  return opened.filter((url) => wanted.certified.some(({ port }) => port === url.port))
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
