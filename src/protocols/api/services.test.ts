import assert from 'node:assert/strict'
import test from 'node:test'
import {
  FakeCall,
  FakeStream,
  FakeTimers,
  fakeMemberPort,
  noopObserver,
  type Overrides,
  silentLog,
} from '../../../test/support/fakes/api.ts'
import { BrokenInvariant } from '../../base/assert.ts'
import { MemberListRequest } from '../../generated/etcdserverpb/cluster.ts'
import type { HealthCheckResponseInit } from '../../generated/grpc/health/v1/health.ts'
import { Code, RequestError } from '../../rules/errors.ts'
import { storeClosedBefore } from '../../state/mvcc/types/store-closed.ts'
import { damageError } from '../../storage/engine/damage.ts'
import { failure, toFailure } from './calls/service.ts'
import { createServices } from './services.ts'

const header = { clusterId: 12n, memberId: 10n, revision: 7, raftTerm: 3 }

function hosted(overrides: Overrides = {}) {
  const backend = fakeMemberPort(overrides)
  const services = createServices(backend, { timers: new FakeTimers(), observer: noopObserver })
  const find = (path: string) => {
    const methods = services.hosted.flatMap(({ methods }) => methods)
    const method = methods.find(({ definition }) => definition.path === path)
    assert.ok(method !== undefined, `${path} is hosted`)
    return method
  }
  return { services, backend, find }
}

async function ask(path: string, request: unknown = {}, overrides: Overrides = {}) {
  const { find, backend } = hosted(overrides)
  const method = find(path)
  assert.equal(method.kind, 'unary')
  const call = new FakeCall()
  if (method.kind === 'unary') method.handle(request, call)
  await call.answered
  return { response: call.response, text: call.failure?.message, code: call.failure?.code, backend }
}

test('members are sorted by unsigned ID, and the header has no revision', async () => {
  const member = (id: bigint) => ({ id, name: `m${id}`, peerUrls: ['p'], clientUrls: ['c'], isLearner: false })
  const members = () => [member(2n ** 63n + 1n), member(3n)]
  const list = (linearizable: boolean) =>
    ask('/etcdserverpb.Cluster/MemberList', MemberListRequest.create({ linearizable }), { members })
  const near = await list(false)
  assert.deepEqual(near.response, { header: { ...header, revision: 0 }, members: [member(3n), member(2n ** 63n + 1n)] })
  assert.equal(near.backend.linearized, 0)
  assert.equal((await list(true)).backend.linearized, 1)
})

test('user changes are proposed with a hash in place of the password', async () => {
  const status = await ask('/etcdserverpb.Auth/AuthStatus')
  assert.deepEqual(status.response, { header, enabled: false, authRevision: 1 })
  const login = await ask('/etcdserverpb.Auth/Authenticate', { name: 'a', password: 'b' })
  assert.equal(login.text, 'etcdserver: authentication is not enabled')
  const added = await ask('/etcdserverpb.Auth/UserAdd', { name: 'a', password: 'secret' })
  assert.deepEqual(added.response, { header })
  assert.deepEqual(added.backend.proposed, [
    { case: 'authUserAdd', value: { name: 'a', password: '', hashedPassword: 'aGFzaA==' } },
  ])
  const options = { noPassword: true }
  const nameless = await ask('/etcdserverpb.Auth/UserAdd', { name: 'a', password: 'kept out', options })
  assert.deepEqual(nameless.backend.proposed, [
    { case: 'authUserAdd', value: { name: 'a', password: '', hashedPassword: '', options } },
  ])
})

test('the health service reports only on the whole member', async () => {
  assert.deepEqual((await ask('/grpc.health.v1.Health/Check', { service: '' })).response, { status: 1 })
  const other = await ask('/grpc.health.v1.Health/Check', { service: 'x' })
  assert.deepEqual([other.code, other.text], [Code.NotFound, 'unknown service'])
  const list = await ask('/grpc.health.v1.Health/List')
  assert.deepEqual(list.response, { statuses: [{ key: '', value: { status: 1 } }] })
})

test('health watchers are notified of changes and of shutdown', () => {
  const { services, find } = hosted()
  const method = find('/grpc.health.v1.Health/Watch')
  assert.ok(method.kind === 'serverStream')
  const known = new FakeStream<never, HealthCheckResponseInit>()
  const unknown = new FakeStream<never, unknown>()
  method.handle({ service: '' }, known as FakeStream<never, unknown>)
  method.handle({ service: 'x' }, unknown)
  services.setServing(true)
  services.setServing(false)
  services.setServing(true)
  services.stop()
  assert.deepEqual(known.written, [{ status: 1 }, { status: 2 }, { status: 1 }, { status: 2 }])
  assert.equal(known.failure?.message, 'etcdserver: server stopped')
  assert.deepEqual(unknown.written, [{ status: 3 }])
})

test('errors are converted to the status sent to the client', () => {
  const row = new RequestError('NoLeader')
  assert.equal(toFailure(row, silentLog), row)
  assert.deepEqual(toFailure(failure(Code.NotFound, 'x'), silentLog), { code: Code.NotFound, message: 'x' })
  const logged: string[] = []
  const log = { ...silentLog, error: (message: string) => logged.push(message) }
  const systemError = Object.assign(new Error('no such file'), { code: 'ENOENT' })
  assert.deepEqual(toFailure(systemError, log), { code: Code.Unknown, message: 'no such file' })
  assert.equal(logged.length, 1)
  assert.throws(() => toFailure(new BrokenInvariant('never'), log), BrokenInvariant)
})

// Found by the whole-member simulation: seed 3803666 at 1145223.
test('work interrupted by a closing store fails with a retryable error', () => {
  const { code, message } = toFailure(storeClosedBefore('a compaction was finished'), silentLog)
  assert.deepEqual([code, message], [Code.Unavailable, 'etcdserver: server stopped'])
})

test('damage sends the clients of locks and elections to another member', async () => {
  const holder = { key: 'name/1', value: Buffer.alloc(0), createRevision: 2, modRevision: 2, version: 1, lease: 1n }
  const ignore = (): void => undefined
  const failingWatch: Overrides = {
    range: () => ({ revision: 7, kvs: [holder], more: false, count: 1 }),
    openWatch: (sink) => ({
      revoke: () => undefined,
      ranges: () => [],
      create: () => sink.fail(damageError('/state', 'a block fails its checksum')),
      cancel: ignore,
      close: ignore,
      drained: ignore,
      requestProgress: ignore,
      tickProgress: ignore,
    }),
  }
  const halted: Overrides = { propose: (_request, _call, done) => done(new RequestError('StateDamaged'), undefined) }
  for (const overrides of [failingWatch, halted])
    assert.equal((await ask('/v3lockpb.Lock/Lock', { name: 'name', lease: 2n }, overrides)).code, Code.Unavailable)

  const observe = hosted(failingWatch).find('/v3electionpb.Election/Observe')
  assert.ok(observe.kind === 'serverStream')
  const stream = new FakeStream()
  observe.handle({ name: 'name' }, stream)
  await new Promise<void>((resolve) => stream.onEnd(resolve))
  assert.equal(stream.failure?.code, Code.Unavailable)
})
