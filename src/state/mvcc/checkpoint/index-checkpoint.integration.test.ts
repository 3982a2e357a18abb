/**
 * Starting from an index checkpoint gives the same index as reading all rows, whatever happened after the checkpoint
 * was written.
 */

import assert from 'node:assert/strict'
import { readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { eventually } from '../../../../test/support/eventually.ts'
import {
  openStore,
  putOf,
  rangeOf,
  TestCheckpoint,
  TestEngine,
  TestStore,
  tinySteps,
  yieldToLoop,
} from '../../../../test/support/fixtures/store.ts'
import { isFullForm } from '../../../../test/support/full-form.ts'
import { testDirectory } from '../../../../test/support/temporary-directory.ts'
import { defined } from '../../../base/assert.ts'
import { RowCounter } from '../../../storage/engine/applied.ts'
import { checkpointFileName } from '../../../storage/engine/checkpoint-file.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import { journalRange } from '../../../storage/engine/keyspace.ts'
import { openRocksDb } from '../../../storage/engine/rocksdb/rocksdb.ts'
import { StorageError } from '../../../storage/engine/storage-error.ts'
import { KeyIndex, newestRecord } from '../index/key-index.ts'
import type { Store } from '../store.ts'
import type { Outcome } from '../types/requests.ts'
import { CheckpointJournal } from './checkpoint-journal.ts'
import { IndexCheckpointWriter } from './index-checkpoint.ts'
import { IndexCheckpointReader } from './index-checkpoint-reader.ts'
import { IndexCheckpointer, type IndexCheckpointerOptions } from './index-checkpointer.ts'

type Draw = (below: number) => number

/** A deterministic pseudo-random generator. */
function draws(seed: number): Draw {
  let state = seed
  return (below) => {
    state = (Math.imul(state, 1103515245) + 12345) >>> 0
    return (state >>> 8) % below
  }
}

/** Dumps everything that a store knows about its keys. */
function dumpIndex({ store, found }: Pick<TestStore, 'store' | 'found'>): unknown {
  const { index, revision, compactRevision } = store.state
  const slots: number[] = []
  index.collect({ from: '', to: undefined }, Number.POSITIVE_INFINITY, slots)
  const keys = slots.map((slot) => {
    const records = Array.from({ length: index.olderRecordsEnd(slot) / 5 }, (_, i) => 5 * i)
    const revisions = [...records, newestRecord].map((record) => [
      index.mainRevisionOf(slot, record),
      index.subRevisionOf(slot, record),
      index.createRevisionOf(slot, record),
      index.versionOf(slot, record),
      index.rowBytesOf(slot, record),
    ])
    const key = index.slots.keyOf(slot)
    assert.equal(index.find(key), slot)
    return { key, lease: index.slots.leaseOf(slot), revisions }
  })
  const { liveKeys, rowBytes } = index
  assert.equal(index.countLive({ from: '', to: undefined }), liveKeys)
  return { revision, compactRevision, liveKeys, rowBytes, found, keys }
}

/** Restarts once from the checkpoint and once from the rows, asserts that the stores match, and returns the first. */
async function restarted(before: TestStore): Promise<TestStore> {
  await before.store.close()
  const { engine } = before
  const { checkpointStorage } = engine
  delete engine.checkpointStorage
  const fromRows = dumpIndex(await TestStore.open({ engine, resumed: false }))
  if (checkpointStorage !== undefined) engine.checkpointStorage = checkpointStorage
  const again = await TestStore.open({ engine, resumed: false })
  assert.deepEqual(dumpIndex(again), fromRows)
  again.store.resumeCompaction()
  return again
}

/** A second checkpointer for the store, whose idea of the number of rows the test controls. */
function newCheckpointer(test: TestStore, options: Partial<IndexCheckpointerOptions>): IndexCheckpointer {
  return new IndexCheckpointer(test.store.state, {
    rows: () => 60_000,
    finishedCompactRevision: () => test.store.finishedCompactRevision,
    journal: new CheckpointJournal(),
    flush: () => test.flush(),
    onCheckpointFailed: (error) => assert.fail(error),
    onFailure: (error) => assert.fail(error),
    ...options,
  })
}

function loadedRevision({ store: { checkpointLoadResult: result } }: TestStore): number | string | undefined {
  return result !== undefined && 'unusable' in result ? result.unusable : result?.revision
}

async function openWithCheckpoints(checkpointStorage = new TestCheckpoint()): Promise<TestStore> {
  return TestStore.open({ engine: Object.assign(new TestEngine(), { checkpointStorage }) })
}

function change({ store }: Pick<TestStore, 'store'>, draw: Draw): void {
  const prefixes = ['', '', '', 'a longer beginning/', 'a key that stays on the heap/'.repeat(20)]
  const key = (): string => `${prefixes[draw(prefixes.length)]}${draw(20)}`
  const put = () => putOf(key(), 'x'.repeat(draw(20)), { lease: draw(3) === 0 ? BigInt(1 + draw(9)) : 0n })
  const kind = draw(10)
  if (kind === 0 || kind > 7) store.applyDeleteRange({ key: key(), rangeEnd: '', prevKv: false })
  else if (kind === 1) {
    const success = [put(), put()].map((value) => ({ request: { case: 'requestPut' as const, value } }))
    store.applyTxn({ compare: [], success, failure: [] })
  } else store.applyPut(put())
}

for (let seed = 1; seed <= (isFullForm ? 12 : 1); seed++) {
  test(`starting from a checkpoint equals starting from rows, across writes, compactions and crashes (seed ${seed})`, async () => {
    const draw = draws(seed)
    const checkpointStorage = new TestCheckpoint()
    let store = await openWithCheckpoints(checkpointStorage)
    let hasCheckpoint = false
    for (let life = 0; life < 25; life++) {
      for (let round = draw(3); round >= 0; round--) {
        for (let i = draw(60); i > 0; i--) change(store, draw)
        await store.flush()
        const { revision, compactRevision } = store.store
        const at = compactRevision + draw(revision - compactRevision + 1)
        // The restart interrupts some compactions, and others collapse into the next.
        const finished = store.store.applyCompaction(at).ok?.finished.catch(() => undefined)
        if (draw(3) === 0) await finished
        for (let turns = draw(12); turns > 0; turns--) await yieldToLoop()
        if (draw(4) > 0) await store.flush()
        if (draw(6) > 0) continue
        await store.store.writeFinalCheckpoint()
        hasCheckpoint ||= checkpointStorage.blocks.length > 0
      }
      for (let i = draw(10); i > 0; i--) change(store, draw) // not flushed, so lost
      store = await restarted(store)
      assert.equal(typeof loadedRevision(store), hasCheckpoint ? 'number' : 'undefined')
    }
    assert.ok(hasCheckpoint)
    await store.store.close()
  })
}

test('a checkpoint written during writes is complete, and valid only if those writes were persisted', async () => {
  const draw = draws(5)
  const checkpointStorage = new TestCheckpoint()
  const engine = new TestEngine()
  engine.checkpointStorage = checkpointStorage
  const test = await TestStore.open({ engine })
  for (let i = 0; i < 300; i++) change(test, draw)
  await test.flush()
  const { revision } = test.store
  let bursts = 0
  checkpointStorage.onBlock = () => {
    bursts++
    for (let i = 0; i < 50; i++) change(test, draw)
  }
  await test.store.writeFinalCheckpoint()
  checkpointStorage.onBlock = () => undefined
  const { blocks } = checkpointStorage

  const older = await restarted(test) // simulates a crash that loses the concurrent writes
  assert.deepEqual(older.store.checkpointLoadResult, { unusable: 'it depends on writes that were not yet stored' })
  assert.deepEqual(checkpointStorage.blocks, [], 'it is removed, since it might seem to fit a later state')

  // Repeat the same changes, and flush all of them this time.
  const sameDraw = draws(5)
  const whole = await TestStore.open({ engine: Object.assign(new TestEngine(), { checkpointStorage }) })
  for (let i = 0; i < 300 + 50 * bursts; i++) change(whole, sameDraw)
  await whole.flush()
  checkpointStorage.blocks = blocks
  const { checkpointLoadResult: foundCopy } = (await restarted(whole)).store
  assert.ok(foundCopy !== undefined && 'revision' in foundCopy)
  assert.equal(foundCopy.revision, revision)
})

test('a checkpoint written during an apply lacks the leases that it detached, and is invalid without that apply', async () => {
  const engine = Object.assign(new TestEngine(), { checkpointStorage: new TestCheckpoint() })
  const test = await TestStore.open({ engine, steps: tinySteps })
  for (const key of ['a', 'b', 'c']) test.store.applyPut(putOf(key, key, { lease: 1n }))
  await test.flush()
  const half = test.store.applyDeleteRange({ key: 'a', rangeEnd: 'd', prevKv: false })
  assert.ok(half.pause !== undefined)
  await test.store.writeFinalCheckpoint()
  const after = await restarted(test) // the apply never finished
  assert.deepEqual(after.store.checkpointLoadResult, { unusable: 'it depends on writes that were not yet stored' })
})

test('a key whose revisions span several blocks is restored completely, despite puts between blocks', async () => {
  const checkpointStorage = new TestCheckpoint()
  const test = await TestStore.open({ engine: Object.assign(new TestEngine(), { checkpointStorage }) })
  const put = (key: string, lease = 0n) => test.store.applyPut(putOf(key, 'x', { lease }))
  for (let i = 0; i < 20_000; i++) {
    put('often', BigInt(i % 3))
    if (i % 1_000 === 0) put(`${10_000 - i}`)
  }
  await test.flush()
  checkpointStorage.onBlock = () => {
    put('often', 4n)
    put(`new ${test.store.revision}`)
  }
  await test.store.writeFinalCheckpoint()
  await test.flush()
  const { checkpointLoadResult: foundCopy } = (await restarted(test)).store
  assert.ok(foundCopy !== undefined && 'revision' in foundCopy)
})

test('key order is restored, and new keys are inserted in the right position', () => {
  const draw = draws(7)
  const index = new KeyIndex()
  const keys: string[] = []
  const put = (into: KeyIndex): void => {
    const key = `${'/a/b'.repeat(draw(3))}/${draw(1 << 24)}`
    if (into.find(key) >= 0) return
    keys.push(key)
    into.put(key, keys.length + 1, 0)
  }
  while (keys.length < 20_000) put(index)
  const revision = keys.length + 1
  const again = new KeyIndex()
  const reader = new IndexCheckpointReader(again)
  for (const block of new IndexCheckpointWriter({ index, revision, revisionNow: () => revision }).blocks()) {
    if (block.length > 0) assert.equal(reader.readBlock(block), undefined)
    // Split leaves between blocks.
    for (let i = 0; i < 1_000; i++) put(index)
  }
  keys.length = revision - 1
  Array.from(again.finishRestore())
  while (keys.length < 30_000) put(again)
  const sorted = keys.toSorted()
  for (let i = 0; i < 2_000; i++) {
    const at = draw(sorted.length)
    const slots: number[] = []
    again.collect({ from: defined(sorted[at], 'a key'), to: sorted[at + 3] }, 10, slots)
    assert.deepEqual(
      slots.map((slot) => again.slots.keyOf(slot)),
      sorted.slice(at, sorted[at + 3] === undefined ? undefined : at + 3),
    )
  }
})

/** Writes the rows of `releasedCheckpoints`. */
async function openWithKnownRows(checkpointStorage: TestCheckpoint): Promise<TestStore> {
  const test = await openWithCheckpoints(checkpointStorage)
  for (const key of ['ab', 'ac', 'ab', 'b']) test.store.applyPut(putOf(key, 'x', { lease: key === 'ac' ? 3n : 0n }))
  test.store.applyDeleteRange({ key: 'b', rangeEnd: '', prevKv: false })
  await test.flush()
  return test
}

const releasedCheckpoints = {
  '0.6': [
    '010600',
    '02000261620402001f010004001f020201016303030021010003000000000000000001620405001e010006001600',
    '04000003000000626100000063610000000062',
    '030506',
  ],
  '0.7': [
    '050603',
    '0603010403060102030001020100011f21160001020201040d64cc988a549d1e3262c482080000000000000000030000000000000000000000000000006162616362',
    '0800020002011f02050005011e',
    '0900000302000000000100000002000000000062610000636100000062',
    '0a0506',
  ],
}

for (const [release, loaded] of [
  ['0.6', 'another version of this program wrote it'],
  ['0.7', 6],
] as const) {
  test(`a checkpoint of release ${release} is ${loaded === 6 ? 'used' : 'dropped, and the rows are read'}`, async () => {
    const checkpointStorage = new TestCheckpoint()
    const written = await openWithKnownRows(checkpointStorage)
    checkpointStorage.blocks = releasedCheckpoints[release].map((hex) => Buffer.from(hex, 'hex'))
    const test = await restarted(written)
    assert.deepEqual([loadedRevision(test), test.store.revision], [loaded, 6])
  })
}

test('a checkpoint is unusable if its journal lacks a deletion, or the engine has lost one', async () => {
  for (const lost of ['journal', 'deletion']) {
    const test = await openWithKnownRows(new TestCheckpoint())
    const before = new Map(test.engine.rows)
    if (lost === 'journal') await test.store.writeFinalCheckpoint()
    test.store.applyPut(putOf('aa', 'x'))
    await test.store.applyCompaction(7).ok?.finished
    if (lost === 'journal') await test.engine.deleteRange(journalRange)
    else {
      await test.store.writeFinalCheckpoint()
      for (const [key, value] of before) test.engine.rows.set(key, value)
    }
    assert.equal(loadedRevision(await restarted(test)), 'rows are missing', lost)
  }
})

test('an engine that has lost as many deletions as newer rows does not match its checkpoint', async () => {
  const test = await openWithCheckpoints()
  for (const key of ['a', 'a']) test.store.applyPut(putOf(key, 'x'))
  await test.flush()
  const before = new Map(test.engine.rows)
  await test.store.applyCompaction(3).ok?.finished
  test.store.applyPut(putOf('b', 'x'))
  await test.flush()
  await test.store.writeFinalCheckpoint()
  test.engine.rows.clear()
  for (const [key, value] of before) test.engine.rows.set(key, value)
  assert.equal(loadedRevision(await restarted(test)), 'rows are missing')
})

test('a new checkpoint deletes the journal, and ignores what a crash leaves of it', async () => {
  const test = await openWithKnownRows(new TestCheckpoint())
  await test.store.writeFinalCheckpoint()
  test.store.applyPut(putOf('aa', 'x'))
  await test.store.applyCompaction(7).ok?.finished
  const before = new Map(test.engine.rows)
  assert.ok((await test.engine.count(journalRange)) > 0)
  await test.store.writeFinalCheckpoint()
  assert.equal(await test.engine.count(journalRange), 0)
  for (const [key, value] of before) test.engine.rows.set(key, value)
  const again = await restarted(test)
  again.store.applyPut(putOf('aa', 'x'))
  await again.store.applyCompaction(8).ok?.finished
  assert.equal(loadedRevision(await restarted(again)), 7)
})

test('a checkpoint omits free slots, and holds revisions beyond 32 bits', async () => {
  const test = await openWithCheckpoints()
  for (let i = 0; i < 9_000; i++) test.store.applyPut(putOf(`${i}`, 'x'))
  test.store.applySkip(2 ** 33)
  await test.flush()
  let outcome: Outcome<unknown> = test.store.applyDeleteRange({ key: '1', rangeEnd: '11', prevKv: false })
  while (outcome.pause !== undefined) outcome = outcome.pause.resume()
  test.store.applyPut(putOf('8999', 'y'))
  await test.store.applyCompaction(test.store.revision).ok?.finished
  await test.store.writeFinalCheckpoint()
  const { revision } = test.store
  for (const key of ['8998', 'new']) test.store.applyPut(putOf(key, 'z'))
  await test.store.applyCompaction(test.store.revision).ok?.finished
  const again = await restarted(test)
  assert.equal(loadedRevision(again), revision)
  assert.equal(again.store.state.index.slots.highWaterMark, again.store.keyCount)
})

test('a checkpoint written during a transaction that is rolled back detaches no key from its lease', async () => {
  const engine = Object.assign(new TestEngine(), { checkpointStorage: new TestCheckpoint() })
  const test = await TestStore.open({ engine, steps: tinySteps })
  for (const key of ['a', 'b', 'c']) test.store.applyPut(putOf(key, key, { lease: 1n }))
  await test.flush()
  const success = [
    { request: { case: 'requestDeleteRange' as const, value: { key: 'a', rangeEnd: 'd', prevKv: false } } },
    { request: { case: 'requestPut' as const, value: putOf('b', '', { ignoreValue: true }) } },
  ]
  let outcome: Outcome<unknown> = test.store.applyTxn({ compare: [], success, failure: [] })
  for (let i = 0; i < 2; i++) outcome = defined(outcome.pause, 'it takes more steps').resume()
  await test.store.writeFinalCheckpoint()
  while (outcome.pause !== undefined) outcome = outcome.pause.resume()
  assert.deepEqual(outcome, { failed: 'KeyNotFound' })
  test.store.applyPut(putOf('d', 'has the revision that the transaction would have had'))
  await test.flush()
  await restarted(test)
})

/** A store backed by RocksDB. */
class RocksDbStore {
  readonly counts = new RowCounter()
  readonly engine: Engine
  found: readonly number[] = []
  #store: Store | undefined
  #index = 0

  private constructor(engine: Engine) {
    this.engine = engine
  }

  static async open(directory: string): Promise<RocksDbStore> {
    const opened = new RocksDbStore(await openRocksDb(directory))
    const { engine, counts } = opened
    opened.#store = await openStore({ engine, counts, flush: () => opened.flush() })
    opened.found = counts.toRowCounts()
    return opened
  }

  get store(): Store {
    return defined(this.#store, 'the store is open')
  }

  async flush(): Promise<void> {
    const index = ++this.#index
    await this.engine.write(this.store.takeOps(index))
    this.store.flushed(index)
  }

  async close(): Promise<void> {
    await this.store.close()
    await this.engine.close()
  }
}

test('on RocksDB, a corrupt, truncated, outdated or foreign checkpoint only slows down startup', async (t) => {
  const directory = testDirectory(t)
  const path = join(directory, checkpointFileName)
  /** Writes to the store in `at` and returns the resulting checkpoint. */
  const live = async (at: string, seed: number, compacts = false): Promise<Buffer> => {
    const draw = draws(seed)
    const opened = await RocksDbStore.open(at)
    for (let i = 0; i < 200; i++) change(opened, draw)
    if (compacts) await opened.store.applyCompaction(opened.store.revision).ok?.finished
    await opened.flush()
    await opened.store.writeFinalCheckpoint()
    await opened.close()
    return readFile(join(at, checkpointFileName))
  }
  const elsewhere = testDirectory(t)
  const passed = await live(directory, 1)
  const older = await live(directory, 2, true)
  const newest = await live(directory, 3)
  for (const seed of [1, 2, 3]) await live(elsewhere, seed, seed === 2)
  const foreign = await readFile(join(elsewhere, checkpointFileName))
  const changed = Buffer.from(newest)
  changed[newest.length >> 1] = (changed[newest.length >> 1] as number) ^ 1

  await rm(path)
  const fromRows = await RocksDbStore.open(directory)
  const want = dumpIndex(fromRows)
  assert.equal(fromRows.store.checkpointLoadResult, undefined)
  await fromRows.close()
  for (const { name, contents, unusable } of [
    { name: 'the newest', contents: newest },
    { name: 'an older checkpoint', contents: older },
    {
      name: 'a checkpoint whose journal is gone',
      contents: passed,
      unusable: 'rows are missing',
    },
    { name: 'a corrupt checkpoint', contents: changed, unusable: 'wrong checksum' },
    { name: 'a truncated checkpoint', contents: newest.subarray(0, -20), unusable: 'it is truncated' },
    { name: 'an empty checkpoint', contents: Buffer.alloc(0), unusable: 'its header is invalid' },
    {
      name: 'a checkpoint of the same rows from another store',
      contents: foreign,
      unusable: 'it belongs to another database',
    },
  ]) {
    await writeFile(path, contents)
    const opened = await RocksDbStore.open(directory)
    assert.deepEqual(dumpIndex(opened), want, name)
    const { checkpointLoadResult: foundCopy } = opened.store
    assert.equal(foundCopy !== undefined && 'unusable' in foundCopy ? foundCopy.unusable : undefined, unusable, name)
    assert.equal((await readdir(directory)).includes(checkpointFileName), unusable === undefined, name)
    await opened.close()
  }
})

test('a checkpoint written by another version is ignored', async () => {
  const checkpointStorage = new TestCheckpoint()
  const test = await TestStore.open({ engine: Object.assign(new TestEngine(), { checkpointStorage }) })
  test.store.applyPut(putOf('a', '1'))
  await test.flush()
  checkpointStorage.blocks = [Buffer.of(99)]
  const again = await restarted(test)
  assert.deepEqual(again.store.checkpointLoadResult, { unusable: 'another version of this program wrote it' })
  assert.equal((await again.store.range(rangeOf())).count, 1)
})

test('a checkpoint is written once there are many rows, and again once enough rows or bytes are new', async () => {
  const checkpointStorage = new TestCheckpoint()
  const test = await TestStore.open({ engine: Object.assign(new TestEngine(), { checkpointStorage }) })
  test.store.applyPut(putOf('a', '1'))
  await test.flush()
  const { state } = test.store
  let rows = 0
  const journal = new CheckpointJournal()
  const checkpointer = newCheckpointer(test, { rows: () => rows, journal })
  const isMade = async (check = () => checkpointer.checkpointIfDue()): Promise<boolean> => {
    checkpointStorage.blocks = []
    check()
    await state.pins.waitUntilUnpinned(1)
    return checkpointStorage.blocks.length > 0
  }
  const grow = (by: number): void => {
    rows += by
    state.log.rowsAdded += by
  }
  assert.equal(await isMade(), false)
  grow(60_000)
  assert.equal(await isMade(), true)
  assert.equal(await isMade(), false)
  grow(25_000)
  assert.equal(await isMade(), false)
  grow(10_000)
  assert.equal(await isMade(), true, 'a third of a small store')
  grow(7_000_000 - rows)
  assert.equal(await isMade(), true)
  grow(990_000)
  assert.equal(await isMade(), false)
  grow(20_000)
  assert.equal(await isMade(), true, 'an eighth of a large store')
  const checkLoad = () => checkpointer.checkpointIfLoadIsLight(2)
  grow(256_000)
  assert.deepEqual([await isMade(checkLoad), await isMade(checkLoad)], [false, false])
  grow(4001)
  assert.equal(await isMade(checkLoad), false, 'the load is heavy')
  grow(4000)
  assert.equal(await isMade(checkLoad), true, 'a thirty-second under light load')
  for (const value of ['2', '3']) test.store.applyPut(putOf('a', value))
  await test.store.applyCompaction(test.store.revision).ok?.finished
  assert.equal(await isMade(), false, 'a small compaction')
  journal.rowsDropped += rows / 7
  assert.equal(await isMade(), true, 'a large compaction')
  rows = 100
  state.log.bytesAdded += 200 << 20
  assert.equal(await isMade(), false)
  state.log.bytesAdded += 100 << 20
  assert.equal(await isMade(), true, 'few rows, but large ones')
})

test('checkpoint steps are small under light load, and larger under heavy load, at shutdown and before a compaction', async () => {
  const keys = 20_000
  const countSteps = async ({ reads = 0, writes = 0, atShutdown = false, compacts = false }): Promise<number> => {
    const checkpointStorage = new TestCheckpoint()
    const test = await TestStore.open({ engine: Object.assign(new TestEngine(), { checkpointStorage }) })
    for (let i = 0; i < keys; i++) test.store.applyPut(putOf(`key ${i}`, ''))
    await test.flush()
    const { state } = test.store
    let steps = 0
    const turn = state.scheduler.turn.bind(state.scheduler)
    state.scheduler.turn = (...args) => {
      steps++
      state.stats.ranges += reads
      state.log.rowsAdded += writes
      return turn(...args)
    }
    const checkpointer = newCheckpointer(test, {})
    if (atShutdown) await checkpointer.finish()
    else checkpointer.checkpointIfDue()
    if (compacts) await state.pins.waitUntilUnpinned(1)
    await eventually('the checkpoint', () => checkpointStorage.blocks.length > 0 || undefined)
    assert.equal(loadedRevision(await restarted(test)), keys + 1)
    return steps
  }
  assert.ok((await countSteps({})) > keys / 300)
  assert.ok((await countSteps({ reads: 1000 })) < keys / 1000)
  assert.ok((await countSteps({ atShutdown: true })) < keys / 1000)
  assert.ok((await countSteps({ compacts: true })) < keys / 1000)
  // Apart from the first and last steps, the checkpoint takes no more writes than a sixteenth of the keys.
  assert.ok((await countSteps({ writes: 625 })) <= 2 + keys / 16 / 625)
})

test('a failed checkpoint write is tolerated, but an engine failure during it is a disk failure', async () => {
  const checkpointStorage = new TestCheckpoint()
  const engine = Object.assign(new TestEngine(), { checkpointStorage })
  const test = await TestStore.open({ engine })
  test.store.applyPut(putOf('a', '1'))
  await test.flush()
  const reported: string[] = []
  const checkpointer = newCheckpointer(test, {
    onCheckpointFailed: (error) => reported.push(`not written: ${error.message}`),
    onFailure: (error) => reported.push(`failed: ${error.message}`),
  })
  const { log } = test.store.state
  checkpointStorage.write = () => Promise.reject(new Error('no space'))
  log.rowsAdded += 60_000
  await checkpointer.finish()
  engine.sync = async () => {
    engine.failure = new StorageError('WriteFailed', engine.directory, 'a failed sync')
    throw engine.failure
  }
  log.rowsAdded += 60_000
  await assert.rejects(checkpointer.finish(), { message: 'a failed sync' })
  assert.deepEqual(reported, ['not written: no space', 'failed: a failed sync'])
})

test('a checkpoint that takes too long at shutdown is abandoned, and the previous one is used', async () => {
  const checkpointStorage = new TestCheckpoint()
  const reported: string[] = []
  const engine = Object.assign(new TestEngine(), { checkpointStorage })
  const test = await TestStore.open({ engine, onCheckpointFailed: ({ message }) => reported.push(message) })
  const fill = async (): Promise<void> => {
    for (let i = 0; i < 5_000; i++) test.store.applyPut(putOf(`${i}`, 'x'))
    await test.flush()
  }
  await fill()
  await test.store.writeFinalCheckpoint()
  const { revision } = test.store
  const { blocks } = checkpointStorage
  await fill()
  let asked = 0
  await test.store.close(() => ++asked < 3)
  await test.store.writeFinalCheckpoint()
  assert.equal(asked, 3)
  assert.deepEqual(reported, ['it was not finished in time'])
  assert.equal(checkpointStorage.blocks, blocks)
  assert.equal(loadedRevision(await restarted(test)), revision)
})
