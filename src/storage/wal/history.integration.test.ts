import assert from 'node:assert/strict'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import { isFullForm } from '../../../test/support/full-form.ts'
import { SimulatedClock } from '../../../test/support/simulated/clock.ts'
import { temporaryDirectory } from '../../../test/support/temporary-directory.ts'
import { sleep } from '../../platform/io/clock.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import { MemoryFiles } from '../../testing/memory-files.ts'
import type { LogEntry } from './entry.ts'
import { Wal } from './wal.ts'

const common = { clock: new SimulatedClock(), metadata: Buffer.from('test'), unsafeNoFsync: true }
const entryAt = (index: number, term: number, bytes: number): LogEntry => {
  return { index, term, type: 'normal', data: Buffer.alloc(bytes, `${index}/${term} `) }
}

/** Reads as a leader does: again after each finished read. */
async function read({ history }: Wal, index: number, failures: unknown[] = []) {
  for (;;) {
    const { promise, resolve } = Promise.withResolvers<void>()
    history.listener = { onRead: resolve, onReadFailed: (error) => failures.push(error) }
    const result = history.read(index)
    if (result !== 'unavailable') return result
    await promise
  }
}

test('a finished read frees its slot, so a block can be read any number of times', async () => {
  const wal = await Wal.create({ ...common, files: new MemoryFiles(), directory: '/wal', segmentBytes: 100_000 })
  const entries = [entryAt(1, 1, 10)]
  await wal.append({ entries, mustSync: true })
  for (let i = 0; i < 20; i++) {
    wal.history.freeCache()
    assert.deepEqual(await Promise.race([read(wal, 1), setImmediate('waiting')]), { previousTerm: 0, entries })
  }
  await wal.close()
})

test('a read waits for its pace, and closing ends that wait', async () => {
  const wal = await Wal.create({ ...common, files: new MemoryFiles(), directory: '/wal', segmentBytes: 100_000 })
  await wal.append({ entries: [entryAt(1, 1, 10)], mustSync: true })
  const pace = (_: number, signal: AbortSignal) => sleep(common.clock, 1_000, signal)
  wal.history.listener = { pace, onRead: () => undefined, onReadFailed: assert.ifError }
  wal.history.read(1)
  await setImmediate()
  assert.equal(wal.history.read(1), 'unavailable')
  await wal.close()
})

test('a cached block does not return its last entry once that entry is overwritten', async () => {
  const wal = await Wal.create({ ...common, files: new MemoryFiles(), directory: '/wal', segmentBytes: 100_000 })
  await wal.append({ entries: [entryAt(1, 1, 10), entryAt(2, 1, 10)], mustSync: true })
  await read(wal, 1)
  await wal.append({ entries: [entryAt(2, 2, 10)], mustSync: true })
  assert.deepEqual(await read(wal, 1), { previousTerm: 0, entries: [entryAt(1, 1, 10)] })
  assert.deepEqual(await read(wal, 2), { previousTerm: 1, entries: [entryAt(2, 2, 10)] })
  await wal.close()
})

const step = fc.record({
  /** How many entries a new leader overwrites. */
  overwritten: fc.constantFrom(0, 0, 0, 0, 1, 3, 8),
  count: fc.integer({ min: 1, max: 4 }),
  bytes: fc.constantFrom(10, 10, 300_000),
  isSnapshot: fc.constantFrom(...Array(14).fill(false), true),
  sharesFlush: fc.boolean(),
  reads: fc.boolean(),
  /** Writes a snapshot marker this many entries before the end, and reopens the log. */
  reopens: fc.constantFrom(undefined, undefined, 0, 2),
})

test('the history returns the entries that the log holds, after any overwrites, received snapshots and restarts', async () => {
  await fc.assert(
    fc.property(
      fc.array(step, { minLength: 5, maxLength: 25 }),
      fc.constantFrom(1, 600, 3_000_000),
      async (steps, segmentBytes) => {
        const options = { ...common, files: new MemoryFiles(), directory: '/wal', segmentBytes }
        let wal = await Wal.create(options)
        let markedIndex = 0
        let base = { index: 0, term: 0 }
        let model: LogEntry[] = []
        let term = 1
        const check = async () => {
          await wal.append({ entries: [], mustSync: true })
          assert.equal(await read(wal, base.index), 'compacted')
          for (const [at, { index }] of model.entries()) {
            const result = await read(wal, index)
            assert.ok(result !== 'compacted', `entry ${index} is missing`)
            assert.equal(result.previousTerm, (model[at - 1] ?? base).term)
            // A failing `assert.deepEqual` would format a diff of megabytes at each step of shrinking.
            const isEqual = isDeepStrictEqual(result.entries, model.slice(at, at + result.entries.length))
            assert.ok(isEqual, `the entries from ${index} on differ`)
          }
        }
        for (const { overwritten, count, bytes, isSnapshot, sharesFlush, reads, reopens } of steps) {
          if (isSnapshot || overwritten > 0) term++
          if (isSnapshot) base = { index: Math.max(base.index, markedIndex) + 2, term }
          model = isSnapshot ? [] : model.slice(0, Math.max(0, markedIndex - base.index, model.length - overwritten))
          const entries = Array.from({ length: count }, (_, i) =>
            entryAt(base.index + model.length + 1 + i, term, bytes),
          )
          model.push(...entries)
          const snapshot = isSnapshot ? { ...base, data: Buffer.alloc(0) } : undefined
          await wal.append({ entries, snapshot, mustSync: !sharesFlush })
          const marked = reopens === undefined ? undefined : model.at(-1 - reopens)
          if (marked !== undefined && marked.index > markedIndex) {
            markedIndex = marked.index
            await wal.markSnapshot({ index: marked.index, term: marked.term, data: Buffer.alloc(0) })
            await wal.close()
            const opened = await Wal.open(options)
            assert.ok(isDeepStrictEqual(opened.entries, model.slice(markedIndex - base.index)), 'a start loses entries')
            wal = opened.wal
          }
          if (reads) await check()
        }
        await check()
        await wal.close()
      },
    ),
    { numRuns: isFullForm ? 40 : 15 },
  )
})

