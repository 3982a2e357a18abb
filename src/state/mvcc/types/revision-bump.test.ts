import assert from 'node:assert/strict'
import { test } from 'node:test'
import { chooseRecoveryRevision, countRecoverySkip, defaultRevisionBump } from './revision-bump.ts'

const recover = (revision: number, wallMs: number): number => revision + countRecoverySkip(revision, wallMs)
const nowMs = Date.UTC(2027, 0, 1)
const minuteMs = 60_000
const writesPerMinute = 100_000 * 60

test('the floor is 100,000 revisions for each second since the start of 2026', () => {
  assert.equal(recover(20, nowMs), 3_153_600_000_000)
  assert.equal(recover(20, nowMs + 1000.7), 3_153_600_100_000)
})

test('a later recovery from an older backup starts above the writes of an earlier recovery', () => {
  assert.equal(recover(2, nowMs + minuteMs), recover(5_000_000, nowMs) + writesPerMinute)
})

for (const [situation, revision, wallMs] of [
  ['from the data of a recent recovery', recover(2, nowMs), nowMs + minuteMs],
  ['from data that a wrong clock has raised', recover(2, Date.UTC(2040, 0, 1)), nowMs],
  ['under a clock that is far behind', 2, 0],
  ['under a clock that is far ahead', 2, Date.UTC(2999, 0, 1)],
] as const) {
  test(`two recoveries ${situation} skip the default, do not overlap, and stay below 10^14`, () => {
    const first = recover(revision, wallMs)
    assert.ok(first >= revision + defaultRevisionBump)
    assert.equal(recover(revision, wallMs + minuteMs), first + writesPerMinute)
    assert.ok(Number.isSafeInteger(first) && first < 0.91e14)
  })
}

test('a recovery exceeds a minimum above the floor by less than the default skip', () => {
  const minRevision = 7e13 + 123
  const revision = chooseRecoveryRevision(minRevision, nowMs)
  assert.ok(revision >= minRevision && revision < minRevision + defaultRevisionBump)
})

test('the floor keeps growing for 28 years', () => {
  assert.equal(recover(2, Date.UTC(2054, 0, 2)) - recover(2, Date.UTC(2054, 0, 1)), 24 * 60 * writesPerMinute)
})
