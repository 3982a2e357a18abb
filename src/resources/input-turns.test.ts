import assert from 'node:assert/strict'
import { test } from 'node:test'
import { InputTurns, iterationsWaitedMax } from './input-turns.ts'

function setUp() {
  const callbacks: (() => void)[] = []
  const resumed: string[] = []
  const turns = new InputTurns((next) => callbacks.push(next))
  return {
    callbacks,
    wait: (id: string, connection: number) => turns.wait({ id }, () => resumed.push(`${id}${connection}`)),
    iterate: () => {
      for (const next of callbacks.splice(0)) next()
      return resumed.splice(0)
    },
  }
}

test('each client resumes one connection per iteration, however many it has', () => {
  const { wait, iterate, callbacks } = setUp()
  for (const connection of [1, 2, 3]) wait('a', connection)
  wait('b', 1)
  assert.deepEqual(iterate(), ['a1', 'b1'])
  wait('a', 1)
  wait('b', 1)
  assert.deepEqual([iterate(), iterate(), iterate()], [['a2', 'b1'], ['a3'], ['a1']])
  assert.deepEqual(callbacks, [])
})

test('a closed connection does not use a turn', () => {
  const { wait, iterate } = setUp()
  const closed = wait('a', 1)
  wait('a', 2)
  closed.cancel()
  assert.deepEqual([iterate(), iterate()], [['a2'], []])
})

test('the wait of a connection is bounded, however many its client has', () => {
  const { wait, iterate } = setUp()
  for (let connection = 0; connection < 1000; connection++) wait('a', connection)
  assert.equal(Array.from({ length: iterationsWaitedMax }, iterate).flat().length, 1000)
})
