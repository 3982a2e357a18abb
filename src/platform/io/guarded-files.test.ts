import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { identifyPath } from './file-identity.ts'
import type { Files } from './files.ts'
import { guardDirectory } from './guarded-files.ts'
import { realFiles } from './real-files.ts'

const skip = process.platform !== 'linux' && 'needs Linux'

const changes: Record<string, (files: Files, directory: string) => Promise<unknown>> = {
  open: async (files, directory) => (await files.open(join(directory, 'b'), { mode: 'create' })).close(),
  makeDirectory: (files, directory) => files.makeDirectory(join(directory, 'b', 'c')),
  rename: (files, directory) => files.rename(join(directory, 'a'), join(directory, 'b')),
  unlink: (files, directory) => files.unlink(join(directory, 'a')),
  remove: (files, directory) => files.remove(join(directory, 'a')),
}

const { pin: _, ...withoutPin } = realFiles
const unpinnedFiles: Files = withoutPin

function create(directory: string): void {
  mkdirSync(directory)
  writeFileSync(join(directory, 'a'), '')
}

for (const [name, change] of Object.entries(changes)) {
  test(`${name} does not touch a directory that is put in place just after the check`, { skip }, async (t) => {
    const directory = join(testDirectory(t), 'member')
    create(directory)
    const identify = t.mock.fn(async (path: string) => realFiles.identify?.(path))
    const files = guardDirectory({ ...realFiles, identify }, directory, await identify(directory))
    identify.mock.mockImplementationOnce(async (path: string) => {
      const identity = await realFiles.identify?.(path)
      renameSync(directory, `${directory}.old`)
      create(directory)
      return identity
    })
    await change(files, directory)
    assert.notDeepEqual(readdirSync(`${directory}.old`), ['a'])
    await assert.rejects(change(files, directory), /was deleted or replaced/)
    assert.deepEqual(readdirSync(directory), ['a'])
  })

  for (const [how, base] of Object.entries({ 'with a pin': realFiles, 'without a pin': unpinnedFiles })) {
    test(`${name} ${how} does not touch a directory that is put in place just after none was found`, async (t) => {
      const directory = join(testDirectory(t), 'member')
      create(directory)
      const thenCreate =
        <T>(look: (path: string) => Promise<T>) =>
        (path: string) =>
          look(path).finally(() => create(directory))
      const looks = base.pin ? { pin: thenCreate(base.pin) } : { identify: thenCreate(identifyPath) }
      const files = guardDirectory({ ...base, ...looks }, directory, await identifyPath(directory))
      renameSync(directory, `${directory}.old`)
      if (name === 'remove') await change(files, directory)
      else await assert.rejects(change(files, directory), { code: 'ENOENT', message: /was deleted or replaced/ })
      assert.deepEqual([readdirSync(directory), readdirSync(`${directory}.old`)], [['a'], ['a']])
    })
  }
}

test('an error names the path that the caller gave', async (t) => {
  const directory = testDirectory(t)
  const files = guardDirectory(realFiles, directory, await realFiles.identify?.(directory))
  const path = join(directory, 'missing')
  await assert.rejects(files.unlink(path), { path, message: `ENOENT: no such file or directory, unlink '${path}'` })
})
