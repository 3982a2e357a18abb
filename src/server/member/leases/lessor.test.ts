import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import type { CommandRequest } from '../../../protocols/api/calls/member-port.ts'
import { RequestError } from '../../../rules/errors.ts'
import { Leases } from '../../../state/lease/leases.ts'
import { RowCounter } from '../../../storage/engine/applied.ts'
import { limits } from '../limits.ts'
import { Lessor, type LessorOptions } from './lessor.ts'

/** Creates a lessor whose revokes are applied under the test's control. */
function setUp({ checkpoints = false } = {}) {
  const clock = new SimulatedClock()
  const leases = new Leases(new RowCounter())
  const open: { readonly request: CommandRequest; readonly finish: (error: RequestError | undefined) => void }[] = []
  let expired = 0
  const confirmLeader: LessorOptions['confirmLeader'] = () => Promise.resolve()
  const leadership = { confirmLeader, appliesEarlierTerm: false, unappliedRevokes: new Set<bigint>() }
  /** Time in which no timer ran, and the part of it in which the thread was busy. */
  const blocked = { ms: 0, busyMs: 0 }
  const lessor = new Lessor({
    clock: {
      monotonicMs: () => clock.monotonicMs() + blocked.ms,
      busyMs: () => blocked.busyMs,
      wallMs: () => clock.wallMs(),
      setTimer: (ms, run) => clock.setTimer(ms, run),
      every: (ms, run) => clock.every(ms, run),
    },
    leases,
    electionTimeoutMs: 1_000,
    checkpoints,
    propose: (request, finish) => open.push({ request, finish }),
    confirmLeader: (options) => leadership.confirmLeader(options),
    mayBeRevoked: (id) => leadership.unappliedRevokes.has(id),
    appliesEarlierTerm: () => leadership.appliesEarlierTerm,
    onExpired: () => expired++,
  })
  lessor.start()
  const grant = (id: bigint, ttlSeconds: number): void => {
    const granted = leases.grant({ id, ttlSeconds })
    assert.ok('ok' in granted)
    lessor.onGranted(granted.ok)
  }
  /** Applies the proposed revokes and checkpoints, and returns their lease ids. */
  const apply = (): bigint[] =>
    open.splice(0).flatMap(({ request, finish }) => {
      if (request.case === 'leaseCheckpoint') {
        const { checkpoints: taken } = request.value
        for (const { id, remainingTtl } of taken) leases.checkpoint(id, remainingTtl)
        finish(undefined)
        return taken.map(({ id }) => id)
      }
      assert.ok(request.case === 'leaseRevoke')
      leases.revoke(request.value.id)
      lessor.onRevoked(request.value.id)
      finish(undefined)
      return [request.value.id]
    })
  return { clock, blocked, leases, lessor, grant, apply, open, leadership, expired: () => expired }
}

test('the primary revokes a lease within a second after it expires, and not before', () => {
  const { clock, lessor, grant, apply, open, expired } = setUp()
  lessor.onLeader(true)
  grant(7n, 10)
  clock.advance(9_999)
  assert.equal(open.length, 0)
  clock.advance(1_000)
  assert.deepEqual(apply(), [7n])
  assert.equal(expired(), 1)
})

test('a suspension of the primary does not count against a lease', () => {
  const { clock, blocked, lessor, grant, apply } = setUp()
  lessor.onLeader(true)
  grant(7n, 10)
  clock.advance(4_000)
  blocked.ms += 60_000
  assert.equal(lessor.remainingMs(7n), 6_000)
  clock.advance(5_999)
  assert.deepEqual(apply(), [])
  clock.advance(1)
  assert.deepEqual(apply(), [7n])
})

test('a busy primary expires leases on time', () => {
  const { clock, blocked, lessor, grant, apply } = setUp()
  lessor.onLeader(true)
  grant(7n, 10)
  Object.assign(blocked, { ms: 9_500, busyMs: 9_500 })
  clock.advance(500)
  assert.deepEqual(apply(), [7n])
})

test('a renewal after a suspension needs a new confirmation of the leader', async () => {
  const { blocked, lessor, grant, leadership } = setUp()
  lessor.onLeader(true)
  grant(7n, 10)
  await lessor.renew(7n)
  blocked.ms += 60_000
  leadership.confirmLeader = () => Promise.reject(new RequestError('NoLeader'))
  await assert.rejects(lessor.renew(7n), { reason: 'NoLeader' })
})

test('a follower never expires a lease', () => {
  const { clock, grant, open } = setUp()
  grant(7n, 2)
  clock.advance(60_000)
  assert.equal(open.length, 0)
})

test('a new primary gives each lease its full TTL plus an election timeout', () => {
  const { clock, lessor, grant, open } = setUp()
  grant(7n, 10)
  clock.advance(9_000)
  lessor.onLeader(true)
  clock.advance(10_900)
  assert.equal(open.length, 0)
  clock.advance(1_000)
  assert.equal(open.length, 1)
})

