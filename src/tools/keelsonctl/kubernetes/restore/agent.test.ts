import assert from 'node:assert/strict'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { writeKeptLog } from '../../../../../test/support/kept-log.ts'
import { testDirectory } from '../../../../../test/support/temporary-directory.ts'
import { realFiles } from '../../../../platform/io/real-files.ts'
import { measureRoomForRestore } from './agent.ts'

const MiB = 1 << 20

test('the log for other members and an unfinished snapshot count as free space for a restore', async (t) => {
  const dataDir = testDirectory(t)
  const files = { ...realFiles, freeBytes: async () => 100 * MiB }
  assert.equal(await measureRoomForRestore(files, dataDir, assert.fail), 100 * MiB)
  await writeKeptLog(join(dataDir, 'member/wal'), MiB)
  await mkdir(join(dataDir, 'member/state.copy.delivered'))
  await writeFile(join(dataDir, 'member/state.copy.delivered/file'), Buffer.alloc(2 * MiB))
  assert.equal(Math.floor((await measureRoomForRestore(files, dataDir, assert.fail)) / MiB), 104)
})
