/**
 * metaStore's HTTP API: the path is the key and the body is its value. For POST and DELETE, a numeric path identifies a
 * member.
 */
import { isUtf8 } from 'node:buffer'
import { Router } from '../../../base/router.ts'
import { mayBeEmbedded } from '../../http/cross-origin.ts'
import { readBody, readTextBody } from './body.ts'
import { formatEtag } from './conditions.ts'
import { type Dialect, type DialectRequest, type Routes, sendEmpty } from './dialect.ts'
import { HttpError, quoteValue } from './http-error.ts'
import { decodeKeyForDisplay, decodeKeyPath } from './key-path.ts'
import { writePairs } from './keys.ts'
import { addMember, parsePeerUrl, removeMember } from './members.ts'
import { readValue, watchKeys } from './read-and-watch.ts'

export const meta: Dialect = new Router<Routes>({
  '*': { GET: read, PUT: write, POST: handleAddMember, DELETE: handleRemoveMember },
})

function toClientKey({ path }: DialectRequest): string {
  return decodeKeyPath(path.slice(1))
}

async function read(input: DialectRequest): Promise<void> {
  const { request, response } = input.context
  const name = toClientKey(input)
  if (input.query.has('watch')) return watchKeys(input, name)
  if (name === '') throw new HttpError(400, 'name a key: GET /KEY')
  const value = await readValue(input, name, 'linearizable')
  if (value === undefined) return
  // Prevent a browser from running a stored HTML page under this server's origin. A request that may come from a frame
  // always gets the text content type. With a binary type, the browser would start a download instead of blocking the
  // frame, and the missing error event would reveal that the key exists.
  response.setHeader(
    'content-type',
    isUtf8(value) || mayBeEmbedded(request) ? 'text/plain; charset=utf-8' : 'application/octet-stream',
  )
  response.setHeader('x-content-type-options', 'nosniff')
  response.setHeader('content-length', value.length)
  response.end(value)
}

async function write(input: DialectRequest): Promise<void> {
  const { context, prefix } = input
  const name = toClientKey(input)
  if (name === '') throw new HttpError(400, 'the key is empty: PUT /KEY')
  const value = await readBody(input)
  sendEmpty(context.response, 204, { etag: formatEtag(await writePairs(context, [{ key: prefix + name, value }])) })
}

async function handleAddMember(input: DialectRequest): Promise<void> {
  const id = toClientKey(input)
  if (!/^\d+$/.test(id)) {
    throw new HttpError(
      400,
      `POST /ID adds a member, but ${quoteValue(decodeKeyForDisplay(id))} is not a number; use PUT to write a key`,
    )
  }
  await addMember(input.context, id, parsePeerUrl(await readTextBody(input), 'the body'))
  sendEmpty(input.context.response, 204)
}

async function handleRemoveMember(input: DialectRequest): Promise<void> {
  const id = toClientKey(input)
  if (!/^(?:0x)?[\da-f]*\d[\da-f]*$/.test(id)) {
    const other = 'keys are deleted with DELETE /key/KEY, which --http-api=vault serves'
    throw new HttpError(
      400,
      `DELETE /ID removes a member, but ${quoteValue(decodeKeyForDisplay(id))} is not a member id; ${other}`,
    )
  }
  await removeMember(input.context, id)
  sendEmpty(input.context.response, 204)
}
