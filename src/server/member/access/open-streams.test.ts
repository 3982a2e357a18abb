/** The rule of `stream-access.ts`, with a real auth store, key store and watch hub. A test decides what each batch holds. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeStream, FakeTimers, fakeMemberPort } from '../../../../test/support/fakes/api.ts'
import { putOf, TestStore } from '../../../../test/support/fixtures/store.ts'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { PermissionType } from '../../../generated/authpb/auth.ts'
import { WatchRequest, type WatchResponseInit } from '../../../generated/etcdserverpb/watch.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { watchHandlers } from '../../../protocols/api/services/watch.ts'
import { errorTable } from '../../../rules/errors.ts'
import { AuthStore } from '../../../state/auth/auth-store.ts'
import { SimpleTokens } from '../../../state/auth/simple-tokens.ts'
import { defaultLevel } from '../../../state/cluster/protocol-level.ts'
import { WatchHub } from '../../../state/mvcc/watch/watch-hub.ts'
import { RowCounter } from '../../../storage/engine/applied.ts'
import type { Finish } from '../loop/proposals.ts'
import { applyAuthCommand } from '../state/auth-commands.ts'
import type { UserChange } from '../state/command-table.ts'
import { Access, type AccessOptions } from './access.ts'
import { BoundedBarrier } from './bounded-barrier.ts'

const { READ, WRITE, READWRITE } = PermissionType
const electionTimeoutMs = 1_000

/** A change of users or roles, or the key of a put. */
type Step = UserChange | string

const enable: Step = { case: 'authEnable', value: {} }
const addUser = (name: string): Step => ({
  case: 'authUserAdd',
  value: { name, password: '', hashedPassword: btoa('old'), options: undefined },
})
const grantRole = (user: string, role: string): Step => ({ case: 'authUserGrantRole', value: { user, role } })
const grant = (key: string, permType: PermissionType): Step => ({
  case: 'authRoleGrantPermission',
  value: { name: 'r', perm: { key, rangeEnd: '', permType } },
})
const revoke = (key: string): Step => ({ case: 'authRoleRevokePermission', value: { role: 'r', key, rangeEnd: '' } })
const deleteAnn: Step = { case: 'authUserDelete', value: { name: 'ann' } }
const newPassword: Step = {
  case: 'authUserChangePassword',
  value: { name: 'ann', password: '', hashedPassword: btoa('new') },
}

const samePassword: Step = {
  case: 'authUserChangePassword',
  value: { name: 'ann', password: '', hashedPassword: btoa('old') },
}

/** Runs the event loop long enough for the hub to send what it can. */
async function settle(): Promise<void> {
  for (let i = 0; i < 20; i++) await new Promise(setImmediate)
}

