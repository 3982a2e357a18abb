import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AvailabilityDetector, type Observation, type PeerState } from './detector.ts'
import { ReadinessBudget, unreadyMsMax } from './readiness-budget.ts'

type Status = PeerState['status']
type Phase = readonly [seconds: number, Partial<Observation>]

/** Member 2 is the leader, if there is one. */
const peers = (two: Status, three: Status, isReady = true): Pick<Observation, 'peers'> => ({
  peers: [two, three].map((status, i) => ({ id: BigInt(i + 2), status, isReady: isReady && status === 'serves' })),
})
const hearsLeader = { leader: 2n, hasHeartbeat: true }
const well = { ...hearsLeader, readIndex: 5, ...peers('serves', 'serves') }
const hung = { ...well, diskWait: 1 }
const alone = { ...peers('silent', 'silent'), disconnected: [2n, 3n] }
const withoutThree = { ...well, disconnected: [3n] }

/** Returns each change of member 1 of three, with its second. */
function run(phases: readonly Phase[]): string {
  const isQuorum = (ids: readonly bigint[]): boolean => ids.length >= 2
  const detector = new AvailabilityDetector({ memberId: 1n, tickMs: 100, electionTimeoutMs: 1_000, isQuorum })
  const nothing = { leader: undefined, hasHeartbeat: false, readIndex: undefined, appliedIndex: 5, diskWait: 0 }
  const ticks = phases.flatMap(([seconds, seen]) => Array.from({ length: 10 * seconds }, () => seen))
  let last = { availability: 'available', needsSurvey: false }
  const changes = ticks.flatMap((seen, tick) => {
    const { availability, needsSurvey } = last
    last = detector.tick({ ...nothing, disconnected: [], ...seen, peers: needsSurvey ? (seen.peers ?? []) : [] })
    return last.availability === availability ? [] : `${last.availability} ${Math.round(tick / 10)}`
  })
  return changes.join(', ')
}

// biome-ignore format: a table
const cases: Record<string, readonly [phases: readonly Phase[], changes: string]> = {
  'a member without a leader is cut off if a peer serves': [[[9, peers('silent', 'serves')]], 'cutOff 3'],
  'a member that hears nothing is isolated': [[[9, alone]], 'isolated 3'],
  'lasting heartbeats of a leader that cannot be reached are evidence': [[[9, { ...alone, ...hearsLeader }]], 'isolated 3, cutOff 3'],
  'that evidence outlasts the stream until a Service has dropped the member': [[[5, { ...alone, ...hearsLeader }], [30, alone]], 'isolated 3, cutOff 3, isolated 25'],
  'that evidence does not count for the next outage': [[[5, { ...alone, ...hearsLeader }], [1, well], [5, alone]], 'isolated 3, cutOff 3, recovering 5, available 6, isolated 9'],
  'the last heartbeats of a leader without a quorum are no evidence': [[[2.5, { ...alone, ...hearsLeader }], [9, { ...alone, leader: 2n }]], 'isolated 3'],
  'a leader that responds but cannot commit is no evidence': [[[9, { ...peers('responds', 'responds'), ...hearsLeader }]], ''],
  'a long election changes nothing, although a peer is the first to serve': [[[9, peers('silent', 'responds')], [0.8, peers('silent', 'serves')], [1, well]], ''],
  'peers that have exited cannot have a quorum': [[[9, peers('exited', 'silent')]], ''],
  'peers that fail one after the other are a lost quorum': [[[6, withoutThree], [9, alone]], ''],
  'links that fail within seconds are one fault': [[[2, withoutThree], [9, alone]], 'isolated 5'],
  'a peer that has returned counts again': [[[6, withoutThree], [1, well], [9, alone]], 'isolated 10'],
  'a hung disk without a leader changes nothing': [[[9, { ...peers('exited', 'responds'), diskWait: 2 }]], ''],
  'streams may reconnect later than calls': [[[5, alone], [3, peers('serves', 'serves')], [1, well]], 'isolated 3, recovering 8'],
  'a member catches up before it serves': [[[5, peers('silent', 'serves')], [4, { ...well, appliedIndex: 4 }], [1, well]], 'cutOff 3, recovering 9'],
  'a relapse doubles the time to return, and a quiet period resets it': [[[1, hung], [5, well], [1, hung], [393, well], [1, hung], [20, well]], 'stalled 0, recovering 1, stalled 6, recovering 7, available 27, stalled 400, recovering 401, available 411'],
  'a member returns at once if no peer is ready': [[[5, alone], [1, { ...well, ...peers('serves', 'asked', false) }], [9, well]], 'isolated 3, recovering 5, available 5'],
}
for (const [name, [phases, changes]] of Object.entries(cases)) test(name, () => assert.equal(run(phases), changes))

test('a member that stays slow becomes ready, and a short recovery does not start the wait again', () => {
  const budget = new ReadinessBudget()
  const isSpentAfter = (ms: number, isReady: boolean): boolean => {
    budget.pass(ms, isReady)
    return budget.isSpent
  }
  assert.equal(isSpentAfter(unreadyMsMax - 1, false), false)
  assert.equal(isSpentAfter(60_000, true), false)
  assert.equal(isSpentAfter(1, false), true)
  assert.equal(isSpentAfter(299_000, true), true)
  assert.equal(isSpentAfter(1_000, true), false)
})
