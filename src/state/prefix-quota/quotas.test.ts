import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TestStore } from '../../../test/support/fixtures/store.ts'
import { QuotaLimits } from '../../generated/keelson/quota.ts'
import { Quotas } from './quotas.ts'

test('only quotas and the last eight prepared prefixes are counted, and each change is stored once', async () => {
  const { store } = await TestStore.open()
  const quotas = new Quotas(store)
  const isCounted = (prefix: string): boolean => store.state.usage.find(prefix) !== undefined
  const prepare = (prefix: string): Promise<void> => {
    quotas.prepare(prefix)
    return quotas.waitUntilPrepared(prefix)
  }
  await prepare('set/')
  quotas.set('set/', QuotaLimits.create({ keys: 1 }))
  const abandoned = Array.from({ length: 10 }, (_, i) => `${i}/`)
  for (const prefix of ['set/', ...abandoned]) await prepare(prefix)
  assert.deepEqual(abandoned.filter(isCounted), abandoned.slice(2))
  assert.deepEqual([isCounted('set/'), quotas.takeOps().length], [true, 1])
  quotas.remove('set/')
  assert.deepEqual([isCounted('set/'), quotas.takeOps().map(({ value }) => value)], [false, [undefined]])
})
