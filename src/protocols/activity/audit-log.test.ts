import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { SimulatedClock } from '../../../test/support/simulated/clock.ts'
import { QuotaSetRequest } from '../../generated/keelson/quota.ts'
import { RegionsService } from '../../generated/keelson/region_admin.ts'
import { ReplicaService } from '../../generated/keelson/replica.ts'
import type { MethodDefinition } from '../../generated/runtime/service.ts'
import { services } from '../../generated/services.ts'
import { flushDelayMs } from '../../platform/telemetry/line-queue.ts'
import { silentLogger } from '../../platform/telemetry/log.ts'
import { Code, errorTable } from '../../rules/errors.ts'
import { AuditLog, type AuditLogOptions, auditQueueBytesMax } from './audit-log.ts'
import { kindOf } from './call-kinds.ts'
import { pickKey } from './request-keys.ts'

const put = '/etcdserverpb.KV/Put'

type Options = Pick<AuditLogOptions, 'level' | 'onFailure'> & Partial<AuditLogOptions>

/** An audit log whose output accepts nothing until `flush`. */
function createAuditLog(options: Options, clientId = 'user:ann', hasAuth = true) {
  const clock = new SimulatedClock()
  let text = ''
  const { promise: unblocked, resolve: unblock } = Promise.withResolvers<void>()
  const write = async (lines: Buffer): Promise<void> => {
    await unblocked
    text += lines.toString()
  }
  const output = { write, close: () => undefined }
  const audit = new AuditLog({
    output,
    clock,
    log: silentLogger,
    memberName: 'm',
    memberId: 1n,
    isAuthEnabled: () => hasAuth,
    ...options,
  })
  const client = { id: clientId, connection: {} }
  const record = (path: string, request: unknown, code: Code = Code.OK, statusText = ''): void => {
    const call = { client, commonName: undefined, metadata: () => undefined, socket: undefined, requestBytes: 0 }
    const outcome = { code, statusText, response: code === Code.OK ? {} : undefined }
    audit.record({ ...call, protocol: 'grpc', path, request }, kindOf(path, request), request, outcome)
  }
  const flush = async (): Promise<Record<string, unknown>[]> => {
    unblock()
    while (audit.queue.bytes > 0) {
      clock.advance(flushDelayMs)
      await nextIteration()
    }
    return text.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)]))
  }
  return { audit, clock, record, flush }
}

test('each level adds to the previous one, and every level records denials', async () => {
  const levels = {
    admin: ['UserAdd', 'Txn'],
    writes: ['UserAdd', 'Put', 'Txn'],
    all: ['UserAdd', 'Put', 'Range', 'Txn'],
  }
  for (const level of ['admin', 'writes', 'all'] as const) {
    const { record, flush } = createAuditLog({ level, onFailure: 'drop' })
    for (const path of ['/etcdserverpb.Auth/UserAdd', put, '/etcdserverpb.KV/Range', '/grpc.health.v1.Health/Check'])
      record(path, {})
    record('/etcdserverpb.KV/Txn', { compare: [], success: [], failure: [] }, Code.PermissionDenied)
    assert.deepEqual(
      (await flush()).map(({ method }) => String(method).split('/')[2]),
      levels[level],
    )
  }
})

test('every method gives a valid line, without the passwords and values of its request', async () => {
  const { record, flush } = createAuditLog({ level: 'all', onFailure: 'drop' })
  const methods = [...Object.values(services), ReplicaService, RegionsService].flatMap((service) =>
    Object.values<MethodDefinition>(service.methods),
  )
  const urls = ['https://ann:secret@host:2379']
  const fields = {
    password: 'secret',
    hashedPassword: 'secret',
    value: Buffer.from('secret'),
    peerUrls: urls,
    endpoints: urls,
  }
  for (const { path, request } of methods) {
    const message = request.create(fields)
    assert.ok(['string', 'undefined'].includes(typeof pickKey(message, 'bytes', 1)?.key), path)
    record(path, message, Code.PermissionDenied, 'cannot parse "secret"')
  }
  const lines = await flush()
  assert.equal(lines.length, methods.length)
  assert.doesNotMatch(JSON.stringify(lines), /secret/)
})

test('lines stay whole and in order while the buffers grow and are reused', async () => {
  const { record, flush } = createAuditLog({ level: 'writes', onFailure: 'drop' })
  const keys: string[] = []
  for (const count of [1, 500, 3, 2000, 1]) {
    for (let i = 0; i < count; i++) {
      keys.push(`ключ-${keys.length}`)
      record(put, { key: Buffer.from(`ключ-${keys.length - 1}`).toString('latin1') })
    }
    const logged = (await flush()).map((line) => (line['keys'] as { key: string }[])[0]?.key)
    assert.deepEqual(logged, keys)
  }
})

test('closing the log writes the lines that wait', async () => {
  const { audit, record, flush } = createAuditLog({ level: 'writes', onFailure: 'drop' })
  await flush()
  record(put, { key: 'k' })
  await audit.close()
  assert.equal(audit.queue.writtenLines, 1)
})

