import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatKeyOrValue, formatRevisionTime } from './explorer.ts'
import type { Session } from './session.ts'

test('a key with an escaped byte prints differently from a key with the text of that escape', () => {
  const session = { globals: { hex: false } } as Session
  const rows: readonly (readonly [Buffer, string])[] = [
    [Buffer.from('a\n'), 'a\\x0a'],
    [Buffer.from('a\\x0a'), 'a\\x5cx0a'],
    [Buffer.from('a\u202e'), 'a\\u202e'],
    [Buffer.from('a\\u202e'), 'a\\x5cu202e'],
    [Buffer.of(0xff), '"\\xff"'],
    [Buffer.from('"\\xff"'), '"\\x5cxff"'],
    [Buffer.from('{"a":"\\"\\n"}'), '{"a":"\\"\\n"}'],
  ]
  for (const [key, want] of rows) assert.equal(formatKeyOrValue(session, key), want)
})

const timeMs = Date.parse('2026-03-02T09:14:55.300Z')

for (const [name, timeErrorMs, expected] of [
  ['an exact time is shown to the second', 5000, '2026-03-02T09:14:55Z'],
  ['a rough time is shown as a range that includes it', 150_000, '2026-03-02T09:12Z..2026-03-02T09:15Z'],
] as const) {
  test(name, () => assert.equal(formatRevisionTime({ timeMs, timeErrorMs }), expected))
}
