import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { testDirectory } from '../support/temporary-directory.ts'
import { stageOf, stages } from './stages.mjs'

const root = fileURLToPath(new URL('../..', import.meta.url))

test('every path in the table puts a test file into its stage', () => {
  const files = ['src', 'scripts', 'test']
    .flatMap((top) => readdirSync(join(root, top), { recursive: true }).map((path) => `${top}/${path}`))
    .filter((path) => path.endsWith('.test.ts'))
  const unused = Object.entries(stages).flatMap(([name, { tests = [] }]) =>
    tests.filter((start) => !files.some((file) => file.startsWith(start) && stageOf(file) === name)),
  )
  assert.deepEqual(unused, [])
})

test("a new file belongs to its directory's stage, or else to the first stage", () => {
  assert.deepEqual(['test/e2e/new.test.ts', 'test/new/new.test.ts'].map(stageOf), ['e2e', 'quick'])
})

/** Runs the stages with a shell script in place of npm, and returns npm's calls. */
function runStages(t: TestContext, args: readonly string[], npmScript = '') {
  const PATH = testDirectory(t)
  writeFileSync(join(PATH, 'node'), '#!/bin/sh\n', { mode: 0o755 })
  writeFileSync(join(PATH, 'npm'), `#!/bin/sh\necho "$*" >&2\n${npmScript}\n`, { mode: 0o755 })
  const options = { cwd: root, env: { PATH }, encoding: 'utf8' } as const
  const { status, stdout, stderr } = spawnSync(process.execPath, ['test/run/ci.mjs', ...args], options)
  return { status, calls: stderr.trimEnd().split('\n'), lastLine: stdout.trimEnd().split('\n').at(-1) }
}

test('the first stage runs before any tool is installed, and the last line adds up all results', (t) => {
  const report = `[ "$1" != test ] || echo '{"passed":5,"failures":[],"skipped":["why"]}' > "$KEELSON_TEST_RESULTS"`
  assert.deepEqual(runStages(t, ['conformance', 'simulation', 'quick'], report), {
    status: 0,
    calls: [
      'run --silent lint',
      'test',
      'run --silent tools -- etcd',
      'run --silent tools -- older-etcd',
      'test -- --stage=conformance,simulation',
    ],
    lastLine: '11 passed, 0 failed, 2 skipped',
  })
})

test('a failure in the first stage stops the run', (t) => {
  assert.deepEqual(runStages(t, [], '[ "$3" != lint ]'), {
    status: 1,
    calls: ['run --silent lint', 'test'],
    lastLine: '1 passed, 1 failed, 0 skipped',
  })
})

test('a tool that fails to install fails its nightly stage, and the next stage still runs', (t) => {
  assert.deepEqual(runStages(t, ['interop', 'node'], '[ "$3" != tools ]'), {
    status: 1,
    calls: ['run --silent tools -- rpc-suites', 'run --silent suite -- node'],
    lastLine: '1 passed, 1 failed, 0 skipped',
  })
})

test('an unknown stage is rejected before anything runs', (t) => {
  const { status, calls } = runStages(t, ['quick', 'e3e'])
  assert.deepEqual([status, calls[0]], [2, 'unknown stage "e3e"'])
})
