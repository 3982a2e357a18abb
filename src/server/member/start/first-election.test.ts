import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { FirstElection } from './first-election.ts'

function setUp() {
  const clock = new SimulatedClock()
  const state = { hasLeader: false, isQuorumConnected: false }
  const skipped: number[] = []
  const election = new FirstElection({
    clock,
    electionTicks: 10,
    hasLeader: () => state.hasLeader,
    isQuorumConnected: () => state.isQuorumConnected,
    skipTicks: (count) => skipped.push(count),
  })
  election.start()
  return { clock, state, skipped }
}

test('all but two ticks of the first election timeout are skipped, once, if a quorum is reachable and there is no leader', () => {
  const { clock, state, skipped } = setUp()
  clock.advance(1_000)
  assert.deepEqual(skipped, [])
  state.isQuorumConnected = true
  clock.advance(1_000)
  assert.deepEqual(skipped, [8])
})

test('no ticks are skipped if there is a leader, or long after startup', () => {
  const led = setUp()
  led.state.hasLeader = true
  led.clock.advance(100)
  led.state.hasLeader = false
  led.state.isQuorumConnected = true
  led.clock.advance(1_000)
  assert.deepEqual(led.skipped, [])
  const late = setUp()
  late.clock.advance(5_100)
  late.state.isQuorumConnected = true
  late.clock.advance(1_000)
  assert.deepEqual(late.skipped, [])
})
