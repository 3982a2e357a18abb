import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RevisionTimes } from './revision-times.ts'

test('times are precise to one sample for recent revisions, coarser for old ones, and unknown before the first sample', () => {
  let nowMs = 0
  const times = new RevisionTimes(() => nowMs)
  // One revision per second for a day.
  for (let second = 100; second <= 86_500; second += 5) {
    nowMs = second * 1000
    times.record(second)
  }
  assert.equal(times.timeOf(100), 0)
  assert.equal(times.timeOf(86_001), 86_005_000)
  assert.ok(times.timeOf(101) > 105_000 && times.timeOf(101) < 400_000)
  assert.deepEqual(times.sampleSecondsAgo(3600), { revision: 82_900, atMs: 82_900_000 })
  assert.deepEqual(times.sampleSecondsAgo(1e6), { revision: 100, atMs: 100_000 })
})

test('an outline has the first sample, all recent ones, and few in between', () => {
  let nowMs = 0
  const times = new RevisionTimes(() => nowMs)
  for (let revision = 1; revision <= 8000; revision++, nowMs += 5000) times.record(revision)
  const revisions = times.downsample().map(({ revision }) => revision)
  assert.deepEqual([revisions[0], revisions.at(-100), revisions.at(-1)], [1, 7901, 8000])
  assert.ok(revisions.length > 400 && revisions.length < 800, `${revisions.length} notes`)
})

test('a period includes the revisions that were observed just after its end, and those that cannot be dated', () => {
  let nowMs = 100_000
  const times = new RevisionTimes(() => nowMs)
  for (let revision = 10; revision <= 100; revision += 10, nowMs += 5000) times.record(revision)
  assert.deepEqual(times.findPeriod(10, 121_000), { start: 30, end: 60 })
  assert.deepEqual(times.findPeriod(10, 0), { start: 90, end: undefined })
  assert.deepEqual(times.findPeriod(0, nowMs - 1000), { start: undefined, end: undefined })
  assert.deepEqual(times.findPeriod(10, 5000), { start: undefined, end: 10 })
})
