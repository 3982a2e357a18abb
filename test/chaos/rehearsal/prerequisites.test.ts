import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import test from 'node:test'
import { builtProgram } from '../../support/keelson-process.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { checkPrerequisites, rejectSkipsInCi } from './prerequisites.ts'
import { parseSettings } from './settings.ts'

function settings(args: string[], previous?: string) {
  const parsed = parseSettings(['--data-mb=1', ...args], ['upgrade', 'kill', 'freeze'])
  assert.ok(parsed !== undefined)
  return { ...parsed, previous }
}

test('an empty number is rejected, and --only may be repeated', () => {
  assert.throws(() => settings(['--minutes', '']), /--minutes must be a number of at least 0, not ""/)
  assert.deepEqual(settings(['--only', 'kill', '--only', 'freeze']).only, ['kill', 'freeze'])
})

test('the upgrade is skipped without a previous release, unless it was asked for', () => {
  assert.match(checkPrerequisites(settings([])).upgrade ?? '', /npm run tools -- release/)
  assert.equal(checkPrerequisites(settings(['--only', 'kill'])).upgrade, undefined)
  assert.throws(() => checkPrerequisites(settings(['--only', 'upgrade'])), /cannot run upgrade/)
})

test('a skipped part is an error only in CI', () => {
  const skips = { 'the Go tenant': 'it needs Go' }
  assert.throws(() => rejectSkipsInCi(skips, { CI: 'true' }), /cannot skip the Go tenant \(it needs Go\)/)
  assert.doesNotThrow(() => rejectSkipsInCi(skips, {}))
  assert.doesNotThrow(() => rejectSkipsInCi({}, { CI: 'true' }))
})

test('the previous release must be a server of another version', async (t) => {
  const previous = join(testDirectory(t), 'keelson.js')
  assert.throws(() => checkPrerequisites(settings([], previous)), /is not a Keelson server/)
  assert.throws(() => checkPrerequisites(settings([], dirname(builtProgram))), /is not a Keelson server/)
  assert.throws(() => checkPrerequisites(settings([], builtProgram)), /has this checkout's version/)
  await writeFile(previous, "console.log('Keelson Version: 0.2.0')")
  assert.equal(checkPrerequisites(settings([], previous)).upgrade, undefined)
})

test('data that cannot fit on the disk is rejected', () => {
  assert.throws(() => checkPrerequisites(settings(['--data-mb=2e9'])), /lower --data-mb, or set TMPDIR/)
})
