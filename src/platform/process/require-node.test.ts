import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isOlder } from './require-node.ts'

test('versions are compared as numbers', () => {
  const ascending = [
    '9.20.0',
    '26.0.0',
    '26.5.0',
    '26.5.1',
    '26.5.10',
    '26.9.0-nightly1.2',
    '26.15.1',
    '26.100.0',
    '100.0.0',
  ]
  for (const [i, version] of ascending.entries())
    for (const [j, other] of ascending.entries())
      assert.equal(isOlder(version, other), i < j, `${version} and ${other}`)
})
