import assert from 'node:assert/strict'
import { test } from 'node:test'
import { idleVitals, isQuorum } from './report.fixture.ts'
import { isDistant, SlownessDetector } from './slowness.ts'
import type { Vitals } from './vitals.ts'

type Figures = Partial<Vitals>
const slowDisk = { syncMs: 500 }
const starved = { starvedPercent: 90, lagMs: 50 }

function setUp(peers: readonly Figures[] = [{}, {}], leaderBytesPerSecond = 0) {
  const detector = new SlownessDetector()
  const others = new Map(peers.map((peer, at) => [BigInt(at + 2), { ...idleVitals, ...peer }]))
  return (own: Figures, rounds: number): SlownessDetector => {
    for (let i = 0; i < rounds; i++)
      detector.onRound({ own: { ...idleVitals, ...own }, peers: others, isQuorum, leaderBytesPerSecond })
    return detector
  }
}

// biome-ignore format: one row per limit
const limits: readonly [cause: string, figure: keyof Vitals, limit: number, own: Figures, peers: Figures[]][] = [
  ['disk', 'syncMs', 100, {}, [{}, {}]],
  ['disk', 'syncMs', 160, {}, [{ syncMs: 900 }, { syncMs: 20 }, {}]],
  ['disk', 'syncMs', 160, {}, [{ lastSyncMs: 20 }, {}]],
  ['disk', 'syncMs', 140, { lagMs: 10 }, [{}, {}]],
  ['link', 'linkDelayMs', 50, {}, [{}, {}]],
  ['link', 'linkDelayMs', 110, {}, [{ linkDelayMs: 20 }, {}]],
  ['link', 'linkDelayMs', 90, { lagMs: 10, distanceMs: 900 }, [{}, {}]],
  ['cpu', 'lagMs', 10, { starvedPercent: 35 }, [{}, {}]],
  ['cpu', 'lagMs', 3, { starvedPercent: 55 }, [{}, {}]],
  ['cpu', 'lagMs', 63, { starvedPercent: 55 }, [{ lagMs: 20 }, {}]],
  ['cpu', 'starvedPercent', 34, { lagMs: 11 }, [{}, {}]],
  ['cpu', 'starvedPercent', 54, { lagMs: 4 }, [{}, {}]],
]
for (const [cause, figure, limit, own, peers] of limits) {
  test(`${figure} above ${limit} is slow with ${JSON.stringify({ own, peers })}`, () => {
    assert.equal(setUp(peers)({ ...own, [figure]: limit }, 8).cause, undefined)
    assert.equal(setUp(peers)({ ...own, [figure]: limit + 1 }, 8).cause, cause)
  })
}

test('the CPU is blamed before the disk, and the disk before the links', () => {
  assert.equal(setUp()({ ...starved, ...slowDisk, linkDelayMs: 500 }, 8).cause, 'cpu')
  assert.equal(setUp()({ ...slowDisk, linkDelayMs: 500 }, 8).cause, 'disk')
})

test('without a quorum of peers, an excess is only a suspicion', () => {
  const { suspicion, cause, isOverloaded } = setUp([{}])({ syncMs: 101 }, 20)
  assert.deepEqual([suspicion, cause, isOverloaded], ['disk', undefined, false])
})

for (const [name, own, bytesPerSecond, expected] of [
  ['a starved member that uses the most CPU time', { ...starved, cpuPercent: 12 }, 0, undefined],
  ['a starved member that uses about as much CPU time as a peer', { ...starved, cpuPercent: 11 }, 100_000, 'cpu'],
  ['a leader that may fill its links', { linkDelayMs: 500 }, 100_000, undefined],
  ['a leader that writes too little to fill its links', { linkDelayMs: 500, cpuPercent: 90 }, 99_999, 'link'],
  ['a busy leader with a slow disk', { ...slowDisk, cpuPercent: 90 }, 100_000, 'disk'],
] as const) {
  test(`${name} is ${expected === undefined ? 'only overloaded' : 'slow'}`, () => {
    const { cause, isOverloaded } = setUp([{ cpuPercent: 10 }, {}], bytesPerSecond)(own, 8)
    assert.deepEqual([cause, isOverloaded], [expected, true])
  })
}

test('a verdict needs eight more bad rounds than good ones, and earlier good rounds earn no credit', () => {
  const run = setUp()
  run({}, 50)
  run(slowDisk, 7)
  run({}, 2)
  assert.deepEqual([run(slowDisk, 2).cause, run(slowDisk, 1).cause], [undefined, 'disk'])
})

test('a verdict ends after 30 consecutive rounds below half the limits', () => {
  for (const relapse of [{ syncMs: 51 }, { starvedPercent: 18, lagMs: 6 }]) {
    const run = setUp()
    run(slowDisk, 8)
    run({}, 29)
    run(relapse, 1)
    assert.equal(run({ syncMs: 50 }, 29).cause, 'disk')
    const { cause, isOverloaded } = run({ syncMs: 50 }, 1)
    assert.deepEqual([cause, isOverloaded], [undefined, false])
  }
})

test('each relapse within ten minutes doubles the recovery, up to 30 minutes', () => {
  const run = setUp()
  const relapse = (afterRounds: number, recoveryRounds: number): void => {
    run({}, afterRounds - 8)
    assert.deepEqual([run(slowDisk, 7).cause, run(slowDisk, 1).cause], [undefined, 'disk'])
    assert.deepEqual([run({}, recoveryRounds - 1).cause, run({}, 1).cause], ['disk', undefined])
  }
  for (const rounds of [30, 60, 120, 240, 480, 960, 1_800]) relapse(8, rounds)
  relapse(599, 1_800)
  relapse(600, 30)
})

test('a voter is distant beyond three times the nearest distance plus 50 ms, after deducting its lag', () => {
  assert.deepEqual(
    [150, 151].map((distanceMs) => isDistant({ ...idleVitals, distanceMs, lagMs: 10 }, 20)),
    [false, true],
  )
})
