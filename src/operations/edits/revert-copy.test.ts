import assert from 'node:assert/strict'
import { isAbsolute } from 'node:path'
import { test } from 'node:test'
import { findDirectory } from './revert-copy.ts'

test("the directory of a revert's copy never depends on the working directory", () => {
  assert.equal(findDirectory({ XDG_STATE_HOME: '/state', HOME: '/home/ann' }), '/state/keelson')
  assert.equal(findDirectory({ XDG_STATE_HOME: 'state', HOME: '/home/ann' }), '/home/ann/.local/state/keelson')
  for (const HOME of ['', '.', 'ann']) {
    const directory = findDirectory({ HOME })
    assert.ok(isAbsolute(directory), `HOME=${HOME} gives ${directory}`)
  }
})
