import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { runCommand } from '../../../test/support/run-command.ts'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { isSharedFile, readInputFile } from './input-file.ts'

test('a pipe keeps its content until a regular file replaces it', async (t) => {
  const path = join(testDirectory(t), 'pipe')
  execFileSync('mkfifo', [path])
  const writer = runCommand('sh', ['-c', 'printf once >"$0"', path])
  assert.deepEqual([readInputFile(path).toString(), isSharedFile(path)], ['once', false])
  await writer
  rmSync(path)
  assert.equal(readInputFile(path).toString(), 'once')
  writeFileSync(path, 'file')
  assert.deepEqual([readInputFile(path).toString(), isSharedFile(path)], ['file', true])
})

test('a file over the limit, an endless device and a directory are rejected', (t) => {
  const directory = testDirectory(t)
  const path = join(directory, 'file')
  writeFileSync(path, '1234')
  assert.equal(readInputFile(path, 4).length, 4)
  for (const large of [path, '/dev/zero']) assert.throws(() => readInputFile(large, 3), /larger than the limit of 3 B/)
  assert.throws(() => readInputFile(directory), /it is a directory/)
})
