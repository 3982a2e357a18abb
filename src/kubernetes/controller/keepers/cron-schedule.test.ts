import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findLongestIntervalMs } from './cron-schedule.ts'

test('the interval of a schedule is the longest time between two runs', () => {
  const hours: Readonly<Record<string, number | undefined>> = {
    '0 */6 * * *': 6,
    '*/15 * * * ?': 0.25,
    '30 1,3 * * *': 22,
    '0 1,22 * * *': 21,
    '0 9/5 * * *': 14,
    '0 2 * * MON-fri': 72,
    '0 0 1 * 0': 7 * 24,
    '0 0 31 * *': 61 * 24,
    '0 0 29 feb *': 1461 * 24,
    'CRON_TZ=Asia/Tokyo  0 0 * * *': 24,
    '@weekly': 7 * 24,
    '@every 1h30m': 1.5,
    '0 0 31 2 *': undefined,
    '': undefined,
  }
  for (const [schedule, expected] of Object.entries(hours))
    assert.equal(findLongestIntervalMs(schedule), expected && expected * 3_600_000, schedule)
})
