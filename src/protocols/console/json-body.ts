import type { IncomingMessage } from 'node:http'
import { decodeUtf8 } from '../../base/decode-text.ts'
import { Code } from '../../rules/errors.ts'
import { failure } from '../api/calls/service.ts'
import { readRawBody } from '../http/raw-body.ts'

const bodyBytesMax = 64 * 1024

/**
 * Reads the body of a console route as a JSON object with these string fields.
 * @throws Failure that never quotes the body, which may contain a password
 */
export async function readStringFields<Name extends string>(
  request: IncomingMessage,
  ...names: readonly Name[]
): Promise<Record<Name, string>> {
  const wanted = `a JSON object of at most ${bodyBytesMax} bytes with these string fields: ${names.join(', ')}`
  const invalidBody = failure(Code.InvalidArgument, `keelson: the body must be ${wanted}`)
  let body: Record<string, unknown> | null
  try {
    const bytes = await readRawBody(request, bodyBytesMax, (_status, message) => new Error(message))
    body = JSON.parse(decodeUtf8(bytes))
  } catch {
    throw invalidBody
  }
  if (!names.every((name) => typeof body?.[name] === 'string')) throw invalidBody
  return body as Record<Name, string>
}
