import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseShaped, shape } from './shape.ts'

const report = shape.object({ files: shape.list(shape.object({ bytes: shape.count })), id: shape.optional(shape.hex) })
const parse = (text: string) => parseShaped(text, report, 'report', 'Upgrade')

test('optional fields may be absent, and the fields of a later release are kept', () => {
  const value = { files: [{ bytes: 0, later: true }] }
  assert.deepEqual(parse(JSON.stringify(value)), value)
})

test('an error names the field, its value and the remedy', () => {
  for (const [text, error] of [
    ['{"files":[{"bytes":"1"}]}', /invalid report: files\[0\].bytes must be a whole number, but is "1". Upgrade$/],
    ['{"files":[{"bytes":-1}]}', /but is -1/],
    ['{"files":[],"id":12}', /id must be a string in hex/],
    ['{}', /files must be a list, but is missing/],
    ['null', /it must be an object/],
    ['Welcome', /invalid report: .*JSON/],
  ] as const)
    assert.throws(() => parse(text), error)
})

test('`pick` drops the fields of a later release, and both kinds of object return converted fields', () => {
  const fields = { id: shape.decimalId, next: shape.nullable(shape.integerFrom(-1)) }
  const value = { id: '18446744073709551615', next: null, later: 1 }
  assert.deepEqual(shape.pick(fields)(value, ''), { id: 2n ** 64n - 1n, next: null })
  assert.deepEqual(shape.object(fields)(value, ''), { id: 2n ** 64n - 1n, next: null, later: 1 })
})
