/**
 * Detects cross-origin requests. Browsers let any page send a simple POST or open a WebSocket to any reachable address,
 * including a member on loopback, and identify the page in `Origin`. Without authentication, such a page could read and
 * write every key.
 */
import type { IncomingMessage } from 'node:http'
import { isIP, type Socket } from 'node:net'
import { isLoopback, stripBrackets } from '../../base/address.ts'
import { getUnderlyingConnection, isEncrypted } from '../../platform/io/underlying-connection.ts'

export interface OriginRules {
  /** True if keys can currently be read and written without authentication. */
  readonly isAuthDisabled: () => boolean
  /** The hosts that this member advertises to clients. */
  readonly ownHosts: ReadonlySet<string>
}

/**
 * True if a request for keys comes from a page that this member did not serve. With authentication on, a request
 * without cookies is trusted, because the page must supply a token itself.
 */
export function isUntrustedOrigin({ isAuthDisabled, ownHosts }: OriginRules, request: IncomingMessage): boolean {
  const { origin, host, cookie, 'sec-fetch-site': site } = request.headers
  // Browsers send no `Origin` for embedded content and navigations, but the page can still observe whether those
  // succeed. `Sec-Fetch-Site` identifies such requests.
  if (origin === undefined && site !== 'cross-site' && site !== 'same-site') return false
  // Browsers attach cookies automatically, so a token in a cookie does not show that the page is trusted.
  if (!isAuthDisabled() && cookie === undefined) return false
  if (origin === undefined || !/^https?:/i.test(origin)) return true
  if (!URL.canParse(origin) || !URL.canParse(`http://${host}`)) return true
  const page = new URL(origin)
  // Compare the hosts as the browser does, ignoring the scheme's default port.
  const target = new URL(`${page.protocol}//${host}`)
  return page.host !== target.host || !(isEncrypted(request.socket) || isTrustedHost(target.hostname, ownHosts))
}

/**
 * True if a request to a member on loopback uses a host name that could come from DNS rebinding. Such a request may
 * have no `Origin`, because browsers omit it for same-origin reads.
 */
export function isPossibleRebinding({ isAuthDisabled, ownHosts }: OriginRules, request: IncomingMessage): boolean {
  const { host } = request.headers
  if (host === undefined || !isAuthDisabled() || isEncrypted(request.socket)) return false
  if (!isLoopback((getUnderlyingConnection(request.socket) as Socket).localAddress ?? '')) return false
  return !URL.canParse(`http://${host}`) || !isTrustedHost(new URL(`http://${host}`).hostname, ownHosts)
}

/**
 * True for a browser navigation without `Sec-Fetch-Site`, which could be another site loading this URL in a frame.
 * Browsers send that header only to HTTPS and loopback addresses, so elsewhere the navigation's origin is unknown.
 */
export function mayBeEmbedded({ headers }: IncomingMessage): boolean {
  return headers['upgrade-insecure-requests'] !== undefined && headers['sec-fetch-site'] === undefined
}

/**
 * True for names that an attacker cannot point at this member. Any other name could be used for DNS rebinding, unless
 * the connection uses TLS.
 */
export function isTrustedHost(hostname: string, ownHosts: ReadonlySet<string>): boolean {
  const name = stripBrackets(hostname)
  return (
    isIP(name) !== 0 ||
    !name.includes('.') ||
    /\.(?:localhost|svc|svc\.cluster\.local)$/.test(name) ||
    ownHosts.has(name)
  )
}
