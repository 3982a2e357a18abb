import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SimulatedClock } from '../../../test/support/simulated/clock.ts'
import { SimulatedDisk } from '../../../test/support/simulated/disk.ts'
import type { LogEntry } from './entry.ts'
import { Wal } from './wal.ts'

const data = Buffer.from('value')
const entry = (index: number, term: number): LogEntry => ({ index, term, type: 'normal', data })
const hardState = { term: 2, vote: 7n, commit: 2 }
/** A new leader's write, which discards the entries from index 2 on. */
const overwrite = { entries: [entry(2, 2)], hardState, mustSync: true }
const marker = { index: 2, term: 2, data }

async function createLogOfFiveEntries({ fastPath = false } = {}) {
  const disk = new SimulatedDisk(1)
  const options = () => ({ files: disk.start(), clock: new SimulatedClock(), directory: '/data/wal', fastPath })
  const wal = await Wal.create({ ...options(), metadata: data })
  await wal.append({ entries: [1, 2, 3, 4, 5].map((index) => entry(index, 1)), mustSync: true })
  const openAfterPowerLoss = () => {
    disk.stop('power')
    return Wal.open(options())
  }
  return { wal, openAfterPowerLoss }
}

test('the open segment counts as retired before the next one exists', async () => {
  const { wal } = await createLogOfFiveEntries()
  assert.equal(wal.hasRetiredSegments, false)
  const retiring = wal.retire(0)
  assert.equal(wal.hasRetiredSegments, true)
  await retiring
})

for (const order of ['before', 'after']) {
  test(`entries that are discarded ${order} their segment is retired do not keep it`, async () => {
    const { wal, openAfterPowerLoss } = await createLogOfFiveEntries()
    if (order === 'before') await wal.append(overwrite)
    await wal.retire(0)
    if (order === 'after') await wal.append(overwrite)
    assert.deepEqual([wal.retiredIndex, await wal.release(0)], [2, 0])
    await wal.markSnapshot(marker)
    assert.deepEqual([await wal.release(0), wal.hasRetiredSegments], [1, false])
    await wal.append({ entries: [entry(3, 2)], mustSync: true })
    const opened = await openAfterPowerLoss()
    assert.deepEqual([opened.hardState, opened.snapshot, opened.entries], [hardState, marker, [entry(3, 2)]])
  })
}

test('a slot beyond the last entry keeps a retired segment, also after a restart', async () => {
  const assertKept = async (log: Wal) => {
    await log.retire(0)
    assert.deepEqual([log.retiredIndex, await log.release(0)], [4, 0])
  }
  const { wal, openAfterPowerLoss } = await createLogOfFiveEntries({ fastPath: true })
  await wal.append({ ...overwrite, slots: [{ index: 4, term: 2, decided: false, data }] })
  await wal.markSnapshot(marker)
  await assertKept(wal)
  await assertKept((await openAfterPowerLoss()).wal)
})
