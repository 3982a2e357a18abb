import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { testDirectory } from '../support/temporary-directory.ts'
import { root } from './sources.ts'

/** The child lives as long as the runner, which is its grandparent. */
const holdPipes = `require('node:child_process').spawn(process.execPath, ['-e', 'setInterval(() => process.kill(' + process.ppid + ', 0), 100)'], { stdio: 'inherit' })`
const hangs = {
  'handle.cjs': 'setInterval(() => {}, 1000)',
  'loop.cjs': "process.on('SIGTERM', () => {}); for (;;);",
  'child.cjs': holdPipes,
}

test('a file that leaves a handle open, loops or leaves a child behind is killed, and fails by name', (t) => {
  const cwd = testDirectory(t)
  for (const [file, body] of Object.entries(hangs))
    writeFileSync(join(cwd, file), `require('node:test').test('one', () => { ${body} })`)
  const args = [join(root, 'test/run/files.ts'), '3', '1500', ...Object.keys(hangs)]
  const options = { cwd, env: {}, encoding: 'utf8', timeout: 120_000, killSignal: 'SIGKILL' } as const
  const { status, stdout } = spawnSync(process.execPath, args, options)
  assert.equal(status, 1, stdout)
  for (const file of Object.keys(hangs)) assert.ok(stdout.includes(`✖ ${file} (`), stdout)
})
