/** The plain HTTP key API of a real member, as curl and browsers use it. */

import assert from 'node:assert/strict'
import { request as sendRequest } from 'node:http'
import { connect } from 'node:net'
import { after, before, test } from 'node:test'
import { methods, TestClient } from '../../support/client.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

interface RawRequest {
  readonly method?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string | Buffer
}

interface RawResponse {
  readonly status: number
  readonly headers: Readonly<Record<string, unknown>>
  readonly bytes: Buffer
  readonly text: string
}

let directory: Awaited<ReturnType<typeof temporaryDirectory>>
let server: KeelsonProcess

before(async () => {
  directory = await temporaryDirectory()
  server = await KeelsonProcess.start({ dataDir: directory.path, args: ['--http-api=vault,meta', '--max-txn-ops=3'] })
})

after(async () => {
  await server[Symbol.asyncDispose]()
  await directory[Symbol.asyncDispose]()
})

/** Sends the path verbatim, whereas `fetch` would normalize it. */
function send(path: string, { method = 'GET', headers = {}, body }: RawRequest = {}): Promise<RawResponse> {
  const [host, port] = server.endpoint.split(':')
  return new Promise((resolve, reject) => {
    const sent = sendRequest({ host, port, path, method, headers, agent: false }, async (response) => {
      const bytes = Buffer.concat(await response.toArray())
      resolve({ status: response.statusCode ?? 0, headers: response.headers, bytes, text: bytes.toString() })
    })
    sent.on('error', reject)
    sent.end(body)
  })
}

const put = (path: string, body: string | Buffer, headers = {}) => send(path, { method: 'PUT', body, headers })
const post = (path: string, body: string) => send(path, { method: 'POST', body })

async function assertRejected(response: Promise<RawResponse>, status: number, reason: RegExp): Promise<void> {
  const { status: given, text } = await response
  assert.equal(given, status, text)
  assert.match(JSON.parse(text).error, reason)
}

async function revision(): Promise<number> {
  using client = new TestClient(server.endpoint)
  const { header } = await client.call(methods.range, { key: 'a' })
  return header?.revision ?? 0
}

test('a JSON object is written in one transaction, and non-string values are stored as JSON', async () => {
  const before = await revision()
  const response = await post(
    '/key',
    '{"text": "a \\"b\\"", "number": 12345678901234567890, "nested": {"a": [1, "}"]}}',
  )
  assert.deepEqual([response.status, response.headers['etag']], [200, `"${before + 1}"`])
  assert.equal((await send('/text')).text, 'a "b"')
  assert.equal((await send('/number')).text, '12345678901234567890')
  assert.deepEqual(JSON.parse((await send('/key/nested')).text), { nested: '{"a": [1, "}"]}' })
})

test('all URL encodings that browsers and curl use refer to the same key', async () => {
  const byCurl = '/%d0%ba%d0%bb%d1%8e%d1%87/a%20b'
  assert.equal((await put(byCurl, 'значение')).status, 204)
  assert.equal((await send('/%D0%BA%D0%BB%D1%8E%D1%87%2Fa%20b')).text, 'значение')
  assert.deepEqual(JSON.parse((await send(`/key${byCurl}`)).text), { 'ключ/a b': 'значение' })
  await put(`http://${server.endpoint}/whole`, 'address')
  assert.equal((await send('/whole')).text, 'address')
  await put('/100%', 'percent')
  assert.equal((await send('/100%25')).text, 'percent')
})

test('binary values round-trip unchanged, and requesting them as JSON is an error', async () => {
  const bytes = Buffer.from(Array.from({ length: 256 }, (_, i) => i))
  await put('/bytes', bytes)
  const raw = await send('/bytes')
  assert.deepEqual([raw.bytes, raw.headers['content-type']], [bytes, 'application/octet-stream'])
  await assertRejected(send('/key/bytes'), 406, /"bytes" is not valid UTF-8/)
})

