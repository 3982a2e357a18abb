import assert from 'node:assert/strict'
import { EventEmitter } from 'node:events'
import test from 'node:test'
import { SimulatedClock } from '../../../test/support/simulated/clock.ts'
import { stopOrKill } from './slow-stop.ts'

test('a hung shutdown logs a warning, and the next signal kills the process', async () => {
  const clock = new SimulatedClock()
  const process = new EventEmitter()
  const told: string[] = []
  const { promise: stopped, resolve: end } = Promise.withResolvers<void>()
  const logger = { warn: (message: string) => void told.push(message) }
  const stop = stopOrKill(stopped, { clock, logger, process, kill: () => told.push('killed') })
  process.emit('SIGTERM')
  process.emit('SIGINT')
  assert.deepEqual(told, [], 'a signal that comes twice at once is one')
  clock.advance(5_000)
  assert.match(told.join(), /^shutdown is slow/)
  process.emit('SIGTERM')
  assert.equal(told.at(-1), 'killed')
  end()
  await stop
  process.emit('SIGTERM')
  assert.equal(told.length, 2)
})
