import assert from 'node:assert/strict'
import { test } from 'node:test'
import { countJsonItems } from './json-items.ts'

const rows: readonly (readonly [text: string, items: number])[] = [
  ['{"key":"YQ"}', 1],
  ['{"a":[1,2],"b":0.5}', 4],
  ['[[[]], {}]', 4],
  ['["a" , "b",\n"c"]', 3],
  ['[1e1, 2E1, true, false, null, -3]', 3],
  ['{"a":"{[,\\"1.5\\\\","b":"{["}', 2],
  ['{"unterminated {[', 1],
]

for (const [text, items] of rows) {
  test(`${JSON.stringify(text)} has ${items} items`, () => assert.equal(countJsonItems(text), items))
}
