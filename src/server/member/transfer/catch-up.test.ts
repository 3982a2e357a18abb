import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { CatchUpPins } from './catch-up.ts'

function setUp() {
  const clock = new SimulatedClock()
  const held = new Set<number>()
  const state = { leads: true, match: 0, lastIndex: 10_000 }
  const catchUp = new CatchUpPins({
    clock,
    keepEntries: 100,
    pinLog: (index) => {
      held.add(index)
      return () => held.delete(index)
    },
    progressOf: () => (state.leads ? state : undefined),
  })
  return { clock, held, state, catchUp }
}

test('the log stays pinned until the member is within the normal log retention', () => {
  const { held, state, catchUp } = setUp()
  const end = catchUp.pin(2n, 9_000)
  catchUp.releaseFinishedPins()
  assert.deepEqual([...held], [9_000], 'while the state travels')
  end(true)
  catchUp.releaseFinishedPins()
  assert.deepEqual([...held], [9_000], 'the member has not acknowledged anything yet')
  state.match = 9_940
  catchUp.releaseFinishedPins()
  assert.deepEqual([...held], [9_940])
  state.match = 9_950
  catchUp.releaseFinishedPins()
  assert.deepEqual([...held], [])
})

test('a failed snapshot transfer releases its pin', () => {
  const { held, catchUp } = setUp()
  catchUp.pin(2n, 9_000)(false)
  assert.deepEqual([...held], [])
})

test('a pin is released after a timeout, or when this member is no longer the leader', () => {
  const { clock, held, state, catchUp } = setUp()
  catchUp.pin(2n, 9_000)(true)
  clock.advance(29_000)
  catchUp.releaseFinishedPins()
  assert.deepEqual([...held], [9_000])
  clock.advance(1_000)
  catchUp.releaseFinishedPins()
  assert.deepEqual([...held], [])
  catchUp.pin(3n, 9_500)(true)
  state.leads = false
  catchUp.releaseFinishedPins()
  assert.deepEqual([...held], [])
})

test('a pin moves along with a member that gains on the log, and outlasts the timeout', () => {
  const { clock, held, state, catchUp } = setUp()
  catchUp.pin(2n, 9_000)(true)
  for (state.match of [9_100, 9_200, 9_300]) {
    clock.advance(20_000)
    catchUp.releaseFinishedPins()
    assert.deepEqual([...held], [state.match])
  }
})

test('a pin expires if the member advances more slowly than the log grows', () => {
  const { clock, held, state, catchUp } = setUp()
  catchUp.pin(2n, 9_000)(true)
  catchUp.releaseFinishedPins()
  for (state.match of [9_100, 9_200, 9_300]) {
    state.lastIndex += 500
    clock.advance(20_000)
    catchUp.releaseFinishedPins()
  }
  assert.deepEqual([...held], [])
})

test('a member that fell further behind while it installed the snapshot keeps its pin as it gains on the log', () => {
  const { clock, held, state, catchUp } = setUp()
  catchUp.pin(2n, 9_000)(true)
  catchUp.releaseFinishedPins()
  state.lastIndex = 30_000
  for (state.match of [10_000, 15_000, 20_000]) {
    clock.advance(20_000)
    catchUp.releaseFinishedPins()
    assert.deepEqual([...held], [state.match])
  }
})
