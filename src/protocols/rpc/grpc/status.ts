/**
 * Encodes a call's status: the code and message go in the trailers, or in the only header block of a response without
 * messages.
 */
import { assert } from '../../../base/assert.ts'
import { Code } from '../../../rules/errors.ts'
import type { SentField } from '../http2/hpack-encoder.ts'

const contentType: SentField = { name: 'content-type', value: 'application/grpc', indexed: true }

/** The response headers, sent before the first message. */
export const responseHeaderFields: readonly SentField[] = [{ name: ':status', value: '200' }, contentType]

/** The trailers of a successful call. */
export const okTrailers: readonly SentField[] = [{ name: 'grpc-status', value: String(Code.OK), indexed: true }]

export function statusTrailers(code: Code, message: string): readonly SentField[] {
  if (code === Code.OK && message === '') return okTrailers
  return [
    { name: 'grpc-status', value: String(code) },
    { name: 'grpc-message', value: percentEncode(message) },
  ]
}

/** A trailers-only response. `httpStatus` differs from 200 for requests that are not valid gRPC. */
export function trailersOnlyFields(code: Code, message: string, httpStatus = 200): readonly SentField[] {
  return [{ name: ':status', value: String(httpStatus) }, contentType, ...statusTrailers(code, message)]
}

/** Encodes a metadata field. Bytes become unpadded base64. */
export function metadataField(name: string, value: string | Buffer): SentField {
  assert(/^[0-9a-z_.-]+$/.test(name), 'a metadata key is lower case', name)
  const text = typeof value === 'string' ? value : value.toString('base64').replace(/=+$/, '')
  assert(/^[ -~]*$/.test(text), 'a metadata value is printable ASCII', name)
  return { name, value: text }
}

/** Encodes `grpc-message`: UTF-8, with the percent sign and any byte outside printable ASCII written as `%XX`. */
export function percentEncode(text: string): string {
  if (/^[ -$&-~]*$/.test(text)) return text
  let encoded = ''
  for (const byte of Buffer.from(text, 'utf8')) {
    const plain = byte >= 0x20 && byte <= 0x7e && byte !== 0x25
    encoded += plain ? String.fromCharCode(byte) : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`
  }
  return encoded
}
