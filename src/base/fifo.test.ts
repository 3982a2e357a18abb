import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { Fifo } from './fifo.ts'

test('a queue behaves like an array under any pushes, shifts and removals', async () => {
  const rounds = fc.array(fc.record({ pushes: fc.nat(50), shifts: fc.nat(50), removes: fc.boolean() }))
  await fc.assert(
    fc.property(rounds, (drawn) => {
      const fifo = new Fifo<number>()
      const matches = (item: number): boolean => item % 3 === 0
      let model: number[] = []
      let next = 0
      for (const { pushes, shifts, removes } of drawn) {
        for (let i = 0; i < pushes; i++) {
          fifo.push(next)
          model.push(next++)
        }
        for (let i = 0; i < shifts; i++) assert.equal(fifo.shift(), model.shift())
        if (removes) {
          const removed: number[] = []
          fifo.removeWhere(matches, removed)
          assert.deepEqual(removed, model.filter(matches))
          model = model.filter((item) => !matches(item))
        }
        assert.deepEqual([fifo.length, fifo.first], [model.length, model[0]])
      }
    }),
  )
})
