import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { SimulatedDisk } from '../../../../test/support/simulated/disk.ts'
import { Log } from '../../../consensus/raft/log.ts'
import { emptyHardState, emptySnapshot } from '../../../consensus/raft/storage.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { encodeConfState } from '../../../state/cluster/conf-state-record.ts'
import { damageError } from '../../../storage/engine/damage.ts'
import { Wal } from '../../../storage/wal/wal.ts'
import { LogRetention } from './log-retention.ts'
import { LogTruncator, type LogTruncatorOptions } from './log-truncator.ts'

const confState = { voters: [1n], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false }

async function logOfSixty() {
  const files = new SimulatedDisk(1).start()
  const options = { files, clock: new SimulatedClock(), directory: '/wal', segmentBytes: 1_000 }
  const log = await Wal.create({ ...options, metadata: Buffer.alloc(0) })
  const entries = Array.from({ length: 60 }, (_, i) => ({
    term: 1,
    index: i + 1,
    type: 'normal' as const,
    data: Buffer.alloc(100),
  }))
  for (const entry of entries) {
    await log.append({ entries: [entry], hardState: { term: 1, vote: 1n, commit: entry.index }, mustSync: true })
  }
  const raftLog = new Log({ hardState: emptyHardState, snapshot: emptySnapshot, entries })
  return { options, log, raftLog }
}

test('the log is not truncated after a failed engine sync', async () => {
  const { options, log, raftLog } = await logOfSixty()
  let syncs = 0
  const machine = {
    appliedIndex: 0,
    flushedIndex: 0,
    syncedIndex: 0,
    appliedBytes: 0,
    confStateRecord: encodeConfState(confState),
    // Only the second sync fails, because RocksDB recovers by itself.
    sync: async () => {
      if (++syncs === 2) throw new Error('EIO')
      machine.syncedIndex = machine.appliedIndex
      return machine.syncedIndex
    },
  }
  const failures: unknown[] = []
  const truncator = new LogTruncator(
    {
      machine,
      raftLog,
      log,
      logger: silentLogger,
      snapshotCount: 20,
      keepEntries: 5,
      onFailure: (error) => failures.push(error),
    },
    0,
  )
  const firstIndexes: number[] = []
  for (const appliedIndex of [20, 40, 60]) {
    machine.appliedIndex = appliedIndex
    truncator.onApplied()
    await truncator.waitUntilIdle()
    firstIndexes.push(raftLog.firstIndex)
  }
  assert.deepEqual(firstIndexes, [16, 16, 16])
  assert.equal(failures.length, 1)
  await log.close()
  const { snapshot } = await Wal.open(options)
  assert.equal(snapshot.index, 20)
})

test('truncating past the synced index fails an assertion and truncates nothing', async () => {
  const { log, raftLog } = await logOfSixty()
  const confStateRecord = encodeConfState(confState)
  const machine = {
    appliedIndex: 60,
    flushedIndex: 60,
    syncedIndex: 40,
    appliedBytes: 0,
    confStateRecord,
    sync: async () => 60,
  }
  const rest = { logger: silentLogger, snapshotCount: 20, keepEntries: 0, onFailure: assert.ifError }
  await assert.rejects(
    new LogTruncator({ machine, raftLog, log, ...rest }, 0).truncate(0),
    /never truncated past.*60, 40/,
  )
  assert.equal(raftLog.firstIndex, 1)
  await log.close()
})

test('a pin keeps the log only until the pinned entries exceed their limit', async () => {
  const { log, raftLog } = await logOfSixty()
  const confStateRecord = encodeConfState(confState)
  const machine = {
    appliedIndex: 0,
    flushedIndex: 60,
    syncedIndex: 60,
    appliedBytes: 0,
    confStateRecord,
    sync: async () => 0,
  }
  machine.sync = async () => machine.appliedIndex
  const rest = { logger: silentLogger, snapshotCount: 10, keepEntries: 0, onFailure: assert.ifError }
  const truncator = new LogTruncator({ machine, raftLog, log, pinnedBytesMax: () => 2500, ...rest }, 0)
  const seen: (readonly [firstIndex: number, isPinned: boolean])[] = []
  for (let index = 10; index <= 50; index += 10) {
    Object.assign(machine, { appliedIndex: index, appliedBytes: 1000 })
    await truncator.truncate(0)
    if (index === 10) truncator.pin(10)
    seen.push([raftLog.firstIndex, truncator.pinnedIndex === 10])
  }
  assert.deepEqual(seen, [
    [11, true],
    [11, true],
    [11, true],
    [41, false],
    [51, false],
  ])
  await log.close()
})

