import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { SpaceReclaimer } from './space-reclaimer.ts'

test('each chunk is followed by a bounded pause of three times its duration, which a stop ends', async () => {
  const clock = new SimulatedClock()
  const durationsMs = [100, 60_000, 100]
  const startsMs: number[] = []
  const engine = {
    sizes: () => ({ totalBytes: 1 << 30 }),
    compact: async () => {
      startsMs.push(clock.monotonicMs())
      clock.advance(durationsMs.shift() ?? assert.fail('a chunk started after the stop'))
    },
  }
  const machine = { logicalBytes: 0, store: { compactRevision: 1000, stats: { compactedBytes: 1 << 30 } } }
  const consensus = { onDiskFailure: assert.ifError }
  const reclaimer = new SpaceReclaimer({ clock, engine, machine, consensus, logger: silentLogger } as never)
  reclaimer.onCompacted()
  for (let pause = 0; pause < 2; pause++) {
    await nextIteration()
    clock.advance(clock.nextTimerMs ?? assert.fail('there is no pause'))
  }
  await nextIteration()
  await reclaimer.stop()
  assert.deepEqual(startsMs, [0, 400, 70_400])
})