/** A member on which ann may read and write the keys `a` and `b`. */
async function startMember({ isEnabled = true } = {}) {
  const { store } = await TestStore.open()
  const hub = new WatchHub(store, { fragmentBytes: 1_000_000, onFailure: assert.ifError })
  const clock = new SimulatedClock()
  const auth = new AuthStore(new RowCounter())
  const tokens = new SimpleTokens(60, () => 0)
  const backend = fakeMemberPort({ openWatch: (sink) => hub.open(sink) })
  /** While `isHeld`, read barriers wait in `held`. */
  const leader = { isKnown: true, isHeld: false, held: [] as Finish[] }
  const linearize = (finish: Finish): void => {
    if (leader.isHeld) leader.held.push(finish)
    else setImmediate(finish, undefined, undefined)
  }
  const access = new Access({
    auth,
    tokens,
    clock,
    clientCertAuth: true,
    logger: silentLogger,
    appliedIndex: () => 1,
    changes: backend.resources.accessChanges,
    barrier: new BoundedBarrier({ clock, electionTimeoutMs, hasLeader: () => leader.isKnown, linearize }),
  } as unknown as AccessOptions)
  Object.defineProperties(backend, { auth: { value: access }, revision: { get: () => store.revision } })

  const apply = async (...batch: Step[]): Promise<void> => {
    for (const step of batch) {
      if (typeof step === 'string') assert.ok(store.applyPut(putOf(step, 'v')).ok)
      else {
        assert.equal(applyAuthCommand(auth, step, defaultLevel), undefined)
        access.onApplied(step, 1)
      }
    }
    hub.flush()
    await settle()
  }
  await apply(addUser('root'), grantRole('root', 'root'), addUser('ann'), { case: 'authRoleAdd', value: { name: 'r' } })
  await apply(grant('a', READWRITE), grant('b', READWRITE), grantRole('ann', 'r'), ...(isEnabled ? [enable] : []))

  const connection = {}
  const watch = async (
    credential: 'token' | 'goToken' | 'keelsonToken' | 'certificate' | 'none',
    ...keys: string[]
  ) => {
    const login = { user: 'ann', prefix: 'x', index: 1, revision: auth.revision }
    tokens.recordLogin(login, { monotonicMs: clock.monotonicMs(), wallMs: 0 })
    const stream = new FakeStream<WatchRequest, WatchResponseInit>({
      ...(credential !== 'certificate' && credential !== 'none' && { token: tokens.issue(login) }),
      ...(credential === 'goToken' && { 'client-api-version': '3.6', 'user-agent': 'grpc-go/1.70' }),
      ...(credential === 'keelsonToken' && { 'client-api-version': '3.7', 'user-agent': 'grpc-node-js/1.14' }),
    })
    Object.assign(stream, { connection })
    if (credential === 'certificate') Object.assign(stream, { commonName: 'ann' })
    watchHandlers(backend, new FakeTimers()).watch(stream)
    const create = (key: string): void =>
      stream.send(
        WatchRequest.create({ requestUnion: { case: 'createRequest', value: { key, progressNotify: true } } }),
      )
    for (const key of keys) create(key)
    await settle()
    const outcome = () => ({
      keys: stream.written.flatMap(({ events = [] }) => events.map(({ kv }) => kv?.key)),
      status: stream.failure?.message,
    })
    const cancellations = () =>
      stream.written.filter(({ canceled }) => canceled).map(({ watchId, cancelReason }) => [watchId, cancelReason])
    return { stream, create, outcome, cancellations }
  }
  const catchUp = async (): Promise<void> => {
    for (const finish of leader.held.splice(0)) finish(undefined, undefined)
    await settle()
  }
  return { apply, watch, clock, leader, catchUp, store }
}

const retryable = errorTable.AccessChanged.text
const denied = errorTable.PermissionDenied.text
const deniedReason = `rpc error: code = PermissionDenied desc = ${denied}`
const recreate = [deleteAnn, addUser('ann'), grantRole('ann', 'r')]

/** The status with which a change ends a watch of `a`, for a token and for a certificate. */
const changes: Readonly<Record<string, readonly [Step[], string | undefined, string | undefined]>> = {
  'a revoked permission': [[revoke('a')], retryable, retryable],
  'a permission that is lowered to write': [[grant('a', WRITE)], retryable, retryable],
  'a revoked role': [[{ case: 'authUserRevokeRole', value: { name: 'ann', role: 'r' } }], retryable, retryable],
  'a deleted role': [[{ case: 'authRoleDelete', value: { role: 'r' } }], retryable, retryable],
  'a permission that returns after a write': [[revoke('a'), 'a', grant('a', READ)], retryable, retryable],
  'a deleted user': [[deleteAnn], denied, denied],
  'a recreated user': [recreate, denied, denied],
  'a new password': [[newPassword], retryable, undefined],
  'the same password': [[samePassword], undefined, undefined],
  'a new password while authentication is off': [
    [{ case: 'authDisable', value: {} }, newPassword, enable],
    retryable,
    undefined,
  ],
  'the loss of another range': [[revoke('b')], undefined, undefined],
  'a permission that is lowered to read': [[grant('a', READ)], undefined, undefined],
  'a permission that is lowered in two entries': [[revoke('a'), grant('a', READ)], undefined, undefined],
  'the deletion of another user': [
    [addUser('bob'), { case: 'authUserDelete', value: { name: 'bob' } }],
    undefined,
    undefined,
  ],
}

for (const [name, [steps, ...statuses]] of Object.entries(changes)) {
  test(`a write in the same batch reaches only the watches that outlive ${name}`, async () => {
    const { apply, watch } = await startMember()
    const watches = [await watch('token', 'a'), await watch('certificate', 'a')]
    await apply(...steps, 'a')
    assert.deepEqual(
      watches.map(({ outcome }) => outcome()),
      statuses.map((status) => ({ keys: status === undefined ? ['a'] : [], status })),
    )
  })
}