/** A leader whose sixty entries are all applied and written to the engine. */
async function memberOfSixty(overrides: Partial<LogTruncatorOptions> = {}, appliedIndex = 60) {
  const { options, log, raftLog } = await logOfSixty()
  const confStateRecord = encodeConfState(confState)
  const machine = {
    appliedIndex,
    flushedIndex: 60,
    syncedIndex: 60,
    appliedBytes: 0,
    confStateRecord,
    sync: async () => 5,
  }
  const cluster = { replicatedIndex: 60 }
  const rest = { logger: silentLogger, snapshotCount: 1000, keepEntries: 0, onFailure: assert.ifError }
  const truncator = new LogTruncator(
    { machine, raftLog, log, replicatedIndex: () => cluster.replicatedIndex, ...rest, ...overrides },
    0,
  )
  return { options, log, raftLog, machine, cluster, truncator }
}

const keptEntries = [
  { name: 'may span several markers', bytes: [1, 1, 1, 1, 1, 1], kept: 35 },
  { name: 'take at most half of the memory limit', bytes: [1, 1, 1, 20_000, 20_000, 20_000], kept: 25 },
  { name: 'include few large ones before small ones', bytes: [1, 1, 1, 1, 96_000, 1], kept: 15 },
]
for (const { name, bytes, kept } of keptEntries) {
  test(`the entries kept for slow followers ${name}`, async () => {
    const settings = { snapshotCount: 10, keepEntries: 35, appliedBytesMax: () => 100_000, replicatedIndex: () => 0 }
    const { log, raftLog, machine, truncator } = await memberOfSixty(settings)
    machine.sync = async () => machine.appliedIndex
    for (const [i, appliedBytes] of bytes.entries()) {
      Object.assign(machine, { appliedIndex: 10 * (i + 1), appliedBytes })
      truncator.onApplied()
      await truncator.waitUntilIdle()
    }
    assert.equal(raftLog.firstIndex, 61 - kept)
    await log.close()
  })
}

const droppedFromMemory = [
  { name: 'up to the slowest member', replicatedIndex: 50, firstIndex: 51 },
  { name: 'up to what the engine holds', flushedIndex: 45, firstIndex: 46 },
  { name: 'not while a member is far behind', replicatedIndex: 0, firstIndex: 6 },
  { name: 'not while the log is pinned', isPinned: true, firstIndex: 6 },
  { name: 'also before the first truncation', isNew: true, firstIndex: 61 },
]
for (const { name, replicatedIndex = 60, flushedIndex = 60, isPinned, isNew, firstIndex } of droppedFromMemory) {
  test(`a leader drops replicated entries from memory, but not from disk: ${name}`, async () => {
    const { options, log, raftLog, machine, cluster, truncator } = await memberOfSixty()
    if (!isNew) await truncator.truncate(0)
    if (isPinned) truncator.pin(5)
    machine.flushedIndex = flushedIndex
    cluster.replicatedIndex = replicatedIndex
    truncator.onApplied()
    assert.equal(raftLog.firstIndex, firstIndex)
    assert.equal(raftLog.snapshot.index, firstIndex - 1)
    await log.close()
    assert.equal((await Wal.open(options)).entries.length, isNew ? 60 : 55)
  })
}

test('a follower keeps its newest replicated entries in memory', async () => {
  const { log, raftLog, truncator } = await memberOfSixty({ isFollower: () => true, keepEntries: 20 })
  truncator.onApplied()
  assert.equal(raftLog.firstIndex, 41)
  await log.close()
})

test('the log on disk is still truncated after its entries have left memory', async () => {
  const { options, log, raftLog, machine, truncator } = await memberOfSixty()
  await truncator.truncate(0)
  truncator.onApplied()
  assert.equal(raftLog.firstIndex, 61)
  const segments = log.segmentCount
  machine.sync = async () => 60
  await truncator.truncate(10)
  assert.ok(log.segmentCount < segments)
  await log.close()
  assert.equal((await Wal.open(options)).snapshot.index, 60)
})

