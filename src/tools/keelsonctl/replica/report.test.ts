import assert from 'node:assert/strict'
import { test } from 'node:test'
import { replicaStatuses } from '../../../../test/support/fixtures/replica-status.ts'
import { describePromotion, describeStatus } from './report.ts'

test('the status proposes a promotion or demotion only if nothing is in the way', () => {
  const proposing = (step: string) =>
    Object.entries(replicaStatuses).flatMap(([name, status]) =>
      describeStatus(status).at(-1)?.endsWith(`run: keelsonctl replica ${step}`) ? name : [],
    )
  assert.deepEqual(proposing('promote'), ['ready', 'abortedPromotion'])
  assert.deepEqual(proposing('demote'), ['feeding'])
  assert.deepEqual(proposing('forget'), ['fenced'])
})

test('the status of a disconnected replica shows the last contact', () => {
  assert.ok(describeStatus(replicaStatuses.disconnected).includes('Last contact:   2026-01-01T12:00:00.000Z'))
})

test('a promotion without the source reports the age of the copy, and the warnings', () => {
  const status = { ...replicaStatuses.sourceUnfenced, warnings: ['it had diverged'] }
  const text = describePromotion(status, { sourceLost: true }).join('\n')
  assert.match(
    text,
    /copied is 90\. The copy was last complete at 2026-01-01T11:00:00\.000Z\.\nLater writes .* are lost/,
  )
  assert.match(text, /^WARNING: it had diverged$/m)
})
