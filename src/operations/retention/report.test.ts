import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatRetentionReport, parseRetentionReport } from './report.ts'

test('a report stays below 2 KB, and keeps the end of the name and the start of the reason', () => {
  const text = formatRetentionReport({
    notContinued: 3,
    example: `${'€'.repeat(2000)}.db`,
    reason: `it${'\0'.repeat(2000)}`,
  })
  assert.ok(Buffer.byteLength(text) < 2000)
  const report = parseRetentionReport(text)
  assert.deepEqual([report?.notContinued, report?.example.slice(-3), report?.reason.slice(0, 2)], [3, '.db', 'it'])
})

test('other text is not a report, and unknown or missing fields are tolerated', () => {
  for (const text of [undefined, '', 'Error: no leader', 'null', '7', '{"notContinued":-1}', '{"notContinued":"1"}'])
    assert.equal(parseRetentionReport(text), undefined)
  assert.deepEqual(parseRetentionReport('{"notContinued":1,"more":2}'), { notContinued: 1, example: '', reason: '' })
})
