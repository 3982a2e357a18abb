import assert from 'node:assert/strict'
import { test } from 'node:test'
import { putOf, rangeOf, TestStore } from '../../../../test/support/fixtures/store.ts'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { PermissionType } from '../../../generated/authpb/auth.ts'
import { PutRequest } from '../../../generated/etcdserverpb/kv.ts'
import { type Clock, realClock } from '../../../platform/io/clock.ts'
import type { Passwords } from '../../../platform/io/passwords.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { AccessChanges } from '../../../protocols/api/calls/access-changes.ts'
import type { Call, CommandRequest } from '../../../protocols/api/calls/member-port.ts'
import { MemberResources } from '../../../protocols/api/calls/member-resources.ts'
import { Clients } from '../../../resources/clients.ts'
import { type Reason, RequestError } from '../../../rules/errors.ts'
import { AuthStore, type Caller } from '../../../state/auth/auth-store.ts'
import { JwtTokens } from '../../../state/auth/jwt-tokens.ts'
import { maxAuthRowBytes } from '../../../state/auth/row-limit.ts'
import { SimpleTokens } from '../../../state/auth/simple-tokens.ts'
import { noTokens, type TokenProvider } from '../../../state/auth/tokens.ts'
import { Alarms } from '../../../state/cluster/alarms.ts'
import { Leases } from '../../../state/lease/leases.ts'
import { RowCounter } from '../../../storage/engine/applied.ts'
import type { Finish } from '../loop/proposals.ts'
import type { MemberParts } from '../member-parts.ts'
import { ClientWrites, type ClientWritesOptions } from '../requests/client-writes.ts'
import type { MemoryGuard } from '../space/memory-guard.ts'
import { RequestSpans } from '../state/request-spans.ts'
import { Access } from './access.ts'
import { BoundedBarrier } from './bounded-barrier.ts'
import { KeyReads } from './key-reads.ts'

/** A fake whose hashes contain the plain password, or have the cost 10 if it looks like a hash. `during` runs during each comparison. */
function plainPasswords(during: () => void): Passwords {
  return {
    hash: async (password) => (password.startsWith('$2b$') ? '$2b$10$new' : `hash of ${password}`),
    waiting: 0,
    matches: async (password, hash) => {
      during()
      return hash === password
    },
    close: async () => undefined,
  }
}

const callOf = (metadata: Readonly<Record<string, string>> = {}, commonName?: string): Call => ({
  deadlineMs: undefined,
  canceled: false,
  commonName,
  metadata: (name) => metadata[name],
})

/**
 * Sets up a member with the users root and ann, who may access `a`. Changes made on other members arrive with the next
 * read index.
 */