test('a stop while the output fails reports both the queued and the dropped lines as lost', async (t) => {
  const error = t.mock.method(silentLogger, 'error')
  const output = { write: () => Promise.reject(new Error('no space left on device')), close: () => undefined }
  const { audit, clock, record } = createAuditLog({ level: 'writes', onFailure: 'drop', output })
  record(put, { key: 'queued' })
  clock.advance(flushDelayMs)
  await nextIteration()
  record(put, { key: 'dropped' })
  assert.equal(audit.totals.dropped, 1)
  await audit.close()
  assert.deepEqual(error.mock.calls.at(-1)?.arguments[1], { 'lost-lines': 2 })
})

test('a quota is logged with the limits that it sets, and a write that it rejects with the reason', async () => {
  const { record, flush } = createAuditLog({ level: 'writes', onFailure: 'drop' })
  record('/keelson.quota.Quotas/QuotaSet', QuotaSetRequest.create({ prefix: 'a/', limits: { keys: 5 } }))
  record(put, { key: 'a/k' }, Code.ResourceExhausted, 'keelson: quota exceeded: details')
  const [set, rejected] = await flush()
  assert.deepEqual([set?.['keys'], set?.['target']], [[{ key: 'a/', range_end: 'a0' }], { limit_keys: 5 }])
  assert.equal(rejected?.['error'], 'keelson: quota exceeded')
})

for (const [reason, clientId, hasAuth, listed] of [
  ['Canceled', 'user:ann', true, 100],
  ['DeadlineExceeded', 'user:ann', true, 100],
  ['TimeoutDueToLeaderFail', 'user:ann', true, 100],
  ['Stopped', 'user:ann', true, 100],
  ['ResponseTooLargeForMemory', 'user:ann', true, 100],
  ['Canceled', 'address:10.0.0.7', false, 100],
  ['Canceled', 'address:10.0.0.7', true, 16],
  ['PermissionDenied', 'user:ann', true, 16],
  ['TooManyOps', 'user:ann', true, 16],
  ['Overloaded', 'user:ann', true, 16],
] as const) {
  test(`after ${reason}, a write by ${clientId} ${hasAuth ? 'with' : 'without'} authentication lists ${listed} of 100 keys`, async () => {
    const { record, flush } = createAuditLog({ level: 'writes', onFailure: 'drop' }, clientId, hasAuth)
    const success = Array.from({ length: 100 }, (_, i) => ({
      request: { case: 'requestDeleteRange', value: { key: `k${i}` } },
    }))
    record(
      '/etcdserverpb.KV/Txn',
      { compare: [], success, failure: [] },
      errorTable[reason].code,
      errorTable[reason].text,
    )
    const [{ keys, omitted_keys: omitted = 0 } = {}] = await flush()
    assert.deepEqual([(keys as unknown[]).length, omitted], [listed, 100 - listed])
  })
}

test('a long key is cut, and says so', async () => {
  const { record, flush } = createAuditLog({ level: 'writes', onFailure: 'drop' })
  for (const key of ['k', 'ü', '😀']) record(put, { key: Buffer.from(key.repeat(5000)).toString('latin1') })
  for (const { keys } of await flush()) assert.match(JSON.stringify(keys), /^\[\{"key":"[^"]{1024}…"\}\]$/)
})

test('lines that a slow output cannot take are dropped, and the log reports how many', async () => {
  const { audit, record, flush } = createAuditLog({ level: 'writes', onFailure: 'drop' })
  const total = 20_000
  for (let i = 0; i < total; i++) record(put, { key: 'k'.repeat(1000) })
  assert.ok(audit.queue.bytes < auditQueueBytesMax + 2000)
  assert.equal(audit.rejects('write'), false)
  const lines = await flush()
  assert.deepEqual([lines.at(-1)?.['event'], lines.at(-1)?.['lines']], ['lines_dropped', total - (lines.length - 1)])
})

test('dropped lines are reported before the next line, even if the queue never becomes empty', async () => {
  const { audit, clock, record, flush } = createAuditLog({ level: 'writes', onFailure: 'drop' })
  const long = { key: 'k'.repeat(1000) }
  for (let i = 0; i < 100; i++) record(put, long)
  clock.advance(flushDelayMs)
  while (audit.totals.dropped === 0) record(put, long)
  const flushed = flush()
  while (audit.queue.writtenLines === 0) await Promise.resolve()
  record(put, { key: 'steady' })
  const lines = (await flushed).map(({ event, keys }) => event ?? JSON.stringify(keys))
  assert.deepEqual(lines.slice(-2), ['lines_dropped', '[{"key":"steady"}]'])
})

test('with the policy reject, a slow output rejects the calls of the level before a line is lost', async () => {
  const { audit, record, flush } = createAuditLog({ level: 'writes', onFailure: 'reject' })
  let admitted = 0
  for (; admitted < 20_000 && !audit.rejects('write'); admitted++) record(put, { key: 'k'.repeat(1000) })
  assert.deepEqual([audit.rejects('admin'), audit.rejects('read')], [true, false])
  assert.equal((await flush()).length, admitted)
  assert.equal(audit.rejects('write'), false)
})
