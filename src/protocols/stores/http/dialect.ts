/** Definitions shared by the dialects. A dialect emulates the HTTP API of another store. */
import type { ServerResponse } from 'node:http'
import type { Router } from '../../../base/router.ts'
import type { RequestContext } from './request-context.ts'

export interface DialectOptions {
  readonly maxRequestBytes: number
  readonly maxTxnOps: number
  /** Prepended in the store to every key of these APIs. */
  readonly prefix: string
}

export interface DialectRequest extends DialectOptions {
  readonly context: RequestContext
  /** The raw path, without the query string. */
  readonly path: string
  readonly query: URLSearchParams
}

/** Handles a request. A thrown `HttpError` becomes the response. */
export type Route = (input: DialectRequest) => Promise<void>

/** Handlers by HTTP method. `GET` also handles `HEAD`. */
export type Routes = Readonly<Partial<Record<'GET' | 'PUT' | 'POST' | 'DELETE', Route>>>

export type Dialect = Router<Routes>

export function sendEmpty(response: ServerResponse, status: number, headers: Record<string, string> = {}): void {
  response.writeHead(status, status === 204 || status === 304 ? headers : { ...headers, 'content-length': '0' })
  response.end()
}