function scene(
  options: {
    clientCertAuth?: boolean
    readIndexError?: RequestError
    during?: (auth: AuthStore) => void
    /** Replaces the simple tokens that `login` issues. */
    tokens?: TokenProvider
    clock?: Clock
    commitsNothing?: boolean
  } = {},
) {
  const auth = new AuthStore(new RowCounter())
  const alarms = new Alarms(new RowCounter())
  const tokens = new SimpleTokens(60, () => 0)
  const proposed: { readonly request: CommandRequest; readonly who: Caller | undefined }[] = []
  const elsewhere: (() => void)[] = []
  let index = 10
  let rounds = 0
  const submit = (request: CommandRequest, finish: Finish, who: Caller | undefined): void => {
    proposed.push({ request, who })
    if (options.commitsNothing) return
    index++
    const at = index
    setImmediate(() => {
      access.onApplied(request, at)
      finish(undefined, { index: at, revision: auth.revision })
    })
  }
  const linearize = (finish: Finish): void => {
    rounds++
    setImmediate(() => {
      for (const happen of elsewhere.splice(0)) happen()
      finish(options.readIndexError, undefined)
    })
  }
  const { clock = realClock } = options
  const access: Access = new Access({
    auth,
    leases: new Leases(new RowCounter()),
    alarms,
    tokens: options.tokens ?? tokens,
    passwords: plainPasswords(() => options.during?.(auth)),
    clientCertAuth: options.clientCertAuth ?? false,
    clients: new Clients(),
    changes: new AccessChanges(),
    barrier: new BoundedBarrier({ clock, electionTimeoutMs: 60_000, hasLeader: () => true, linearize }),
    clock,
    logger: silentLogger,
    appliedIndex: () => index,
    isHaltedAlone: () => false,
    propose: (request, finish) => submit(request, finish, undefined),
    linearize,
    isTooLarge: (request) => request.case === 'put' && request.value.key.length > 100,
  })
  const hashedPassword = Buffer.from('secret').toString('base64')
  for (const name of ['root', 'ann']) auth.addUser({ name, password: '', hashedPassword, options: undefined })
  auth.grantRole('root', 'root')
  auth.addRole('r')
  auth.grantPermission('r', { permType: PermissionType.READWRITE, key: 'a', rangeEnd: '' })
  auth.grantRole('ann', 'r')
  auth.enable()
  const writes = new ClientWrites({
    auth: access,
    router: { submit },
    consensus: { linearize, proposer: { skipsQueue: () => true } },
    condition: { check: () => undefined },
    clock: realClock,
    resources: new MemberResources(setImmediate),
    memory: { budget: { boundOf: () => 1_000_000 } },
    space: { waitForAlarm: async () => undefined },
  } as unknown as ClientWritesOptions)
  const propose = (request: CommandRequest, call: Call): Promise<Reason | 'done'> =>
    new Promise((resolve) => writes.propose(request as never, call, (error) => resolve(error?.reason ?? 'done')))
  const put = (key: string, call: Call) => propose({ case: 'put', value: PutRequest.create({ key }) }, call)
  const login = (user: string, at: number): string => {
    const entry = { user, prefix: 'x', index: at, revision: auth.revision }
    tokens.recordLogin(entry, { monotonicMs: realClock.monotonicMs(), wallMs: 0 })
    return tokens.issue(entry)
  }
  return {
    access,
    auth,
    alarms,
    proposed,
    elsewhere,
    propose,
    put,
    login,
    get rounds() {
      return rounds
    },
  }
}

test('a permitted request is proposed with its caller', async () => {
  const at = scene()
  assert.equal(await at.put('a', callOf({ token: at.login('ann', 7) })), 'done')
  assert.deepEqual(at.proposed[0]?.who, { username: 'ann', revision: at.auth.revision })
  assert.equal(at.rounds, 0)
})

test('a permitted request is proposed in the same turn, and a failed read index fails only a doubtful one', async () => {
  const at = scene({ readIndexError: new RequestError('Stopped') })
  const ann = callOf({ token: at.login('ann', 7) })
  const results = [at.put('b', ann), at.put('a', ann)]
  assert.equal(at.proposed.length, 1)
  assert.deepEqual(await Promise.all(results), ['Stopped', 'done'])
})

test('errors that apply to every caller take precedence over permission errors', async () => {
  const at = scene()
  const ann = callOf({ token: at.login('ann', 7) })
  for (const [call, refusal] of [
    [ann, 'PermissionDenied'],
    [callOf(), 'UserEmpty'],
  ] as const) {
    assert.equal(await at.put('b', call), refusal)
    assert.equal(await at.put('b'.repeat(101), call), 'RequestTooLarge')
    at.alarms.activate(1n, 1)
    assert.equal(await at.put('b', call), 'NoSpace')
    assert.equal(await at.put('b'.repeat(101), call), 'RequestTooLarge')
    at.alarms.deactivate(1n, 1)
  }
  assert.equal(at.proposed.length, 0)
})

