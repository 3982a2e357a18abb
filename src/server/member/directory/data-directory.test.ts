import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { testDirectory } from '../../../../test/support/temporary-directory.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { lockDataDirectory } from './data-directory.ts'

for (const walDir of ['wal', '.', 'data/member/log']) {
  for (const replaced of ['member', 'wal'] as const) {
    test(`with the WAL in ${walDir}, a replaced ${replaced} directory is left unchanged`, async (t) => {
      const root = join(testDirectory(t), 'volume')
      const directory = await lockDataDirectory(realFiles, join(root, 'data'), join(root, walDir))
      const path = directory[replaced]
      renameSync(path, `${path}.old`)
      mkdirSync(path)
      writeFileSync(join(path, 'restored'), '')
      await assert.rejects(directory.files.remove(join(path, 'restored')), /was deleted or replaced/)
      assert.deepEqual(readdirSync(path), ['restored'])
      await directory.release()
    })
  }
}
