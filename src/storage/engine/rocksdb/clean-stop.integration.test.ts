/** A clean stop proves the row counts only if nothing has touched RocksDB's files, before the stop or after it. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { cp, link, mkdir, open, readdir, readFile, rename, rm, stat, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { eventually } from '../../../../test/support/eventually.ts'
import { testDirectory } from '../../../../test/support/temporary-directory.ts'
import { defined } from '../../../base/assert.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { findReasonToCount, readApplied } from '../applied.ts'
import type { Engine } from '../engine.ts'
import { revisionKey } from '../keyspace.ts'
import { batchOf, scanChecked } from '../rows.fixture.ts'
import { CleanStop, cleanStopFileName } from './clean-stop.ts'
import { takeRecord, writeRecord } from './files/file-records.ts'
import { readLog } from './files/log.ts'
import { RocksDbHandle } from './handle.ts'
import { loadRocksDb } from './loader.ts'
import { openRocksDb } from './rocksdb.ts'

const batches = 6
const table = /\.sst$/
const manifest = /^MANIFEST/
const log = /\.log$/

/** Leaves rows in a table file from an earlier run and in RocksDB's log, and no background work. */
async function openFilled(t: TestContext): Promise<Engine> {
  const directory = join(testDirectory(t), 'state')
  {
    await using first = await openRocksDb(directory)
    for (let index = 1; index <= batches / 2; index++) await first.write(batchOf(index))
  }
  await (await openRocksDb(directory)).close()
  const engine = await openRocksDb(directory)
  t.after(() => engine.close())
  for (let index = batches / 2 + 1; index <= batches; index++) await engine.write(batchOf(index))
  return engine
}

async function stop(engine: Engine, appliedIndex = batches): Promise<string | undefined> {
  return defined(engine.recordStopAndClose, 'RocksDB records clean stops').call(engine, appliedIndex)
}

async function stoppedDirectory(t: TestContext): Promise<string> {
  const engine = await openFilled(t)
  assert.equal(await stop(engine), undefined)
  return engine.directory
}

async function reasonToCount(directory: string): Promise<string | undefined> {
  await using engine = await openRocksDb(directory)
  return findReasonToCount(engine, defined(await readApplied(engine), 'the engine holds state'))
}

async function newest(directory: string, pattern: RegExp): Promise<string> {
  const names = (await readdir(directory)).filter((name) => pattern.test(name)).sort()
  return join(directory, defined(names.at(-1), `a file matches ${pattern}`))
}

/** Repeats the write until the file's time shows it, because file times advance only every few milliseconds. */
async function flipByte(path: string, laterThanMs = 0): Promise<void> {
  const { mtimeMs } = await stat(path)
  const flipped = Buffer.of((await readFile(path)).readUInt8(20) ^ 1)
  await using file = await open(path, 'r+')
  await eventually('the time of the file advances', async () => {
    await file.write(flipped, 0, 1, 20)
    return (await file.stat()).mtimeMs > Math.max(mtimeMs, laterThanMs) || undefined
  })
}

async function replaceByCopy(path: string): Promise<void> {
  execFileSync('cp', ['-p', path, `${path}.copy`])
  await rename(`${path}.copy`, path)
}

async function dropLastRecord(path: string): Promise<void> {
  await truncate(path, defined(readLog(await readFile(path)).records.at(-1), 'the file has a record').offset)
}

test('a clean stop proves the counts to the next start only, and each later clean stop proves them again', async (t) => {
  const directory = await stoppedDirectory(t)
  for (let i = 0; i < 3; i++) {
    const engine = await openRocksDb(directory)
    assert.deepEqual(engine.lastStop, { appliedIndex: batches })
    assert.equal(await stop(engine), undefined)
  }
  assert.equal(await reasonToCount(directory), undefined)
  assert.equal(await reasonToCount(directory), 'no clean stop was recorded')
})

