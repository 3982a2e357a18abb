/** A member's HTTP endpoints: health, metrics and versions, plus the JSON gateway on the client port. */
import type { IncomingMessage, RequestListener } from 'node:http'
import type { Socket } from 'node:net'
import { posix } from 'node:path'
import type { Duplex } from 'node:stream'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { BrokenInvariant, throwToProcess } from '../../base/assert.ts'
import { Router } from '../../base/router.ts'
import { ServerResponse } from '../../platform/io/node-http.ts'
import type { Log } from '../api/calls/service.ts'
import { acceptsGzip, prefersOpenMetrics } from './accept.ts'
import { type AccessRules, applyAccessRules, applyKeyAccessRules } from './access.ts'
import type { OriginRules } from './cross-origin.ts'
import type { Gateway } from './gateway.ts'
import { wantsWebSocket } from './gateway-socket.ts'
import { type HealthPort, serveHealth, serveProbe } from './health.ts'
import { type ProfileHandler, profilesPath } from './profiles.ts'
import { sendJson, sendMethodNotAllowed, sendNotFound, sendText } from './reply.ts'
import { type ProbedMember, serveServingProbe, servingProbePath } from './serving-probe.ts'

/** An HTTP key-value API of another store, mounted on the paths that etcd does not use. */
export interface PlainApi {
  /** True if the path belongs to this API. */
  handlesPath(path: string): boolean
  /** Handles a request for a path that `handlesPath` accepted. */
  serve(path: string, request: IncomingMessage, response: ServerResponse): void
}

export interface Versions {
  readonly etcdserver: string
  /** `not_decided` until the members agree on a cluster version. */
  readonly etcdcluster: string
  /** `unknown` until the storage version is written. */
  readonly storage: string
}

export interface HttpHandlerOptions {
  /**
   * `client` serves everything, with access rules. `metrics` serves only health and metrics, for
   * `--listen-metrics-urls`.
   */
  readonly mount: 'client' | 'metrics'
  readonly health: HealthPort
  /** Renders the metrics in the Prometheus text format 0.0.4 or as OpenMetrics 1.0. */
  readonly metricsText: (format: 'text' | 'openMetrics') => Promise<string>
  readonly versions: () => Versions
  /** The contents of `/debug/vars`. */
  readonly debugVars: () => Readonly<Record<string, unknown>>
  /** The store's revision, or undefined while no member runs. `kubectl keelson restore` reads it on the metrics port. */
  readonly revision?: () => number | undefined
  readonly log: Log
  /**
   * Origins that may read responses. By default all origins may, except that cross-origin access to keys is denied
   * while authentication is off.
   */
  readonly cors?: readonly string[]
  /** Inputs for the cross-origin checks. If absent, authentication is assumed to be on. */
  readonly originRules?: OriginRules
  /** Host names that unencrypted requests may use. By default all are allowed. */
  readonly hostWhitelist?: readonly string[]
  /** Whether the name in a client certificate identifies the user. Defaults to false. */
  readonly usesCertificateAuth?: () => boolean
  /** The member about which peers may ask on this port. */
  readonly member?: ProbedMember
  /** The profiling endpoints. Disabled if absent. */
  readonly profiles?: ProfileHandler
  /** The JSON gateway. Disabled if absent. */
  readonly gateway?: Gateway
  /** The plain HTTP key API, served on every path that no other route uses. Disabled if absent. */
  readonly plain?: PlainApi
  /** Serves `/ui` and everything under it, with its own access rules. Disabled if absent. */
  readonly console?: ConsoleRoute
}

export type ConsoleRoute = (path: string, request: IncomingMessage, response: ServerResponse) => Promise<void>

const metricsPath = '/metrics'
const metricsContentTypes = {
  text: 'text/plain; version=0.0.4; charset=utf-8; escaping=underscores',
  openMetrics: 'application/openmetrics-text; version=1.0.0; charset=utf-8',
}
const compress = promisify(gzip)

/** May respond asynchronously, in which case it returns a promise that rejects on error. */
type Route = (request: IncomingMessage, response: ServerResponse) => unknown