test('a grant that would make a row too large is rejected', async () => {
  const at = scene()
  const perm = { permType: PermissionType.READ, key: 'k'.repeat(maxAuthRowBytes), rangeEnd: '' }
  const grant = { case: 'authRoleGrantPermission', value: { name: 'r', perm } } as const
  assert.equal(await at.propose(grant, callOf({ token: at.login('root', 7) })), 'HoldsTooMuch')
  assert.equal(at.proposed.length, 0)
})

test('a denied request is never proposed', async () => {
  const at = scene()
  const token = at.login('ann', 7)
  assert.equal(await at.put('b', callOf({ token })), 'PermissionDenied')
  assert.equal(await at.put('a', callOf()), 'UserEmpty')
  assert.equal(await at.put('a', callOf({ token: 'nonsense' })), 'InvalidAuthToken')
  assert.equal(at.proposed.length, 0)
  assert.equal(at.rounds, 3)
})

test('a lagging member catches up before it denies a request', async () => {
  const at = scene()
  const token = at.login('ann', 7)
  at.elsewhere.push(() => {
    at.auth.grantPermission('r', { permType: PermissionType.WRITE, key: 'b', rangeEnd: '' })
  })
  assert.equal(await at.put('b', callOf({ token })), 'done')
  at.elsewhere.push(() => at.auth.disable())
  assert.equal(await at.put('c', callOf()), 'done')
})

test('a request waits if its token comes from an entry that is not applied yet', async () => {
  const at = scene()
  const call = callOf({ authorization: 'Bearer x.12' })
  at.elsewhere.push(() => {
    at.login('ann', 12)
  })
  assert.equal(await at.access.range(call, { key: 'a', rangeEnd: '' }, () => 'read'), 'read')
  await assert.rejects(async () => at.access.range(callOf({ token: 'x.99' }), { key: 'a', rangeEnd: '' }, () => 1), {
    reason: 'InvalidAuthToken',
  })
  assert.throws(() => at.access.range(callOf({ token: 'x.9' }), { key: 'a', rangeEnd: '' }, () => 1), {
    reason: 'InvalidAuthToken',
  })
})

test('an asynchronous read fails if permissions changed while it ran', async () => {
  const at = scene()
  const call = callOf({ token: at.login('ann', 7) })
  const read = at.access.range(call, { key: 'a', rangeEnd: '' }, async () => {
    at.auth.addRole('new')
    return 'read'
  })
  await assert.rejects(async () => read, { reason: 'AuthOldRevision' })
})

test('a large range or transaction that fails because permissions changed releases its revision without reading values', async () => {
  const at = scene()
  const fixture = await TestStore.open({ valueCacheBytes: 0 })
  const { store } = fixture
  for (const key of ['a', 'b', 'c']) assert.ok(store.applyPut(putOf(key, 'v'.repeat(500_000))).ok)
  await fixture.flush()
  const parts = { machine: { auth: at.auth, store }, config: {} } as MemberParts
  const memory = { check: () => undefined } as unknown as MemoryGuard
  const reads = new KeyReads(parts, at.access, new RequestSpans('off'), {
    memory,
    fit: { memoryWaits: { retry: (rejection) => Promise.reject(rejection) } },
  })

  const done = async () => undefined
  const control = {
    mayDefer: true,
    maySendWhole: () => false,
    isPlentiful: () => true,
    mayReturnInline: () => false,
    turn: done,
    reserve: done,
    hold: () => undefined,
    itemBytes: (bytes: number) => bytes,
    chunkBytes: 1,
  }
  const read = reads.range(rangeOf({ key: 'a', rangeEnd: 'z' }), callOf({ token: at.login('root', 7) }), control)
  const success = [{ request: { case: 'requestRange', value: rangeOf() } } as const]
  const txn = reads.readTxn({ compare: [], success, failure: [] }, callOf({ token: at.login('root', 7) }), control)
  at.auth.addRole('new')
  await Promise.all([read, txn].map((result) => assert.rejects(async () => result, { reason: 'AuthOldRevision' })))
  await store.state.pins.waitUntilUnpinned(store.revision + 1)
  assert.equal(store.stats.cacheMisses, 0)
})

