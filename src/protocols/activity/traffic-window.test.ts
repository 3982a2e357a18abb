import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { TrafficWindow, windowSeconds } from './traffic-window.ts'

test('the totals cover the last ten seconds, and the second before them fades out', async () => {
  const step = fc.record({ gap: fc.oneof(fc.nat(2), fc.nat(13)), bytes: fc.nat(1_000), isRequest: fc.boolean() })
  await fc.assert(
    fc.property(fc.array(step, { minLength: 10 }), (steps) => {
      const window = new TrafficWindow(0)
      const requests: { second: number; bytes: number }[] = []
      let second = 0
      const weightOf = (age: number): number => (age === windowSeconds ? 0.75 : Number(age < windowSeconds))
      const total = (amountOf: (bytes: number) => number): number =>
        Math.round(requests.reduce((sum, each) => sum + weightOf(second - each.second) * amountOf(each.bytes), 0))
      for (const { gap, bytes, isRequest } of steps) {
        second += gap
        if (isRequest) {
          window.addRequest(second, {}, bytes, 3)
          window.addScan(second, 7)
          requests.push({ second, bytes })
        }
        assert.deepEqual(window.totals({ second, fraction: 0.25 }), {
          requests: total(() => 1),
          bytes: total((each) => each),
          waitMs: total(() => 3),
          keysScanned: total(() => 7),
        })
      }
    }),
  )
})