test('enabling authentication ends every stream but those whose certificate may read their ranges', async () => {
  const { apply, watch } = await startMember({ isEnabled: false })
  const ended = [
    await watch('none', 'a'),
    await watch('none'),
    await watch('token', 'a'),
    await watch('certificate', 'a', 'c'),
  ]
  const certified = await watch('certificate', 'a')
  await apply(enable, 'a')
  for (const { outcome } of ended) assert.deepEqual(outcome(), { keys: [], status: retryable })
  assert.deepEqual(certified.outcome(), { keys: ['a'], status: undefined })
  await apply(deleteAnn, 'a')
  assert.deepEqual(certified.outcome(), { keys: ['a'], status: denied })
})

test('an expired token and the range of a canceled watch do not end a stream', async () => {
  const { apply, watch, clock } = await startMember()
  const { stream, outcome } = await watch('token', 'a', 'b')
  stream.send(WatchRequest.create({ requestUnion: { case: 'cancelRequest', value: { watchId: 1 } } }))
  clock.advance(61_000)
  await apply(revoke('b'), 'a')
  assert.deepEqual(outcome(), { keys: ['a'], status: undefined })
})

test('each watch learns a position from which it resumes without a lost event', async () => {
  const { apply, watch, store } = await startMember()
  const { stream } = await watch('token', 'a', 'b')
  await apply('other')
  const before = store.revision
  await apply('a', newPassword, 'a')
  const positions = stream.written
    .slice(2)
    .map(({ watchId, header, events }) => [watchId, header?.revision, events?.length])
  assert.deepEqual(positions, [
    [0, before, 0],
    [1, before + 2, 0],
  ])
})

test('a stream that is full ends without the events that wait for it', async () => {
  const { apply, watch } = await startMember()
  const { stream, outcome } = await watch('token', 'a')
  stream.roomFor = 0
  await apply('a')
  await apply('a', revoke('a'), 'a')
  stream.drain()
  await settle()
  assert.deepEqual(outcome(), { keys: ['a'], status: retryable })
})

/** What a batch does to a stream that watches `a` and `b`: the keys that it gets, its canceled watches, and its status. */
const partialLosses: Readonly<Record<string, readonly [Step[], string[], number[], string | undefined]>> = {
  'one range is lost': [[revoke('a'), 'a', 'b'], ['b'], [0], undefined],
  'a range returns after a write': [[revoke('a'), 'a', grant('a', READ), 'a', 'b'], ['b'], [0], undefined],
  'one of two lost ranges returns at once': [
    [revoke('a'), revoke('b'), grant('b', READ), 'a', 'b'],
    ['b'],
    [0],
    undefined,
  ],
  'the other range is lost after a write': [[revoke('a'), 'a', revoke('b'), 'b'], [], [], retryable],
  'the password changes after a loss and a write': [[revoke('a'), 'a', newPassword, 'b'], [], [], retryable],
  'the user is deleted after a loss and a write': [[revoke('a'), 'a', deleteAnn, 'b'], [], [], denied],
}

for (const [name, [steps, keys, canceledIds, status]] of Object.entries(partialLosses)) {
  test(`a stream keeps exactly its permitted watches if ${name}`, async () => {
    const { apply, watch } = await startMember()
    const { outcome, cancellations } = await watch('token', 'a', 'b')
    await apply(...steps)
    assert.deepEqual(outcome(), { keys, status })
    assert.deepEqual(
      cancellations(),
      canceledIds.map((id) => [id, deniedReason]),
    )
  })
}

test("only Keelson's client gets the cancellation of its last watch before its stream ends", async () => {
  const { apply, watch } = await startMember()
  const watches = [await watch('keelsonToken', 'a'), await watch('goToken', 'a')]
  await apply(revoke('a'), 'a')
  assert.deepEqual(
    watches.map(({ cancellations, outcome }) => [cancellations(), outcome()]),
    [
      [[[0, deniedReason]], { keys: [], status: retryable }],
      [[], { keys: [], status: retryable }],
    ],
  )
})

