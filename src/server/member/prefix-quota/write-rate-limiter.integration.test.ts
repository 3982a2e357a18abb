import assert from 'node:assert/strict'
import { test } from 'node:test'
import { putOf, TestStore } from '../../../../test/support/fixtures/store.ts'
import { PutRequest, TxnRequest } from '../../../generated/etcdserverpb/kv.ts'
import type { CommandRequest } from '../../../protocols/api/calls/member-port.ts'
import { WriteRateLimiter } from './write-rate-limiter.ts'

const rate = 1000

/** Three members that apply the same puts, with a rate on `t/`. */
async function setUp() {
  const time = { nowMs: 0 }
  const members = await Promise.all(
    [0, 1, 2].map(async () => {
      const { store } = await TestStore.open()
      const { usage } = store.state
      store.applyUsageCount(usage.track('t/'))
      const limiter = new WriteRateLimiter({ usage, nowMs: () => time.nowMs, memberCount: () => 3 })
      limiter.setRate('t/', rate)
      return { store, limiter }
    }),
  )
  const apply = (bytes: number): void => {
    for (const { store } of members) store.applyPut(putOf('t/k', 'v'.repeat(bytes - 3)))
  }
  /** Returns the function that releases the reservation, or undefined if the request is rejected. */
  const admit = (at: number, request: CommandRequest): (() => void) | undefined => {
    const { limiter } = members[at] ?? assert.fail()
    const reservation = limiter.plan(request)
    if (reservation === undefined) return () => undefined
    return limiter.reserve(reservation) === undefined ? () => limiter.release(reservation) : undefined
  }
  return { time, apply, admit }
}

function put(bytes: number, more: Partial<PutRequest> = {}): CommandRequest {
  return { case: 'put', value: PutRequest.create({ key: 't/k', value: Buffer.alloc(bytes - 3), ...more }) }
}

for (const [used, bytes] of [
  [1, 100],
  [3, 100],
  [3, 5000],
] as const) {
  test(`a tenant that floods ${used} of 3 members with puts of ${bytes} bytes gets the rate`, async () => {
    const { time, apply, admit } = await setUp()
    const seconds = 300
    let written = 0
    for (; time.nowMs < 1000 * seconds; time.nowMs += 100) {
      const admitted = Array.from({ length: 20 * used }, (_, i) => admit(i % used, put(bytes)))
      for (const release of admitted.filter((each) => each !== undefined)) {
        apply(bytes)
        release()
        written += bytes
      }
    }
    assert.ok(written >= rate * (seconds - 1) && written <= rate * (seconds + 1) + used * (rate + bytes), `${written}`)
  })
}

test('a member that catches up on an hour of writes blocks the tenant only for seconds', async () => {
  const { time, apply, admit } = await setUp()
  for (let i = 0; i < 3600; i++) apply(rate)
  assert.equal(admit(0, put(10)), undefined)
  time.nowMs += 6001
  assert.notEqual(admit(0, put(10)), undefined)
})

test('writes in flight count, with the stored size for ignore_value, until they finish', async () => {
  const { time, apply, admit } = await setUp()
  apply(rate)
  time.nowMs += 1000
  const release = admit(0, put(3, { ignoreValue: true }))
  assert.equal(admit(0, put(3)), undefined)
  release?.()
  assert.notEqual(admit(0, put(3)), undefined)
})

test('an empty bucket rejects a put in any branch, but no delete and no other prefix', async () => {
  const { apply, admit } = await setUp()
  apply(2 * rate)
  const nested = { success: [{ request: { case: 'requestPut', value: { key: 't/k' } } }] } as const
  const txn = TxnRequest.create({ failure: [{ request: { case: 'requestTxn', value: nested } }] })
  assert.equal(admit(1, { case: 'txn', value: txn }), undefined)
  assert.notEqual(admit(1, { case: 'deleteRange', value: { key: 't/k', rangeEnd: '', prevKv: false } }), undefined)
  assert.notEqual(admit(1, put(10, { key: 'u/k' })), undefined)
})
