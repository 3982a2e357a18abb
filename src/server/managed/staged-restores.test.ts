import assert from 'node:assert/strict'
import { appendFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { realClock } from '../../platform/io/clock.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import { silentLogger } from '../../platform/telemetry/log.ts'
import { StagedRestores } from './staged-restores.ts'

test('only a complete snapshot is reported, and only one that has not changed for an hour is deleted', async (t) => {
  const directory = testDirectory(t)
  let minutes = 0
  const clock = { ...realClock, monotonicMs: () => minutes * 60_000 }
  const staged = new StagedRestores(directory, { files: realFiles, clock, logger: silentLogger })
  for (const name of ['restore-aa', 'restore-bb.part', 'volume.json']) appendFileSync(join(directory, name), 'x')
  for (minutes of [0, 59]) await staged.deleteAbandoned()
  await staged.refresh()
  assert.deepEqual(staged.ids(), ['aa'])
  appendFileSync(join(directory, 'restore-bb.part'), 'x')
  minutes = 61
  await staged.deleteAbandoned()
  assert.deepEqual(readdirSync(directory), ['restore-bb.part', 'volume.json'])
})
