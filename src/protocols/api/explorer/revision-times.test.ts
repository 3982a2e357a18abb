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
  assert.deepEqual(times.timeOf(100), { timeMs: 0, timeErrorMs: 0 })
  assert.deepEqual(times.timeOf(86_001), { timeMs: 86_005_000, timeErrorMs: 5000 })
  assert.ok(times.timeOf(101).timeErrorMs > 5000 && times.timeOf(101).timeErrorMs < 100_000)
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

test('after 30 busy days, each revision lies within its stated error, which is a small part of its age', () => {
  let nowMs = 0
  const times = new RevisionTimes(() => nowMs)
  const last = 30 * 17_280
  for (let revision = 1; revision <= last; revision++) {
    nowMs = revision * 5000
    times.record(revision)
  }
  for (let back = 0; back < last - 1; back = Math.ceil(1.1 * back) + 1) {
    const revision = last - back
    const createdMs = (last - back) * 5000 - 2500
    const { timeMs, timeErrorMs } = times.timeOf(revision)
    assert.ok(createdMs <= timeMs && createdMs >= timeMs - timeErrorMs, `revision ${revision}`)
    assert.ok(timeErrorMs <= Math.max(5000, (nowMs - createdMs) / 500), `${timeErrorMs} ms at revision ${revision}`)
    const { start = 0, end = last } = times.findPeriod(1, createdMs)
    assert.ok(start < revision && revision <= end, `the period of revision ${revision} is ${start} to ${end}`)
  }
})

test('a quiet period costs no precision, but a period in which the member was frozen or cut off does', () => {
  let nowMs = 0
  const times = new RevisionTimes(() => nowMs)
  const pass = (samples: number, revision: number, isInSync = true): void => {
    for (let i = 0; i < samples; i++, nowMs += 5000) times.record(revision, isInSync)
  }
  pass(100, 1)
  pass(1, 2)
  pass(100, 2, false)
  pass(1, 2)
  pass(1, 3)
  nowMs += 600_000
  pass(1, 3)
  pass(1, 4)
  assert.deepEqual(
    [2, 3, 4].map((revision) => times.timeOf(revision).timeErrorMs),
    [5000, 510_000, 610_000],
  )
})