test('a clean stop proves the counts although the volume is attached as another device', async (t) => {
  const directory = await stoppedDirectory(t)
  const record = await takeRecord<{ files: Record<string, string> }>(directory, cleanStopFileName)
  assert.ok(typeof record === 'object')
  for (const [name, fingerprint] of Object.entries(record.files)) record.files[name] = `1${fingerprint}`
  await writeRecord(realFiles, join(directory, cleanStopFileName), record)
  const engine = await openRocksDb(directory)
  await engine.close()
  assert.deepEqual(engine.lastStop, { appliedIndex: batches, moved: true })
})

test('a clean stop is recorded after flushes and merges, and although the tables had hard links', async (t) => {
  const directory = testDirectory(t)
  const tuning = { writeBufferBytes: 64 << 10 }
  let index = 0
  for (const merges of [false, true, false]) {
    const engine = await openRocksDb(directory, tuning)
    if (index > 0) assert.deepEqual(engine.lastStop, { appliedIndex: index })
    for (let i = 0; i < 100; i++) await engine.write(batchOf(++index))
    if (merges) {
      await engine.compact()
      await link(await newest(directory, table), join(testDirectory(t), 'link'))
    }
    // A stop waits only a second for a flush, which may be too short on a loaded machine.
    await eventually('the flushes finish', () => engine.stats?.().immutableMemTables === 0 || undefined)
    assert.equal(await stop(engine, index), undefined)
  }
})

type Change = readonly [name: string, change: (directory: string) => Promise<unknown>, reason: RegExp]

const tableChanges = (truncated: RegExp): Change[] => [
  ['a table is deleted', async (at) => rm(await newest(at, table)), /sst is missing/],
  ['a table is truncated', async (at) => truncate(await newest(at, table), 100), truncated],
  ['a table is overwritten in place', async (at) => flipByte(await newest(at, table)), /sst has changed/],
  ['a table is replaced', async (at) => replaceByCopy(await newest(at, table)), /sst has changed/],
]

const changesAfterStop: readonly Change[] = [
  ...tableChanges(/sst has changed/),
  [
    'a table is overwritten, and its time is set back',
    async (at) => {
      const path = await newest(at, table)
      const times = join(at, '..', 'times')
      execFileSync('touch', ['-r', path, times])
      await flipByte(path, (await stat(path)).ctimeMs)
      execFileSync('touch', ['-r', times, path])
    },
    /sst has changed/,
  ],
  ['a table is added', async (at) => cp(await newest(at, table), join(at, '999999.sst')), /999999.sst is new/],
  ['the MANIFEST loses an edit', async (at) => dropLastRecord(await newest(at, manifest)), /MANIFEST-\d+ has changed/],
  ['the log loses a write', async (at) => dropLastRecord(await newest(at, log)), /log has changed/],
  ['the log is deleted', async (at) => rm(await newest(at, log)), /log is missing/],
  ['the record is torn', (at) => truncate(join(at, cleanStopFileName), 50), /clean.stop is damaged/],
  ['the record is empty', (at) => writeFile(join(at, cleanStopFileName), ''), /clean.stop is damaged/],
  [
    'the directory is restored from a copy that keeps the times',
    async (at) => {
      execFileSync('cp', ['-pR', at, `${at}.copy`])
      await rm(at, { recursive: true })
      await rename(`${at}.copy`, at)
    },
    /has changed/,
  ],
  [
    'a release that ignores the record opens the database and writes nothing',
    async (at) => {
      const sizes = { cacheSize: 0, writeBufferSize: 1 << 20, blockSize: 4096, maxOpenFiles: 100 }
      const options = { ...sizes, createIfMissing: false, errorIfExists: false, readOnly: false, compression: true }
      await (await RocksDbHandle.open(loadRocksDb(), at, options)).close()
    },
    /is missing|has changed/,
  ],
  [
    'a power failure in the next run brings the record back',
    async (at) => {
      const record = await readFile(join(at, cleanStopFileName))
      await (await openRocksDb(at)).close()
      await writeFile(join(at, cleanStopFileName), record)
    },
    /is missing|has changed/,
  ],
]