test("with client certificate auth the common name identifies the caller, a token overrides it, and a gateway's is ignored", () => {
  const at = scene({ clientCertAuth: true })
  const may = (call: Call, key: string) => at.access.authorize(call, { read: key, rangeEnd: '' }, 'local')
  const reason = (call: Call, key = 'a') => (may(call, key) as RequestError | undefined)?.reason
  assert.equal(reason(callOf({}, 'ann')), undefined)
  assert.equal(reason(callOf({}, 'bob')), 'PermissionDenied')
  assert.equal(reason(callOf({}, '')), 'PermissionDenied')
  assert.equal(reason(callOf({}, undefined)), 'UserEmpty')
  assert.equal(reason(callOf({ 'grpcgateway-accept': '*/*' }, 'ann')), 'UserEmpty')
  assert.equal(reason(callOf({ token: at.login('root', 7) }, 'ann'), 'z'), undefined)
  const without = scene()
  const refused = without.access.authorize(callOf({}, 'ann'), { read: 'a', rangeEnd: '' }, 'local')
  assert.equal((refused as RequestError).reason, 'UserEmpty')
})

test('authenticating with a password yields a replicated token', async () => {
  const at = scene()
  const token = await at.access.authenticate('ann', 'secret', callOf())
  assert.equal(token, 'aaaaaaaaaaaaaaaa.11')
  assert.equal(await at.put('a', callOf({ token })), 'done')
  const login = at.proposed[0]?.request
  assert.deepEqual(login, { case: 'authenticate', value: { name: 'ann', simpleToken: 'aaaaaaaaaaaaaaaa' } })
  const reasonOf = (user: string, password: string) =>
    at.access.authenticate(user, password, callOf()).then(
      () => 'in',
      (error: unknown) => (error instanceof RequestError ? error.reason : String(error)),
    )
  assert.equal(await reasonOf('ann', 'Secret'), 'AuthFailed')
  assert.equal(await reasonOf('bob', 'secret'), 'AuthFailed')
  at.auth.addUser({ name: 'cert', password: '', hashedPassword: '', options: { noPassword: true } })
  assert.equal(await reasonOf('cert', ''), 'NoPasswordUser')
  at.auth.disable()
  assert.equal(await reasonOf('ann', 'secret'), 'AuthNotEnabled')
})

test('a login whose client has gone is not proposed', async () => {
  const at = scene()
  await assert.rejects(at.access.authenticate('ann', 'secret', { ...callOf(), canceled: true }), { reason: 'Canceled' })
  assert.deepEqual(at.proposed, [])
})

test('authentication fails if the password changes during the comparison', async () => {
  let compared = 0
  const at = scene({
    during: (auth) => {
      compared++
      if (compared > 1) return
      auth.changePassword({ name: 'ann', password: '', hashedPassword: Buffer.from('other').toString('base64') })
    },
  })
  await assert.rejects(at.access.authenticate('ann', 'secret', callOf()), { reason: 'AuthFailed' })
  assert.equal(compared, 2)
})

test('only an admin can have a password hashed', async () => {
  const at = scene()
  const refused = at.access.hashPassword('ann', 'x', callOf({ token: at.login('ann', 7) }))
  await assert.rejects(refused, { reason: 'PermissionDenied' })
  const hash = await at.access.hashPassword('ann', 'x', callOf({ token: at.login('root', 8) }))
  assert.equal(Buffer.from(hash, 'base64').toString(), 'hash of x')
})

function setHash(auth: AuthStore, hash: string): void {
  auth.changePassword({ name: 'ann', password: '', hashedPassword: btoa(hash) })
}

async function hashForAnn(at: ReturnType<typeof scene>, password: string): Promise<string> {
  return atob(await at.access.hashPassword('ann', password, callOf({ token: at.login('root', 8) })))
}

