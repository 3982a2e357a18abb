import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Drawing, draw } from '../../../../test/support/fixtures/controller.ts'
import { plan } from '../plan/plan.ts'
import { summaryLine } from './membership-map.ts'

const rows: readonly [Drawing, string][] = [
  [{ slots: 'LVV', replicas: 3 }, '3/3 voters, leader k-0, synced'],
  [{ slots: 'LVa', replicas: 3 }, '2/3 voters, 1 away, leader k-0, degraded'],
  [{ slots: 'LVx', replicas: 3 }, '2/3 voters, 1 away, leader k-0, degraded'],
  [{ slots: 'LVV', replicas: 3, status: { 1: { hasLeader: false } } }, '2/3 voters, 1 away, leader k-0, degraded'],
  [{ slots: 'LVe', replicas: 3 }, '2/3 voters, 1 away, leader k-0, not synced'],
  [{ slots: 'LVVVx', replicas: 3 }, '4/3 voters, 1 away, leader k-0, not synced'],
  [{ slots: 'LVVl', replicas: 4 }, '3/4 voters, 1 learning, leader k-0, not synced'],
]
for (const [drawing, want] of rows) {
  test(`the summary of ${drawing.slots} counts only the voters that are present: ${want}`, () => {
    assert.equal(summaryLine('k', plan(draw(drawing))), want)
  })
}
