import assert from 'node:assert/strict'
import { test } from 'node:test'
import { putOf, rangeOf, TestStore } from '../../../../test/support/fixtures/store.ts'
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
