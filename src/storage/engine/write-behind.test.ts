import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import { type Applied, appliedKey, decodeApplied, RowCounter, readApplied } from './applied.ts'
import { collect, del, put } from './engine.contract.ts'
import type { Engine, EngineWrite, WriteOp } from './engine.ts'
import { openMemory } from './memory/memory.ts'
import { WriteBehind, type WriteBehindOptions } from './write-behind.ts'

const appliedAt = (index: number): Applied => ({
  index,
  term: 1,
  confState: Buffer.from('c'),
  rows: new RowCounter().toRowCounts(),
})

/** An engine whose writes block until the test completes them. */
class SlowEngine {
  readonly writes: (readonly EngineWrite[])[] = []
  syncs = 0
  #waiting: { resolve: () => void; reject: (error: Error) => void }[] = []

  write(ops: readonly EngineWrite[]): Promise<void> {
    this.writes.push(ops)
    return new Promise((resolve, reject) => this.#waiting.push({ resolve, reject }))
  }

  async sync(): Promise<void> {
    this.syncs++
  }

  /** Completes the write in flight and waits for its effects. */
  async finish(error?: Error): Promise<void> {
    assert.equal(this.#waiting.length, 1, 'one write is in flight')
    for (const { resolve, reject } of this.#waiting.splice(0)) error === undefined ? resolve() : reject(error)
    await new Promise((resolve) => setImmediate(resolve))
  }

  asEngine(): Engine {
    return this as unknown as Engine
  }
}

function start(options: WriteBehindOptions = {}) {
  const engine = new SlowEngine()
  const flushed: number[] = []
  const writer = new WriteBehind(engine.asEngine(), 0, { onFlushed: (index) => flushed.push(index), ...options })
  const push = (index: number, ...ops: WriteOp[]) => writer.push({ ops, applied: appliedAt(index) })
  return { engine, writer, flushed, push }
}

/** Formats the keys of a write. The applied record is shown as @index. */
function shown(ops: readonly EngineWrite[] | undefined): string {
  return (ops ?? [])
    .map(({ key, value }) => {
      assert.ok(key !== undefined)
      if (key.equals(appliedKey)) return `@${value === undefined ? 'deleted' : decodeApplied(value).index}`
      return value === undefined ? `-${key}` : `${key}=${value}`
    })
    .join(' ')
}

test('one write is in flight at a time, and batches queued meanwhile are merged under one applied record', async () => {
  const { engine, writer, flushed, push } = start()
  push(1, put('a', '1'))
  push(2, put('a', '2'), del('b'))
  push(5)
  push(6, put('c', '3'))
  assert.equal(writer.pendingBatches, 4)
  await engine.finish()
  await engine.finish()
  assert.deepEqual(engine.writes.map(shown), ['a=1 @1', 'a=2 -b c=3 @6'])
  assert.deepEqual(flushed, [1, 6])
  assert.deepEqual(
    [writer.flushedIndex, writer.pendingBytes, writer.pendingBatches, writer.totals.writes, writer.totals.ops],
    [6, 0, 0, 2, 6],
  )
})

test('after a failed sync, nothing is written and no later sync allows log truncation', async () => {
  const errors: Error[] = []
  const { engine, writer, push } = start({ onError: (error) => errors.push(error) })
  push(1, put('a', '1'))
  await engine.finish()
  assert.equal(await writer.sync(), 1)
  push(2, put('a', '2'))
  await engine.finish()
  engine.sync = () => Promise.reject(new Error('EIO'))
  await assert.rejects(writer.sync(), /EIO/)
  await assert.rejects(writer.sync(), /EIO/)
  push(3, put('a', '3'))
  await assert.rejects(writer.drain(), /EIO/)
  assert.equal(engine.writes.length, 2)
  assert.equal(writer.syncedIndex, 1)
  assert.equal(errors.length, 1)
})

test('batches are merged up to the op limit and are never split', async () => {
  const { engine, push } = start({ maxOpsPerWrite: 3 })
  push(1, put('a', '1'))
  push(2, put('b', '1'), put('b', '2'))
  push(3, put('c', '1'))
  push(4, put('d', '1'), put('d', '2'), put('d', '3'), put('d', '4'))
  push(5, put('e', '1'))
  for (let i = 0; i < 4; i++) await engine.finish()
  assert.deepEqual(engine.writes.map(shown), ['a=1 @1', 'b=1 b=2 c=1 @3', 'd=1 d=2 d=3 d=4 @4', 'e=1 @5'])
})

test('a small write is delayed until more ops arrive or a caller waits for it', async () => {
  const pauses: (() => void)[] = []
  const scheduleWrite = (go: () => void) => {
    pauses.push(go)
    return { cancel: () => undefined }
  }
  const { engine, writer, push } = start({ scheduleWrite, maxPendingBytes: 1000 })
  const settle = () => new Promise((resolve) => setImmediate(resolve))
  push(1, put('a', '1'))
  push(2, put('b', '1'))
  await settle()
  assert.equal(engine.writes.length, 0)
  pauses[0]?.()
  await settle()
  push(3, put('c', '1'))
  await engine.finish()
  const drained = writer.drain()
  await settle()
  await engine.finish()
  await drained
  push(4, put('d', '1'))
  push(5, ...Array.from({ length: 255 }, () => del('e')))
  await settle()
  await engine.finish()
  push(6, put('f', 'f'.repeat(1000)))
  await settle()
  await engine.finish()
  assert.deepEqual(
    engine.writes.map((ops) => shown(ops.slice(0, 2))),
    ['a=1 b=1', 'c=1 @3', 'd=1 -e', `f=${'f'.repeat(1000)} @6`],
  )
  assert.equal(pauses.length, 3)
})

test('the buffer reports full at its limit, still accepts pushes, and notifies once when it has capacity again', async () => {
  const { engine, writer, push } = start({ maxPendingBytes: 6 })
  const told: string[] = []
  writer.onCapacity(() => told.push('at once'))
  await Promise.resolve()
  push(1, put('a', '123')) // 4 bytes
  assert.equal(writer.full, false)
  push(2, put('b', '1')) // 2 more bytes reach the limit
  assert.equal(writer.full, true)
  writer.onCapacity(() => told.push('later'))
  push(3, put('c', '1'))
  assert.equal(writer.pendingBytes, 8)
  await engine.finish()
  assert.deepEqual(told, ['at once', 'later'])
  await engine.finish()
  assert.deepEqual(told, ['at once', 'later'])
})

test('drain waits for earlier pushes but not for later ones', async () => {
  const { engine, writer, push } = start({ maxOpsPerWrite: 1 })
  await writer.drain()
  push(1, put('a', '1'))
  push(2, put('b', '1'))
  let drained = false
  const done = writer.drain().then(() => (drained = true))
  push(3, put('c', '1'))
  await engine.finish()
  assert.equal(drained, false)
  await engine.finish()
  assert.equal(drained, true)
  await engine.finish()
  await done
})

test('sync returns the index written when it started, which is the limit for log truncation', async () => {
  const { engine, writer, push } = start()
  assert.equal(writer.syncedIndex, 0)
  push(4, put('a', '1'))
  assert.equal(await writer.sync(), 0)
  await engine.finish()
  const syncing = writer.sync()
  push(5, put('b', '1'))
  assert.equal(await syncing, 4)
  await engine.finish()
  assert.deepEqual([writer.syncedIndex, writer.flushedIndex, engine.syncs], [4, 5, 2])
})

test('the first failure stops all writes and reaches every waiter', async () => {
  const errors: string[] = []
  const { engine, writer, flushed, push } = start({
    maxPendingBytes: 1,
    onError: (error) => errors.push(error.message),
  })
  push(1, put('a', '1'))
  push(2, put('b', '1'))
  writer.onCapacity(() => assert.fail('there is no room after a failure'))
  const drained = assert.rejects(writer.drain(), /disk full/)
  await engine.finish(new Error('disk full'))
  await drained
  push(3, put('c', '1'))
  await assert.rejects(writer.drain(), /disk full/)
  assert.deepEqual(engine.writes.map(shown), ['a=1 @1'])
  assert.deepEqual(errors, ['disk full'])
  assert.deepEqual(flushed, [])
  assert.equal(writer.failed?.message, 'disk full')
})

test('an out-of-order batch fails an assertion', () => {
  const { push } = start()
  push(2)
  assert.throws(() => push(1), /batches come in order/)
})

test('the duration of each write is reported', async () => {
  let ms = 0
  const seconds: number[] = []
  const { engine, writer, push } = start({ now: () => ms, onWrite: (took) => seconds.push(took) })
  push(1, put('a', '1'))
  ms += 250
  assert.equal(writer.secondsInFlight, 0.25, 'a write that hangs shows while it does')
  await engine.finish()
  assert.deepEqual([seconds, writer.secondsInFlight], [[0.25], 0])
  assert.equal(writer.totals.lastWriteSeconds, 0.25)
})

test('merging batches gives the same result as writing them one by one', async (t) => {
  const name = fc.constantFrom('a', 'b', 'c', 'd')
  const op = fc.oneof(
    fc.tuple(name, fc.string({ maxLength: 3 })).map(([k, v]) => put(k, v)),
    name.map(del),
  )
  const batches = fc.array(fc.array(op, { maxLength: 5 }), { minLength: 1, maxLength: 20 })
  await fc.assert(
    fc.property(batches, fc.integer({ min: 1, max: 8 }), async (batches, maxOpsPerWrite) => {
      await using engine = await openMemory(testDirectory(t), realFiles)
      await using writer = new WriteBehind(engine, 0, { maxOpsPerWrite })
      const model = new Map<string, string>()
      for (const [i, ops] of batches.entries()) {
        writer.push({ ops, applied: appliedAt(i + 1) })
        for (const { key, value } of ops) {
          if (value === undefined) model.delete(String(key))
          else model.set(String(key), String(value))
        }
      }
      await writer.drain()
      const rows = await collect(engine.scan({ from: Buffer.from('a'), to: Buffer.from('e') }))
      assert.deepEqual(new Map(rows.map(({ key, value }) => [String(key), String(value)])), new Map([...model].sort()))
      assert.equal((await readApplied(engine))?.index, batches.length)
    }),
    { numRuns: 30 },
  )
})

test('a few large rows are written without delay', async () => {
  const { engine, push } = start({ scheduleWrite: () => ({ cancel: () => undefined }) })
  for (const index of [1, 2]) {
    push(index, put('a', 'a'.repeat(600_000)))
    await new Promise((resolve) => setImmediate(resolve))
    assert.equal(engine.writes.length, index - 1)
  }
})
