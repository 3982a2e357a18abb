import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Client } from '../../client/index.ts'
import { Compare, KvService, RequestOp, type TxnRequest } from '../../generated/etcdserverpb/kv.ts'
import { ChangeAction, KeyChange } from '../../generated/keelson/explorer.ts'
import { RequestError } from '../../rules/errors.ts'
import { testFrontend } from './edits.fixture.ts'
import { execute } from './executor.ts'
import { createTxnWriter } from './transactions.ts'

/** Starts a revert that creates the even keys and deletes the odd ones, at a member that has a quota of `keysMax` keys. */
function startRevert(count: number, keysMax = count) {
  const writes = Array.from({ length: count }, (_, i) => {
    const key = String(i).padStart(5, '0')
    const change = KeyChange.create({ key, action: i % 2 === 0 ? ChangeAction.CREATE : ChangeAction.DELETE })
    return { change, compare: Compare.create({ key }), op: RequestOp.create({}) }
  })
  const member = { keys: count / 2, written: [] as string[], roundTrips: 0 }
  let inFlight = 0
  const call = async (method: unknown, { compare }: TxnRequest) => {
    if (method !== KvService.methods.txn)
      return { quotas: [{ prefix: '', limits: { keys: keysMax, bytes: 0 }, usedKeys: member.keys, usedBytes: 0 }] }
    if (inFlight++ === 0) member.roundTrips++
    await nextTurn()
    inFlight--
    const added = compare.reduce((sum, { key }) => sum + (Number(key) % 2 === 0 ? 1 : -1), 0)
    if (member.keys + added > keysMax) throw new RequestError('QuotaExceeded')
    member.keys += added
    member.written.push(...compare.map(({ key }) => key))
    return { succeeded: true }
  }
  const done = execute(createTxnWriter({ call } as unknown as Client, writes, 1), testFrontend)
  return { member, keys: writes.map(({ change }) => change.key), done }
}

for (const [count, roundTrips] of [
  [128, 1],
  [8000, 4],
] as const)
  test(`${count} interleaved puts and deletes take ${roundTrips} round trips`, async () => {
    const { member, keys, done } = startRevert(count)
    await done
    assert.deepEqual([member.roundTrips, member.written.sort()], [roundTrips, keys])
  })

test('after a quota has rejected a put, the deletes make room, and each key is written once', async () => {
  const { member, keys, done } = startRevert(8000, 4300)
  await done
  assert.deepEqual(member.written.sort(), keys)
})

test('no key is deleted if the result exceeds a quota', async () => {
  const { member, done } = startRevert(8000, 3999)
  await assert.rejects(done, /quota exceeded/)
  assert.deepEqual(member.written, [])
})
