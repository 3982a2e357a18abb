/**
 * The JSON gateway over HTTP and WebSocket. Compares Keelson's responses with those of a real etcd, if available, then
 * tests behaviour specific to Keelson.
 */

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect } from 'node:net'
import { test } from 'node:test'
import { WebSocket } from 'ws'
import { EtcdProcess, etcdMissing } from '../../support/etcd-process.ts'
import { freePorts } from '../../support/free-port.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const b64 = (text: string): string => Buffer.from(text, 'latin1').toString('base64')
const all = { key: b64('\0'), range_end: b64('\0') }
const key = b64('a')

interface Row {
  readonly path: string
  readonly body?: unknown
  readonly method?: string
  readonly headers?: Record<string, string>
  /** The JSON error text differs: ours names the field, and etcd's gives a column. */
  readonly ownText?: true
}

/** Run in order: each row depends on the earlier ones. */
const rows: readonly Row[] = [
  { path: '/v3/kv/put', body: { key, value: b64('1') } },
  { path: '/v3/kv/put', body: { key, value: b64('2'), prev_kv: true } },
  { path: '/v3/kv/put', body: { key, value: b64('2'), prevKv: true } },
  { path: '/v3/kv/put', body: '{"key":"YQ==","value":"Mg=="}behind' },
  { path: '/v3/kv/put', body: '{"key":"YQ==","value":"Mg=="}{"key":"Yg=="}' },
  { path: '/v3/kv/put', body: '' },
  { path: '/v3/kv/put', body: '  ' },
  { path: '/v3/kv/put', body: '{}' },
  { path: '/v3/kv/put', body: '{"key":null}' },
  { path: '/v3/kv/put', body: '{"key":', ownText: true },
  { path: '/v3/kv/put', body: '[]', ownText: true },
  { path: '/v3/kv/put', body: '"x"', ownText: true },
  { path: '/v3/kv/put', body: 'null', ownText: true },
  { path: '/v3/kv/put', body: { key: 1 }, ownText: true },
  { path: '/v3/kv/put', body: { key: '~~' }, ownText: true },
  { path: '/v3/kv/put', body: { key, lease: 'x' }, ownText: true },
  { path: '/v3/kv/put', body: { key, lease: 1.5 }, ownText: true },
  { path: '/v3/kv/put', body: { key, lease: '9223372036854775808' }, ownText: true },
  { path: '/v3/kv/put', body: { key, ignore_value: 1 }, ownText: true },
  { path: '/v3/kv/put', body: { key, lease: 5 } },
  { path: '/v3/kv/put', body: '{"key":"YQ","value":"Mg"}' },
  { path: '/v3/kv/put', body: '{"key":"-_8=","value":"Mg"}' },
  { path: '/v3/kv/put', body: { nope: 1, key } },
  { path: '/v3/kv/range', body: { key } },
  { path: '/v3/kv/range', body: { ...all, sort_order: 'DESCEND', sort_target: 'MOD' } },
  { path: '/v3/kv/range', body: { ...all, sort_order: 2, sort_target: 3 } },
  { path: '/v3/kv/range', body: { ...all, sort_order: 'NOPE' } },
  { path: '/v3/kv/range', body: { ...all, sort_order: 77 } },
  { path: '/v3/kv/range', body: { ...all, count_only: true } },
  { path: '/v3/kv/range', body: { key, revision: 99 } },
  { path: '/v3/kv/range', body: { key, limit: '1' } },
  { path: '/v3/kv/range', body: { key }, headers: { 'content-type': 'text/plain' } },
  { path: '/v3/kv/range', body: { key }, headers: { 'grpc-timeout': '1n' } },
  { path: '/v3/kv/range', body: { key }, headers: { 'grpc-timeout': 'xx' } },
  { path: '/v3/kv/range', body: { key }, headers: { 'grpc-metadata-hasleader': 'true' } },
  { path: '/v3/kv/deleterange', body: { key, prev_kv: true } },
  {
    path: '/v3/kv/txn',
    body: { compare: [{ key, target: 'VERSION', version: 0 }], success: [{ request_put: { key, value: b64('t') } }] },
  },
  {
    path: '/v3/kv/txn',
    body: {
      compare: [{ key, target: 'VALUE', value: b64('t') }],
      success: [{ request_range: { key } }, { request_delete_range: { key } }, { request_txn: {} }],
    },
  },
  { path: '/v3/kv/txn', body: { compare: [{ key, target: 'CREATE', result: 'GREATER', create_revision: '0' }] } },
  { path: '/v3/kv/txn', body: { success: [{ request_put: { key }, request_range: { key } }] }, ownText: true },
  { path: '/v3/kv/compaction', body: { revision: 2 } },
  { path: '/v3/kv/compaction', body: { revision: 2 } },
  { path: '/v3/kv/range', body: { key, revision: 1 } },
  { path: '/v3/lease/grant', body: { TTL: 60, ID: 7 } },
  { path: '/v3/lease/grant', body: { TTL: '60', ID: '7' } },
  { path: '/v3/lease/grant', body: { TTL: '9000000001' } },
  { path: '/v3/lease/timetolive', body: { ID: 8 } },
  { path: '/v3/kv/lease/leases', body: {} },
  { path: '/v3/lease/keepalive', body: { ID: 7 } },
  { path: '/v3/lease/keepalive', body: '{"ID":7} {"ID":8}\n' },
  { path: '/v3/kv/lease/revoke', body: { ID: 7 } },
  { path: '/v3/cluster/member/promote', body: { ID: 1 } },
  { path: '/v3/cluster/member/add', body: { peerURLs: ['nonsense'] } },
  { path: '/v3/maintenance/alarm', body: { action: 'ACTIVATE', alarm: 'NOSPACE', memberID: 5 } },
  { path: '/v3/maintenance/alarm', body: { action: 'GET' } },
  { path: '/v3/maintenance/alarm', body: { action: 'DEACTIVATE', alarm: 'NOSPACE', memberID: 5 } },
  { path: '/v3/maintenance/defragment', body: {} },
  { path: '/v3/maintenance/transfer-leadership', body: { targetID: 5 } },
  { path: '/v3/maintenance/downgrade', body: { action: 'VALIDATE', version: '3.5' } },
  { path: '/v3/maintenance/hashkv', body: {} },
  { path: '/v3/auth/authenticate', body: { name: 'a', password: 'b' } },
  { path: '/v3/lease/grant', body: { TTL: 60, ID: 10 } },
  { path: '/v3/lock/lock', body: { name: b64('l'), lease: 5 } },
  { path: '/v3/lock/lock', body: { name: b64('l'), lease: 10 } },
  { path: '/v3/lock/unlock', body: { key: b64('l/a') } },
  { path: '/v3/election/leader', body: { name: b64('e') } },
  { path: '/v3/election/campaign', body: { name: b64('e'), lease: 10, value: b64('x') } },
  { path: '/v3/election/leader', body: { name: b64('e') } },
  { path: '/v3/election/proclaim', body: { value: b64('x') } },
  { path: '/v3/kv/range', method: 'GET' },
  { path: '/v3/kv/range', method: 'PUT', body: '{}' },
  { path: '/v3/kv/range', method: 'OPTIONS' },
  { path: '/v3/kv/rangestream', body: {} },
  { path: '/v3/nope', body: {} },
  { path: '/v3/', body: {} },
  { path: '/v3/kv/range/', body: {} },
  { path: '/v3beta/kv/range', body: { key } },
  { path: '/v3alpha/kv/range', body: { key } },
  { path: '/v3/kv/range?x=1', body: { key } },
  { path: '/v3/kv/put', body: { key, value: Buffer.alloc(1_600_000).toString('base64') } },
  { path: '/v3/kv/put', body: { key, value: Buffer.alloc(2_200_000).toString('base64') } },
  { path: '/version', method: 'POST', body: '' },
  { path: '/version', method: 'HEAD' },
  { path: '/health', method: 'POST', body: '' },
  { path: '/health/', method: 'GET' },
  { path: '/livez', method: 'GET' },
  { path: '/livez', method: 'HEAD' },
  { path: '/livez/', method: 'GET' },
  { path: '/readyz/nope', method: 'GET' },
  { path: '/readyz/data_corruption?verbose', method: 'GET' },
  { path: '/livez?exclude=serializable_read', method: 'GET' },
  { path: '/debug/pprof/', method: 'GET' },
  { path: '/debug/requests', method: 'GET' },
  { path: '/config/local/log', method: 'PUT', body: '{"Level":"DEBUG"}' },
  { path: '/v2/keys', method: 'GET' },
]

