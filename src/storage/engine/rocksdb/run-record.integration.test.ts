/** After a crash, the run record proves the row counts only if the files hold a prefix of the run's writes. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { appendFile, link, open, readdir, readFile, rename, rm, stat, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { eventually } from '../../../../test/support/eventually.ts'
import { flipBit } from '../../../../test/support/flip-bit.ts'
import { testDirectory } from '../../../../test/support/temporary-directory.ts'
import { defined } from '../../../base/assert.ts'
import { damageError } from '../damage.ts'
import type { Engine } from '../engine.ts'
import { batchOf } from '../rows.fixture.ts'
import { CleanStop } from './clean-stop.ts'
import { readLog } from './files/log.ts'
import { readManifest } from './files/manifest.ts'
import { openRocksDb } from './rocksdb.ts'
import { runRecordFileName } from './run-record.ts'

const skip = process.platform === 'darwin' && 'macOS counts the rows after every crash'
const table = /\.sst$/
const manifest = /^MANIFEST/
const log = /\.log$/

/**
 * Leaves a table from an earlier run, one from this run, and two writes in RocksDB's log. The engine is idle, so its files
 * are those that a kill would leave.
 */
async function openRunning(t: TestContext): Promise<Engine> {
  const directory = join(testDirectory(t), 'state')
  {
    await using first = await openRocksDb(directory)
    await first.write(batchOf(1))
    await first.memtables?.flush()
  }
  const engine = await openRocksDb(directory)
  t.after(() => engine.close())
  await engine.recordVerifiedStart?.()
  await engine.write(batchOf(2))
  await engine.memtables?.flush()
  for (const index of [3, 4]) await engine.write(batchOf(index))
  return engine
}

async function verdict(directory: string): Promise<string> {
  const { lastStop } = await CleanStop.check(directory)
  return 'unproven' in lastStop ? lastStop.unproven : Object.keys(lastStop).join()
}

async function find(directory: string, pattern: RegExp, at = -1): Promise<string> {
  const names = (await readdir(directory)).filter((name) => pattern.test(name)).sort()
  return join(directory, defined(names.at(at), `a file matches ${pattern}`))
}

/** File times advance only every few milliseconds. */
async function untilFileTimesAdvance(directory: string): Promise<void> {
  const touch = async (): Promise<number> => {
    await writeFile(join(directory, '..', 'clock'), '.')
    return (await stat(join(directory, '..', 'clock'))).mtimeMs
  }
  const before = await touch()
  await eventually('file times advance', async () => (await touch()) > before || undefined)
}

async function replaceByCopy(path: string): Promise<void> {
  execFileSync('cp', ['-p', path, `${path}.copy`])
  await rename(`${path}.copy`, path)
}

async function dropLastRecord(path: string): Promise<void> {
  await truncate(path, defined(readLog(await readFile(path)).records.at(-1), 'the file has a record').offset)
}

/** RocksDB 9.10 follows the edit of a flush with one that changes no table. */
async function dropLastFlush(directory: string): Promise<void> {
  const { firstLiveLog } = await readManifest(directory)
  while ((await readManifest(directory)).firstLiveLog === firstLiveLog)
    await dropLastRecord(await find(directory, manifest))
}

async function zeroStart(path: string): Promise<void> {
  await using file = await open(path, 'r+')
  await file.write(Buffer.alloc(16), 0, 16, 0)
}

