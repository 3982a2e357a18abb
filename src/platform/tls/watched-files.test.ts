import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { WatchedFiles } from './watched-files.ts'

test('a file that changed during a lack of descriptors is read afterwards', (t) => {
  const path = join(testDirectory(t), 'cert')
  writeFileSync(path, 'old')
  const build = t.mock.fn((contents: readonly Buffer[]) => contents.join())
  const log = { info: () => undefined, warn: () => undefined }
  const watched = new WatchedFiles({ files: [{ flag: '--cert', path }], build, log })
  writeFileSync(path, 'renewed')
  build.mock.mockImplementationOnce(() => {
    throw Object.assign(new Error('too many open files'), { code: 'EMFILE' })
  })
  assert.deepEqual([watched.current, watched.current], ['old', 'renewed'])
})
