/** A request's header fields, parsed once and validated (RFC 9113 8.2 and 8.3). */
import type { HeaderField } from './header-field.ts'

export class RequestHead {
  readonly fields: readonly HeaderField[]
  readonly method: string
  readonly scheme: string
  readonly path: string
  /** Undefined if the client sent none. */
  readonly authority: string | undefined
  /** -1 if absent. */
  readonly contentLength: number
  /** If false, the request is malformed and its stream must be reset. */
  readonly wellFormed: boolean
  /**
   * The routing result, cached by the gRPC host. Requests with identical header blocks share one head, and therefore
   * this result.
   */
  routingResult: unknown = undefined

  constructor(fields: readonly HeaderField[]) {
    this.fields = fields
    // A deadline makes each request's headers unique, so this constructor runs for most requests and must not allocate.
    let method: string | undefined, scheme: string | undefined, path: string | undefined, authority: string | undefined
    let wellFormed = true
    let sawRegularField = false
    let contentLength = -1
    for (const { name, value, valid } of fields) {
      if (!valid) wellFormed = false
      if (name.startsWith(':')) {
        if (sawRegularField) wellFormed = false
        if (name === ':method' && method === undefined) method = value
        else if (name === ':scheme' && scheme === undefined) scheme = value
        else if (name === ':path' && path === undefined) path = value
        else if (name === ':authority' && authority === undefined) authority = value
        else wellFormed = false
        continue
      }
      sawRegularField = true
      if (connectionFields.has(name) || (name === 'te' && value !== 'trailers')) wellFormed = false
      if (name === 'content-length') {
        if (!/^\d{1,15}$/.test(value) || (contentLength >= 0 && contentLength !== Number(value))) wellFormed = false
        contentLength = Number(value)
      }
    }
    this.method = method ?? ''
    this.scheme = scheme ?? ''
    this.path = path ?? ''
    this.authority = authority
    this.contentLength = contentLength
    this.wellFormed = wellFormed && this.method !== '' && this.scheme !== '' && this.path !== ''
  }

  /** Returns the value of the first field with this name, including pseudo-headers. */
  get(name: string): string | undefined {
    for (const field of this.fields) if (field.name === name) return field.value
    return undefined
  }
}

/** True if the fields are valid request trailers. */
export function areValidTrailers(fields: readonly HeaderField[]): boolean {
  return fields.every(({ name, valid }) => valid && !name.startsWith(':') && !connectionFields.has(name))
}

/** Connection-specific headers, which are valid only in HTTP/1 (RFC 9113 8.2.2). */
const connectionFields: ReadonlySet<string> = new Set([
  'connection',
  'keep-alive',
  'proxy-connection',
  'transfer-encoding',
  'upgrade',
])
