import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hasProgressed, type StartSample } from './start-progress.ts'

const before: StartSample = { text: '', isWaiting: false, position: 5, ioBytes: 1e6 }
const cases: readonly [string, Partial<StartSample>, boolean][] = [
  ['copying data', { ioBytes: 2e6 }, true],
  ['retrying a connection', { ioBytes: 1e6 + 5000 }, false],
  ['a scrape during the wait for a quorum', { isWaiting: true, ioBytes: 1.3e6 }, false],
  ['saving a snapshot without a quorum', { isWaiting: true, ioBytes: 9e6 }, true],
  ['receiving a snapshot over a slow link', { isReceiving: true, ioBytes: 1e6 + 5000 }, true],
  ['applying the log without a leader', { isWaiting: true, position: 6 }, true],
  ['work that cannot be measured', { ioBytes: undefined }, true],
]
for (const [name, change, expected] of cases) {
  test(`${name} ${expected ? 'extends' : 'does not extend'} the start timeout`, () => {
    const after = { ...before, ...change }
    assert.equal(hasProgressed({ ...before, isWaiting: after.isWaiting }, after), expected)
  })
}
