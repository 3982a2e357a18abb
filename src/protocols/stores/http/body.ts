/** Reads complete request bodies. */
import { decodeUtf8, EncodingError } from '../../../base/decode-text.ts'
import { readRawBody } from '../../http/raw-body.ts'
import type { DialectRequest } from './dialect.ts'
import { HttpError } from './http-error.ts'

/**
 * @throws HttpError if the body exceeds the request limit, or has an encoding or multipart wrapper that would be stored
 * with it
 */
export function readBody({ context, maxRequestBytes }: DialectRequest): Promise<Buffer> {
  return readRawBody(context.request, maxRequestBytes, (status, message) => new HttpError(status, message))
}

/** Like `readBody`, but also rejects a body that is not UTF-8, and strips a byte order mark. */
export async function readTextBody(input: DialectRequest): Promise<string> {
  const body = await readBody(input)
  try {
    return decodeUtf8(body)
  } catch (error) {
    throw error instanceof EncodingError ? new HttpError(400, 'the body is not UTF-8') : error
  }
}