test('a damaged member keeps its log until the entries reach their memory limit', async () => {
  const { log, raftLog } = await logOfSixty()
  const indexes = { appliedIndex: 60, flushedIndex: 60, syncedIndex: 60 }
  const machine = { ...indexes, appliedBytes: 0, confStateRecord: encodeConfState(confState), sync: async () => 60 }
  const damage = { first: damageError('/state', 'a block fails its checksum') }
  const rest = { logger: silentLogger, snapshotCount: 20, keepEntries: 0, onFailure: assert.ifError }
  const truncator = new LogTruncator({ machine, raftLog, log, damage, appliedBytesMax: () => 6_000, ...rest }, 0)
  for (const [appliedBytes, markedIndex] of [
    [5_999, 0],
    [6_000, 60],
  ] as const) {
    machine.appliedBytes = appliedBytes
    truncator.onApplied()
    await truncator.waitUntilIdle()
    assert.equal(truncator.markedIndex, markedIndex)
  }
})

/** A member whose log is marked at entry 60, with a member that has only entry 20. */
async function memberWithKeptLog({ keepEntries = 5000, pinnedIndex = 0 } = {}) {
  const { log, raftLog } = await logOfSixty()
  const indexes = { appliedIndex: 60, flushedIndex: 60, syncedIndex: 60, appliedBytes: 6000 }
  const machine = { ...indexes, confStateRecord: encodeConfState(confState), sync: async () => 60 }
  const state = { replicated: 20, freeBytes: 2 ** 40, nowMs: 0 }
  const { history } = log
  const retention = new LogRetention({
    history,
    keepEntries,
    storeBytes: () => 0,
    freeDiskBytes: async () => state.freeBytes,
  })
  const role = { replicatedIndex: () => state.replicated, isFollower: () => true, nowMs: () => state.nowMs }
  const rest = { logger: silentLogger, snapshotCount: 20, keepEntries: 0, onFailure: assert.ifError }
  const truncator = new LogTruncator({ machine, raftLog, log, retention, pinnedBytesMax: () => 1, ...role, ...rest }, 0)
  if (pinnedIndex > 0) truncator.pin(pinnedIndex)
  await truncator.truncate(0)
  /** Returns the first index on disk after the next check. */
  const after = async (change: Partial<typeof state>): Promise<number> => {
    Object.assign(state, change, { nowMs: state.nowMs + 1000 })
    truncator.onApplied()
    await truncator.waitUntilIdle()
    return history.firstIndex
  }
  return { raftLog, truncator, after }
}

test('a follower keeps on disk what another member lacks, and releases it as that member catches up', async () => {
  const { after } = await memberWithKeptLog()
  const firstIndexes = [await after({}), await after({ replicated: 40 }), await after({ replicated: 61 })]
  assert.deepEqual(firstIndexes, [17, 37, Number.POSITIVE_INFINITY])
})

test('the kept log is deleted without any write when the disk fills, or when a snapshot needs its space', async () => {
  assert.equal(await (await memberWithKeptLog()).after({ freeBytes: 2 ** 28 }), Number.POSITIVE_INFINITY)
  const { truncator, after } = await memberWithKeptLog()
  assert.ok(truncator.keptBytes > 0)
  await truncator.releaseKeptLog()
  assert.equal(await after({}), Number.POSITIVE_INFINITY)
})

test('a pin beyond its memory limit lasts on disk until the disk fills', async () => {
  const { raftLog, truncator, after } = await memberWithKeptLog({ keepEntries: 0, pinnedIndex: 10 })
  assert.deepEqual([await after({}), raftLog.firstIndex, truncator.pinnedIndex], [9, 61, 10])
  await after({ freeBytes: 0 })
  assert.equal(truncator.pinnedIndex, Number.POSITIVE_INFINITY)
})

for (const [name, hasRetention] of [
  ['if the disk is short of space', true],
  ['under C-Raft', false],
] as const) {
  test(`a pin holds its entries in memory, but not on disk, ${name}`, async () => {
    const { log, raftLog } = await logOfSixty()
    const indexes = { appliedIndex: 60, flushedIndex: 60, syncedIndex: 60, appliedBytes: 6000 }
    const machine = { ...indexes, confStateRecord: encodeConfState(confState), sync: async () => 60 }
    const disk = { history: log.history, keepEntries: 5000, storeBytes: () => 0, freeDiskBytes: async () => 0 }
    const retention = hasRetention ? new LogRetention(disk) : undefined
    const rest = { logger: silentLogger, snapshotCount: 20, keepEntries: 0, onFailure: assert.ifError }
    const truncator = new LogTruncator({ machine, raftLog, log, retention, pinnedBytesMax: () => 6000, ...rest }, 0)
    truncator.pin(10)
    await truncator.truncate(0)
    assert.deepEqual([raftLog.firstIndex, truncator.pinnedIndex, log.segmentCount], [11, 10, 1])
    await log.close()
  })
}