test("a key's ETag supports compare-and-swap", async () => {
  const first = await put('/swap', 'one')
  const tag = String(first.headers['etag'])
  assert.equal((await send('/swap', { headers: { 'if-none-match': tag } })).status, 304)
  assert.equal((await put('/swap', 'two', { 'if-match': tag })).status, 204)
  await assertRejected(put('/swap', 'three', { 'if-match': tag }), 412, /"swap" was last modified at revision \d+/)
  await assertRejected(put('/swap', 'three', { 'if-none-match': '*' }), 412, /was last modified/)
  await assertRejected(put('/swap', 'three', { 'if-match': 'nonsense' }), 412, /was last modified/)
  await assertRejected(put('/never', 'x', { 'if-match': '*' }), 412, /"never" does not exist/)
  assert.equal((await send('/swap')).text, 'two')
  assert.equal((await send('/key/swap', { method: 'DELETE', headers: { 'if-match': tag } })).status, 412)
  assert.equal((await send('/key/swap', { method: 'DELETE' })).status, 200)
  assert.equal((await send('/swap')).status, 404)
})

test('HEAD returns the headers of GET without the value', async () => {
  await put('/head', 'hello')
  const { status, headers, text } = await send('/head', { method: 'HEAD' })
  assert.deepEqual([status, headers['content-length'], text], [200, '5', ''])
})

test('invalid requests get a specific error and write nothing', async () => {
  const before = await revision()
  await assertRejected(post('/key', '[1]'), 400, /not "\[1\]"/)
  await assertRejected(post('/key', '{"a"'), 400, /JSON object of pairs/)
  await assertRejected(post('/key', '{"": "x", "b": "y"}'), 400, /key is empty/)
  await assertRejected(
    post('/key', '{"a": 1, "b": 2, "c": 3, "d": 4}'),
    400,
    /4 pairs, but at most 3 can be written at once/,
  )
  await assertRejected(post('/key', '{"a": "\\ud800"}'), 400, /contains a lone surrogate/)
  await assertRejected(put('/', 'x'), 400, /key is empty/)
  await assertRejected(send('/key/'), 400, /name a key/)
  await assertRejected(put('/long', Buffer.alloc(2 * 1024 * 1024)), 413, /longer than 1572864 bytes/)
  await assertRejected(put('/form', 'x', { 'content-type': 'multipart/form-data; boundary=x' }), 415, /--data-binary/)
  await assertRejected(put('/zip', 'x', { 'content-encoding': 'gzip' }), 415, /content encoding gzip is not supported/)
  await assertRejected(send('/key/a?level=strong'), 400, /not "strong"/)
  await assertRejected(send('/my-key', { method: 'DELETE' }), 400, /DELETE \/ID removes a member/)
  await assertRejected(send('/7', { method: 'DELETE' }), 404, /no member "7"; the members are: default/)
  await assertRejected(post('/name', 'http://127.0.0.1:1'), 400, /"name" is not a number/)
  await assertRejected(post('/7', 'nowhere'), 400, /not "nowhere"/)
  await assertRejected(post('/join', '{"id": "x"}'), 400, /join request must have the form/)
  await assertRejected(send('/a', { method: 'PATCH' }), 405, /"PATCH" is not allowed/)
  assert.equal(await revision(), before)
})

test("a member's built-in paths are not keys", async () => {
  assert.match((await send('/health')).text, /"health":"true"/)
  assert.equal((await put('/v3/kv', 'x')).status, 404)
})

test('pages from other sites can neither read nor write, under any host name', async () => {
  await put('/secret', 'x')
  const requests: readonly RawRequest[] = [
    { headers: { origin: 'http://evil.example' } },
    { headers: { host: 'evil.example:2379' } },
    { method: 'PUT', body: 'y', headers: { origin: 'null' } },
    { method: 'OPTIONS', headers: { origin: 'http://evil.example', 'access-control-request-method': 'PUT' } },
  ]
  for (const request of requests) {
    const { status, headers } = await send('/secret', request)
    assert.deepEqual([status, headers['access-control-allow-origin']], [403, undefined])
  }
  assert.equal((await send('/secret')).text, 'x')
})

