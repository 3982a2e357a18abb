import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openStore, putOf, TestEngine, TestStore, yieldToLoop } from '../../../../test/support/fixtures/store.ts'
import { RowCounter } from '../../../storage/engine/applied.ts'
import type { Store } from '../store.ts'
import { CompactionRests, restsMax } from './compaction.ts'

const compact = (store: Store, revision: number) => (store.applyCompaction(revision).ok ?? assert.fail()).finished

test('waiting compactions collapse into the newest, with the same rows and hash as separate ones', async () => {
  const [separate, collapsed] = await Promise.all([1, 2].map(() => TestStore.open({ hashedCompactionBytes: 100_000 })))
  assert.ok(separate !== undefined && collapsed !== undefined)
  for (const { store } of [separate, collapsed]) {
    for (let i = 0; i < 60; i++) {
      const key = `k${(i * i) % 7}`
      store.applyPut(putOf(key, `value ${i}`))
      if (i % 5 === 0) store.applyDeleteRange({ key, rangeEnd: '', prevKv: false })
    }
  }
  const revisions = [10, 21, 33, 45, 58]
  for (const revision of revisions) await compact(separate.store, revision)
  const running = compact(collapsed.store, 10)
  await yieldToLoop()
  await Promise.all([running, ...revisions.slice(1).map((revision) => compact(collapsed.store, revision))])
  const hashes = collapsed.store.compactionHashes()
  assert.deepEqual(
    hashes.map(({ hashRevision }) => hashRevision),
    [10, 58],
  )
  assert.deepEqual(hashes.at(-1), separate.store.compactionHashes().at(-1))
  assert.deepEqual(collapsed.engine.rows, separate.engine.rows)
})

test('a compaction of a few large rows reads none, and its hashes stay comparable with those of a store that does', async (t) => {
  const hashing = await TestStore.open({ hashedCompactionBytes: Number.POSITIVE_INFINITY })
  const large = await TestStore.open({ hashedCompactionBytes: 100_000 })
  const reads = (['scan', 'get', 'getMany'] as const).map((method) => t.mock.method(large.engine, method))
  for (const { store } of [hashing, large]) {
    for (const key of ['a', 'b', 'c', 'a']) store.applyPut(putOf(key, 'v'.repeat(30_000)))
    await compact(store, 5)
    store.applyPut(putOf('b', 'later'))
  }
  assert.deepEqual(
    reads.map(({ mock }) => mock.callCount()),
    [0, 0, 0],
  )
  assert.deepEqual(large.engine.rows, hashing.engine.rows)
  // Members compare only hashes that have the same compact revision.
  assert.equal((await hashing.store.hashKv(5)).compactRevision, -1)
  assert.equal((await large.store.hashKv(5)).compactRevision, 5)
  assert.deepEqual(await large.store.hashKv(6), await hashing.store.hashKv(6))
})

test('a compaction deletes rows faster than a busy member writes them', async () => {
  const engine = new TestEngine()
  let index = 0
  const flush = async () => {
    await engine.write(store.takeOps(++index))
    store.flushed(index)
  }
  const compaction = { batchRows: Number.POSITIVE_INFINITY, pause: yieldToLoop }
  const store = await openStore({ engine, counts: new RowCounter(), flush, compaction })
  const write = (rows: number) => {
    for (let i = 0; i < rows; i++) store.applyPut(putOf(`k${i % 100}`, 'v'))
  }
  write(20_000)
  const revision = store.revision
  void compact(store, revision)
  while (store.finishedCompactRevision < revision) {
    write(1000)
    await yieldToLoop()
  }
  const written = store.revision - revision
  assert.ok(written < store.stats.compactedRows, `${written} rows were written meanwhile`)
})

/** Compacts 5,000 rows, calls `meanwhile` in each turn of the event loop, and returns the number of rests. */
async function countRests(meanwhile: (store: Store) => unknown, isPhysical = false) {
  const engine = new TestEngine()
  let index = 0
  const flush = async () => {
    await engine.write(store.takeOps(++index))
    store.flushed(index)
  }
  let rests = 0
  const rest = () => {
    rests++
    return yieldToLoop()
  }
  const compaction = { batchRows: Number.POSITIVE_INFINITY, pause: yieldToLoop, rest }
  const store = await openStore({ engine, counts: new RowCounter(), flush, compaction })
  for (let i = 0; i < 5000; i++) store.applyPut(putOf(`k${i % 100}`, 'v'))
  const revision = store.revision
  store.applyCompaction(revision, isPhysical)
  while (store.finishedCompactRevision < revision) {
    await yieldToLoop()
    meanwhile(store)
  }
  return rests
}

test('a compaction rests while clients write, unless a client or another compaction waits for it', async () => {
  const write = (store: Store) => store.applyPut(putOf('k', 'v'))
  assert.ok((await countRests(write)) >= 10)
  assert.equal(await countRests(() => undefined), 0)
  assert.equal(await countRests(write, true), 0)
  const writeAndCompact = (store: Store) => {
    write(store)
    store.applyCompaction(store.revision)
  }
  assert.equal(await countRests(writeAndCompact), 0)
})

test('rests end soon after the last write, and are limited in number', () => {
  const count = (rowsAt: (slice: number) => number) => {
    const rests = new CompactionRests(0)
    return Array.from({ length: 3 * restsMax }, (_, slice) => rests.shouldRest(rowsAt(slice))).filter(Boolean).length
  }
  assert.deepEqual([count(() => 1), count((slice) => slice)], [20, restsMax])
})
