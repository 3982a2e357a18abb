import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtemp, readdir, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { eventually } from '../../../../test/support/eventually.ts'
import { testDirectory } from '../../../../test/support/temporary-directory.ts'
import { type Applied, openStateView, RowCounter, readApplied } from '../applied.ts'
import { collect, engineContract, put } from '../engine.contract.ts'
import type { PackedRow } from '../engine.ts'
import { revisionKey, revisionRange } from '../keyspace.ts'
import { finishPackedRow, trailerBytes } from '../row-envelope.ts'
import { WriteBehind } from '../write-behind.ts'
import { openRocksDb } from './rocksdb.ts'

engineContract('rocksdb', (directory) => openRocksDb(directory))

test('rocksdb: compacting a range frees the disk space of its deleted rows', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'keelson-space-'))
  const onDisk = async (): Promise<number> => {
    const names = await readdir(directory)
    const found = await Promise.all(names.map((name) => stat(join(directory, name)).catch(() => ({ size: 0 }))))
    return found.reduce((sum, { size }) => sum + size, 0)
  }
  try {
    await using engine = await openRocksDb(directory, { writeBufferBytes: 1 << 20 })
    const rows = 20_000
    const batch = 500
    for (let at = 0; at < rows; at += batch) {
      await engine.write(
        Array.from({ length: batch }, (_, i) => ({ key: revisionKey(at + i + 2, 0), value: randomBytes(1000) })),
      )
    }
    const full = await onDisk()
    assert.ok(full > rows * 1000, `${full}`)
    // Delete nine in ten rows in scattered order, as an MVCC compaction does.
    for (let at = 0; at < rows; at += batch) {
      const dropped = Array.from({ length: batch }, (_, i) => ((at + i) * 7919) % rows).filter((row) => row % 10 !== 0)
      await engine.write(dropped.map((row) => ({ key: revisionKey(row + 2, 0), value: undefined })))
    }
    await engine.compact(revisionRange(0, rows))
    // Old files are deleted once they are no longer referenced, which may take a moment.
    await eventually('most of the space is free', async () => (await onDisk()) < full / 2 || undefined)
    assert.equal((await engine.get(revisionKey(12, 0)))?.length, 1000)
  } finally {
    await rm(directory, { recursive: true })
  }
})

function laidRevision(revision: number, value: Buffer): PackedRow {
  const key = revisionKey(revision, 0)
  const packed = Buffer.concat([value, key, Buffer.alloc(trailerBytes)])
  finishPackedRow(packed, key.length)
  return { packed }
}

function appliedWith(index: number, revisions: number): Applied {
  const counts = new RowCounter()
  counts.add('revisions', revisions)
  return { index, term: 1, confState: Buffer.from('voters'), rows: counts.toRowCounts() }
}

test('rocksdb: the newest applied record is read, whether stored as a row or a note', async (t) => {
  const directory = testDirectory(t)
  const value = Buffer.from('value')
  const steps = [
    { ops: [laidRevision(2, value), laidRevision(3, value)], applied: appliedWith(5, 2) },
    { ops: [put('L1', 'a lease')], applied: appliedWith(6, 2) },
    { ops: [put('L1', 'a lease'), laidRevision(4, value)], applied: appliedWith(7, 3) },
    { ops: [{ key: revisionKey(4, 0), value: undefined }], applied: appliedWith(7, 2) },
    { ops: [laidRevision(5, value)], applied: appliedWith(8, 3) },
  ]
  for (const { ops, applied } of steps) {
    await using engine = await openRocksDb(directory)
    const writer = new WriteBehind(engine, (await readApplied(engine))?.index ?? 0)
    writer.push({ ops, applied })
    await writer.drain()
    assert.deepEqual(await readApplied(engine), applied)
    const state = await openStateView(engine)
    assert.deepEqual(state.applied, applied)
    await state.view.close()
  }
})

test("rocksdb: a state view's rows match its applied record despite concurrent writes", async (t) => {
  await using engine = await openRocksDb(testDirectory(t))
  const writer = new WriteBehind(engine, 0)
  let revisions = 0
  for (let index = 1; index <= 100; index++) {
    // A compaction may delete the newest revision along with the applied record in its note.
    const isCompaction = index % 7 === 0
    revisions += isCompaction ? -1 : 1
    const row = isCompaction
      ? { key: revisionKey(index - 1, 0), value: undefined }
      : laidRevision(index, randomBytes(100))
    writer.push({ ops: [row], applied: appliedWith(index, revisions) })
    if (index === 1) await writer.drain()
    const { view, applied } = await openStateView(engine)
    const rows = (await collect(view.scan(revisionRange(0)))).length
    assert.equal(rows, new RowCounter(applied.rows).of('revisions'), `at index ${applied.index}`)
    await view.close()
  }
  await writer.drain()
})

test('rocksdb: revisions and syncs from the write-behind buffer never cause files to be merged', async (t) => {
  await using engine = await openRocksDb(testDirectory(t), { writeBufferBytes: 1 << 20 })
  const writer = new WriteBehind(engine, 0)
  const batches = 40
  const rows = 500
  for (let batch = 1; batch <= batches; batch++) {
    const first = batch * rows
    const ops = Array.from({ length: rows }, (_, i) => laidRevision(first + i, randomBytes(1000)))
    writer.push({ ops, applied: appliedWith(batch, batch * rows) })
    await writer.drain()
    await writer.sync()
  }
  await eventually('RocksDB is idle', () => {
    const { runningFlushes = 1, runningCompactions = 1 } = engine.stats?.() ?? {}
    return runningFlushes + runningCompactions === 0 || undefined
  })
  // Read the stats again, because the file table in the last result predates the idle state.
  const { levels = [], compactions } = engine.stats?.() ?? {}
  const files = levels.reduce((sum, level) => sum + level.files, 0)
  assert.ok(files > 10, `${files}`)
  // A merge rewrites data into fewer files, so there would be more writes than files.
  assert.equal(compactions, files)
})

test('rocksdb: a very large write yields to the event loop and stays ordered before later writes', async (t) => {
  await using engine = await openRocksDb(testDirectory(t))
  let turns = 0
  let turnsBeforeLast = 0
  const last = Buffer.from('last')
  const ops = Array.from({ length: 10_000 }, (_, i) => ({ key: revisionKey(i + 2, 0), value: last }))
  const atLast = {
    get key(): Buffer {
      turnsBeforeLast = turns
      return last
    },
    value: Buffer.from('1'),
  }
  setImmediate(() => turns++)
  const written = engine.write([...ops, atLast])
  await engine.write([{ key: last, value: Buffer.from('2') }])
  await written
  assert.equal(turnsBeforeLast, 1)
  assert.equal((await engine.get(last))?.toString(), '2')
})

test('rocksdb: a compaction also drops deletions that have reached the last level without a merge', async (t) => {
  await using engine = await openRocksDb(testDirectory(t))
  const keys = Array.from({ length: 20_000 }, () => randomBytes(16))
  await engine.write(keys.map((key) => ({ key, value: key })))
  await engine.write(keys.map((key) => ({ key, value: undefined })))
  await engine.compact()
  // RocksDB 6.17 waits for a later write and read.
  await engine.sync()
  await eventually('the tables are empty', async () => {
    await engine.get(Buffer.from('k'))
    return engine.sizes().totalBytes < 20_000 || undefined
  })
})
