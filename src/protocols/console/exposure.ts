/** Decides which requests may reach the console at all, before any login. */
import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import { isLoopback } from '../../base/address.ts'
import { getUnderlyingConnection, isEncrypted } from '../../platform/io/underlying-connection.ts'
import { isHostAllowed, parseHostName } from '../http/access.ts'
import { isTrustedHost } from '../http/cross-origin.ts'

export type ConsolePort = 'client' | 'metrics'

export interface Exposure {
  /** What a connection to the client URLs must have: nothing, TLS, or TLS with a client certificate. */
  readonly clients: 'nothing' | 'tls' | 'certificate'
  readonly ownHosts: ReadonlySet<string>
  readonly hostWhitelist: ReadonlySet<string>
}

export interface ConsoleRequestInfo {
  readonly mount: ConsolePort
  readonly host: string
  readonly encrypted: boolean
  /** True if the request arrived on a loopback address, as with `kubectl port-forward`. */
  readonly local: boolean
  readonly authEnabled: boolean
}

export function getRequestInfo(
  { socket, headers }: IncomingMessage,
  mount: ConsolePort,
  authEnabled: boolean,
): ConsoleRequestInfo {
  const local = isLoopback((getUnderlyingConnection(socket) as Socket).localAddress ?? '')
  return { mount, host: headers.host ?? '', encrypted: isEncrypted(socket), local, authEnabled }
}

/** Returns the reason for rejecting the request, or undefined if it is allowed. */
export function checkConsoleAccess(exposure: Exposure, request: ConsoleRequestInfo): string | undefined {
  return (request.mount === 'metrics' ? checkMetricsPort(exposure, request) : undefined) ?? checkHost(exposure, request)
}

/**
 * A metrics port is open to monitoring systems, which must not gain access to keys through it. If clients need
 * certificates, a metrics port with TLS requires them too.
 */
function checkMetricsPort(
  { clients }: Exposure,
  { encrypted, local, authEnabled }: ConsoleRequestInfo,
): string | undefined {
  const remedy = 'open the console on the client port'
  if (clients === 'certificate') {
    return encrypted ? undefined : `clients need a certificate, but this metrics port does not require one: ${remedy}`
  }
  if (local) return undefined
  if (!authEnabled) return `authentication is off, so the metrics port serves the console on loopback only: ${remedy}`
  if (clients === 'tls' && !encrypted)
    return `clients use TLS, but this metrics port would carry passwords unencrypted: ${remedy}`
  return undefined
}

/**
 * Defends against DNS rebinding, in which a web page points its own host name at this member. Such a page cannot use
 * TLS, because the member has no certificate for that name, and it has no session cookie.
 */
function checkHost(
  { ownHosts, hostWhitelist }: Exposure,
  { host, encrypted, authEnabled }: ConsoleRequestInfo,
): string | undefined {
  const name = parseHostName(host)
  if (encrypted || hostWhitelist.has(name)) return undefined
  if (isHostAllowed(hostWhitelist, host) && (authEnabled || isTrustedHost(name, ownHosts))) return undefined
  return `${JSON.stringify(host)} is not an address of this member: use one of its addresses, or add the name to --host-whitelist`
}

/** True if the browser reports that another origin made the request. `--cors` does not apply to the console. */
export function isCrossOrigin({ headers }: IncomingMessage): boolean {
  const { origin, host, 'sec-fetch-site': site } = headers
  if (site !== undefined) return site !== 'same-origin' && site !== 'none'
  return origin !== undefined && (!URL.canParse(origin) || new URL(origin).host !== host)
}