test("the previous primary's grant also gets the extra election timeout if it is applied after the election", () => {
  const { lessor, grant, leadership } = setUp()
  lessor.onLeader(true)
  leadership.appliesEarlierTerm = true
  grant(7n, 10)
  leadership.appliesEarlierTerm = false
  grant(8n, 10)
  assert.deepEqual([lessor.remainingMs(7n), lessor.remainingMs(8n)], [11_000, 10_000])
})

test('a checkpoint that the previous primary cleared is ignored, even if the clear is applied after the election', () => {
  const { leases, lessor, grant, leadership } = setUp({ checkpoints: true })
  grant(7n, 3600)
  leases.checkpoint(7n, 400)
  lessor.onLeader(true)
  leadership.appliesEarlierTerm = true
  const cleared = leases.checkpoint(7n, 0)
  assert.ok('ok' in cleared)
  lessor.onCheckpoint(cleared.ok)
  assert.equal(lessor.remainingMs(7n), 3_601_000)
})

test('leases with many keys are revoked a few at a time', () => {
  const { clock, leases, lessor, grant, apply } = setUp()
  lessor.onLeader(true)
  for (let id = 1n; id <= 5n; id++) {
    grant(id, 2)
    for (let i = 0; i < 3_000; i++) leases.attach(id, `${id}/${i}`)
  }
  clock.advance(2_500)
  assert.deepEqual([apply().length, apply().length, apply().length], [2, 2, 1])
})

test('a renewal restores the granted TTL, and returns 0 for an unknown lease', async () => {
  const { clock, lessor, grant } = setUp()
  lessor.onLeader(true)
  grant(7n, 10)
  clock.advance(8_000)
  assert.equal(await lessor.renew(7n), 10)
  assert.equal(lessor.remainingMs(7n), 10_000)
  assert.equal(await lessor.renew(8n), 0)
})

test('renewing an expired lease waits for its revoke and reports it as not found', async () => {
  const { clock, lessor, grant, apply } = setUp()
  lessor.onLeader(true)
  grant(7n, 2)
  clock.advance(3_000)
  const renewed = lessor.renew(7n)
  assert.deepEqual(apply(), [7n])
  assert.equal(await renewed, 0)
})

test('a waiting renewal fails when leadership is lost', async () => {
  const { clock, lessor, grant } = setUp()
  lessor.onLeader(true)
  grant(7n, 2)
  clock.advance(3_000)
  const renewed = lessor.renew(7n)
  lessor.onLeader(false)
  await assert.rejects(renewed, (error) => error instanceof RequestError && error.reason === 'NoLeader')
})

test('renewals confirm leadership once per election timeout, and fail if there is another leader', async () => {
  const { clock, lessor, grant, leadership } = setUp()
  lessor.onLeader(true)
  grant(7n, 10)
  let rounds = 0
  leadership.confirmLeader = async () => lessor.onLeader(++rounds === 1)
  assert.deepEqual(await Promise.all([lessor.renew(7n), lessor.renew(7n)]), [10, 10])
  clock.advance(1_000)
  assert.equal(await lessor.renew(7n), 10)
  assert.equal(rounds, 1)
  clock.advance(1)
  await assert.rejects(lessor.renew(7n), { reason: 'NoLeader' })
})

test('a new primary catches up before it reports a lease as not found', async () => {
  const { lessor, grant, leadership } = setUp()
  lessor.onLeader(true)
  leadership.confirmLeader = () => {
    grant(7n, 10) // the previous leader's last entries
    return Promise.resolve()
  }
  assert.equal(await lessor.renew(7n), 10)
})

test('a new primary applies an entry of its own term before it renews a lease', async () => {
  const { leases, lessor, grant, leadership } = setUp()
  grant(7n, 10)
  lessor.onLeader(true)
  leadership.appliesEarlierTerm = true
  leadership.confirmLeader = async (options) => {
    if (options?.quorumOnly === true) return
    leases.revoke(7n) // the previous leader's last entry
    lessor.onRevoked(7n)
  }
  assert.equal(await lessor.renew(7n), 0)
})

test('a primary that cannot apply entries renews every lease except those that may be revoked', async () => {
  const { lessor, grant, leadership } = setUp()
  lessor.onLeader(true)
  for (const id of [7n, 8n]) grant(id, 10)
  leadership.unappliedRevokes.add(8n)
  leadership.confirmLeader = async (options) => {
    if (options?.quorumOnly !== true) throw new RequestError('Timeout')
  }
  assert.deepEqual(
    [7n, 8n, 9n].map((id) => lessor.waitsForApply(id)),
    [false, true, true],
  )
  assert.equal(await lessor.renew(7n), 10)
  await assert.rejects(lessor.renew(8n), { reason: 'Timeout' })
})