test('changes are streamed, and a disconnected client can resume', async () => {
  const stream = await fetch(`http://${server.endpoint}/watched?watch&prefix`)
  assert.ok(stream.body)
  const reader = stream.body.pipeThrough(new TextDecoderStream()).getReader()
  let text = ''
  const until = async (end: RegExp): Promise<string> => {
    while (!end.test(text)) {
      const { value, done } = await reader.read()
      if (done) break
      text += value
    }
    return text
  }
  const [, from = ''] = /^id: (\d+)\n\n$/.exec(await until(/\n\n/)) ?? []
  await post('/key', '{"watched/1": "two\\nlines", "watched/2": "x"}')
  await send('/key/watched/1', { method: 'DELETE' })
  const events = (first: number): string =>
    [
      'event: put\ndata: {"key":"watched/1","value":"two\\nlines"}\n',
      // Only the last event of a revision has an id to resume from.
      `event: put\ndata: {"key":"watched/2","value":"x"}\nid: ${first}\n`,
      `event: delete\ndata: {"key":"watched/1"}\nid: ${first + 1}\n`,
    ].join('\n')
  assert.equal(await until(/delete.*\n.*\n.*\n\n/), `id: ${from}\n\n${events(Number(from) + 1)}\n`)
  await reader.cancel()

  const again = await fetch(`http://${server.endpoint}/watched?watch&prefix`, { headers: { 'last-event-id': from } })
  assert.ok(again.body)
  text = ''
  const second = again.body.pipeThrough(new TextDecoderStream()).getReader()
  while (!text.includes('delete')) text += (await second.read()).value
  assert.equal(text, `id: ${from}\n\n${events(Number(from) + 1)}\n`)
  await second.cancel()

  using client = new TestClient(server.endpoint)
  await client.call(methods.compact, { revision: await revision() })
  await assertRejected(send('/watched?watch', { headers: { 'last-event-id': from } }), 410, /are compacted/)
  await assertRejected(
    send('/?watch', { headers: { 'last-event-id': '99999' } }),
    410,
    /revision 99999 is ahead of this store/,
  )
})

test('a HEAD request for a stream completes immediately', async () => {
  const { status, headers } = await send('/watched?watch', { method: 'HEAD' })
  assert.deepEqual([status, headers['content-type']], [200, 'text/event-stream; charset=utf-8'])
})

test('a value whose JSON exceeds the maximum string length reaches watchers and readers without a crash', {
  skip: fullFormOnly,
}, async () => {
  await using data = await temporaryDirectory()
  const args = ['--http-api=vault,meta', '--max-request-bytes=100000000']
  await using large = await KeelsonProcess.start({ dataDir: data.path, args })
  const url = `http://${large.endpoint}`
  const stream = await fetch(`${url}/large?watch`)
  // Each byte takes six characters in JSON.
  const bytes = 90_000_000
  assert.equal((await fetch(`${url}/large`, { method: 'PUT', body: Buffer.alloc(bytes, 1) })).status, 204)
  for (const { body } of [stream, await fetch(`${url}/key/large`)]) {
    assert.ok(body)
    let received = 0
    for await (const chunk of body) {
      received += chunk.length
      if (received > bytes * 6) break
    }
    assert.ok(received > bytes * 6)
  }
})

test('If-Match applies to reads and to missing keys', async () => {
  const tag = String((await put('/match', 'x')).headers['etag'])
  for (const path of ['/match', '/key/match']) {
    assert.equal((await send(path, { headers: { 'if-match': `"1", ${tag}` } })).status, 200)
    await assertRejected(send(path, { headers: { 'if-match': '"1"', 'if-none-match': tag } }), 412, /last modified/)
  }
  await assertRejected(put('/match', 'y', { 'if-match': `W/${tag}` }), 412, /last modified/)
  await assertRejected(put('/missing', 'y', { 'if-match': '"0"' }), 412, /does not exist/)
  await assertRejected(send('/key/missing', { method: 'DELETE', headers: { 'if-match': '"0"' } }), 412, /not exist/)
  assert.equal((await put('/match', 'y', { 'if-match': `${'"1", '.repeat(50)}${tag}` })).status, 204)
  assert.equal((await put('/match', 'z', { 'if-match': '*' })).status, 204)
  assert.equal((await put('/missing', 'y', { 'if-none-match': '"0"' })).status, 204)
})