test('a repair holds the marker up to its memory limit, and a stopped truncator writes none', async () => {
  const { log, raftLog } = await logOfSixty()
  const indexes = { appliedIndex: 0, flushedIndex: 60, syncedIndex: 60 }
  const machine = {
    ...indexes,
    appliedBytes: 0,
    confStateRecord: encodeConfState(confState),
    sync: async () => machine.appliedIndex,
  }
  const rest = { logger: silentLogger, snapshotCount: 5, keepEntries: 0, onFailure: assert.ifError }
  const truncator = new LogTruncator({ machine, raftLog, log, heldBytesMax: () => 50_000, ...rest }, 0)
  const markAfter = async (appliedIndex: number, appliedBytes: number): Promise<number> => {
    Object.assign(machine, { appliedIndex, appliedBytes })
    truncator.onApplied()
    await truncator.waitUntilIdle()
    return truncator.markedIndex
  }
  await truncator.holdMarker(async () => {
    assert.equal(await markAfter(20, 40_000), 0)
    assert.equal(await markAfter(30, 45_000), 30)
  })
  assert.equal(await markAfter(40, 0), 40)
  await truncator.stop()
  assert.equal(await markAfter(50, 0), 40)
  await log.close()
})

/** A member that was opened at entry 4, that syncs every ten entries, and whose engine has flushed up to `tables.index`. */
async function memberWithMemtables(overrides: Partial<LogTruncatorOptions> = {}) {
  const tables = { index: 4, hasRoom: async () => true }
  let written = tables.index
  const memtables = {
    hasRoomToFlush: () => tables.hasRoom(),
    flush: async (): Promise<void> => {
      tables.index = written
    },
    track: (): (() => boolean) => {
      const position = written
      return () => tables.index >= position
    },
  }
  const member = await memberOfSixty({ snapshotCount: 10, replicatedIndex: () => 0, memtables, ...overrides }, written)
  const { machine, truncator } = member
  machine.sync = async () => machine.appliedIndex
  /** Returns the marked index after each step. */
  const apply = async (...indexes: number[]): Promise<number[]> => {
    const marked: number[] = []
    for (const index of indexes) {
      machine.appliedIndex = written = index
      truncator.onApplied()
      await truncator.waitUntilIdle()
      marked.push(truncator.markedIndex)
    }
    return marked
  }
  return { ...member, tables, apply }
}

test('the log on disk is kept back to the last entry in a table file, but the log in memory is not', async () => {
  const { options, log, raftLog, tables, apply } = await memberWithMemtables()
  assert.deepEqual(await apply(10, 20, 30, 40), [4, 4, 4, 4])
  assert.equal(raftLog.firstIndex, 41)
  const { segmentCount } = log
  tables.index = 39
  assert.deepEqual(await apply(41), [30])
  assert.ok(log.segmentCount < segmentCount)
  await log.close()
  assert.equal((await Wal.open(options)).entries[0]?.index, 31)
})

test('entries that never fill a memtable cause a flush before a restart would load too many', async () => {
  const { log, apply } = await memberWithMemtables({ appliedBytesMax: () => 2_000 })
  assert.deepEqual(await apply(10, 20, 30, 40, 50), [4, 4, 30, 30, 30])
  await log.close()
})

test('a clean stop does not flush if the disk is nearly full, or its free space cannot be read', async () => {
  const { log, truncator, tables, apply } = await memberWithMemtables()
  await apply(10)
  for (const hasRoom of [async () => false, () => Promise.reject(new Error('EIO'))]) {
    tables.hasRoom = hasRoom
    await truncator.truncate(0, { flush: 'ifRoom' })
    assert.deepEqual([truncator.markedIndex, tables.index], [4, 4])
  }
  await log.close()
})

test('a repair holds a waiting marker, and a clean stop writes it without a new entry', async () => {
  const { log, truncator, tables, apply } = await memberWithMemtables()
  await apply(10, 20, 30)
  tables.index = 20
  await truncator.holdMarker(async () => assert.deepEqual(await apply(30), [4]))
  await truncator.truncate(0)
  assert.deepEqual([truncator.markedIndex, tables.index], [30, 30])
  await log.close()
})

test('the log does not continue from a commit index that this member has not reached', async () => {
  const { log, raftLog, truncator } = await memberOfSixty()
  raftLog.commitTo(50)
  assert.deepEqual([truncator.continuesFrom(50), truncator.continuesFrom(51)], [true, false])
  await log.close()
})