export function createHttpHandler(options: HttpHandlerOptions): RequestListener {
  const routes = createRoutes(options)
  const rules = accessRules(options)
  const routeOf = (path: string): Route | undefined => routes.find(path) ?? probeRoute(options.health, path)
  const servePlain = plainListener(options)

  return (request, response) => {
    toOriginForm(request)
    let path = pathOf(request)
    if (options.console !== undefined && (path === '/ui' || path.startsWith('/ui/'))) {
      runRoute(options.log, () => options.console?.(path, request, response), request, response)
      return
    }
    if (options.plain?.handlesPath(path) === true && !isReserved(path) && routeOf(path) === undefined) {
      servePlain(request, response)
      return
    }
    decodeUnreserved(request)
    path = pathOf(request)
    if (options.mount === 'client' && applyAccessRules(rules, request, response)) return
    if (options.mount === 'client' && options.gateway?.serve(path, request, response) === true) return
    const route = routeOf(path)
    if (route === undefined) {
      if (path === '/' && options.mount === 'client') sendNotFound(response, consoleHint)
      else redirectOrNotFound(request, response)
      return
    }
    // As in etcd, `/metrics` accepts every method. With the plain key API enabled, it accepts only GET and HEAD,
    // because a client could mistake the response for a successful write of the key `metrics`.
    const ignoresMethod = path === metricsPath && (request.method === 'HEAD' || options.plain === undefined)
    if (request.method !== 'GET' && !ignoresMethod) {
      sendMethodNotAllowed(response, 'GET')
      return
    }
    runRoute(options.log, route, request, response)
  }
}

/** Creates the handler for a port that serves only the plain HTTP key API, where every path may be a key. */
export function createPlainApiHandler(options: HttpHandlerOptions): RequestListener {
  const servePlain = plainListener(options)
  return (request, response) => {
    toOriginForm(request)
    if (options.plain?.handlesPath(pathOf(request)) === true) servePlain(request, response)
    else sendNotFound(response)
  }
}

function plainListener(options: HttpHandlerOptions): RequestListener {
  const rules = accessRules(options)
  return (request, response) => {
    if (!applyKeyAccessRules(rules, request, response)) options.plain?.serve(pathOf(request), request, response)
  }
}

/** Paths that are never treated as keys, even if the member does not currently serve them. */
function isReserved(path: string): boolean {
  return /^\/(?:v3|v3beta|debug|ui)(?:\/|$)/.test(path)
}

/**
 * Creates the handler for WebSocket upgrades on gateway paths, with the same access rules as other requests. The
 * handler returns false, and leaves the socket untouched, for any other request.
 */
export function createUpgradeHandler(
  options: HttpHandlerOptions,
): (request: IncomingMessage, socket: Duplex, head: Buffer) => boolean {
  const rules = accessRules(options)
  return (request, socket, head) => {
    const path = pathOf(request)
    const { gateway } = options
    if (gateway === undefined || !gateway.handlesPath(path) || !wantsWebSocket(request)) return false
    const response = new ServerResponse(request)
    response.shouldKeepAlive = false
    response.assignSocket(socket as Socket)
    response.once('finish', () => socket.end())
    if (applyAccessRules(rules, request, response)) return true
    response.detachSocket(socket as Socket)
    gateway.upgrade(path, request, socket, head)
    return true
  }
}

function accessRules(options: HttpHandlerOptions): AccessRules {
  return {
    cors: new Set(options.cors ?? []),
    originRules: options.originRules ?? { isAuthDisabled: () => false, ownHosts: new Set() },
    hostWhitelist: new Set(options.hostWhitelist ?? []),
    usesCertificateAuth: options.usesCertificateAuth ?? (() => false),
  }
}

