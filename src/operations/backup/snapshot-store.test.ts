import assert from 'node:assert/strict'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { test } from 'node:test'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { fileStore, writeTemporaryCopy } from './snapshot-store.ts'

const skip = process.platform !== 'linux'

test('a temporary copy has no name that a killed process could leave behind', { skip }, async (t) => {
  const directory = testDirectory(t)
  async function* chunks(): AsyncGenerator<Buffer> {
    yield Buffer.from('top ')
    assert.deepEqual(await readdir(directory), [])
    yield Buffer.from('secret')
  }
  await using copy = await writeTemporaryCopy(chunks(), directory)
  assert.deepEqual([await readFile(copy.path, 'utf8'), await readdir(directory)], ['top secret', []])
})

test('overlapping writes to one name do not mix', async (t) => {
  const name = join(testDirectory(t), 'a.db')
  async function* chunks(): AsyncGenerator<Buffer> {
    yield Buffer.from('slow ')
    await fileStore.write(name, Readable.from([Buffer.from('another file')]))
    yield Buffer.from('save')
  }
  await fileStore.write(name, chunks())
  assert.equal(await readFile(name, 'utf8'), 'slow save')
})