test('the current password keeps its hash, also if another member has just set it', async () => {
  const at = scene()
  assert.equal(await hashForAnn(at, 'secret'), 'secret')
  at.elsewhere.push(() => setHash(at.auth, 'other'))
  assert.equal(await hashForAnn(at, 'other'), 'other')
  assert.equal(await hashForAnn(at, 'secret'), 'hash of secret')
})

test('a hash that is replaced during the comparison does not return', async () => {
  assert.equal(await hashForAnn(scene({ during: (auth) => setHash(auth, 'other') }), 'secret'), 'hash of secret')
})

test('the current password gets a new hash if the stored one has a lower cost', async () => {
  for (const [stored, expected] of [
    ['$2b$04$salt', '$2b$10$new'],
    ['$2b$12$salt', '$2b$12$salt'],
  ] as const) {
    const at = scene()
    setHash(at.auth, stored)
    assert.equal(await hashForAnn(at, stored), expected)
  }
})

test('a stored hash whose comparison could outlast the call is replaced without one', async () => {
  const at = scene({ during: () => assert.fail('the hash was compared') })
  setHash(at.auth, '$2b$20$salt')
  assert.equal(await hashForAnn(at, '$2b$20$salt'), '$2b$10$new')
})

test('a new watch catches up if its JWT is newer than the users of the member', async () => {
  const secret = Buffer.from('secret')
  const tokens = new JwtTokens({ signMethod: 'HS256', publicKey: undefined, privateKey: secret, ttlSeconds: 600 })
  const { access, auth, elsewhere } = scene({ tokens })
  const authorizeAt = (revision: number) => {
    const token = tokens.issue({ user: 'ann', prefix: '', index: 0, revision }, { monotonicMs: 0, wallMs: Date.now() })
    return access.authorize(callOf({ token }), { read: 'a', rangeEnd: '' }, 'untilRevoked')
  }
  assert.equal(authorizeAt(auth.revision), undefined)
  elsewhere.push(() => auth.revokeRole('ann', 'r'))
  assert.equal((await authorizeAt(auth.revision + 1))?.reason, 'PermissionDenied')
})

test('no login and no request accepts a password while tokens are off', async () => {
  for (const quorum of [{}, { readIndexError: new RequestError('NoLeader') }]) {
    const { access } = scene({ tokens: noTokens, ...quorum })
    for (const scope of ['rescue', 'member'] as const)
      await assert.rejects(access.authenticate('root', 'secret', callOf(), scope), { reason: 'AuthFailed' })
    await assert.rejects(access.verifyPassword('root', 'secret', callOf()), { reason: 'AuthFailed' })
  }
})

test('a login for a rescue is an ordinary one if the member has a quorum', async () => {
  const { access, proposed } = scene()
  assert.match(await access.authenticate('root', 'secret', callOf(), 'rescue'), /\.11$/)
  assert.equal(proposed.length, 1)
})

test('without a quorum, only root logs in for a rescue, and its token expires like any other', async () => {
  const clock = new SimulatedClock()
  const { access, proposed } = scene({ clock, readIndexError: new RequestError('NoLeader') })
  await assert.rejects(access.authenticate('ann', 'secret', callOf(), 'rescue'), { reason: 'PermissionDenied' })
  const call = callOf({ token: await access.authenticate('root', 'secret', callOf(), 'rescue') })
  assert.deepEqual([access.findUser(call), proposed], ['root', []])
  await clock.advance(61_000)
  assert.equal(access.findUser(call), undefined)
})

test('root logs in for a rescue if the quorum confirms reads, but commits nothing', async () => {
  const clock = new SimulatedClock()
  const { access, proposed } = scene({ clock, commitsNothing: true })
  const login = access.authenticate('root', 'secret', callOf(), 'rescue')
  while (proposed.length === 0) await new Promise(setImmediate)
  await clock.advance(60_000)
  assert.equal(access.findUser(callOf({ token: await login })), 'root')
})
