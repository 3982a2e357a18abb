import assert from 'node:assert/strict'
import test from 'node:test'
import { findFalseCondition, findSatisfyingInterval, parseConditions } from './conditions.ts'

const revisions = [0, 1, 2, 3, 4]
/** `If-Match`, `If-None-Match`, and the mod revisions at which both hold. 0 is a missing key. */
const rows: readonly [string | undefined, string | undefined, readonly number[]][] = [
  ['*', undefined, [1, 2, 3, 4]],
  ['"2", "4"', undefined, [2, 4]],
  ['2', undefined, [2]],
  ['"0"', undefined, []],
  ['"02"', undefined, []],
  ['W/"2"', undefined, []],
  ['"a,2,b"', undefined, []],
  ['', undefined, []],
  [`${'"9", '.repeat(100)}"3"`, undefined, [3]],
  [undefined, '*', [0]],
  [undefined, '"0"', [0, 1, 2, 3, 4]],
  [undefined, 'W/"1", "3"', [0, 2, 4]],
  ['*', '"2"', [1, 3, 4]],
  ['*', '*', []],
]

for (const [match, noneMatch, expected] of rows) {
  test(`If-Match ${match?.slice(-12)} with If-None-Match ${noneMatch} holds at [${expected}]`, () => {
    const conditions = parseConditions({ 'if-match': match, 'if-none-match': noneMatch })
    assert.ok(conditions)
    assert.deepEqual(
      revisions.filter((at) => findFalseCondition(conditions, at) === undefined),
      expected,
    )
    for (const at of revisions) {
      const { above, below } = findSatisfyingInterval(conditions, at)
      const inside = revisions.filter((other) => above < other && other < below)
      assert.equal(inside.includes(at), expected.includes(at))
      assert.ok(inside.every((other) => expected.includes(other)))
    }
  })
}
