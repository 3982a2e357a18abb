/**
 * Serves keys over plain HTTP with the APIs of other stores, so that `curl` works without base64. All APIs share the
 * same keys.
 */
import { BrokenInvariant, throwToProcess } from '../../../base/assert.ts'
import { RequestError } from '../../../rules/errors.ts'
import { recordedServices } from '../../api/calls/recorded.ts'
import type { PlainApi } from '../../http/handler.ts'
import type { Dialect, DialectOptions, Route } from './dialect.ts'
import { HttpError, quoteValue, sendHttpError } from './http-error.ts'
import { LoginCache } from './login-cache.ts'
import { meta } from './meta.ts'
import { RequestContext, type RequestContextOptions, RpcError, type ServicePorts } from './request-context.ts'
import { vault } from './vault.ts'
import { rejectIgnoredOptions } from './write-options.ts'

/** The first dialect that matches a path serves it. metaStore's matches every path, so it comes last. */
const dialects = { vault, meta } as const

export type DialectName = keyof typeof dialects

export interface PlainApiOptions extends ServicePorts, DialectOptions {
  readonly dialects: readonly DialectName[]
}

export function createPlainApi(options: PlainApiOptions): PlainApi {
  const enabled = Object.entries(dialects).flatMap(([name, dialect]): Dialect[] =>
    options.dialects.some((wanted) => wanted === name) ? [dialect] : [],
  )
  const methods = recordedServices(options.services, options.recording).flatMap((service) => service.methods)
  const contextOptions: RequestContextOptions = {
    ...options,
    methods: new Map(methods.map((method) => [method.definition.path, method])),
    logins: new LoginCache(options.member),
  }
  const routesOf = (path: string) => enabled.map((dialect) => dialect.find(path)).find((routes) => routes !== undefined)
  return {
    handlesPath: (path) => routesOf(path) !== undefined,
    serve(path, request, response) {
      const method = request.method === 'HEAD' ? 'GET' : (request.method ?? '')
      const routes = routesOf(path) ?? {}
      const route = Object.entries(routes).find(([name]) => name === method)?.[1]
      if (route === undefined) {
        const allowed = Object.keys(routes).flatMap((name) => (name === 'GET' ? ['GET', 'HEAD'] : [name]))
        const reason = `method ${quoteValue(method)} is not allowed for ${quoteValue(path)}; allowed: ${allowed.join(', ')}`
        sendHttpError(response, new HttpError(405, reason, { allow: allowed.join(', ') }))
        return
      }
      const query = new URLSearchParams((request.url ?? '').slice(path.length))
      const context = new RequestContext(request, response, contextOptions)
      runRoute(() => {
        if (method !== 'GET') rejectIgnoredOptions(request, query)
        return route({ ...options, context, path, query })
      }, context)
    },
  }
}

/** Runs a route and sends any error to the client. A broken invariant is rethrown to the process instead. */
function runRoute(run: () => ReturnType<Route>, { response, options }: RequestContext): void {
  new Promise<void>((resolve) => resolve(run())).catch((error: unknown) => {
    if (error instanceof BrokenInvariant) return throwToProcess(error)
    // The client has disconnected.
    if (response.closed || response.destroyed) return
    if (response.headersSent) response.destroy()
    else if (error instanceof HttpError) sendHttpError(response, error)
    else if (error instanceof RequestError) sendHttpError(response, new RpcError(error))
    else {
      options.log.error('an HTTP request failed', { error: String(error) })
      sendHttpError(response, new HttpError(500, 'Internal Server Error'))
    }
  })
}