test('a write is rejected if its route would ignore part of it', async () => {
  await put('/kept', 'x')
  const before = await revision()
  await assertRejected(put('/kept?ttl=5', 'y'), 400, /query parameter "ttl"/)
  await assertRejected(post('/key?prevExist=false', '{"kept": "y"}'), 400, /"prevExist"/)
  await assertRejected(send('/key/kep?prefix', { method: 'DELETE' }), 400, /"prefix"/)
  await assertRejected(put('/kept', 'y', { 'x-http-method-override': 'DELETE' }), 400, /x-http-method-override/)
  await assertRejected(put('/kept', 'y', { 'content-range': 'bytes 1-1/2' }), 400, /content-range/)
  await assertRejected(send('/7', { method: 'DELETE', headers: { 'if-match': '*' } }), 400, /apply to one key/)
  for (const path of ['/metrics', '/health', '/version']) assert.equal((await put(path, 'y')).status, 405)
  assert.equal(await revision(), before)
  assert.equal((await send('/kept?cachebuster=1')).text, 'x')
  assert.equal((await put('/kept?level=linearizable', 'y')).status, 204)
})

test("joining at another member's address is a conflict, and repeating a member's own join is not", async () => {
  const [{ id, addr }] = JSON.parse((await send('/status')).text).nodes
  await assertRejected(post('/join', JSON.stringify({ id: 'other', addr })), 409, /address of member "default"/)
  await assertRejected(post('/7', `http://${addr}`), 409, /address of member "default"/)
  assert.equal((await post('/join', JSON.stringify({ id, addr }))).status, 200)
})

test('embedded requests and unusual origins get the same response whether or not the key exists', async () => {
  await put('/present', 'x')
  const origins = ['file://', 'file:///a', 'about:blank', 'chrome-extension://a', 'http://', '']
  const embedded = [{ 'sec-fetch-site': 'cross-site' }, { 'sec-fetch-site': 'same-site' }]
  for (const headers of [...origins.map((origin) => ({ origin })), ...embedded]) {
    for (const path of ['/present', '/key/absent', '/v3/kv/range', '/debug/vars']) {
      assert.equal((await send(path, { headers })).status, 403, `${path} ${JSON.stringify(headers)}`)
    }
  }
  // A download would not raise the error event that a blocked frame does.
  await put('/present', Buffer.from([0xff]))
  const framed = await send('/present', { headers: { 'upgrade-insecure-requests': '1' } })
  assert.equal(framed.headers['content-type'], 'text/plain; charset=utf-8')
  for (const path of ['/present', '/absent']) {
    const { headers } = await send(path, { headers: { 'sec-fetch-site': 'none' } })
    assert.equal(headers['content-security-policy'], "frame-ancestors 'none'")
  }
})

test('a gateway watch sends each message as one HTTP chunk, also above 1 MiB', async () => {
  const start = (await revision()) + 1
  await put('/chunk', 'x'.repeat(1_200_000))
  const [host = '', port] = server.endpoint.split(':')
  const socket = connect(Number(port), host).setEncoding('latin1')
  const body = JSON.stringify({ create_request: { key: btoa('chunk'), start_revision: start } })
  socket.write(`POST /v3/watch HTTP/1.1\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n${body}`)
  let text = ''
  for await (const data of socket) {
    text += data
    if (text.length > 1_600_000 && text.endsWith('\n\r\n')) break
  }
  const chunks = text
    .slice(text.indexOf('\r\n\r\n') + 4)
    .split('\r\n')
    .filter((_, i) => i % 2 === 1)
  assert.deepEqual(
    chunks.map((chunk) => JSON.parse(chunk).result.events?.length),
    [undefined, 1],
  )
})
