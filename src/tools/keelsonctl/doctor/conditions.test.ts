import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Drawing, draw, podOf } from '../../../../test/support/fixtures/controller.ts'
import type { Condition } from '../../../kubernetes/controller/model/actions.ts'
import { plan } from '../../../kubernetes/controller/plan/plan.ts'
import { settledCondition } from '../../../kubernetes/controller/report/health.ts'
import { judgeConditions } from './conditions.ts'

const lostCa: Condition = {
  type: 'CertificatesSynced',
  status: 'False',
  reason: 'AuthorityNotKept',
  message: 'another CA',
}

/** The findings after the release has been in this state for some minutes. */
function judge(drawing: Partial<Drawing>, minutes: number, ...more: Condition[]): string {
  const observed = draw({ slots: 'LVV', replicas: 3, ...drawing })
  const planned = plan(observed)
  const conditions = [...planned.conditions, ...more]
  const all = [...conditions, settledCondition(observed, { ...planned, conditions })]
  const stored = all.map((each) => ({ ...each, lastTransitionTime: new Date(0).toISOString() }))
  return judgeConditions(stored, minutes * 60_000)
    .map(({ severity, finding }) => `${severity} ${finding}`)
    .join('\n')
}

test('a condition that needs an operator is reported at once', () => {
  assert.equal(judge({}, 60), 'ok no condition reports a problem')
  assert.equal(judge({}, 0, lostCa), 'warning CertificatesSynced is False (AuthorityNotKept): another CA')
  assert.match(judge({ slots: 'Vaa' }, 0), /^critical Available is False \(QuorumLost\)/)
})

test('a state that should pass becomes a warning when it stays', () => {
  assert.doesNotMatch(judge({ slots: 'LVl' }, 14), /^(warning|critical)/m)
  assert.match(judge({ slots: 'LVl' }, 15), /^warning MembershipSynced is False/m)
  assert.match(
    judge({ more: { 2: { pod: podOf(2, { ready: false }) } } }, 15),
    /^warning Settled .* pod 2 is not ready$/,
  )
})

test('a paused or hibernated release, and a Certificate that cannot be checked, get only a note', () => {
  assert.match(judge({ set: { paused: true } }, 60, lostCa), /^note Paused is True[^\n]*$/)
  assert.match(judge({ slots: 'xxx', replicas: 0 }, 60), /^note Hibernated is True[^\n]*$/)
  assert.equal(judge({}, 60, { ...lostCa, status: 'True', reason: 'NotChecked', message: 'why' }), 'note why')
})
