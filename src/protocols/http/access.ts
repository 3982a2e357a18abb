/**
 * Access control for the HTTP API: allowed origins (CORS) and allowed host names. The host check stops a web page from
 * reaching the member by pointing the page's own domain name at the member's address (DNS rebinding).
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { TLSSocket } from 'node:tls'
import { stripBrackets, stripPort } from '../../base/address.ts'
import { getUnderlyingConnection, isEncrypted } from '../../platform/io/underlying-connection.ts'
import { isPossibleRebinding, isUntrustedOrigin, type OriginRules } from './cross-origin.ts'
import { sendText } from './reply.ts'

export interface AccessRules {
  /** Exact origins, or `*` for all. If empty, any origin may read the endpoints that expose no keys. */
  readonly cors: ReadonlySet<string>
  readonly originRules: OriginRules
  /** Host names without a port. If empty or containing `*`, all hosts are allowed. */
  readonly hostWhitelist: ReadonlySet<string>
  /** Whether the name in a client certificate identifies the user. */
  readonly usesCertificateAuth: () => boolean
}

/** Sets the CORS headers. Returns true if it has sent the response: a rejection or a preflight response. */
export function applyAccessRules(rules: AccessRules, request: IncomingMessage, response: ServerResponse): boolean {
  if (rejectUnknownHost(rules, request, response)) return true
  if (rules.usesCertificateAuth() && request.url?.startsWith('/v3/') === true && hasCommonName(request)) {
    sendText(response, 400, `${commonNameIgnoredText}\n`)
    return true
  }
  const isListedOrigin = rules.cors.has('*') || rules.cors.has(request.headers.origin ?? '')
  if (!isListedOrigin && sensitivePaths.test(request.url ?? '') && isUntrustedOrigin(rules.originRules, request)) {
    sendText(response, 403, crossOriginText(request.headers.origin, ', and authentication is off'))
    return true
  }
  const allowsAnyOrigin = rules.cors.size === 0 || rules.cors.has('*')
  const origin = allowsAnyOrigin ? '*' : request.headers.origin
  if (origin !== undefined && (allowsAnyOrigin || isListedOrigin)) {
    response.setHeader('access-control-allow-methods', 'POST, GET, OPTIONS, PUT, DELETE')
    response.setHeader('access-control-allow-origin', origin)
    response.setHeader('access-control-allow-headers', 'accept, content-type, authorization')
  }
  if (request.method !== 'OPTIONS') return false
  response.statusCode = 200
  response.end()
  return true
}

/**
 * Browsers send `Sec-Fetch-Site` only to HTTPS and loopback addresses. On other addresses, the member cannot tell that
 * a page is embedding a response. These headers make the browser block every embedded response, so that load and error
 * events do not reveal whether a key exists.
 */
const isolationHeaders = {
  'content-security-policy': "frame-ancestors 'none'",
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  vary: 'origin, sec-fetch-site',
}

const keyRequestHeaders = 'accept, authorization, cache-control, content-type, if-match, if-none-match, last-event-id'

/**
 * Access control for the plain HTTP key API, where a simple GET reads keys. Cross-origin pages need `--cors` even with
 * authentication on, because browsers automatically attach cached credentials.
 */
export function applyKeyAccessRules(rules: AccessRules, request: IncomingMessage, response: ServerResponse): boolean {
  const { host = '', origin } = request.headers
  if (rejectUnknownHost(rules, request, response)) return true
  for (const [name, value] of Object.entries(isolationHeaders)) response.setHeader(name, value)
  if (origin !== undefined && (rules.cors.has('*') || rules.cors.has(origin))) {
    response.setHeader('access-control-allow-origin', origin)
    response.setHeader('access-control-allow-methods', 'GET, HEAD, PUT, POST, DELETE, OPTIONS')
    response.setHeader('access-control-allow-headers', keyRequestHeaders)
    response.setHeader('access-control-expose-headers', 'etag')
    response.setHeader('cross-origin-resource-policy', 'cross-origin')
  } else if (!rules.cors.has('*') && isUntrustedOrigin({ ...rules.originRules, isAuthDisabled: () => true }, request)) {
    sendText(response, 403, crossOriginText(origin))
    return true
  } else if (!rules.hostWhitelist.has(parseHostName(host)) && isPossibleRebinding(rules.originRules, request)) {
    sendText(response, 403, rebindingText(host))
    return true
  }
  if (request.method !== 'OPTIONS') return false
  response.writeHead(204).end()
  return true
}

function rejectUnknownHost(
  { hostWhitelist }: AccessRules,
  request: IncomingMessage,
  response: ServerResponse,
): boolean {
  const { host } = request.headers
  // With TLS any host is allowed, because this member has no certificate for a rebinding page's name.
  if (isEncrypted(request.socket) || isHostAllowed(hostWhitelist, host)) return false
  sendText(response, 421, unknownHostText(host ?? ''))
  return true
}

/** The paths that need the origin check. Health, version and metrics endpoints are open to all origins. */
const sensitivePaths = /^\/(?:v3|v3beta|debug)\//

const commonNameIgnoredText =
  'CommonName of client sending a request against gateway will be ignored and not used as expected'

/**
 * True if the client certificate has a common name. The gateway ignores that name, so such a request is rejected
 * instead of running under an unexpected identity.
 */
function hasCommonName(request: IncomingMessage): boolean {
  const socket = getUnderlyingConnection(request.socket)
  return socket instanceof TLSSocket && socket.authorized && Boolean(socket.getPeerCertificate().subject?.CN)
}

export function isHostAllowed(whitelist: ReadonlySet<string>, host: string | undefined): boolean {
  if (whitelist.size === 0 || whitelist.has('*')) return true
  return host !== undefined && whitelist.has(parseHostName(host))
}

/** Strips the port and brackets from a Host header. */
export function parseHostName(host: string): string {
  return stripBrackets(stripPort(host))
}

/** @param why an extra clause for the sentence that explains the rejection */
function crossOriginText(origin: string | undefined, why = ''): string {
  if (origin === undefined) {
    return `The request was rejected because a page from another origin embedded or linked to this address${why}.\nEnter the address in the browser instead.\n`
  }
  return [
    `The request was rejected because a page from ${JSON.stringify(origin)} requested keys${why}.`,
    'To allow it, name that origin in --cors; --cors=* allows every page.',
    '',
  ].join('\n')
}

function rebindingText(host: string): string {
  return [
    `The request was rejected because this member listens on loopback, authentication is off, and ${JSON.stringify(host)} is not one of its names.`,
    'A web page could be using that name for DNS rebinding. To allow it, add the name to --host-whitelist.',
    '',
  ].join('\n')
}

function unknownHostText(host: string): string {
  return [
    `The request was rejected because ${JSON.stringify(host)} is not a known name of this member.`,
    'To allow it, use TLS, or add the name to --host-whitelist.',
    'Unencrypted requests to unknown names are rejected because a web page could make them (DNS rebinding, CVE-2018-5702).',
    '',
  ].join('\n')
}
