import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { LeaseKeys } from './lease-keys.ts'

test('remembered results equal a scan after any sequence of attaches and detaches', async () => {
  const predicates = Array.from({ length: 70 }, (_, i) => (key: string) => key !== `k${i % 5}`)
  const step = fc.record({ add: fc.boolean(), key: fc.nat(6), predicate: fc.nat(predicates.length - 1) })
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 300, size: 'max' }), fc.nat(30), (steps, initial) => {
      const model = new Set(Array.from({ length: initial }, (_, i) => `other${i}`))
      const keys = new LeaseKeys(model)
      for (const { add, key, predicate } of steps) {
        for (const set of [model, keys]) set[add ? 'add' : 'delete'](`k${key}`)
        const accepts = predicates[predicate] ?? assert.fail()
        assert.equal(keys.every(accepts), [...model].every(accepts))
      }
    }),
  )
})
