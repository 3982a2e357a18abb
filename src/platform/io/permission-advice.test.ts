import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { chmodSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { readInputFile } from './input-file.ts'
import { adviseOnPermissions } from './permission-advice.ts'

/** No mode keeps root out, so root reads as another user. */
function readFailure(path: string): Error {
  const isRoot = process.geteuid?.() === 0
  if (isRoot) process.seteuid?.(1000)
  try {
    readInputFile(path)
  } catch (error) {
    return error as Error
  } finally {
    if (isRoot) process.seteuid?.(0)
  }
  assert.fail(`${path} is readable`)
}

test('the error for an unreadable input names the file or directory that denies access, also behind a link', (t) => {
  const root = testDirectory(t)
  const at = (name: string): string => join(root, name)
  chmodSync(root, 0o755)
  writeFileSync(at('key'), '', { mode: 0 })
  mkdirSync(at('closed'), { mode: 0o400 })
  symlinkSync('closed/key', at('file-link'))
  symlinkSync('closed/inner', at('directory-link'))
  const obstacles = { key: 'key', 'closed/key': 'closed', 'file-link': 'closed', 'directory-link/key': 'closed' }
  for (const [name, obstacle] of Object.entries(obstacles)) {
    const error = readFailure(at(name))
    assert.match(error.message, RegExp(`^EACCES.*/${obstacle} belongs to uid \\d+ and has mode \\d+, and this process`))
    assert.equal(adviseOnPermissions(error), undefined, 'the advice is given once')
  }
  assert.doesNotMatch(readFailure(at('missing')).message, /belongs to/)
})

test('a program that is looked up in PATH is not taken for a file in the current directory', (t) => {
  const directory = testDirectory(t)
  const path = join(directory, 'program')
  writeFileSync(path, '', { mode: 0o644 })
  const { error } = spawnSync('program', { env: { PATH: directory } })
  assert.match(String(error), /EACCES/)
  assert.equal(adviseOnPermissions(error), undefined)
  assert.match(String(adviseOnPermissions(spawnSync(path).error)), /program belongs to uid \d+ and has mode 644/)
})
