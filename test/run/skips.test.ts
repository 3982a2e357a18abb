import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { testDirectory } from '../support/temporary-directory.ts'

const runner = fileURLToPath(new URL('files.ts', import.meta.url))

function runFile(t: TestContext, body: string, { file = 'a.mjs', CI = 'true' } = {}) {
  const cwd = testDirectory(t)
  mkdirSync(dirname(join(cwd, file)), { recursive: true })
  writeFileSync(join(cwd, file), `import { describe, test } from 'node:test'\n${body}`)
  const env = { CI, KEELSON_TEST_RESULTS: join(cwd, 'results') }
  const { status } = spawnSync(process.execPath, [runner, '1', '600000', file], { cwd, env })
  const { passed, failures, skipped } = JSON.parse(readFileSync(env.KEELSON_TEST_RESULTS, 'utf8'))
  return { status, passed: passed as number, failures: failures as string[], skipped: skipped as string[] }
}

const everyKindOfSkip = `
  test('runs', { skip: false }, () => {})
  test('option', { skip: 'no tool' }, () => {})
  test('call', (t) => t.skip())
  test('parent', (t) => t.test('subtest', { skip: 'no disk' }, () => {}))
  describe('suite', { skip: 'no root' }, () => test('inner', () => {}))
  test('unfinished', { todo: true }, () => { throw new Error() })`

test('in CI, each kind of skip fails the run and is named with its reason', (t) => {
  const { status, failures, skipped } = runFile(t, everyKindOfSkip)
  assert.deepEqual([status, skipped], [1, []])
  assert.deepEqual(
    failures.map((message) => message.split('a.mjs: ')[1]),
    [
      'option (no tool)',
      'call (no reason given)',
      'subtest (no disk)',
      'suite (no root)',
      'unfinished (marked as todo)',
    ],
  )
})

test('outside CI, skips are only counted', (t) => {
  const { status, passed, failures, skipped } = runFile(t, everyKindOfSkip, { CI: '' })
  assert.deepEqual([status, passed, failures, skipped.length], [0, 2, [], 5])
})

test('in CI, a file that registers no test fails the run', (t) => {
  const { status, failures } = runFile(t, '')
  assert.equal(status, 1)
  assert.match(failures.join(), /the file ran no tests/)
})

test('a listed skip is allowed only with its own path and reason', (t) => {
  const reason = 'only in the full form'
  const body = `test('long', { skip: '${reason}' })`
  const file = 'test/k8s/a.mjs'
  assert.deepEqual(runFile(t, body, { file }), { status: 0, passed: 0, failures: [], skipped: [reason] })
  assert.equal(runFile(t, body).status, 1)
  assert.equal(runFile(t, "test('long', { skip: 'no root' })", { file }).status, 1)
})

test('a failed subtest is reported once, with its error', (t) => {
  const { status, failures } = runFile(t, "test('outer', (t) => t.test('inner', () => { throw new Error('wrong') }))")
  assert.deepEqual([status, failures.length], [1, 1])
  assert.match(failures.join(), /^a\.mjs: inner\n.*wrong/)
})
