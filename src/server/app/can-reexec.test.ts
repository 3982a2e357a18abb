import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { temporaryDirectory } from '../../../test/support/temporary-directory.ts'
import { canReexec } from './can-reexec.ts'

const rows = [
  { name: 'flags alone', config: { dataDir: '/data' }, files: [], want: true },
  { name: 'a regular configuration file', config: {}, files: [fileURLToPath(import.meta.url)], want: true },
  { name: 'a configuration from a special file', config: {}, files: ['/dev/null'], want: false },
  { name: 'a configuration from standard input', config: {}, files: ['/dev/stdin'], want: false },
  { name: 'an inherited descriptor', config: { log: { outputs: ['/dev/fd/3'] } }, files: [], want: false },
]

for (const { name, config, files, want } of rows) {
  test(`a start with ${name} is ${want ? '' : 'not '}repeatable`, () => {
    assert.equal(canReexec(config, files), want)
  })
}

const lacksFlock = process.platform !== 'linux' || spawnSync('flock', ['--version']).status !== 0

test('a start is not repeatable while a descriptor holds a file lock', { skip: lacksFlock }, async () => {
  await using directory = await temporaryDirectory()
  const descriptor = openSync(join(directory.path, 'lock'), 'w')
  assert.equal(canReexec({}, []), true)
  spawnSync('flock', ['3'], { stdio: ['ignore', 'ignore', 'inherit', descriptor] })
  assert.equal(canReexec({}, []), false)
  closeSync(descriptor)
})
