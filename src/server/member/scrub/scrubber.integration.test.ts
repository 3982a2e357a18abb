import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { cp, readdir, rename, rm, stat, truncate } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { eventually } from '../../../../test/support/eventually.ts'
import { flipBit } from '../../../../test/support/flip-bit.ts'
import { assertThreadExitsExplicitly } from '../../../../test/support/preload/thread-end.ts'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { testDirectory } from '../../../../test/support/temporary-directory.ts'
import { realFiles as files } from '../../../platform/io/real-files.ts'
import { createLoggerTo } from '../../../platform/telemetry/log.ts'
import { revisionKey } from '../../../storage/engine/keyspace.ts'
import { openRocksDb } from '../../../storage/engine/rocksdb/rocksdb.ts'
import { Wal } from '../../../storage/wal/wal.ts'
import { noScrubRecord, writeScrubRecord } from './scrub-record.ts'
import { Scrubber } from './scrubber.ts'

const hourMs = 3_600_000

async function openFiles(t: TestContext) {
  const member = join(testDirectory(t), 'member')
  const directory = { member, wal: join(member, 'wal') }
  const clock = new SimulatedClock()
  const engine = await openRocksDb(join(member, 'state'))
  await engine.write([{ key: revisionKey(1, 0), value: randomBytes(9000) }])
  await engine.compact()
  const wal = await Wal.create({ files, clock, directory: directory.wal, metadata: Buffer.from('test') })
  // The second flush is larger than the scrubber's buffer.
  for (const [i, bytes] of [10, 1_100_000, 10].entries())
    await wal.append({ entries: [{ term: 1, index: i + 1, type: 'normal', data: randomBytes(bytes) }], mustSync: true })
  const lines: string[] = []
  const sink = { write: (line: string) => void lines.push(line), close: () => undefined }
  const logger = createLoggerTo(sink, { level: 'warn', format: 'json' })
  const fatal: unknown[] = []
  const [table = assert.fail()] = engine.liveFiles?.tables().keys() ?? []
  let scrubber: Scrubber | undefined
  const waitForCheck = () => eventually('the check has finished', () => clock.nextTimerMs ?? fatal[0])
  return {
    member,
    engine,
    wal,
    fatal,
    lines,
    table,
    async restart(): Promise<Scrubber> {
      await scrubber?.close()
      scrubber = new Scrubber({ files, clock, logger, directory, engine, wal, onFatal: (error) => fatal.push(error) })
      scrubber.start()
      await waitForCheck()
      return scrubber
    },
    /** Returns the status of the latest scrub, once that has finished. */
    async advance(ms: number) {
      clock.advance(ms)
      await waitForCheck()
      return (scrubber ?? assert.fail()).waitForStatus(hourMs)
    },
    async [Symbol.asyncDispose](): Promise<void> {
      await scrubber?.close()
      await wal.close()
      await engine.close()
    },
  }
}

test('the thread exits without waiting for the background tasks of V8', async (t) => {
  await using disk = await openFiles(t)
  await disk.restart()
  await assertThreadExitsExplicitly(async () => assert.ok((await disk.advance(hourMs)).complete))
})

test('a member that restarts every ten hours is scrubbed once a day, and the scrub names a damaged table', async (t) => {
  await using disk = await openFiles(t)
  const scrubbed: boolean[] = []
  for (let i = 0; i < 4; i++) {
    await disk.restart()
    scrubbed.push((await disk.advance(10 * hourMs)).complete)
  }
  assert.deepEqual(scrubbed, [true, false, false, true])
  assert.deepEqual([disk.engine.damage.first, disk.wal.retiredIndex], [undefined, undefined])
  await flipBit(join(disk.engine.directory, disk.table))
  const { damage } = await disk.advance(24 * hourMs)
  assert.deepEqual(damage, [disk.engine.damage.first?.message])
  assert.match(damage.join(), /\.sst: the block at offset 0 fails its checksum/)
})