/** Fields that differ between clusters. */
const anyValue: ReadonlySet<string> = new Set(['cluster_id', 'member_id', 'raft_term'])
const ownHeaders: ReadonlySet<string> = new Set([
  'date',
  'content-length',
  'connection',
  'keep-alive',
  'transfer-encoding',
])

function parsed(text: string): unknown {
  const lines = text.split('\n').filter((line) => line !== '')
  try {
    return lines.map((line) => JSON.parse(line, (name, value) => (anyValue.has(name) ? 'any' : value)))
  } catch {
    return text
  }
}

async function answerOf(endpoint: string, { path, body, method = 'POST', headers, ownText }: Row): Promise<unknown> {
  const sent = body === undefined ? null : typeof body === 'string' ? body : JSON.stringify(body)
  const response = await fetch(`http://${endpoint}${path}`, { method, body: sent, headers: headers ?? {} })
  const text = await response.text()
  return {
    status: response.status,
    headers: Object.fromEntries([...response.headers].filter(([name]) => !ownHeaders.has(name))),
    body: ownText === true ? { code: JSON.parse(text).code } : parsed(text),
  }
}

/** Reads messages from a WebSocket. `next` returns undefined once it is closed. */
class Lines {
  readonly socket: WebSocket
  readonly #arrived: unknown[] = []
  #wake: (() => void) | undefined
  closeCode: number | undefined

