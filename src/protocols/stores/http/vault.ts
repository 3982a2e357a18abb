/** VaultDB's HTTP API, in which keys and values are JSON strings: `/key`, `/key/{key}`, `/status` and `/join`. */
import { isUtf8 } from 'node:buffer'
import { Router } from '../../../base/router.ts'
import { sendJson } from '../../http/reply.ts'
import { readTextBody } from './body.ts'
import { formatEtag, rejectConditions } from './conditions.ts'
import { type Dialect, type DialectRequest, type Routes, sendEmpty } from './dialect.ts'
import { HttpError, quoteValue } from './http-error.ts'
import { readJsonMembers } from './json-members.ts'
import { decodeKeyForDisplay, decodeKeyPath } from './key-path.ts'
import { deleteKey, type Pair, writePairs } from './keys.ts'
import { addMember, parsePeerUrl } from './members.ts'
import { readValue, watchKeys } from './read-and-watch.ts'
import { sendStatus } from './status.ts'
import { createResponseQueue, encodeJsonString, joinOrStream } from './value-json.ts'

const keyPath = '/key/'

const allKeys: Routes = { POST: write, PUT: write, GET: watchAll }
const oneKey: Routes = { GET: read, DELETE: remove }

export const vault: Dialect = new Router<Routes>({
  '/key': allKeys,
  [keyPath]: allKeys,
  '/status': { GET: sendStatus },
  '/join': { POST: join },
  [`${keyPath}*`]: oneKey,
})

function toClientKey({ path }: DialectRequest): string {
  return decodeKeyPath(path.slice(keyPath.length))
}

async function write(input: DialectRequest): Promise<void> {
  const { context, prefix, maxTxnOps } = input
  // If a name occurs twice, the last value wins.
  const members = new Map<string, string>()
  for (const [name, value] of readJsonMembers(await readTextBody(input))) {
    if (members.set(name, value).size <= maxTxnOps) continue
    throw new HttpError(
      400,
      `the object has at least ${members.size} pairs, but at most ${maxTxnOps} can be written at once (--max-txn-ops)`,
    )
  }
  const pairs = [...members].map(
    ([name, value]): Pair => ({ key: prefix + Buffer.from(name).toString('latin1'), value: Buffer.from(value) }),
  )
  if (pairs.some(({ key }) => key === prefix)) throw new HttpError(400, 'the object has a pair whose key is empty')
  if (pairs.length !== 1) rejectConditions(context.request.headers)
  if (pairs.length === 0) sendEmpty(context.response, 200)
  else sendEmpty(context.response, 200, { etag: formatEtag(await writePairs(context, pairs)) })
}

async function read(input: DialectRequest): Promise<void> {
  const { response } = input.context
  const name = toClientKey(input)
  if (input.query.has('watch')) return watchKeys(input, name)
  const value = await readValue(input, name, 'local')
  if (value === undefined) return
  if (!isUtf8(value) || !isUtf8(Buffer.from(name, 'latin1'))) {
    throw new HttpError(
      406,
      `${quoteValue(decodeKeyForDisplay(name))} is not valid UTF-8 and cannot be returned as JSON: read it through another API`,
    )
  }
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength)
  const text = joinOrStream(pairJson(decodeKeyForDisplay(name), bytes), bytes.length)
  if (typeof text === 'string') return sendJson(response, 200, text)
  response.setHeader('content-type', 'application/json')
  response.setHeader('x-content-type-options', 'nosniff')
  const texts = createResponseQueue(response)
  texts.write(text)
  texts.finish(() => response.end())
}

function* pairJson(name: string, value: Buffer): Generator<string, void> {
  yield `{${JSON.stringify(name)}:`
  yield* encodeJsonString(value)
  yield '}'
}

async function remove(input: DialectRequest): Promise<void> {
  const revision = await deleteKey(input.context, input.prefix + toClientKey(input))
  sendEmpty(input.context.response, 200, { etag: formatEtag(revision) })
}

async function watchAll(input: DialectRequest): Promise<void> {
  if (!input.query.has('watch')) throw new HttpError(400, 'name a key: GET /key/KEY')
  await watchKeys(input, '')
}

async function join(input: DialectRequest): Promise<void> {
  const members = readJsonMembers(await readTextBody(input))
  const fields = new Map(members.filter(([name]) => name === 'id' || name === 'addr'))
  const id = fields.get('id')
  const addr = fields.get('addr')
  if (!id || !addr)
    throw new HttpError(
      400,
      'a join request must have the form {"id": NAME, "addr": "HOST:PORT"}, where addr is the Raft address',
    )
  await addMember(input.context, id, parsePeerUrl(addr, 'addr'))
  sendEmpty(input.context.response, 200)
}