for (const [event, lastStop] of [
  ['a crash', { crashed: true }],
  ['a move to another device', { appliedIndex: 1, moved: true }],
] as const) {
  test(`${event} brings the next scrub forward`, async (t) => {
    await using disk = await openFiles(t)
    await disk.restart()
    await disk.advance(hourMs)
    Object.assign(disk.engine, { lastStop })
    const { counters } = await disk.restart()
    const { complete, verifiedBytes } = await disk.advance(hourMs)
    await disk.advance(2 * hourMs)
    assert.deepEqual([complete, counters.verifiedBytes], [true, verifiedBytes])
  })
}

test('the scrub that follows a crash survives a clean restart', async (t) => {
  await using disk = await openFiles(t)
  await disk.restart()
  await disk.advance(hourMs)
  await flipBit(join(disk.engine.directory, disk.table))
  for (const lastStop of [{ crashed: true }, { appliedIndex: 1 }]) {
    Object.assign(disk.engine, { lastStop })
    await disk.restart()
  }
  assert.match((await disk.advance(hourMs)).damage.join(), /fails its checksum/)
})

test('after a crash during a scrub, the tables that it had passed are verified again', async (t) => {
  await using disk = await openFiles(t)
  const lastTable = Number.parseInt(disk.table, 10)
  await writeScrubRecord(files, disk.engine.directory, { ...noScrubRecord, lastTable })
  await flipBit(join(disk.engine.directory, disk.table))
  Object.assign(disk.engine, { lastStop: { crashed: true } })
  await disk.restart()
  assert.deepEqual((await disk.advance(hourMs)).damage, [])
  assert.match((await disk.advance(hourMs)).damage.join(), /fails its checksum/)
})

test('an interrupted scrub continues after the last table that it verified', async (t) => {
  await using disk = await openFiles(t)
  await writeScrubRecord(files, disk.engine.directory, { ...noScrubRecord, lastTable: Number.parseInt(disk.table, 10) })
  await disk.restart()
  assert.equal((await disk.advance(hourMs)).verifiedBytes, disk.wal.segments[0]?.bytes)
})

test('a deleted or truncated open segment is replaced, and released only once a marker covers it', async (t) => {
  for (const damage of [rm, truncate]) {
    await using disk = await openFiles(t)
    await disk.restart()
    await damage(disk.wal.segments[0]?.path ?? '')
    await disk.advance(2_000)
    assert.equal(disk.wal.retiredIndex, 3)
    for (const index of [2, 3]) {
      await disk.wal.markSnapshot({ index, term: 1, data: Buffer.alloc(0) })
      assert.equal(await disk.wal.release(0), index - 2)
    }
  }
})

test('a member that still needs a damaged segment says once that it must not be restarted', async (t) => {
  await using disk = await openFiles(t)
  await disk.restart()
  await rm(disk.wal.segments[0]?.path ?? '')
  const countAdvice = () => disk.lines.filter((line) => line.includes('do not restart this member')).length
  await disk.advance(2_000)
  assert.equal(countAdvice(), 0)
  for (let i = 0; i < 12; i++) await disk.advance(2_000)
  assert.equal(countAdvice(), 1)
})

test('a verification that is interrupted by closing does not approve the logs', async (t) => {
  await using disk = await openFiles(t)
  const scrubber = await disk.restart()
  assert.equal(await scrubber.prepareLogsForReopen(), true)
  const interrupted = scrubber.prepareLogsForReopen()
  await scrubber.close()
  assert.equal(await interrupted, false)
})

test('a data directory that is replaced by a copy stops the member', async (t) => {
  await using disk = await openFiles(t)
  await disk.restart()
  await rename(disk.member, `${disk.member}.old`)
  await cp(`${disk.member}.old`, disk.member, { recursive: true })
  await disk.advance(2_000)
  assert.match(disk.fatal.join(), /member was deleted or replaced/)
})

for (const prefix of ['.fuse_hidden', '.nfs', undefined]) {
  test(`a data directory with ${prefix ?? 'no'} files left in its directories stops the member`, async (t) => {
    await using disk = await openFiles(t)
    await disk.restart()
    for (const [i, name] of (await readdir(disk.member, { recursive: true })).entries()) {
      const path = join(disk.member, name)
      if ((await stat(path)).isDirectory()) continue
      await (prefix === undefined ? rm(path) : rename(path, join(dirname(path), `${prefix}00000a${i}`)))
    }
    await disk.advance(2_000)
    assert.match(disk.fatal.join(), /member was deleted or replaced/)
  })
}
