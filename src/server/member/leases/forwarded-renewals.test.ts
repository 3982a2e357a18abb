import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { RequestError } from '../../../rules/errors.ts'
import { ForwardedRenewals, handleRenewalBatch } from './forwarded-renewals.ts'

/** Leases up to 99 have their id as TTL in seconds, leases up to 199 have expired, and the rest do not exist. */
const lessor = {
  renew: (id: bigint) => Promise.resolve(id < 100n ? Number(id) : 0),
  isExpired: (id: bigint) => id >= 100n && id < 200n,
  waitsForApply: (id: bigint) => id >= 200n,
}

function setUp() {
  const calls: { readonly ids: number; readonly answer: () => Promise<void>; readonly fail: (error: Error) => void }[] =
    []
  const steps: (() => void)[] = []
  const renewals = new ForwardedRenewals({
    callLeader: (batch) =>
      new Promise((resolve, reject) => {
        const ids = batch.map(({ id }) => id)
        const answer = async () => resolve(await handleRenewalBatch(ids, lessor, new SimulatedClock()))
        calls.push({ ids: ids.length, answer, fail: reject })
      }),
    soon: (step) => steps.push(step),
  })
  const turn = (): void => {
    for (const step of steps.splice(0)) step()
  }
  return { calls, renewals, turn }
}

test('renewals that arrive while calls are in flight share the next call, and each gets its own result', async () => {
  const { calls, renewals, turn } = setUp()
  const first = [1n, 2n].map((id) => renewals.renew(id))
  turn()
  const second = renewals.renew(3n)
  turn()
  const later = [4n, 150n, 500n, -5n].map((id) => renewals.renew(id))
  turn()
  assert.deepEqual(
    calls.map(({ ids }) => ids),
    [2, 1],
  )
  await calls[1]?.answer()
  assert.equal(await second, 3)
  turn()
  assert.deepEqual(
    calls.map(({ ids }) => ids),
    [2, 1, 4],
  )
  await calls[2]?.answer()
  assert.deepEqual(await Promise.all(later), [4, -1, 0, -5])
  await calls[0]?.answer()
  assert.deepEqual(await Promise.all(first), [1, 2])
})

test('a failed call fails only the renewals in its batch', async () => {
  const { calls, renewals, turn } = setUp()
  const failing = [1n, 2n].map((id) => renewals.renew(id))
  turn()
  calls[0]?.fail(new RequestError('NoLeader'))
  for (const each of failing) await assert.rejects(each, { reason: 'NoLeader' })
  const next = renewals.renew(1n)
  turn()
  await calls[1]?.answer()
  assert.equal(await next, 1)
})

test('ten thousand concurrent renewals need only a few calls', async () => {
  const { calls, renewals, turn } = setUp()
  const all = Promise.all(Array.from({ length: 10_000 }, (_, i) => renewals.renew(BigInt(1 + (i % 99)))))
  let answered = 0
  while (answered < 5) {
    turn()
    for (const { answer } of calls.slice(answered)) await answer()
    answered = calls.length
    await Promise.resolve()
    await Promise.resolve()
  }
  assert.equal((await all).length, 10_000)
  assert.equal(calls.length, 5)
})

test("a renewal that waits for the leader's disk leaves its batch", async () => {
  const clock = new SimulatedClock()
  const stalled = {
    ...lessor,
    renew: (id: bigint) => (id >= 200n ? new Promise<number>(() => undefined) : lessor.renew(id)),
  }
  const response = handleRenewalBatch([200n, 7n], stalled, clock)
  clock.advance(500)
  assert.deepEqual(await response, [-1n, 7n])
})
