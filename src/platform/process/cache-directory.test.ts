import assert from 'node:assert/strict'
import { chmodSync, mkdirSync, rmdirSync, symlinkSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { temporaryDirectory } from '../../../test/support/temporary-directory.ts'
import { openPrivateDirectory } from './cache-directory.ts'

const uid = process.geteuid?.() ?? 0

const changes: Record<string, (directory: string) => void> = {
  'its group can enter it': (directory) => chmodSync(directory, 0o710),
  'others can rename it': (directory) => chmodSync(dirname(directory), 0o777),
  'others can rename its parent': (directory) => chmodSync(dirname(dirname(directory)), 0o770),
  'it is a link': (directory) => {
    rmdirSync(directory)
    symlinkSync('..', directory)
  },
  'its parent is missing': (directory) => {
    rmdirSync(directory)
    rmdirSync(dirname(directory))
  },
}

for (const [name, change] of Object.entries(changes)) {
  test(`the cache directory is not used if ${name}`, async () => {
    await using root = await temporaryDirectory()
    const parent = join(root.path, 'tmp')
    mkdirSync(parent)
    chmodSync(parent, 0o1777)
    const directory = openPrivateDirectory(parent, uid)
    assert.ok(directory !== undefined)
    change(directory)
    assert.equal(openPrivateDirectory(parent, uid), undefined)
  })
}

test('the cache directory is not used if another user owns it', async () => {
  await using root = await temporaryDirectory()
  assert.equal(openPrivateDirectory(root.path, uid + 1), undefined)
})

test('the cache directory is not used if its disk is nearly full', async () => {
  await using root = await temporaryDirectory()
  assert.equal(openPrivateDirectory(root.path, uid, Number.POSITIVE_INFINITY), undefined)
})
