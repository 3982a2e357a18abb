import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ReplicaPhase, ReplicaState } from '../../../generated/keelson/replica.ts'
import { getCompactionLimit, type HoldConditions } from './compaction-hold.ts'

const feeding = { phase: ReplicaPhase.FEEDING, holdRevision: 7, holdUntilMs: 5_000 }
const usual: HoldConditions = { wallMs: 0, logicalBytes: 0, quotaBytes: 1_000, hasNoSpaceAlarm: false }
const unlimited = Number.POSITIVE_INFINITY

const cases: [string, Partial<ReplicaState>, Partial<HoldConditions>, number][] = [
  ['applies until just before its deadline', {}, { wallMs: 4_999 }, 7],
  ['expires at its deadline', {}, { wallMs: 5_000 }, unlimited],
  ['applies at 80% of the quota', {}, { logicalBytes: 800 }, 7],
  ['is lifted above 80% of the quota', {}, { logicalBytes: 801 }, unlimited],
  ['applies at any size without a quota', {}, { logicalBytes: 1e12, quotaBytes: -1 }, 7],
  ['is lifted by a NOSPACE alarm', {}, { hasNoSpaceAlarm: true }, unlimited],
  ['is lifted once the target has caught up', { holdRevision: 0 }, {}, unlimited],
  ['is lifted when the feed stops', { phase: ReplicaPhase.PRIMARY }, {}, unlimited],
]

for (const [behavior, state, conditions, limit] of cases) {
  test(`a feed's hold on compaction ${behavior}`, () => {
    assert.equal(getCompactionLimit(ReplicaState.create({ ...feeding, ...state }), { ...usual, ...conditions }), limit)
  })
}
