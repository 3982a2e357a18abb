/** With the fast path, segment headers have a field that release 0.3 does not know. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { parseHeader } from '../../../src/storage/wal/segment.ts'
import { Wal } from '../../../src/storage/wal/wal.ts'
import { builtRelease, missingRelease } from '../../support/releases.ts'
import { SimulatedClock } from '../../support/simulated/clock.ts'
import { SimulatedDisk } from '../../support/simulated/disk.ts'

const oldProgram = builtRelease('0.3.0') ?? ''
const skip = oldProgram === '' && missingRelease('0.3.0')

test('this build and 0.3 take turns to continue a log with fast path slots', { skip }, async () => {
  const old: { Wal: typeof Wal } = await import(new URL('../storage/wal/wal.js', pathToFileURL(oldProgram)).href)
  const disk = new SimulatedDisk(1)
  const [files, directory] = [disk.start(), '/wal']
  const options = { files, directory, clock: new SimulatedClock(), segmentBytes: 1, preparedBytes: 0, fastPath: true }
  const data = Buffer.from('data')
  const entries = [1, 2, 3, 4].map((index) => ({ term: 1, index, type: 'normal' as const, data }))
  const slots = entries.map(({ index }) => ({ term: 1, index: 1_000 + index, decided: false, data }))
  await (await Wal.create({ ...options, metadata: data })).close()
  for (const [i, release] of [Wal, old.Wal, Wal, old.Wal].entries()) {
    const found = await release.open(options)
    assert.deepEqual([found.entries.length, found.slots], [i, slots.slice(0, i)])
    await found.wal.append({ entries: entries.slice(i, i + 1), slots: slots.slice(i, i + 1), mustSync: true })
    await found.wal.close()
  }
  const headers = (await files.list(directory)).map((name) => parseHeader(disk.peek(join(directory, name))))
  assert.deepEqual(
    headers.map((parsed) => 'header' in parsed && parsed.header.earlierSlotsEnd),
    [undefined, 1_002, undefined, 1_004, undefined],
  )
})