  constructor(url: string, protocols: string[] = [], headers: Record<string, string> = {}) {
    this.socket = new WebSocket(url, protocols, { headers })
    this.socket.on('message', (message: Buffer) => this.#add(parsed(message.toString())))
    this.socket.on('error', (error) => this.#add([error.message]))
    this.socket.on('close', (code) => {
      this.closeCode = code
      this.#wake?.()
    })
  }

  async send(...messages: unknown[]): Promise<void> {
    if (this.socket.readyState === WebSocket.CONNECTING) await once(this.socket, 'open')
    for (const message of messages) this.socket.send(JSON.stringify(message))
  }

  async next(): Promise<unknown> {
    while (this.#arrived.length === 0 && this.closeCode === undefined) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve
      })
    }
    return this.#arrived.shift()
  }

  #add(line: unknown): void {
    this.#arrived.push(line)
    this.#wake?.()
  }
}

async function overSockets(endpoint: string): Promise<unknown[]> {
  const told: unknown[] = []
  const watch = new Lines(`ws://${endpoint}/v3/watch`)
  await watch.send({ create_request: { key: b64('w') } })
  told.push(await watch.next())
  await answerOf(endpoint, { path: '/v3/kv/put', body: { key: b64('w'), value: b64('1') } })
  told.push(await watch.next())
  await watch.send({ progress_request: {} }, { cancel_request: { watch_id: 0 } })
  told.push(await watch.next(), await watch.next())
  watch.socket.close()
  const renewals = new Lines(`ws://${endpoint}/v3/lease/keepalive?method=GET`)
  await renewals.send({ ID: 5 }, { ID: '6' })
  told.push(await renewals.next(), await renewals.next())
  renewals.socket.close()
  const unknown = new Lines(`ws://${endpoint}/v3/nope`)
  told.push(await unknown.next())
  const notOurs = new Lines(`ws://${endpoint}/health`)
  told.push(await notOurs.next())
  return told
}

test('the gateway responds as etcd does, over HTTP and WebSocket', async (t) => {
  const missing = etcdMissing()
  if (missing !== undefined) return t.skip(missing)
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: `${data.path}/keelson` })
  // etcd's gateway dials its configured listen address, so the port cannot be 0.
  const [port] = await freePorts(1)
  const url = `http://127.0.0.1:${port}`
  await using etcd = await EtcdProcess.start(data.path, [
    `--listen-client-urls=${url}`,
    `--advertise-client-urls=${url}`,
  ])
  for (const [i, row] of rows.entries()) {
    const [got, want] = await Promise.all([answerOf(server.endpoint, row), answerOf(etcd.endpoint, row)])
    const shown = `row ${i}: ${row.method ?? 'POST'} ${row.path} ${JSON.stringify(row.body)?.slice(0, 80)}`
    assert.deepEqual(got, want, shown)
  }
  const [got, want] = await Promise.all([overSockets(server.endpoint), overSockets(etcd.endpoint)])
  assert.deepEqual(got, want)
})

