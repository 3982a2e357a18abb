import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { HttpError } from './http-error.ts'
import { readJsonMembers } from './json-members.ts'

test('a string is decoded, and any other value keeps its text', () => {
  const text = ' {"a" : "x\\n", "n":12345678901234567890 ,"o":{"l": [1, {}, "]"]},"a":null}\n'
  assert.deepEqual(
    [...readJsonMembers(text)],
    [
      ['a', 'x\n'],
      ['n', '12345678901234567890'],
      ['o', '{"l": [1, {}, "]"]}'],
      ['a', 'null'],
    ],
  )
})

test('a value may be nested as deeply as it is long', () => {
  const value = '['.repeat(700_000) + ']'.repeat(700_000)
  assert.ok(new Map(readJsonMembers(`{"k":${value}}`)).get('k') === value)
})

function isAccepted(parse: () => unknown, errorType: new (...args: never[]) => Error): boolean {
  try {
    parse()
    return true
  } catch (error) {
    if (error instanceof errorType) return false
    throw error
  }
}

test('exactly the objects that JSON.parse accepts are accepted', async () => {
  const insertion = fc.constantFrom('', ...'{}[],:"\\ \n\t0-.e', 'null', '"a"', '\u00a0')
  const property = fc.property(
    fc.json(),
    fc.nat(),
    fc.nat({ max: 2 }),
    insertion,
    (value, offset, removed, inserted) => {
      const valid = `{"k":${value.replace(/[^ -~]/g, 'x')},"l":[{}]}`
      const at = 1 + (offset % valid.length)
      const text = valid.slice(0, at) + inserted + valid.slice(at + removed)
      assert.equal(
        isAccepted(() => [...readJsonMembers(text)], HttpError),
        isAccepted(() => JSON.parse(text), SyntaxError),
      )
    },
  )
  await fc.assert(property, { numRuns: 2000 })
})
