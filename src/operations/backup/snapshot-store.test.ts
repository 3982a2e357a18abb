import assert from 'node:assert/strict'
import { readdir, readFile } from 'node:fs/promises'
import { test } from 'node:test'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { writeTemporaryCopy } from './snapshot-store.ts'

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
