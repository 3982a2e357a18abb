/**
 * Converts HTTP/2 request headers to HTTP/1. Anything that HTTP/1 cannot represent is reported as an error instead of
 * forwarded.
 */
import type { RequestHead } from './http2/request-head.ts'

export interface Http1Head {
  readonly method: string
  readonly path: string
  /** Values by header name, in order of arrival. */
  readonly fields: ReadonlyMap<string, readonly string[]>
}

const token = /^[!#$%&'*+\-.^_`|~0-9A-Za-z]+$/
/** Control characters other than tab (RFC 9110 5.5). */
// biome-ignore lint/suspicious/noControlCharactersInRegex: they are what is looked for
const control = /[\0-\x08\x0a-\x1f\x7f]/
/** Headers that are specific to the connection or announce data that is not forwarded. */
const unforwardedHeaders: ReadonlySet<string> = new Set(['te', 'trailer', 'host'])

export function toHttp1Head(head: RequestHead): Http1Head | { readonly error: string } {
  const { method } = head
  // CONNECT requests a tunnel, which has no path.
  if (!token.test(method) || method === 'CONNECT') return { error: `unsupported method: ${JSON.stringify(method)}` }
  if (!/^(?:\/|\*$)/.test(head.path) || control.test(head.path))
    return { error: `no path: ${JSON.stringify(head.path)}` }
  const fields = new Map<string, string[]>([['host', [head.authority ?? head.get('host') ?? '']]])
  for (const { name, value } of head.fields) {
    if (name.startsWith(':') || unforwardedHeaders.has(name)) continue
    const values = fields.get(name)
    if (values === undefined) fields.set(name, [value])
    else if (name !== 'content-length') values.push(value)
  }
  for (const [name, values] of fields) {
    if (values.some((value) => control.test(value))) return { error: `a control character in the field ${name}` }
  }
  return { method, path: head.path.replace(/[^!-~]/g, percentEncode), fields }
}

/** Each character represents one byte. */
function percentEncode(character: string): string {
  return `%${character.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`
}
