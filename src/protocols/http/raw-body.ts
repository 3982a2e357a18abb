import type { IncomingMessage } from 'node:http'
import { readBody } from '../../platform/io/read-body.ts'

/**
 * Reads a request body that is neither multipart nor compressed. `createError` turns an HTTP status and a message into
 * the API's error.
 */
export function readRawBody(
  request: IncomingMessage,
  maxBytes: number,
  createError: (status: number, message: string) => Error,
): Promise<Buffer> {
  const { 'content-type': type = '', 'content-encoding': encoding = 'identity' } = request.headers
  if (/^multipart\//i.test(type)) {
    throw createError(
      415,
      'multipart forms are not supported: send the file itself as the body, with curl --data-binary @FILE',
    )
  }
  if (encoding !== 'identity')
    throw createError(415, `content encoding ${encoding} is not supported: send the body unencoded`)
  const tooLarge = (): Error =>
    createError(
      413,
      `the body is longer than ${maxBytes} bytes, the most that a request may have (--max-request-bytes)`,
    )
  if (Number(request.headers['content-length'] ?? 0) > maxBytes) throw tooLarge()
  return readBody(request, maxBytes, { tooLarge })
}
