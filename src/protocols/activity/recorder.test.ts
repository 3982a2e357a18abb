import assert from 'node:assert/strict'
import { PassThrough } from 'node:stream'
import { test } from 'node:test'
import { Clients } from '../../resources/clients.ts'
import { Code, errorTable } from '../../rules/errors.ts'
import type { CallRecord } from '../api/calls/call-record.ts'
import { ClientTable } from './client-table.ts'
import { Recorder } from './recorder.ts'
import type { RequestLog } from './request-log.ts'
import { SpanTotals } from './span-totals.ts'

const watchPath = '/etcdserverpb.Watch/Watch'
const createWatcher = { requestUnion: { case: 'createRequest', value: { key: 'k' } } }

/** A member that learns on `applyLogin` that the token of each call belongs to ann. */
function createRecorder() {
  const clients = new Clients()
  const table = new ClientTable(() => 0, { heldBy: () => 0 })
  const requestLog = { record: () => undefined } as unknown as RequestLog
  const recorder = new Recorder({ clients, table, requestLog, spans: new SpanTotals(), audit: undefined })
  const socket = new PassThrough()
  const call = (path: string, request?: unknown): CallRecord => {
    const metadata = (name: string): string | undefined => (name === 'token' ? 'abc.7' : undefined)
    const origin = { commonName: undefined, peer: '10.0.0.7:1234', connection: socket, metadata }
    return { ...origin, client: clients.identify(origin), socket, protocol: 'grpc', path, request, requestBytes: 0 }
  }
  const applyLogin = (): void => {
    clients.findUser = () => 'ann'
  }
  const ann = () => table.list(10).clients.find(({ id }) => id === 'user:ann')
  return { recorder, table, socket, call, applyLogin, ann }
}

test('a watch that opens before its login is applied belongs to the user, and is disconnected with the user', () => {
  const { recorder, table, socket, call, applyLogin, ann } = createRecorder()
  const stream = recorder.openStream(call(watchPath))
  stream.admit(createWatcher, 0)
  applyLogin()
  stream.onResponse({ created: true }, 0)
  assert.deepEqual([ann()?.connections, ann()?.watchers, socket.destroyed], [1, 1, false])
  assert.equal(table.disconnect('user:ann', undefined), 1)
})

test("a blocked user's watch that opens before the login is applied is closed at its first response", () => {
  const { recorder, table, socket, call, applyLogin } = createRecorder()
  table.block('user:ann', 60)
  const stream = recorder.openStream(call(watchPath))
  assert.equal(stream.admit(createWatcher, 0), undefined)
  applyLogin()
  stream.onResponse({ created: true }, 0)
  assert.equal(socket.destroyed, true)
})

test("a blocked user's stream rejects the next request once the login is applied", () => {
  const requests = { '/etcdserverpb.Lease/LeaseKeepAlive': { id: 1n }, [watchPath]: createWatcher }
  for (const [path, request] of Object.entries(requests)) {
    const { recorder, table, call, applyLogin } = createRecorder()
    table.block('user:ann', 60)
    const stream = recorder.openStream(call(path))
    assert.equal(stream.admit(request, 0), undefined)
    applyLogin()
    assert.equal(stream.admit(request, 0)?.message, errorTable.ClientBlocked.text, path)
  }
})

test('a role grant is not a write, and does not access the keys that it grants', () => {
  const { recorder, call, applyLogin, ann } = createRecorder()
  applyLogin()
  const outcome = { code: Code.OK, statusText: '', response: {}, responseBytes: 0, tookMs: 1 }
  const grant = { name: 'app', perm: { key: '/granted/a', rangeEnd: '' } }
  recorder.onFinished(call('/etcdserverpb.Auth/RoleGrantPermission', grant), outcome)
  recorder.onFinished(call('/etcdserverpb.KV/Put', { key: '/written/a', value: Buffer.of() }), outcome)
  const { reads, writes } = ann() ?? {}
  assert.deepEqual([reads?.requests, writes?.requests], [1, 1])
  assert.match(JSON.stringify(writes?.prefixes), /written/)
  assert.doesNotMatch(JSON.stringify([reads?.prefixes, writes?.prefixes]), /granted/)
})

test("a blocked client's requests count as rejected, and not as load", () => {
  const { recorder, table, call, applyLogin, ann } = createRecorder()
  applyLogin()
  table.block('user:ann', 60)
  const put = call('/etcdserverpb.KV/Put', { key: '/jobs/1', value: Buffer.of() })
  const { code = Code.OK, message: statusText = '' } = recorder.admit(put) ?? {}
  recorder.onFinished(put, { code, statusText, response: undefined, responseBytes: 0, tookMs: 1 })
  recorder.openStream(call(watchPath)).admit(createWatcher, 10)
  recorder.openStream(call('/etcdserverpb.Lease/LeaseKeepAlive')).admit({ id: 1n }, 10)
  const { rejectedRequests, load, writes } = ann() ?? {}
  assert.deepEqual([rejectedRequests, load, writes?.prefixes], [3, 0, []])
})

test("a stream's bytes count for the prefix of its range or of its events", () => {
  const { recorder, call, applyLogin, ann } = createRecorder()
  applyLogin()
  const list = recorder.openStream(call('/etcdserverpb.KV/RangeStream'))
  list.admit({ key: '/listed/', rangeEnd: '/listed0' }, 0)
  list.onResponse({}, 3_000_000)
  const watch = recorder.openStream(call(watchPath))
  watch.admit({ requestUnion: { case: 'createRequest', value: { key: '/history/', rangeEnd: '/history0' } } }, 0)
  watch.onResponse({ created: true }, 0)
  watch.onResponse(undefined, 2_000_000)
  watch.onResponse({ events: [{ kv: { key: '/events/1' } }] }, 1_000_000)
  assert.deepEqual(
    ann()?.reads?.prefixes.map(({ prefix }) => prefix),
    ['/listed/', '/history/', '/events/'],
  )
})

test("a stream's span has its client, its scanned keys and its bytes", () => {
  const { recorder, call, applyLogin } = createRecorder()
  const attributes = new Map<string, unknown>()
  const record = call('/etcdserverpb.KV/RangeStream')
  const stream = recorder.openStream(record)
  stream.admit({ key: 'a', rangeEnd: 'b' }, 6)
  applyLogin()
  stream.onResponse({}, 100)
  record.span = { set: (name: string, value: unknown) => void attributes.set(name, value) } as CallRecord['span']
  for (const keys of [20, 3]) recorder.onScanned(record.client, keys, undefined, record.span)
  stream.onResponse({}, 50)
  stream.onFinished(Code.OK, '')
  assert.deepEqual([...attributes.values()], ['user:ann', 23, 6, 150])
})