test('a backlog of expired leases is revoked as fast as the log accepts revokes, each lease once', () => {
  const { clock, leases, lessor, grant, apply, open, expired } = setUp()
  lessor.onLeader(true)
  for (let id = 1n; id <= 5_000n; id++) grant(id, 2)
  clock.advance(2_500)
  while (open.length > 0) assert.ok(apply().length <= limits.leaseRevokes.bound)
  assert.deepEqual([leases.size, expired()], [0, 5_000])
})

test('a checkpoint passes the remaining TTL to the next primary, and a renewal clears it first', async () => {
  const { clock, leases, lessor, grant, apply, open } = setUp({ checkpoints: true })
  lessor.onLeader(true)
  for (let id = 1n; id <= 1_200n; id++) grant(id, 3600)
  grant(2_000n, 360)
  clock.advance(299_000)
  assert.equal(open.length, 0)
  clock.advance(1_500)
  // The rate is limited to a thousand per second, which keeps entries small and few.
  assert.ok(open.length >= 1 && open.every(({ request }) => request.case === 'leaseCheckpoint'))
  const taken = new Set(apply())
  clock.advance(1_500)
  for (const id of apply()) taken.add(id)
  assert.equal(taken.size, 1_200)
  const left = leases.get(7n)?.remainingTtlSeconds ?? 0
  assert.ok(left >= 3_297 && left <= 3_300, `${left}`)
  assert.equal(leases.get(2_000n)?.remainingTtlSeconds, 0)

  const renewals = [lessor.renew(7n), lessor.renew(8n), lessor.renew(9n)]
  assert.deepEqual(apply(), [7n])
  assert.deepEqual(apply(), [8n, 9n])
  assert.deepEqual(await Promise.all(renewals), [3600, 3600, 3600])
  assert.equal(leases.get(8n)?.remainingTtlSeconds, 0)

  lessor.onLeader(false)
  lessor.onLeader(true)
  assert.equal(lessor.remainingMs(8n), 3_601_000)
  const unrenewed = lessor.remainingMs(10n) ?? 0
  assert.ok(unrenewed >= 3_298_000 && unrenewed <= 3_301_000, `${unrenewed}`)
})

test('a renewal fails if its checkpoint cannot be cleared', async () => {
  const { leases, lessor, grant, open } = setUp({ checkpoints: true })
  lessor.onLeader(true)
  grant(7n, 3600)
  leases.checkpoint(7n, 400)
  const renewed = lessor.renew(7n)
  open.shift()?.finish(new RequestError('NotLeader'))
  await assert.rejects(renewed, { reason: 'NoLeader' })
})

for (const timedOut of [false, true]) {
  test(`a renewal clears a checkpoint that is not applied yet${timedOut ? ' and has timed out' : ''}`, async () => {
    const { clock, lessor, grant, apply, open } = setUp({ checkpoints: true })
    lessor.onLeader(true)
    grant(7n, 900)
    clock.advance(300_500)
    const checkpoint = open[0]
    assert.ok(checkpoint?.request.case === 'leaseCheckpoint')
    if (timedOut) {
      checkpoint.finish(new RequestError('Timeout'))
      open[0] = { ...checkpoint, finish: () => undefined }
    }
    const renewed = lessor.renew(7n)
    await new Promise(setImmediate)
    apply()
    assert.equal(await renewed, 900)
    lessor.onLeader(false)
    lessor.onLeader(true)
    assert.equal(lessor.remainingMs(7n), 901_000)
  })
}

// Found by the member simulation: seed 2702344 at a9144d2.
test('a renewal also clears a checkpoint that is proposed while it waits', async () => {
  const { clock, lessor, grant, apply, open } = setUp({ checkpoints: true })
  lessor.onLeader(true)
  grant(7n, 1200)
  clock.advance(300_500)
  open.shift()?.finish(new RequestError('Timeout'))
  clock.advance(299_000)
  const renewed = lessor.renew(7n)
  clock.advance(1_000)
  const later = open.splice(1)
  assert.equal(later.length, 1)
  apply()
  await new Promise(setImmediate)
  open.unshift(...later)
  apply()
  assert.equal(await renewed, 1200)
  lessor.onLeader(false)
  lessor.onLeader(true)
  assert.equal(lessor.remainingMs(7n), 1_201_000)
})

for (const renews of [true, false]) {
  test(`a late checkpoint does not shorten the next lease with the same id, ${renews ? 'renewed' : 'not renewed'}`, async () => {
    const { clock, lessor, leases, grant, apply, open } = setUp({ checkpoints: true })
    lessor.onLeader(true)
    grant(7n, 700)
    clock.advance(300_500)
    assert.equal(open.length, 1)
    leases.revoke(7n)
    lessor.onRevoked(7n)
    grant(7n, 3_600)
    const renewed = renews ? lessor.renew(7n) : clock.advance(500)
    await new Promise(setImmediate)
    apply()
    await renewed
    lessor.onLeader(false)
    lessor.onLeader(true)
    assert.equal(lessor.remainingMs(7n), 3_601_000)
  })
}
