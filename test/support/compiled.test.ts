import assert from 'node:assert/strict'
import { test } from 'node:test'
import { mapPositions } from './compiled.ts'

// The compiler drops this comment, so the lines below have other numbers in its output.
test('a stack trace is mapped to the lines of the source', () => {
  assert.match(mapPositions(new Error().stack ?? ''), /test\/support\/compiled\.test\.ts:7:29/)
})