for (const [name, change, reason] of changesAfterStop) {
  test(`a clean stop proves nothing if afterwards ${name}`, async (t) => {
    const directory = await stoppedDirectory(t)
    await change(directory)
    // RocksDB cannot open some of these directories.
    const { lastStop } = await CleanStop.check(directory)
    assert.match('unproven' in lastStop ? lastStop.unproven : 'proven', reason)
  })
}

const changesWhileOpen: readonly Change[] = [
  ...tableChanges(/sst does not match MANIFEST/),
  ['the MANIFEST is emptied', async (at) => truncate(await newest(at, manifest), 0), /MANIFEST-\d+/],
  ['the MANIFEST is damaged', async (at) => flipByte(await newest(at, manifest)), /MANIFEST-\d+ is damaged/],
  ['the MANIFEST is deleted', async (at) => rm(await newest(at, manifest)), /MANIFEST-\d+ is missing/],
  ['the log is damaged', async (at) => flipByte(await newest(at, log)), /log is damaged/],
]

for (const [name, change, reason] of changesWhileOpen) {
  test(`no clean stop is recorded if, while the engine is open, ${name}`, async (t) => {
    const engine = await openFilled(t)
    await change(engine.directory)
    assert.match((await stop(engine)) ?? 'recorded', reason)
    assert.deepEqual((await CleanStop.check(engine.directory)).lastStop, { unproven: 'no clean stop was recorded' })
  })
}

test('no clean stop is recorded if a table of this run is overwritten after the last flush', async (t) => {
  const engine = await openFilled(t)
  await engine.compact()
  const { mtimeMs } = await stat(await newest(engine.directory, manifest))
  await flipByte(await newest(engine.directory, table), mtimeMs)
  assert.match((await stop(engine)) ?? 'recorded', /sst has changed/)
})

/** The damage is older than the next run, so the times of the files do not show it. */
async function directoryWithDamagedRow(t: TestContext): Promise<string> {
  const directory = testDirectory(t)
  {
    await using engine = await openRocksDb(directory, { compression: 'none' })
    await engine.write(batchOf(1))
    await engine.compact()
  }
  const path = await newest(directory, table)
  const bytes = await readFile(path)
  bytes.write('V', bytes.indexOf('value of 1 '))
  await writeFile(path, bytes)
  return directory
}

const reads: Readonly<Record<string, (engine: Engine, key: Buffer) => Promise<unknown>>> = {
  'a get': (engine, key) => engine.get(key),
  'a scan': (engine) => scanChecked(engine),
  'a view': async (engine, key) => {
    await using view = engine.view()
    return await view.get(key)
  },
}

for (const [name, read] of Object.entries(reads)) {
  test(`no clean stop is recorded after ${name} has found a damaged row`, async (t) => {
    await using engine = await openRocksDb(await directoryWithDamagedRow(t))
    await assert.rejects(read(engine, revisionKey(1, 0)), { failure: 'Damaged' })
    assert.match((await stop(engine)) ?? 'recorded', /is damaged/)
  })
}

test('a record that cannot be written is reported, and the engine is closed', async (t) => {
  const engine = await openFilled(t)
  await mkdir(join(engine.directory, cleanStopFileName))
  assert.match((await stop(engine)) ?? 'recorded', /EEXIST/)
  await assert.rejects(engine.sync(), { failure: 'Closed' })
})

test('a log that is deleted while the engine is open is found by the applied index', async (t) => {
  const engine = await openFilled(t)
  await rm(await newest(engine.directory, log))
  await stop(engine)
  assert.equal(await reasonToCount(engine.directory), 'the member stopped at entry 6, but its state ends at entry 3')
})
