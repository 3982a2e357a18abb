import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import { truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { openLargeState } from '../../../../test/support/fixtures/large-state.ts'
import { realClock } from '../../../platform/io/clock.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { StateCopies } from './state-copies.ts'

test('the files that only a copy holds are freed 64 MiB at a time', async () => {
  await using source = await openLargeState()
  const leftAtPause: number[] = []
  const clock = {
    setTimer: (_ms: number, run: () => void) => {
      leftAtPause.push(readdirSync(copy.directory).filter((name) => name.startsWith('merged')).length)
      return realClock.setTimer(0, run)
    },
  }
  const copies = new StateCopies({ files: realFiles, directory: source.directory, clock, logger: silentLogger })
  const copy = (await copies.copy(source.engine)) ?? assert.fail()
  for (let i = 0; i < 5; i++) {
    const path = join(copy.directory, `merged-${i}`)
    await writeFile(path, '')
    await truncate(path, 32 << 20)
  }
  await copy.remove()
  assert.deepEqual([leftAtPause, readdirSync(source.directory)], [[3, 1], ['state']])
})
