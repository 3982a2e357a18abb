import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseTime } from './human-time.ts'

const wanted = Date.UTC(2026, 11, 17, 14, 5)

for (const [text, offsetMs] of [
  ['2026-12-17T14:05:00Z', 0],
  ['2026-12-17t14:05z', 0],
  [' 2026-12-17 14:05 UTC ', 0],
  ['20261217T140500Z', 0],
  ['2026-12-17 15:05 +01:00', 0],
  ['2026-12-17 9:05:00-0500', 0],
  ['2026-12-17 19:35+05:30', 0],
  ['2026-12-17 16:05 UTC+02', 0],
  ['2026-12-17 14:05:00.123456789 +0000 UTC', 123],
  ['10m ago', -600_000],
  ['1h30m ago', -5_400_000],
  ['2 days 1 second ago', -172_801_000],
] as const) {
  test(`${JSON.stringify(text)} is a time`, () => assert.equal(parseTime(text, wanted), wanted + offsetMs))
}

for (const [text, error] of [
  ['2026-12-17 14:05', /ambiguous without a time zone/],
  ['2026-12-17 14:05:00 30', /ambiguous without a time zone/],
  ['2026-12-17', /ambiguous without a time of day/],
  ['2026-12-17 14:05 CST', /numeric offset/],
  ['01/02/2026 14:05Z', /not a date/],
  ['14:05', /not a date/],
  ['', /not a date/],
  ['2026-02-30T14:05Z', /no such date/],
  ['2026-12-17T25:05Z', /no such date/],
  ['1 month ago', /not a duration/],
  ['6M ago', /not a duration/],
  ['2026-12-17T14050Z', /not a date/],
  ['1798249300', /not a date/],
  ['10 ago', /not a duration/],
] as const) {
  test(`${JSON.stringify(text)} is rejected`, () => assert.throws(() => parseTime(text, wanted), error))
}
