import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import test from 'node:test'
import { FakeCall, FakeStream, fakeMemberPort, type Overrides } from '../../../../test/support/fakes/api.ts'
import {
  AlarmRequest,
  DowngradeRequest,
  type SnapshotResponseInit,
  StatusResponse,
} from '../../../generated/etcdserverpb/maintenance.ts'
import { RequestError } from '../../../rules/errors.ts'
import { maintenanceHandlers } from './maintenance.ts'

const header = { clusterId: 12n, memberId: 10n, revision: 7, raftTerm: 3 }

type Method = 'alarm' | 'status' | 'defragment' | 'hash' | 'hashKv' | 'moveLeader' | 'downgrade'

async function ask(method: Method, request: unknown, overrides: Overrides = {}) {
  const backend = fakeMemberPort(overrides)
  const call = new FakeCall()
  const handler = maintenanceHandlers(backend)[method] as (request: unknown, call: FakeCall) => void
  handler(request, call)
  await call.answered
  return { response: call.response, text: call.failure?.message, failure: call.failure, backend }
}

test('status is served from local state', async () => {
  const { response, backend } = await ask('status', {}, { hasLeader: () => false })
  assert.equal(backend.linearized, 0)
  assert.deepEqual(StatusResponse.create(response as object), {
    header,
    version: '3.7.1',
    dbSize: 4096,
    leader: 10n,
    raftIndex: 9,
    raftTerm: 3,
    raftAppliedIndex: 9,
    errors: [],
    dbSizeInUse: 2048,
    isLearner: false,
    storageVersion: '3.7.0',
    dbSizeQuota: 2 ** 31,
    downgradeInfo: { enabled: false, targetVersion: '' },
    fastPath: undefined,
    earlyCommit: undefined,
    origin: undefined,
  })
})

test('alarms are listed after a linearizable read, optionally filtered by type', async () => {
  const raised = [
    { memberId: 1n, alarm: 1 },
    { memberId: 2n, alarm: 2 },
  ]
  const list = (alarm: 0 | 1 | 2) => ask('alarm', AlarmRequest.create({ alarm }), { alarms: () => raised })
  const all = await list(0)
  assert.deepEqual(all.response, { header, alarms: raised })
  assert.equal(all.backend.linearized, 1)
  assert.deepEqual((await list(2)).response, { header, alarms: [{ memberId: 2n, alarm: 2 }] })
})

test('alarms are raised and disarmed through the log', async () => {
  const request = AlarmRequest.create({ action: 2, memberId: 1n, alarm: 1 })
  const { response, backend } = await ask('alarm', request, {})
  assert.deepEqual(backend.proposed, [{ case: 'alarm', value: request }])
  assert.deepEqual(response, { header, alarms: [] })
})

test('an unknown alarm action is never proposed', async () => {
  for (const action of [3, -1]) {
    const request = AlarmRequest.create({ action: action as 0, memberId: 1n, alarm: 1 })
    const { text, backend } = await ask('alarm', request, {})
    assert.equal(text, 'etcdserver: unknown method')
    assert.deepEqual(backend.proposed, [])
  }
})

test('a KV hash reports its revision', async () => {
  const hashed = { hash: 4_000_000_000, compactRevision: -1, hashRevision: 5, revision: 8 }
  const { response } = await ask('hashKv', { revision: 5 }, { hashKv: async () => hashed })
  const { revision, ...rest } = hashed
  assert.deepEqual(response, { header: { ...header, revision }, ...rest })
  const failed = await ask(
    'hashKv',
    { revision: 99 },
    { hashKv: () => Promise.reject(new RequestError('FutureRevision')) },
  )
  assert.equal(failed.text, 'etcdserver: mvcc: required revision is a future revision')
  assert.deepEqual((await ask('hash', {})).response, { header, hash: 1 })
})

test('defragment and moveLeader respond without a header', async () => {
  assert.deepEqual((await ask('defragment', {})).response, {})
  const members = () => [{ id: 11n, name: 'b', peerUrls: [], clientUrls: [], isLearner: false }]
  assert.deepEqual((await ask('moveLeader', { targetId: 11n }, { members })).response, {})
})

test('only the leader can transfer leadership, and only to a voter', async () => {
  const follower = fakeMemberPort().maintenance.status()
  const learner = { id: 11n, name: 'b', peerUrls: [], clientUrls: [], isLearner: true }
  const rows: { overrides: Overrides; want: string }[] = [
    { overrides: { status: () => ({ ...follower, leader: 11n }) }, want: 'etcdserver: not leader' },
    { overrides: {}, want: 'etcdserver: bad leader transferee' },
    { overrides: { members: () => [learner] }, want: 'etcdserver: bad leader transferee' },
  ]
  for (const { overrides, want } of rows)
    assert.equal((await ask('moveLeader', { targetId: 11n }, overrides)).text, want)
})

test('downgrade: each known action reaches the member, and unknown actions are rejected', async () => {
  const asked: unknown[] = []
  const downgrade = async (...args: unknown[]): Promise<string> => {
    asked.push(args)
    return '3.7'
  }
  for (const action of [0, 1, 2] as const) {
    const { response } = await ask('downgrade', DowngradeRequest.create({ action, version: '3.6' }), { downgrade })
    assert.deepEqual(response, { header, version: '3.7' })
  }
  assert.deepEqual(asked, [
    ['validate', '3.6'],
    ['enable', '3.6'],
    ['cancel', '3.6'],
  ])
  const { text } = await ask('downgrade', DowngradeRequest.create({ action: 9 as 0 }), { downgrade })
  assert.equal(text, 'etcdserver: unknown method')
})

async function snapshot(chunks: readonly Buffer[], bytes = chunks.reduce((sum, { length }) => sum + length, 0)) {
  const stream = new FakeStream<never, SnapshotResponseInit>()
  const backend = fakeMemberPort({
    snapshot: async () => ({
      bytes,
      version: '3.7.0',
      chunks: (async function* () {
        yield* chunks
      })(),
    }),
  })
  maintenanceHandlers(backend).snapshot({}, stream)
  await stream.over
  return stream
}

for (const sizes of [[], [512], [262_144], [262_144, 262_144], [1, 2, 800_000, 5], [1 << 20], [300_000, 300_000]]) {
  test(`a snapshot with piece sizes ${sizes.join(', ') || 'nothing'} is sent in 256 KiB blobs followed by its SHA-256`, async () => {
    const chunks = sizes.map((size, i) => Buffer.alloc(size, i + 1))
    const whole = Buffer.concat(chunks)
    const { written, failure } = await snapshot(chunks)
    assert.equal(failure, undefined)
    const blobs = written.map(({ blob }) => Buffer.from(blob ?? []))
    const digest = blobs.pop()
    assert.deepEqual(digest, createHash('sha256').update(whole).digest())
    assert.deepEqual(Buffer.concat(blobs), whole)
    let remaining = whole.length
    for (const [i, blob] of blobs.entries()) {
      remaining -= blob.length
      assert.equal(written[i]?.remainingBytes, remaining)
      assert.equal(blob.length, i < blobs.length - 1 ? 262_144 : whole.length - 262_144 * i)
    }
    assert.equal(written.at(-1)?.remainingBytes, 0)
    assert.ok(written.every(({ version, header: none }) => version === '3.7.0' && none === undefined))
  })
}

test('a truncated snapshot fails', async () => {
  const stream = await snapshot([Buffer.alloc(512)], 1_024)
  assert.equal(stream.failure?.message, 'the snapshot is 512 bytes shorter than announced')
})
