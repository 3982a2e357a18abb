/** Read and watch handling shared by the plain HTTP APIs. Each API formats values itself. */
import { findFalseCondition, formatEtag, parseConditions, preconditionFailed } from './conditions.ts'
import { type DialectRequest, sendEmpty } from './dialect.ts'
import { streamWatchEvents } from './events.ts'
import { HttpError, quoteValue } from './http-error.ts'
import { decodeKeyForDisplay } from './key-path.ts'
import { type ReadConsistency, readKey } from './keys.ts'

/** Returns a key's value and sets the ETag header. If the client's copy is current, sends 304 and returns undefined. */
export async function readValue(
  input: DialectRequest,
  name: string,
  level: ReadConsistency,
): Promise<Uint8Array | undefined> {
  const { context, prefix } = input
  const { request, response } = context
  const found = await readKey(context, prefix + name, parseConsistency(input, level))
  // An error response takes precedence over conditional headers (RFC 9110, 13.2.1).
  if (found === undefined) throw new HttpError(404, `there is no key ${quoteValue(decodeKeyForDisplay(name))}`)
  const { modRevision = 0, value = Buffer.alloc(0) } = found
  response.setHeader('etag', formatEtag(modRevision))
  const conditions = parseConditions(request.headers)
  const falseCondition = conditions && findFalseCondition(conditions, modRevision)
  if (falseCondition === undefined) return value
  if (falseCondition === 'match') throw preconditionFailed(name, modRevision)
  sendEmpty(response, 304)
  return undefined
}

/** Handles `?watch`: one key, a prefix with `&prefix`, or every key if the name is empty. */
export function watchKeys({ context, prefix, query }: DialectRequest, name: string): Promise<void> {
  const isPrefix = name === '' || query.has('prefix')
  return streamWatchEvents(context, { key: prefix + name, isPrefix, toClientKey: (key) => key.slice(prefix.length) })
}

/** Parses `?level=`, the read consistency. */
function parseConsistency({ query }: DialectRequest, fallback: ReadConsistency): ReadConsistency {
  const level = query.get('level') ?? fallback
  if (level === 'local' || level === 'linearizable') return level
  throw new HttpError(400, `level must be linearizable or local, not ${quoteValue(level)}`)
}
