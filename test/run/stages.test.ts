import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { testDirectory } from '../support/temporary-directory.ts'
import { hasVariants, root, testFiles } from './sources.ts'
import { stageOf, stages } from './stages.ts'

test('every directory in the table has a test file, and every test file has a stage that runs files', () => {
  const listed = Object.values(stages).flatMap(({ directories = [] }) => directories)
  const unused = listed.filter((directory) => !testFiles.some((file) => file.startsWith(directory)))
  const neverRun = testFiles.filter((file) => stages[stageOf(file)]?.directories === undefined)
  assert.deepEqual([...unused, ...neverRun], [])
})

test("a file belongs to the stage in its name, or else to its directory's stage, or else to the first stage", () => {
  const files = ['test/e2e/a.long.test.ts', 'test/e2e/a.model.test.ts', 'test/e2e/upgrade/a.test.ts', 'src/a.test.ts']
  assert.deepEqual(files.map(stageOf), ['long', 'e2e', 'upgrade', 'quick'])
})

test('the stages of every change build no release but the last', () => {
  const tools = Object.values(stages).flatMap(({ nightly, tools = [] }) => (nightly ? [] : tools))
  assert.deepEqual(
    tools.filter((tool) => tool.startsWith('release')),
    ['release'],
  )
})

test('the stage `variants` installs the tools of every file that it runs', () => {
  const needsOf = (name: string) => [...(stages[name]?.tools ?? []), ...Object.keys(stages[name]?.packages ?? {})]
  const installed = stages['variants']?.toolsOf?.flatMap(needsOf) ?? []
  const lacksTools = (file: string) => needsOf(stageOf(file)).some((need) => !installed.includes(need))
  assert.deepEqual(testFiles.filter(hasVariants).filter(lacksTools), [])
})

/** Runs the stages with a shell script in place of npm, and returns npm's calls. */
function runStages(t: TestContext, args: readonly string[], npmScript = '', PATH = testDirectory(t)) {
  writeFileSync(join(PATH, 'node'), '#!/bin/sh\n', { mode: 0o755 })
  writeFileSync(join(PATH, 'npm'), `#!/bin/sh\necho "$*" >&2\n${npmScript}\n`, { mode: 0o755 })
  const options = { cwd: PATH, env: { PATH }, encoding: 'utf8' } as const
  const { status, stdout, stderr } = spawnSync(process.execPath, [join(root, 'test/run/ci.ts'), ...args], options)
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
      'run --silent tools -- raft-scenarios',
      'test -- --stage=conformance,simulation',
    ],
    lastLine: '11 passed, 0 failed, 2 skipped',
  })
})

test("a nightly stage that touches storage runs its commands and its tests on the image's engine", (t) => {
  const PATH = testDirectory(t)
  for (const program of Object.keys(stages['engine']?.packages ?? {})) writeFileSync(join(PATH, program), '')
  const { calls } = runStages(t, ['damage'], '', PATH)
  const runs = calls.filter((call) => !call.includes('tools -- '))
  assert.ok(calls.includes('run --silent tools -- image-engine'), calls.join('\n'))
  assert.ok(
    runs.every((call) => call.startsWith('run --silent suite -- image-engine ')),
    runs.join('\n'),
  )
  assert.match(runs.at(-1) ?? '', /test -- --stage=damage$/)
})

test('a failure in the first stage stops the run', (t) => {
  assert.deepEqual(runStages(t, [], '[ "$3" != lint ]'), {
    status: 1,
    calls: ['run --silent lint', 'test'],
    lastLine: '1 passed, 1 failed, 0 skipped',
  })
})

test('a tool that fails to install fails its nightly stage, and the next stage still runs', (t) => {
  assert.deepEqual(runStages(t, ['interop', 'mutants'], '[ "$3" != tools ]'), {
    status: 1,
    calls: [
      'run --silent tools -- rpc-suites',
      'run --silent suite -- mutants',
      'run --silent sim -- mutants',
      'run --silent sim -- replica --mutants',
    ],
    lastLine: '3 passed, 1 failed, 0 skipped',
  })
})

test('--failed repeats only the failed commands of a stage, and reaches the test runner', (t) => {
  const reportFailedTest = `echo '{"passed":0,"failures":["a test"],"skipped":[]}' > "$KEELSON_TEST_RESULTS"`
  for (const [report, option] of [
    [reportFailedTest, '--failed'],
    [':', '--resume'],
  ]) {
    const directory = testDirectory(t)
    assert.equal(runStages(t, ['mutants'], `[ "$5" != replica ] || { ${report}; exit 1; }`, directory).status, 1)
    assert.deepEqual(runStages(t, ['--failed', 'mutants'], `[ "$KEELSON_TEST_RERUN" = ${option} ]`, directory), {
      status: 0,
      calls: ['run --silent sim -- replica --mutants'],
      lastLine: '1 passed, 0 failed, 0 skipped',
    })
  }
})

test('an unknown stage is rejected before anything runs', (t) => {
  const { status, calls } = runStages(t, ['quick', 'e3e'])
  assert.deepEqual([status, calls[0]], [2, 'unknown stage "e3e"'])
})
