import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { testDirectory } from '../support/temporary-directory.ts'
import { describeRun, optionForFiles, pending, recordOutcome } from './history.ts'
import { root } from './sources.ts'

const run = { commit: 'a', variant: 'v24' }

test('a run keeps the outcome of each file, and prints only a failed file in full', (t) => {
  process.chdir(testDirectory(t))
  const bodies = {
    'good.mjs': "console.log('quiet')",
    'bad.mjs': "throw new Error('loud')",
    'skip.mjs': "t.skip('no tool')",
  }
  for (const [file, body] of Object.entries(bodies))
    writeFileSync(file, `import { test } from 'node:test'\ntest('one', (t) => { ${body} })`)
  const args = [
    join(root, 'test/run/files.ts'),
    `--record=${JSON.stringify(run)}`,
    '1',
    '600000',
    ...Object.keys(bodies),
  ]
  const { stdout } = spawnSync(process.execPath, args, { env: {}, encoding: 'utf8' })
  assert.match(stdout, /^✔ good.mjs \(1 passed, .* s\)\n✖ bad.mjs .*loud.*skipped \(1\): no tool.*fail 1\n/s)
  assert.doesNotMatch(stdout, /quiet/)

  const names = [...Object.keys(bodies), 'new.mjs']
  assert.deepEqual(pending(run, undefined, names), names)
  assert.deepEqual(pending(run, '--resume', names), ['bad.mjs', 'skip.mjs', 'new.mjs'])
  assert.deepEqual(pending({ ...run, commit: 'b' }, '--resume', names), names)
  assert.deepEqual(pending({ ...run, variant: 'v20' }, '--resume', names), names)
  assert.deepEqual(pending({ ...run, commit: 'b' }, '--failed', names), ['bad.mjs'])
})

test('the last outcome decides, also after a line that was cut short', (t) => {
  process.chdir(testDirectory(t))
  recordOutcome(run, 'fixed', 'failed', 1)
  recordOutcome(run, 'broken', 'passed', 1)
  appendFileSync('.cache/test-results.jsonl', '\n{"name":"cu')
  recordOutcome(run, 'fixed', 'passed', 1)
  recordOutcome(run, 'broken', 'failed', 1)
  for (const option of ['--resume', '--failed']) assert.deepEqual(pending(run, option, ['fixed', 'broken']), ['broken'])
})

test('--failed runs the test files of a command that failed before it reached them', (t) => {
  process.chdir(testDirectory(t))
  for (const [outcome, files] of [
    ['aborted', ['never run']],
    ['failed', []],
  ] as const) {
    recordOutcome(run, 'suite', outcome, 1)
    assert.deepEqual(pending(run, '--failed', ['suite']), ['suite'])
    assert.deepEqual(pending(run, optionForFiles(run, '--failed', 'suite'), ['never run']), files)
  }
})

test('a pass does not count after an uncommitted change, with another seed, or without a commit', (t) => {
  process.chdir(testDirectory(t))
  const pass = () => recordOutcome(describeRun(), 'file', 'passed', 1)
  const mustRun = () => pending(describeRun(), '--resume', ['file']).length === 1
  const script =
    'git init && echo .cache >.gitignore && git -c user.name=test -c user.email=test@example.com commit --allow-empty -m test'
  pass()
  assert.equal(mustRun(), true)
  execFileSync('sh', ['-c', script], { env: { PATH: process.env['PATH'] }, stdio: 'pipe' })
  for (const change of [
    () => writeFileSync('new', '1'),
    () => writeFileSync('new', '2'),
    () => Object.assign(process.env, { SEED: 'other' }),
  ]) {
    pass()
    assert.equal(mustRun(), false)
    change()
    assert.equal(mustRun(), true)
  }
})
