import assert from 'node:assert/strict'
import { test } from 'node:test'
import { idleReport } from './report.fixture.ts'
import { vitalsReport } from './report.ts'

const decode = (fields: object) => vitalsReport.decode(vitalsReport.encode({ ...idleReport, ...fields }))

test('a condition of a later release counts as halted', () => {
  assert.equal(decode({ condition: 'novel' }).condition, 'halted')
  assert.deepEqual(decode({}), idleReport)
})

test('a negative figure is rejected', () => {
  assert.throws(() => decode({ priority: -1 }))
})
