import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import test from 'node:test'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { testDirectory } from '../../support/temporary-directory.ts'
import { Processes } from './processes.ts'
import { Scope } from './scope.ts'

const deadlineMs = 60_000

test('what an interrupted step was creating is cleaned up', async () => {
  const scope = new Scope(deadlineMs)
  let cleanups = 0
  const step = scope.step('the start', async () => {
    await nextIteration()
    scope.defer(() => cleanups++)
  })
  scope.fail(new Error('interrupted'))
  await assert.rejects(step, /interrupted/)
  await scope[Symbol.asyncDispose]()
  assert.equal(cleanups, 1)
})

test('a program that cannot be started fails the rehearsal, and does not block its cleanup', async (t) => {
  const program = join(testDirectory(t), 'not-executable')
  await writeFile(program, '')
  await using scope = new Scope(deadlineMs)
  new Processes(scope).startUnlimited('the program', [program])
  await assert.rejects(
    scope.step('the start', () => scope.pause(deadlineMs)),
    /the program exited unexpectedly.*EACCES/,
  )
})
