import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SimulatedClock } from '../../../test/support/simulated/clock.ts'
import { SimulatedDisk } from '../../../test/support/simulated/disk.ts'
import type { LogEntry, LogSlot, LogWrite } from './entry.ts'
import { readLog } from './reader.ts'
import { type OpenedWal, Wal, type WalOptions } from './wal.ts'

const directory = '/data/wal'
const data = Buffer.alloc(700, 'v')
const fast: LogEntry = { term: 1, index: 1, type: 'normal', data, mark: 'fast' }
const start: LogEntry[] = [
  { term: 2, index: 1, type: 'normal', data, mark: 'recovered' },
  { term: 2, index: 2, type: 'normal', data: Buffer.alloc(0) },
]

function slot(index: number, decided = false): LogSlot {
  return { term: 1, index, decided, data }
}

function committing(commit: number): Partial<LogWrite> {
  return { hardState: { term: 2, vote: 0n, commit } }
}

/** Options that start a new segment after every write. */
function optionsOn(disk: SimulatedDisk, fastPath: boolean): WalOptions {
  return { files: disk.start(), clock: new SimulatedClock(), directory, preparedBytes: 0, segmentBytes: 1, fastPath }
}

async function written(
  writes: readonly Partial<LogWrite>[],
  { fastPath = true, seed = 1 } = {},
): Promise<SimulatedDisk> {
  const disk = new SimulatedDisk(seed)
  const wal = await Wal.create({ ...optionsOn(disk, fastPath), metadata: Buffer.from('member') })
  for (const write of writes) await wal.append({ entries: [], mustSync: true, ...write })
  await wal.close()
  return disk
}

function reopened(disk: SimulatedDisk, fastPath: boolean): Promise<OpenedWal> {
  disk.stop('power')
  return Wal.open(optionsOn(disk, fastPath))
}

async function versions(disk: SimulatedDisk): Promise<number[]> {
  const files = disk.start()
  const names = await files.list(directory)
  return Promise.all(names.map(async (name) => (await files.readFile(`${directory}/${name}`)).readUInt8(7)))
}

/** True if `work` finished before the power failed. */
async function ends(work: Promise<unknown>): Promise<boolean> {
  try {
    await work
    return true
  } catch (error) {
    if (error instanceof Error && ['Stopped', 'WalWriteError'].includes(error.name)) return false
    throw error
  }
}

test('wal: recovery returns entry marks and the last slot of each uncommitted index', async () => {
  const disk = await written([
    { slots: [slot(1), slot(2), slot(3)] },
    { entries: [fast], slots: [slot(2, true)] },
    committing(1),
  ])
  const { entries, slots } = await reopened(disk, true)
  assert.deepEqual({ entries, slots }, { entries: [fast], slots: [slot(2, true), slot(3)] })
})

test('wal: slots survive a received snapshot and segment release, including after a restart', async () => {
  const disk = await written([{ entries: [fast] }])
  const { wal } = await reopened(disk, true)
  await wal.append({ entries: [], slots: [slot(5), slot(6)], mustSync: true })
  await wal.append({ entries: [], snapshot: { index: 5, term: 1, data }, mustSync: true })
  assert.equal(await wal.release(5), 1)
  await (await reopened(disk, true)).wal.release(5)
  assert.deepEqual((await reopened(disk, true)).slots, [slot(6)])
})

test('wal: a start entry and the slot of the entry that it replaces survive a crash together or not at all', async () => {
  const outcomes = new Set<number>()
  for (let seed = 0; seed < 40; seed++) {
    const disk = await written([{ entries: [fast] }], { seed })
    const { wal } = await reopened(disk, true)
    disk.stopAt = { operation: disk.operations + 1 + (seed % 2), how: 'power' }
    await ends(wal.append({ entries: start, slots: [slot(1, true)], mustSync: true }))
    const { entries, slots } = await reopened(disk, true)
    assert.deepEqual(entries, slots.length === 0 ? [fast] : start)
    outcomes.add(slots.length)
  }
  assert.equal(outcomes.size, 2)
})

test('wal: a log switches to version 2 when opened with the fast path, and back to 1 without it', async () => {
  const disk = await written([], { fastPath: false })
  for (const [fastPath, want] of [
    [false, [1]],
    [true, [1, 2]],
    [true, [1, 2]],
    [false, [1]],
  ] as const) {
    assert.equal((await reopened(disk, fastPath)).needsFastPath, fastPath)
    assert.deepEqual([...new Set(await versions(disk))], want)
  }
})

test('wal: a log opened without the fast path keeps its slots and marks', async () => {
  for (const write of [
    { entries: [fast], slots: [] },
    { entries: [], slots: [slot(1)] },
  ]) {
    const disk = await written([write], { fastPath: false })
    await reopened(disk, false)
    const { entries, slots, needsFastPath } = await reopened(disk, false)
    assert.deepEqual({ entries, slots, needsFastPath }, { ...write, needsFastPath: true })
  }
})

test('wal: a committed start keeps its marks without the fast path, so that a leader does not split it', async () => {
  const disk = await written([{ entries: start }, committing(2)])
  await reopened(disk, false)
  assert.deepEqual((await reopened(disk, false)).entries, start)
})

test('wal: a crash at any step of the conversion to version 1 loses nothing, and the next startup completes it', async () => {
  for (let step = 1, done = false; !done; step++) {
    const disk = await written([{ slots: [slot(1)] }, { entries: start }, committing(2)], { seed: step })
    const { wal } = await reopened(disk, true)
    await wal.markSnapshot({ index: 1, term: 2, data })
    await wal.close()
    const options = optionsOn(disk, false)
    disk.stopAt = { operation: disk.operations + step, how: 'power' }
    done = await ends(Wal.open(options))
    await reopened(disk, false)
    const { entries, state, fastPath } = await readLog(disk.start(), directory)
    assert.deepEqual(entries, start.slice(1))
    assert.deepEqual([state.hardState.commit, fastPath.anywhere], [2, false])
  }
})
