import assert from 'node:assert/strict'
import { test } from 'node:test'
import { putOf, rangeOf, TestStore } from '../../../test/support/fixtures/store.ts'
import { ChangeAction } from '../../generated/keelson/explorer.ts'
import { EditPlan } from './plan.ts'

for (const [written, succeeded] of [
  ['old', false],
  ['new', false],
  ['other', true],
] as const) {
  test(`renaming old to new with a put of ${written} just before the transaction: succeeded is ${succeeded}`, async () => {
    const made = await TestStore.open()
    const { store } = made
    store.applyPut(putOf('old', 'v'))
    const [old] = (await store.range(rangeOf())).kvs
    const plan = new EditPlan(1000)
    plan.writeIfChanged('new', undefined, old)
    plan.writeIfChanged('old', old, undefined)
    store.applyPut(putOf(written, 'faster'))
    assert.equal((await made.apply(store.applyTxn(plan.txn))).ok?.succeeded, succeeded)
  })
}

for (const { key, lease = 0x1fn, isLive = true, dropEndedLeases = false, includeLeased = false, want } of [
  { key: 'lock/1f', want: 'released' },
  { key: 'lock/-1f', lease: -0x1fn, want: 'released' },
  { key: 'lock/1f', isLive: false, want: 'skipped' },
  { key: 'lock/1f', isLive: false, dropEndedLeases: true, want: 'released' },
  { key: 'lock/1f', isLive: false, includeLeased: true, want: 'skipped' },
  { key: 'lock/1f', isLive: false, dropEndedLeases: true, includeLeased: true, want: 'created' },
  { key: 'lock/1f', includeLeased: true, want: 'created' },
  { key: 'service/2f', want: 'created' },
  { key: 'service/a1f', want: 'created' },
  { key: 'plain/0', lease: 0n, want: 'created' },
]) {
  const rules = { dropEndedLeases, includeLeased }
  test(`the deleted key ${key} of the ${isLive ? 'live' : 'ended'} lease ${lease} is ${want} under ${JSON.stringify(rules)}`, () => {
    const plan = new EditPlan(1000)
    plan.restore(key, undefined, { value: Buffer.alloc(0), lease }, { ...rules, leaseExists: () => isLive })
    const [change] = plan.changes
    const skip = change?.isReleasedLock ? 'released' : 'skipped'
    assert.equal(change?.action === ChangeAction.CREATE ? 'created' : skip, want)
    assert.equal(plan.txn.success.length, want === 'created' ? 1 : 0)
  })
}