/** Twelve entries of 400 KB, three in each segment. */
async function openLog(directory: string): Promise<Wal> {
  const wal = await Wal.create({ ...common, files: realFiles, directory, segmentBytes: 1_000_000 })
  for (let index = 1; index <= 12; index++) await wal.append({ entries: [entryAt(index, 1, 400_000)], mustSync: true })
  return wal
}

test('entries are compacted once their segment is released, and sizes are counted from the newest', async () => {
  await using directory = await temporaryDirectory()
  const wal = await openLog(directory.path)
  const firstIndexes = [0, 2_000_000, 1e9].map((bytes) => wal.history.firstIndexWithin(bytes))
  assert.deepEqual(firstIndexes, [Number.POSITIVE_INFINITY, 7, 1])
  await wal.markSnapshot({ index: 12, term: 1, data: Buffer.alloc(0) })
  assert.equal(wal.history.read(2), 'unavailable')
  await wal.release(7)
  assert.equal(await read(wal, 6), 'compacted')
  assert.notEqual(await read(wal, 7), 'compacted')
  await wal.close()
})

test('a damaged segment is reported, and its entries are never returned', async () => {
  await using directory = await temporaryDirectory()
  const wal = await openLog(directory.path)
  const [name = ''] = await realFiles.list(directory.path)
  const file = await open(join(directory.path, name), 'r+')
  await file.write('damage', 500_000)
  await file.close()
  const failures: unknown[] = []
  assert.equal(await read(wal, 1, failures), 'compacted')
  assert.match(String(failures), new RegExp(`${name}.*corrupt`))
  await wal.close()
})

/** Closes a log of `openLog` with a marker at entry 11, which covers the first three of its five segments. */
async function writeKeptLog(directory: string): Promise<string[]> {
  const wal = await openLog(directory)
  await wal.markSnapshot({ index: 11, term: 1, data: Buffer.alloc(0) })
  await wal.close()
  return (await realFiles.list(directory)).map((name) => join(directory, name))
}

test('a start reads no covered segment, and the history reads them when they are needed', async (t) => {
  await using directory = await temporaryDirectory()
  const paths = await writeKeptLog(directory.path)
  const readFile = t.mock.method(realFiles, 'readFile')
  const { wal } = await Wal.open({ ...common, files: realFiles, directory: directory.path })
  assert.deepEqual(readFile.mock.calls.map((call) => call.arguments[0]).sort(), paths.slice(3))
  assert.deepEqual([wal.history.firstIndex, wal.history.firstIndexWithin(2_500_000)], [1, 4])
  assert.ok(isDeepStrictEqual(await read(wal, 3), { previousTerm: 1, entries: [entryAt(3, 1, 400_000)] }))
  await wal.close()
})

test('a damaged covered segment costs only its own entries and older ones', async () => {
  await using directory = await temporaryDirectory()
  const [, path = ''] = await writeKeptLog(directory.path)
  await using file = await open(path, 'r+')
  await file.write('damage', 500_000)
  const { wal } = await Wal.open({ ...common, files: realFiles, directory: directory.path })
  const failures: unknown[] = []
  assert.equal(await read(wal, 2, failures), 'compacted')
  assert.match(String(failures), new RegExp(`${path}.*checksum`))
  assert.notEqual(await read(wal, 8), 'compacted')
  await wal.close()
})

test('covered segments can be deleted from a closed log, as far as its last header proves', async () => {
  await using directory = await temporaryDirectory()
  await writeKeptLog(directory.path)
  const options = { ...common, files: realFiles, directory: directory.path }
  assert.equal(await Wal.deleteCovered(options), 0)
  const { wal } = await Wal.open(options)
  await wal.retire(4)
  await wal.close()
  assert.equal(await Wal.deleteCovered(options), 3)
  const reopened = await Wal.open(options)
  assert.equal(reopened.entries[0]?.index, 12)
  await reopened.wal.close()
})

test('large flushes are neither read ahead nor cached together', async () => {
  const wal = await Wal.create({ ...common, files: new MemoryFiles(), directory: '/wal' })
  for (const index of [1, 2, 3]) await wal.append({ entries: [entryAt(index, 1, 10_000_000)], mustSync: true })
  await read(wal, 1)
  // Reads of memory files need no I/O, so they finish within one iteration of the event loop.
  await setImmediate()
  assert.ok(wal.history.read(2) === 'unavailable', 'the second flush was read ahead')
  await read(wal, 2)
  assert.ok(wal.history.read(1) === 'unavailable', 'the first flush is still cached')
  await wal.close()
})

test('the search for a conflict skips all entries of later terms', async () => {
  const wal = await Wal.create({ ...common, files: new MemoryFiles(), directory: '/wal' })
  await wal.append({ entries: [1, 1, 3, 3, 4, 4].map((term, i) => entryAt(i + 1, term, 1)), mustSync: true })
  const found = [1, 2, 3, 4].map((term) => wal.history.index.findConflict({ index: 5, term }))
  assert.deepEqual(found, [2, 2, 4, 5])
  await wal.close()
})