test('a full stream that loses a range later gets the waiting events of its other watch, and ends with that one', async () => {
  const { apply, watch } = await startMember()
  const { stream, outcome } = await watch('token', 'a', 'b')
  stream.roomFor = 0
  await apply('b')
  await apply(revoke('a'), 'a', 'b')
  assert.deepEqual(outcome().keys, ['b'])
  stream.roomFor = Number.POSITIVE_INFINITY
  stream.drain()
  await settle()
  await apply(revoke('b'), 'a', 'b')
  assert.deepEqual(outcome(), { keys: ['b', 'b'], status: retryable })
})

test('a permitted watch does not wait for the leader, and gets nothing after a revocation that the member applies later', async () => {
  const { apply, watch, leader } = await startMember()
  leader.isHeld = true
  const { stream, outcome } = await watch('token', 'a')
  assert.deepEqual([stream.written.length, leader.held.length], [1, 0])
  await apply('a')
  await apply(revoke('a'), 'a')
  assert.deepEqual(outcome(), { keys: ['a'], status: retryable })
})

test('denied creations wait together, and all are judged by what the member then knows', async () => {
  const { apply, watch, leader, catchUp } = await startMember()
  leader.isHeld = true
  const { stream } = await watch('token', 'c', 'a', 'd', 'b')
  assert.deepEqual([stream.written.length, leader.held.length], [0, 2])
  await apply(revoke('a'), grant('c', READ))
  await catchUp()
  assert.deepEqual(
    stream.written.map(({ canceled }) => canceled),
    [false, true, true, false],
  )
  assert.equal(stream.failure, undefined)
})

test("Go's client reopens its streams if a change outdates its new token, unless it comes back with that token", async () => {
  const { apply, watch, leader, catchUp } = await startMember()
  leader.isHeld = true
  const streams = [await watch('goToken', 'c'), await watch('goToken', 'c'), await watch('token', 'c')]
  await apply(newPassword)
  await catchUp()
  streams.push(await watch('goToken', 'c'))
  await apply(newPassword)
  await catchUp()
  const rejected = `rpc error: code = Unauthenticated desc = ${errorTable.InvalidAuthToken.text}`
  assert.deepEqual(
    streams.map(({ stream }) => stream.failure?.message ?? stream.written[0]?.cancelReason),
    [retryable, retryable, rejected, rejected],
  )
})

test("a new watch with an expired token leaves the other watches of Go's client alone", async () => {
  const { apply, watch, clock } = await startMember()
  const { stream, create, outcome } = await watch('goToken', 'a')
  await clock.advance(61_000)
  create('b')
  await settle()
  await apply('a')
  assert.deepEqual([stream.written[1]?.canceled, outcome()], [true, { keys: ['a'], status: undefined }])
})

test('a stream stops reading while many creations wait, and then serves all in order', async () => {
  const { apply, watch, leader, catchUp } = await startMember()
  leader.isHeld = true
  const { stream } = await watch('token', ...Array<string>(2_500).fill('c'))
  assert.ok(stream.paused && leader.held.length < 2_500)
  await apply(grant('c', READ))
  while (leader.held.length > 0) await catchUp()
  assert.deepEqual(
    stream.written.map(({ watchId }) => watchId),
    [...Array(2_500).keys()],
  )
})

test('local state denies a watch without a leader, after an election timeout, and until that wait is over', async () => {
  const { watch, leader, clock, catchUp } = await startMember()
  Object.assign(leader, { isKnown: false, isHeld: true })
  const { stream, create } = await watch('token', 'c')
  const createdAfter = async (act: () => unknown): Promise<number> => {
    await act()
    await settle()
    return stream.written.length
  }
  leader.isKnown = true
  assert.equal(await createdAfter(() => create('c')), 1)
  assert.equal(await createdAfter(() => clock.advance(electionTimeoutMs)), 2)
  assert.equal(await createdAfter(() => create('c')), 3)
  await catchUp()
  assert.equal(await createdAfter(() => create('c')), 3)
})

test('no watch waits while authentication is off', async () => {
  const { watch, leader } = await startMember({ isEnabled: false })
  leader.isHeld = true
  assert.equal((await watch('none', 'a')).stream.written.length, 1)
})
