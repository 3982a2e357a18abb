import assert from 'node:assert/strict'
import { test } from 'node:test'
import { idleReport } from './report.fixture.ts'
import { parseReport } from './report.ts'

test('a condition of a later release counts as halted', () => {
  assert.equal(parseReport({ ...idleReport, condition: 'novel' }).condition, 'halted')
  assert.deepEqual(parseReport(idleReport), idleReport)
})
