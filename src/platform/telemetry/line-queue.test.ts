import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import * as fc from 'fast-check'
import { SimulatedClock } from '../../../test/support/simulated/clock.ts'
import { LineQueue, retryDelayMs } from './line-queue.ts'

test('every line is written once and in order, however pushes, writes and failures interleave', async () => {
  const steps = fc.array(fc.constantFrom('short', 'long', 'wait', 'succeed', 'fail'), { minLength: 15 })
  await fc.assert(
    fc.property(steps, async (drawn) => {
      const clock = new SimulatedClock()
      const writes: { succeed(): void; fail(): void }[] = []
      const pushed: string[] = []
      let written = ''
      let outages = 0
      const write = (lines: Buffer) =>
        new Promise<void>((resolve, fail) => {
          const succeed = (): void => {
            written += lines.toString()
            resolve()
          }
          writes.push({ succeed, fail })
        })
      const queue = new LineQueue({ write, close: () => {} }, clock, {
        onFailed: () => outages++,
        onRecovered: () => outages--,
        onEmpty: () => assert.equal(written, pushed.join('')),
      })
      const push = (length: number): void => {
        const line = `${pushed.length} ${'€'.repeat(length)}\n`
        pushed.push(line)
        queue.push(line)
      }
      const actions = {
        short: () => push(1),
        long: () => push(5_000),
        wait: () => clock.advance(retryDelayMs),
        succeed: () => writes.pop()?.succeed(),
        fail: () => writes.pop()?.fail(),
      }
      for (const step of [...drawn, 'wait', 'succeed', 'wait', 'succeed'] as const) {
        actions[step]()
        await setImmediate()
        assert.ok(writes.length <= 1, 'writes do not overlap')
        assert.equal(outages, Number(queue.isFailing))
      }
      assert.ok(written === pushed.join(''), 'all lines are written')
      assert.deepEqual([queue.bytes, queue.writtenLines, await queue.close()], [0, pushed.length, 0])
    }),
  )
})
