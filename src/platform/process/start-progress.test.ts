import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hasProgressed, type StartSample } from './start-progress.ts'

const before: StartSample = { text: '', isWaiting: false, position: 5, ioBytes: 1e6 }
const cases: readonly [string, Partial<StartSample>, boolean][] = [
  ['copying data', { ioBytes: 2e6 }, true],
  ['retrying a connection', { ioBytes: 1e6 + 5000 }, false],
  ['a scrape during the wait for a quorum', { isWaiting: true, ioBytes: 2e6 }, false],
  ['applying the log without a leader', { isWaiting: true, position: 6 }, true],
  ['work that cannot be measured', { ioBytes: undefined }, true],
]
for (const [name, change, expected] of cases) {
  test(`${name} ${expected ? 'extends' : 'does not extend'} the start timeout`, () => {
    assert.equal(hasProgressed(before, { ...before, ...change }), expected)
  })
}