const changes: readonly (readonly [name: string, change: (directory: string) => Promise<unknown>, verdict: RegExp])[] =
  [
    ['nothing else happens', async () => undefined, /^crashed$/],
    ['a table has a hard link', async (at) => link(await find(at, table), join(at, '..', 'link')), /^crashed$/],
    ['a flush has left an unfinished table', (at) => writeFile(join(at, '999999.sst'), 'half'), /^crashed$/],
    ['the log loses its last write', async (at) => dropLastRecord(await find(at, log)), /^crashed$/],
    ['the log ends in a torn write', async (at) => appendFile(await find(at, log), 'torn'), /^crashed$/],
    ['the log loses its start', async (at) => zeroStart(await find(at, log)), /log is damaged/],
    ['the log is deleted', async (at) => rm(await find(at, log)), /log is missing/],
    ['a table is deleted', async (at) => rm(await find(at, table)), /sst is missing/],
    ['a table is truncated', async (at) => truncate(await find(at, table), 100), /sst has changed/],
    ['an older table is overwritten', async (at) => flipBit(await find(at, table, 0)), /sst has changed/],
    ['an older table is replaced', async (at) => replaceByCopy(await find(at, table, 0)), /sst has changed/],
    ['a table of the run is overwritten', async (at) => flipBit(await find(at, table)), /sst has changed/],
    ['the MANIFEST loses its flush', dropLastFlush, /log is damaged/],
    ['the MANIFEST ends in a torn edit', async (at) => appendFile(await find(at, manifest), 'torn'), /incomplete edit/],
    ['the MANIFEST is emptied', async (at) => truncate(await find(at, manifest), 0), /MANIFEST-\d+ has changed/],
    ['CURRENT is replaced', (at) => replaceByCopy(join(at, 'CURRENT')), /CURRENT has changed/],
    ['the record is torn', (at) => truncate(join(at, runRecordFileName), 50), /verified.run is damaged/],
  ]

for (const [name, change, expected] of changes) {
  test(`the run record after a crash, if ${name}`, { skip }, async (t) => {
    const { directory } = await openRunning(t)
    await untilFileTimesAdvance(directory)
    await change(directory)
    assert.match(await verdict(directory), expected)
    assert.equal(await verdict(directory), 'no clean stop was recorded', 'the record is used once')
  })
}

test("the run record proves nothing if the log is another database's", { skip }, async (t) => {
  const { directory } = await openRunning(t)
  await using other = await openRocksDb(testDirectory(t))
  for (const index of [4, 5, 6]) await other.write(batchOf(index))
  await writeFile(await find(directory, log), await readFile(await find(other.directory, log)))
  assert.match(await verdict(directory), /log does not continue from the last flush/)
})

test('the run record accepts the log after any open, flush or merge', { skip }, async (t) => {
  const directory = testDirectory(t)
  let index = 0
  const write = (engine: Engine) => engine.write(batchOf(++index))
  const runs: readonly ((engine: Engine) => Promise<unknown>)[] = [
    async () => undefined,
    write,
    write,
    async (engine) => write(engine).then(() => engine.compact()),
    async () => undefined,
    write,
    async (engine) => {
      await write(engine)
      await Promise.all([engine.memtables?.flush(), write(engine), write(engine)])
      await write(engine)
    },
    async (engine) => {
      await engine.write(batchOf(index).map(({ key }) => ({ key, value: undefined })))
      await engine.compact()
      await write(engine)
    },
  ]
  for (const [i, run] of runs.entries()) {
    await using engine = await openRocksDb(directory)
    await engine.recordVerifiedStart?.()
    await run(engine)
    assert.equal(await verdict(directory), 'crashed', `run ${i}`)
  }
})

test('the run record proves nothing in a copy of the directory', { skip }, async (t) => {
  const { directory } = await openRunning(t)
  execFileSync('cp', ['-pR', directory, `${directory}.copy`])
  assert.equal(await verdict(`${directory}.copy`), 'CURRENT has changed')
})

test('the run record proves nothing once a release that ignores it has opened the database', { skip }, async (t) => {
  const engine = await openRunning(t)
  const path = join(engine.directory, runRecordFileName)
  const record = await readFile(path)
  await engine.close()
  assert.equal(await verdict(engine.directory), 'no clean stop was recorded')
  await (await openRocksDb(engine.directory)).close()
  await writeFile(path, record)
  assert.equal(await verdict(engine.directory), 'CURRENT has changed')
})

test('damage withdraws the run record, and a damaged engine writes none', { skip }, async (t) => {
  const hasRecord = async ({ directory }: Engine) => (await readdir(directory)).includes(runRecordFileName)
  const engine = await openRunning(t)
  assert.ok(await hasRecord(engine))
  engine.damage.report(damageError(engine.directory, 'a row is missing'))
  await eventually('the record is gone', async () => !(await hasRecord(engine)) || undefined)
  await using damaged = await openRocksDb(testDirectory(t))
  damaged.damage.report(damageError(damaged.directory, 'a row is missing'))
  await damaged.recordVerifiedStart?.()
  assert.equal(await hasRecord(damaged), false)
})
