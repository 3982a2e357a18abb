/** Rejects a write that requests something its route would ignore, so that the client does not get a false success. */
import type { IncomingMessage } from 'node:http'
import { HttpError, quoteValue } from './http-error.ts'

const methodOverrideHeaders = ['x-http-method-override', 'x-http-method', 'x-method-override']

/** @throws HttpError that names the query parameter or header */
export function rejectIgnoredOptions({ headers, method }: IncomingMessage, query: URLSearchParams): void {
  for (const [name, value] of query) {
    // Every write is linearizable, which satisfies both consistency levels.
    if (name === 'level' && (value === 'linearizable' || value === 'local')) continue
    const remedy = 'remove it, or encode "?" as %3F if it is part of the key'
    throw new HttpError(400, `${method} does not support the query parameter ${quoteValue(name)}: ${remedy}`)
  }
  for (const name of methodOverrideHeaders) {
    const value = headers[name]
    if (value === undefined || String(value).toUpperCase() === method) continue
    throw new HttpError(400, `the header ${name} is not supported: use ${quoteValue(String(value))} as the method`)
  }
  if (headers['content-range'] !== undefined) {
    throw new HttpError(400, 'the header content-range is not supported: send the whole value')
  }
}
