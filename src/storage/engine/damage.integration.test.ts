/** Damage to RocksDB's files reaches the engine's latch and names the file, wherever it is found. */
import assert from 'node:assert/strict'
import { appendFile, cp, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { flipBit } from '../../../test/support/flip-bit.ts'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { DamageLatch, damageError, findFault, isReadError, isStateDamage, readError } from './damage.ts'
import type { Engine } from './engine.ts'
import { allKeys, revisionKey } from './keyspace.ts'
import { translateOpenError } from './rocksdb/errors.ts'
import { maskedCrc } from './rocksdb/files/log.ts'
import { openRocksDb } from './rocksdb/rocksdb.ts'
import { batchOf, verifiedIndex } from './rows.fixture.ts'

const namesTable = { failure: 'Damaged', message: /\d+\.sst/ }

async function openWithTable(t: TestContext): Promise<Engine> {
  const engine = await openRocksDb(join(testDirectory(t), 'state'), { compression: 'none' })
  for (let index = 1; index <= 5; index++) await engine.write(batchOf(index))
  await engine.compact()
  await engine.write(batchOf(6))
  return engine
}

async function fileOf({ directory }: Engine, pattern: RegExp): Promise<string> {
  return join(directory, (await readdir(directory)).findLast((name) => pattern.test(name)) ?? assert.fail(`${pattern}`))
}

/** Returns the files as a crash would leave them. */
async function copyOf(t: TestContext, { directory }: Engine): Promise<string> {
  const copy = testDirectory(t)
  await cp(directory, copy, { recursive: true })
  return copy
}

test('lost data is damage, but a permission error, a full disk or a lack of descriptors is not', async () => {
  for (const [code, text, isDamage] of [
    ['EIO', 'While pread offset 0 len 9: 7.sst: Input/output error', true],
    ['ENOENT', 'No such file or directory: While open a file for random read: 7.sst', true],
    ['EACCES', 'While open a file for random read: 7.sst: Permission denied', false],
    ['EMFILE', 'While open a file for random read: 7.sst: Too many open files', false],
    ['ENOSPC', 'While appending to file: 7.sst: No space left on device', false],
  ] as const) {
    const error = Object.assign(new Error(`IO error: ${text}`), { code })
    assert.equal(isStateDamage(translateOpenError(error, '/state')), isDamage, code)
    const [{ status }] = await Promise.allSettled([findFault(() => Promise.reject(error))])
    assert.equal(status === 'fulfilled', isDamage, code)
  }
})

test('a read error is recognized by the call or the code that failed, and not by the words around it', () => {
  for (const [status, failure] of [
    ['IO error: While pread offset 0 len 9: 7.sst: Connection timed out', 'Unreadable'],
    ['IO error: While open a file for random read: 7.sst: I/O error', 'Unreadable'],
    ['Corruption: block checksum mismatch in /I/O error/7.sst', 'Damaged'],
  ])
    assert.equal(translateOpenError(new Error(status), '/state').failure, failure, status)
  const cause = Object.assign(new Error(), { code: 'EIO' })
  assert.ok(isReadError(damageError('/state', '7.sst', new Error('wrapped', { cause }))))
  assert.ok(!isReadError(damageError('/state', 'I/O error')))
})

test('the latch forgets a read error, but lasting damage replaces one and stays', () => {
  const latch = new DamageLatch()
  const passing = readError('/state', 'a')
  const lasting = damageError('/state', 'b')
  const heard: unknown[] = []
  latch.listen((damage) => heard.push(damage))
  latch.report(passing)
  latch.clearReadError()
  for (const damage of [passing, passing, lasting, passing, lasting]) latch.report(damage)
  assert.deepEqual(heard, [passing, passing, lasting])
  assert.throws(() => latch.clearReadError(), /only a read error passes/)
})

test("a flipped bit in a row's sequence number fails a scan", {
  skip: process.platform === 'darwin' && 'the macOS binary does not verify blocks in scans',
}, async (t) => {
  await using engine = await openRocksDb(testDirectory(t), { compression: 'none', cacheBytes: 0 })
  await engine.write([{ key: revisionKey(1, 0), value: Buffer.from('victim') }])
  await engine.compact()
  const table = await fileOf(engine, /sst$/)
  await flipBit(table, (await readFile(table)).indexOf('victim') - 3)
  const reported: unknown[] = []
  engine.damage.listen((damage) => reported.push(damage))
  for (let i = 0; i < 2; i++) await assert.rejects(engine.count(allKeys), namesTable)
  assert.equal(reported.length, 1)
})

test('a merge that meets a damaged table reports that file, and writes continue', async (t) => {
  await using engine = await openWithTable(t)
  await flipBit(await fileOf(engine, /sst$/))
  await assert.rejects(engine.compact(), namesTable)
  assert.match(engine.damage.first?.message ?? '', namesTable.message)
  await engine.write(batchOf(7), { sync: true })
  assert.equal(engine.failure, undefined)
})

test('writes fail with the damage before RocksDB blocks them, and the engine still closes', async (t) => {
  const filled = await openWithTable(t)
  await filled.close()
  await flipBit(await fileOf(filled, /sst$/))
  await using engine = await openRocksDb(filled.directory, { writeBufferBytes: 64 << 10 })
  const value = Buffer.alloc(32 << 10)
  await assert.rejects(async () => {
    for (;;) await engine.write([1, 1e6].map((main) => ({ key: revisionKey(main, 0), value })))
  }, namesTable)
  await engine.close()
  assert.equal(engine.isStuck, false)
})

test('a bad block is reported after three starts without a close, and prevents the open after six', async (t) => {
  const filled = await openWithTable(t)
  await filled.close()
  await flipBit(await fileOf(filled, /sst$/))
  let { directory } = filled
  for (let i = 0; i < 4; i++) await (await openRocksDb(directory)).close()
  for (let i = 0; i < 6; i++) {
    await using engine = await openRocksDb(directory)
    assert.equal(engine.damage.first?.failure, i < 3 ? undefined : 'Damaged')
    directory = await copyOf(t, engine)
  }
  await assert.rejects(openRocksDb(directory), namesTable)
})

for (const [name, damage] of [
  ['has a flipped bit', (path: string) => flipBit(path)],
  ['is truncated', (path: string) => truncate(path, 0)],
  ['is deleted', (path: string) => rm(path)],
] as const) {
  test(`an open database reports that its MANIFEST ${name}`, async (t) => {
    await using engine = await openWithTable(t)
    await damage(await fileOf(engine, /^MANIFEST/))
    await engine.liveFiles?.verifyMetadata()
    assert.match(engine.damage.first?.message ?? '', /MANIFEST-\d+/)
  })

  test(`an open database whose log ${name} loses no write`, async (t) => {
    await using engine = await openWithTable(t)
    assert.equal(await engine.liveFiles?.verifyMetadata(), undefined)
    await damage(await fileOf(engine, /\.log$/))
    await engine.write(batchOf(7))
    assert.match((await engine.liveFiles?.verifyMetadata()) ?? '', /log/)
    assert.equal(engine.damage.first, undefined)
    await engine.close()
    await using restarted = await openRocksDb(engine.directory)
    assert.equal(await verifiedIndex(restarted), 7)
  })
}

test('an engine whose directory was deleted rejects writes', async (t) => {
  await using engine = await openWithTable(t)
  await rm(engine.directory, { recursive: true })
  await engine.liveFiles?.checkDirectory()
  await assert.rejects(engine.write(batchOf(7)), { failure: 'Damaged', message: /was deleted/ })
})

test('a table of a newer format is not damage, but a flipped bit in its version is', async (t) => {
  const filled = await openWithTable(t)
  await filled.close()
  const table = await fileOf(filled, /sst$/)
  const bytes = await readFile(table)
  const footer = bytes.subarray(-53)
  footer.writeUInt32LE(6, 41)
  await writeFile(table, bytes)
  await assert.rejects(
    async () => {
      await using engine = await openRocksDb(await copyOf(t, filled))
      await engine.count(allKeys)
    },
    { failure: 'Damaged' },
  )

  const xxh3 = 4
  footer.writeUInt8(xxh3)
  await writeFile(table, bytes)
  await assert.rejects(openRocksDb(filled.directory), { failure: 'Unsupported', message: /sst has format version 6/ })
})

test('an intact MANIFEST edit with an unknown tag is not damage', async (t) => {
  const filled = await openWithTable(t)
  await filled.close()
  const appendEdit = async (...edit: number[]): Promise<void> => {
    const record = Buffer.of(0, 0, 0, 0, edit.length, 0, 1, ...edit)
    record.writeUInt32LE(maskedCrc(record, 6, record.length))
    await appendFile(await fileOf(filled, /^MANIFEST/), record)
  }
  const ignorableTag = [0xff, 0x40]
  await appendEdit(...ignorableTag, 1, 7)
  await (await openRocksDb(filled.directory)).close()
  await appendEdit(127)
  await assert.rejects(openRocksDb(filled.directory), { failure: 'Unsupported', message: /has the tag 127/ })
})
