import assert from 'node:assert/strict'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { cleanUpLogs, logCleanups } from '../../../../test/support/log-cleanup.ts'
import { testDirectory } from '../../../../test/support/temporary-directory.ts'
import { RowCounter, readApplied } from '../applied.ts'
import { allKeys } from '../keyspace.ts'
import { batchOf, rowsPerBatch, verifiedIndex } from '../rows.fixture.ts'
import { readManifest } from './files/manifest.ts'
import { openRocksDb, openRocksDbCopy } from './rocksdb.ts'

const tuning = { writeBufferBytes: 1 << 20, compression: 'none' } as const

for (const [size, batches] of Object.entries({ new: 0, large: 200 })) {
  for (const how of logCleanups) {
    test(`a flush saves the writes of a ${size} database whose log was ${how}, and adds no row`, async (t) => {
      const directory = testDirectory(t)
      await using engine = await openRocksDb(directory, tuning)
      for (let index = 1; index <= batches; index++) await engine.write(batchOf(index))
      await engine.compact()
      const tables = [...(engine.liveFiles?.tables().keys() ?? [])]
      await engine.write(batchOf(batches + 1))
      await cleanUpLogs(directory, how)
      const isInTables = engine.memtables?.track() ?? assert.fail()
      assert.equal(isInTables(), false)
      await engine.memtables?.flush()
      assert.equal(isInTables(), true)
      const isMerged = tables.some((name) => !engine.liveFiles?.tables().has(name))
      assert.equal(isMerged, false)
      await engine.close()
      await cleanUpLogs(directory, how)
      await using reopened = await openRocksDb(directory)
      assert.equal(await verifiedIndex(reopened), batches + 1)
      assert.equal(await reopened.count(allKeys), (batches + 1) * rowsPerBatch + 1)
    })
  }
}

test('a write counts as flushed only once the MANIFEST lists its table file', async (t) => {
  const directory = testDirectory(t)
  await using engine = await openRocksDb(directory)
  for (let index = 1; index <= 3; index++) {
    const before = await readManifest(directory)
    await engine.write(batchOf(index))
    const isInTables = engine.memtables?.track() ?? assert.fail()
    // A large row fills the memtable, and takes a while to flush.
    await engine.write([{ key: Buffer.from('!'), value: Buffer.alloc(20 << 20) }])
    while (!isInTables()) await engine.sync()
    assert.ok((await readManifest(directory)).firstLiveLog > before.firstLiveLog)
  }
})

for (const how of logCleanups) {
  test(`a copy is complete after the log was ${how}, before the open or later`, async (t) => {
    const root = testDirectory(t)
    const state = join(root, 'state')
    {
      await using first = await openRocksDb(state)
      await first.write(batchOf(1))
      await first.memtables?.flush()
    }
    await cleanUpLogs(state, how)
    await using engine = await openRocksDb(state)
    for (const index of [2, 3, 4]) {
      await engine.write(batchOf(index))
      if (index > 2) await cleanUpLogs(state, how)
      if (index > 3) await engine.sync()
      const directory = join(root, `${index}`)
      await mkdir(directory)
      await engine.copyFiles?.(directory, () => readApplied(engine))
      await using copy = await openRocksDbCopy(directory, { counts: new RowCounter(), signal: t.signal })
      assert.equal(await verifiedIndex(copy), index)
    }
  })
}
