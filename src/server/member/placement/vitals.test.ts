import assert from 'node:assert/strict'
import { test } from 'node:test'
import { idleSamples, idleVitals, isQuorum, links } from './report.fixture.ts'
import { quorumCost, type RoundSamples, sampleDelayMs, VitalsMeter } from './vitals.ts'

/** Returns a function that finishes `count` equal rounds. */
function newMeter() {
  const meter = new VitalsMeter(1n, (ids) => ids.includes(1n) && isQuorum(ids))
  return (samples: Partial<RoundSamples>, count = 1) => {
    const round = { ...idleSamples, ...samples }
    for (let i = 1; i < count; i++) meter.finishRound(round)
    return meter.finishRound(round)
  }
}

test('sample delays spread between 100 and 300 ms', () => {
  assert.deepEqual([0, 1, 2, 3, 4].map(sampleDelayMs), [100, 224, 147, 271, 194])
})

test('a quorum costs as much as the last of its cheapest members', () => {
  assert.equal(
    quorumCost(
      [
        [1n, 100],
        [2n, 3],
        [3n, 20],
      ],
      isQuorum,
    ),
    20,
  )
  assert.equal(quorumCost([[1n, 100]], isQuorum), undefined)
})

test('a new meter without peers reports zeros', () => {
  assert.deepEqual(newMeter()(links()), { ...idleVitals, connectedPeers: 0 })
})

test('the usual sync is the median of the fastest syncs of the last five rounds that had one', () => {
  const run = newMeter()
  assert.deepEqual(run({ syncsMs: [900, 200.2] }), { ...idleVitals, lastSyncMs: 200 })
  run({}, 10)
  assert.deepEqual(
    [200, 200, 200, 200, 3, 3, 3].map((ms) => run({ syncsMs: [ms] }).syncMs),
    [0, 200, 200, 200, 200, 200, 3],
  )
})

test('a single slow sync is never the usual one', () => {
  const run = newMeter()
  for (const ms of [900, 0, 0, 0, 0]) assert.equal(run({ syncsMs: [ms] }).syncMs, 0)
})

test('the lag is the median, and the CPU time the mean, of seven rounds', () => {
  const run = newMeter()
  const busy = { timerDelaysMs: [0, 41], cpuMs: 1_400, elapsedMs: 2_000 }
  assert.deepEqual(run(busy, 3), { ...idleVitals, cpuPercent: 30 })
  assert.deepEqual(run(busy), { ...idleVitals, cpuPercent: 40, lagMs: 20 })
  assert.equal(run(busy, 3).cpuPercent, 70)
})

for (const [name, samples, percent] of [
  ['delays within the resolution of timers', { timerDelaysMs: [2, 2] }, 0],
  ['many short pauses', { timerDelaysMs: [3, 3, 3, 0] }, 75],
  ['one long pause', { timerDelaysMs: [801, 0, 0, 0] }, 80],
  ['delays that its own work partly explains', { timerDelaysMs: [50], cpuMs: 900 }, 10],
] as const) {
  test(`a thread with ${name} is ${percent}% starved`, () => {
    assert.equal(newMeter()(samples, 7).starvedPercent, percent)
  })
}

test('the distance and the delay are those of the best quorum that includes this member', () => {
  const run = newMeter()
  run(links(10, 80))
  assert.deepEqual(run(links(500, 80)), { ...idleVitals, distanceMs: 10 })
  assert.deepEqual(run(links(500, 110)), { ...idleVitals, distanceMs: 10, linkDelayMs: 30 })
})

test('a longer route becomes normal within a day', () => {
  const run = newMeter()
  run(links(10))
  assert.equal(run(links(90), 24 * 3_600 - 2).linkDelayMs, 80)
  assert.deepEqual(run(links(90)), { ...idleVitals, distanceMs: 90, connectedPeers: 1 })
})
