import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { LogLineFields } from '../../../platform/telemetry/log.ts'
import { memberStates } from '../../../rules/member-states.ts'
import { ConditionLog } from './condition-log.ts'
import type { Condition } from './permits.ts'

/** Returns the fields of the lines that the default log level shows. */
function logChanges(...conditions: readonly Condition[]): (LogLineFields | undefined)[] {
  const lines: (LogLineFields | undefined)[] = []
  const log = new ConditionLog({ debug: () => undefined, info: (_message, fields) => void lines.push(fields) })
  for (const condition of conditions) log.observe(condition)
  return lines
}

test('an ordinary start adds no line to the log', () => {
  assert.deepEqual(logChanges('uncompared', 'unconfirmed', 'healthy'), [])
})

test('a fault and its end are each logged once, with the meaning and the runbook', () => {
  assert.deepEqual(logChanges('healthy', 'stalled', 'stalled', 'healthy'), [
    { condition: 'stalled', previous: 'healthy', ...memberStates.stalled },
    { condition: 'healthy', previous: 'stalled', ...memberStates.healthy },
  ])
})
