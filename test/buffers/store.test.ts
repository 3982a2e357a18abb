/** The rows, cache segments and backup pages that are freed, and the views that keep them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defined } from '../../src/base/assert.ts'
import { freeBuffer } from '../../src/base/free-buffer.ts'
import { isFreed } from '../../src/generated/runtime/codec.ts'
import type { UnflushedRows } from '../../src/state/mvcc/state/unflushed-rows.ts'
import { ValueCache } from '../../src/state/mvcc/state/value-cache.ts'
import { decodeRow } from '../../src/state/mvcc/types/row.ts'
import { RowCounter } from '../../src/storage/engine/applied.ts'
import type { EngineWrite } from '../../src/storage/engine/engine.ts'
import { WriteBehind } from '../../src/storage/engine/write-behind.ts'
import { BoltWriter } from '../../src/storage/etcd-files/bolt/writer.ts'
import { putOf, rangeOf, TestStore } from '../support/fixtures/store.ts'

const value = Buffer.alloc(30_000, 'a pod ')
const rowOf = (ops: readonly EngineWrite[]) => defined(ops[0]?.packed, 'a put writes a row')

/** A store without a value cache, whose one row is on its way to the engine. */
async function storeWithRow() {
  const { store, engine } = await TestStore.open({ valueCacheBytes: 0 })
  store.applyPut({ ...putOf('k', ''), value })
  const ops = store.takeOps(1)
  const flush = () => {
    const writeBehind = new WriteBehind(engine, 0, { onFlushed: (index) => store.flushed(index) })
    const rows = new RowCounter().toRowCounts()
    writeBehind.push({ ops, applied: { index: 1, term: 1, confState: Buffer.from('c'), rows } })
    return writeBehind.drain()
  }
  const read = async () => (await store.range(rangeOf())).kvs[0]?.value
  return { store, engine, row: rowOf(ops), flush, read }
}

test('a row is freed once the engine has it, and a later row is not', async () => {
  const { store, row, flush, read } = await storeWithRow()
  store.applyPut({ ...putOf('later', ''), value })
  await flush()
  assert.deepEqual([row, rowOf(store.takeOps(2))].map(isFreed), [true, false])
  assert.ok((await read())?.equals(value))
})

test('a row is kept after a failed write', async () => {
  const { engine, flush, read } = await storeWithRow()
  engine.write = () => Promise.reject(new Error('no space left'))
  await assert.rejects(flush(), /no space left/)
  assert.ok((await read())?.equals(value))
})

const rowReaders: Record<string, (unflushed: UnflushedRows) => Buffer | undefined> = {
  'a lookup': (unflushed) => unflushed.get(2, 0),
  'a replay': (unflushed) => {
    const rows: Buffer[] = []
    unflushed.visitFrom(2, (_main, row) => rows.push(row) > 0)
    return rows[0]
  },
}
for (const [name, view] of Object.entries(rowReaders)) {
  test(`a row is kept if ${name} has a view of it`, async () => {
    const { store, flush } = await storeWithRow()
    const row = view(store.state.log.unflushed)
    await flush()
    assert.ok(decodeRow(defined(row, 'the row is unflushed')).value.equals(value))
  })
}

test('a view of an older row does not free a newer row that still has a reader', async () => {
  const { store } = await TestStore.open({ valueCacheBytes: 0 })
  for (const key of ['older', 'newer']) store.applyPut({ ...putOf(key, ''), value })
  const { unflushed } = store.state.log
  const rows = [3, 2].map((revision) => defined(unflushed.get(revision, 0), 'the row is unflushed'))
  unflushed.dropTo(3)
  for (const row of rows) assert.ok(decodeRow(row).value.equals(value))
})

const removals: Record<string, (cache: ValueCache, slot: number) => void> = {
  replaced: (cache, slot) => cache.set(slot, Buffer.from('small')),
  deleted: (cache, slot) => cache.delete(slot),
  evicted: (cache) => {
    for (let slot = 10; slot < 100; slot++) cache.set(slot, value)
  },
}
for (const [name, remove] of Object.entries(removals)) {
  test(`a cached value that is ${name} is freed unless it was ever returned`, (t) => {
    const allocate = t.mock.method(Buffer, 'allocUnsafeSlow')
    const cache = new ValueCache(1 << 20)
    for (const slot of [0, 1, 2]) cache.set(slot, value)
    const segments = allocate.mock.calls.map(({ result }) => result as Buffer)
    const views = [cache.get(1), cache.peek(2)]
    for (const slot of [0, 1, 2]) remove(cache, slot)
    assert.deepEqual(segments.map(isFreed), [true, false, false])
    assert.deepEqual(views, [value, value])
  })
}

test('a backup is the same if its pages are freed as they are taken', () => {
  const size = { rows: 40, bytes: 40 * (value.length + 1), keyBytes: 1 }
  const write = (writer: BoltWriter, dispose: (page: Buffer) => void) => {
    const copies: Buffer[] = []
    const take = () => {
      for (const page of writer.takePages()) {
        copies.push(Buffer.from(page))
        dispose(page)
      }
    }
    writer.beginBucket('key', size)
    for (let i = 0; i < size.rows; i++) {
      writer.add(Buffer.of(i), value)
      take()
    }
    const shape = writer.finish()
    take()
    return { shape, file: Buffer.concat(copies) }
  }
  const { shape } = write(new BoltWriter(), freeBuffer)
  const kept = write(new BoltWriter(shape), () => undefined)
  assert.ok(write(new BoltWriter(shape), freeBuffer).file.equals(kept.file))
  assert.ok(kept.file.length > size.bytes)
})
