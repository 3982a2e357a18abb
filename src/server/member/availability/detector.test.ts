import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Assessment, AvailabilityDetector, type Observation, type PeerState } from './detector.ts'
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
function run(phases: readonly Phase[], field: keyof Assessment = 'availability', electionTimeoutMs = 1_000): string {
  const isQuorum = (ids: readonly bigint[]): boolean => ids.length >= 2
  const detector = new AvailabilityDetector({ memberId: 1n, tickMs: 100, electionTimeoutMs, isQuorum })
  const nothing = { leader: undefined, hasHeartbeat: false, readIndex: undefined, appliedIndex: 5, diskWait: 0 }
  const ticks = phases.flatMap(([seconds, seen]) => Array.from({ length: 10 * seconds }, () => seen))
  let last: Partial<Assessment> = {
    availability: 'available',
    outageStage: 'brief',
    hasServingPeer: false,
    needsSurvey: false,
  }
  const changes = ticks.flatMap((seen, tick) => {
    const { [field]: before, needsSurvey } = last
    last = detector.tick({ ...nothing, disconnected: [], ...seen, peers: needsSurvey ? (seen.peers ?? []) : [] })
    return last[field] === before ? [] : `${last[field]} ${Math.round(tick / 10)}`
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
  'a hung disk without a leader is a stall if a peer serves': [[[2, { ...peers('serves', 'serves'), diskWait: 1 }]], 'stalled 0'],
  'heartbeats with a gap are no evidence': [[[2, { ...alone, ...hearsLeader }], [2, { ...alone, leader: 2n }], [2, { ...alone, ...hearsLeader }]], 'isolated 3'],
  'peers that have not responded yet may have a quorum': [[[5, peers('asked', 'asked')]], 'isolated 3'],
  'an isolated member is cut off once a peer has served for long': [[[5, alone], [6, peers('serves', 'silent')]], 'isolated 3, cutOff 9'],
  'a member that is cut off has no outage once its peers have lost their quorum': [[[5, peers('silent', 'serves')], [1, peers('silent', 'responds')]], 'cutOff 3, recovering 5, available 5'],
  'a member keeps recovering while too few peers have responded': [[[1, hung], [12, { ...well, ...peers('asked', 'asked') }]], 'stalled 0, recovering 1, available 11'],
  'a member returns at once if no peer is ready': [[[5, alone], [1, { ...well, ...peers('serves', 'asked', false) }], [9, well]], 'isolated 3, recovering 5, available 5'],
}
for (const [name, [phases, changes]] of Object.entries(cases)) test(name, () => assert.equal(run(phases), changes))

// biome-ignore format: a table
const stages: Record<string, readonly [phases: readonly Phase[], changes: string]> = {
  'an outage lasts after three seconds, and is prolonged after a minute': [[[70, hung], [1, well]], 'lasting 3, prolonged 60, brief 70'],
  'without evidence of a serving peer, an outage is brief for six seconds': [[[12, alone]], 'lasting 9'],
  'relapses add up to a lasting outage': [[[2, hung], [5, well], [2, hung]], 'lasting 8'],
  'relapses do not add up to a prolonged outage': [[[40, hung], [5, well], [40, hung]], 'lasting 3, brief 40, lasting 45'],
  'outages with a full recovery between them do not add up': [[[2, hung], [15, well], [2, hung]], ''],
}
for (const [name, [phases, changes]] of Object.entries(stages))
  test(name, () => assert.equal(run(phases, 'outageStage'), changes))

test('a stalled member has a serving peer only while one serves, and an isolated member has none', () => {
  assert.equal(
    run(
      [
        [2, hung],
        [2, { ...hung, ...peers('responds', 'responds') }],
        [9, alone],
      ],
      'hasServingPeer',
    ),
    'true 0, false 2',
  )
})

test('the peers are asked shortly before a stall, and after a second without a read index', () => {
  assert.equal(
    run(
      [
        [2, { ...well, diskWait: 0.7 }],
        [2, { ...well, diskWait: 0.8 }],
        [2, well],
        [2, alone],
      ],
      'needsSurvey',
    ),
    'true 2, false 4, true 7',
  )
})

test('a member in a partition asks for a read index at every tick', () => {
  assert.match(run([[9, alone]], 'needsReadIndex'), /true 2, false 3, true 3$/)
})

test('a longer election timeout delays the detection, and a shorter one does not hasten it', () => {
  assert.deepEqual(
    [100, 3_000].map((ms) => run([[12, alone]], 'availability', ms)),
    ['isolated 3', 'isolated 9'],
  )
})

test('a member returns after at most a minute, however often it has relapsed', () => {
  const relapse: Phase[] = [
    [1, hung],
    [1, well],
  ]
  assert.match(run([...Array.from({ length: 6 }, () => relapse).flat(), [70, well]]), /recovering 11, available 71$/)
})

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