test('over WebSocket every call gets a response and a close, whereas etcd waits forever for the end of the body', async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path })
  const base = `ws://${server.endpoint}`
  const put = new Lines(`${base}/v3/kv/put`)
  await put.send({})
  assert.deepEqual(await put.next(), [{ code: 3, message: 'etcdserver: key is not provided' }])
  assert.equal(await put.next(), undefined)
  assert.equal(put.closeCode, 1000)
  const garbage = new Lines(`${base}/v3/watch`)
  await garbage.send('x')
  assert.match(JSON.stringify(await garbage.next()), /"error":\{"code":3/)
  assert.equal(await garbage.next(), undefined)
  const long = new Lines(`${base}/v3/kv/put`)
  await long.send({ key: 'A'.repeat(8_000_000) })
  assert.equal(await long.next(), undefined)
  assert.equal(long.closeCode, 1009)

  const bearer = new Lines(`${base}/v3/watch`, ['Bearer', 'token'])
  await bearer.send({ create_request: { key } })
  await bearer.next()
  assert.equal(bearer.socket.protocol, 'Bearer')
  const observer = new Lines(`${base}/v3/election/observe`)
  await observer.send({ name: b64('e') })
  // When the member stops, streaming calls close with the reason.
  assert.equal((await server.stop()).code, 0)
  assert.deepEqual(await bearer.next(), [{ error: { code: 14, message: 'etcdserver: server stopped' } }])
  assert.deepEqual(await observer.next(), [{ error: { code: 14, message: 'etcdserver: server stopped' } }])
})

test('a large watch event is one WebSocket text frame', async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path })
  const watch = new Lines(`ws://${server.endpoint}/v3/watch`)
  const [{ socket }] = await once(watch.socket, 'upgrade')
  await watch.send({ create_request: { key } })
  await watch.next()
  const chunks: Buffer[] = []
  socket.prependListener('data', (chunk: Buffer) => chunks.push(chunk))
  for (const value of [b64('x'.repeat(1_200_000)), b64('y'.repeat(1_200_000))]) {
    await answerOf(server.endpoint, { path: '/v3/kv/put', body: { key, value } })
    await watch.next()
    const frame = Buffer.concat(chunks.splice(0))
    assert.equal(frame[0], 0x81, 'the first frame is final, and holds text')
    assert.ok(JSON.parse(frame.subarray(10).toString()).result.events[0].kv.value === value)
  }
})

test('the host whitelist also applies to WebSockets', async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path, args: ['--host-whitelist=good.example'] })
  const refused = new Lines(`ws://${server.endpoint}/v3/watch`, [], { host: 'bad.example' })
  assert.deepEqual(await refused.next(), ['Unexpected server response: 421'])
  const welcome = new Lines(`ws://${server.endpoint}/v3/watch`, [], { host: 'good.example:2379' })
  await welcome.send({ create_request: { key } })
  assert.match(JSON.stringify(await welcome.next()), /"created":true/)
  welcome.socket.close()
})

test("an h2c upgrade request, such as curl's, is served as HTTP/1.1, including its body", async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path })
  const [host = '', port = ''] = server.endpoint.split(':')
  const socket = connect({ host, port: Number(port) })
  const body = JSON.stringify({ key, value: b64('curl') })
  const wish = 'Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABkAAQAAP__'
  const head = (length: number) => `POST /v3/kv/put HTTP/1.1\r\nHost: x\r\n${wish}\r\nContent-Length: ${length}\r\n\r\n`
  const answers: string[] = []
  socket.setEncoding('utf8').on('data', (text: string) => answers.push(text))
  // Two requests on one connection. The second body is sent separately.
  socket.write(head(body.length) + body)
  await once(socket, 'data')
  socket.write(head(body.length))
  socket.write(body)
  await once(socket, 'data')
  socket.destroy()
  assert.equal(answers.join('').match(/HTTP\/1\.1 200 OK/g)?.length, 2, answers.join(''))
})