function createRoutes(options: HttpHandlerOptions): Router<Route> {
  const health: Route = (request, response) => serveHealth(options.health, request, response)
  const routes: Record<string, Route> = {
    '/health': health,
    // Keelson's alias, for probes written for Kubernetes components.
    '/healthz': health,
    [metricsPath]: (request, response) => serveMetrics(options.metricsText, request, response),
  }
  const { mount, profiles, member } = options
  if (mount === 'metrics')
    routes['/revision'] = (_request, response) =>
      sendJson(response, 200, JSON.stringify({ revision: options.revision?.() }))
  if (mount === 'client') {
    routes['/version'] = (_request, response) => sendJson(response, 200, versionsJson(options.versions()))
    routes['/debug/vars'] = (_request, response) => sendJson(response, 200, debugJson(options.debugVars()))
    if (member) routes[servingProbePath] = (request, response) => serveServingProbe(member, request, response)
    if (profiles) routes[`${profilesPath}*`] = (request, response) => profiles.serve(pathOf(request), request, response)
  }
  return new Router(routes)
}

function probeRoute(health: HealthPort, path: string): Route | undefined {
  const [, probe, checkName] = /^\/(livez|readyz)(?:\/([^/]+))?$/.exec(path) ?? []
  if (probe !== 'livez' && probe !== 'readyz') return undefined
  return (request, response) => serveProbe(health, probe, checkName, request, response)
}

/** The HTTP error boundary: an error in a route becomes a 500, and a broken invariant is rethrown to the process. */
function runRoute(log: Log, route: Route, request: IncomingMessage, response: ServerResponse): void {
  Promise.resolve()
    .then(() => route(request, response))
    .catch((error: unknown) => {
      if (error instanceof BrokenInvariant) throw error
      log.error('an HTTP request failed', { path: pathOf(request), error: String(error) })
      if (response.headersSent) response.destroy()
      else sendText(response, 500, 'Internal Server Error\n')
    })
    .catch(throwToProcess)
}

async function serveMetrics(
  metricsText: HttpHandlerOptions['metricsText'],
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const format = prefersOpenMetrics(request) ? 'openMetrics' : 'text'
  const text = await metricsText(format)
  response.setHeader('content-type', metricsContentTypes[format])
  response.setHeader('vary', 'accept, accept-encoding')
  if (!acceptsGzip(request)) {
    response.end(text)
    return
  }
  const body = await compress(text)
  response.setHeader('content-encoding', 'gzip')
  response.setHeader('content-length', body.length)
  response.end(body)
}

function versionsJson({ etcdserver, etcdcluster, storage }: Versions): string {
  return JSON.stringify({ etcdserver, etcdcluster, storage })
}

function debugJson(vars: Readonly<Record<string, unknown>>): string {
  return JSON.stringify(vars, (_, value: unknown) => (typeof value === 'bigint' ? value.toString() : value), 1)
}

/**
 * Strips the scheme and host from an absolute URL, as sent by clients that treat the member as a proxy (RFC 9112,
 * 3.2.2).
 */
function toOriginForm(request: IncomingMessage): void {
  const [, rest] = /^https?:\/\/[^/?]*(.*)$/is.exec(request.url ?? '') ?? []
  if (rest !== undefined) request.url = rest.startsWith('/') ? rest : `/${rest}`
}

/** Decodes the escapes in a path that stand for unreserved characters, such as `%68` (RFC 3986, 6.2.2.2). */
function decodeUnreserved(request: IncomingMessage): void {
  const path = pathOf(request)
  if (!path.includes('%')) return
  const decoded = path.replace(/%([0-7][\da-f])/gi, (sequence, digits: string) => {
    const character = String.fromCharCode(Number.parseInt(digits, 16))
    return /[\w.~-]/.test(character) ? character : sequence
  })
  request.url = decoded + request.url?.slice(path.length)
}

/** For a person who opens the client URL in a browser. */
const consoleHint = 'The web console is at /ui.\n'

/** Redirects a path such as `//health` to its clean form, as Go's router does. */
function redirectOrNotFound(request: IncomingMessage, response: ServerResponse): void {
  const path = pathOf(request)
  const clean = posix.normalize(path)
  // Browsers read a backslash as a slash, so `/\host` would redirect to another site.
  if (clean === path || !/^\/[\w./-]*$/.test(clean)) sendNotFound(response)
  else response.writeHead(307, { location: clean + request.url?.slice(path.length), 'content-length': 0 }).end()
}

function pathOf(request: IncomingMessage): string {
  const url = request.url ?? '/'
  const mark = url.indexOf('?')
  return mark < 0 ? url : url.slice(0, mark)
}
