/** Copies of a running database, and the checks that precede opening one. */
import assert from 'node:assert/strict'
import { appendFile, copyFile, mkdir, readdir, readFile, rm, stat, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { isFullForm } from '../../../../test/support/full-form.ts'
import { testDirectory } from '../../../../test/support/temporary-directory.ts'
import { RowCounter, readApplied } from '../applied.ts'
import type { Engine } from '../engine.ts'
import { spaceKey } from '../keyspace.ts'
import { batchOf, rowsPerBatch, scanChecked, verifiedIndex } from '../rows.fixture.ts'
import { copyDatabase } from './copy.ts'
import { decompressSnappy } from './files/coding.ts'
import { isCopiedFileName } from './files/directory.ts'
import { logBlockBytes, maskedCrc, readLog } from './files/log.ts'
import { Manifest } from './files/manifest.ts'
import { verifyTable } from './files/table.ts'
import { openRocksDb, openRocksDbCopy } from './rocksdb.ts'

const openCopy = (directory: string): Promise<Engine> =>
  openRocksDbCopy(directory, { counts: new RowCounter(), signal: new AbortController().signal })

async function copy(engine: Engine, directory: string): Promise<number> {
  await mkdir(directory)
  return (await engine.copyFiles?.(directory, () => readApplied(engine)))?.index ?? 0
}

test('a copy taken during writes, flushes and merges holds exactly the state that it reports', async (t) => {
  const root = testDirectory(t)
  await using engine = await openRocksDb(join(root, 'state'), { writeBufferBytes: 64 << 10 })
  await engine.write(batchOf(1))
  let index = 1
  let isCopying = true
  const repeat = async (step: () => Promise<void>): Promise<void> => {
    for (let steps = 0; isCopying && steps < 30; steps++) await step()
  }
  for (let round = 0; round < (isFullForm ? 15 : 5); round++) {
    isCopying = true
    const load = Promise.all([repeat(() => engine.write(batchOf(++index))), repeat(() => engine.compact())])
    const directory = join(root, `${round}`)
    const copied = await copy(engine, directory).finally(() => {
      isCopying = false
    })
    await load
    assert.deepEqual(
      (await readdir(directory)).filter((name) => !isCopiedFileName(name)),
      [],
    )
    for (const open of [openCopy, openRocksDb]) {
      await using opened = await open(directory)
      assert.equal(await verifiedIndex(opened), copied)
      assert.equal(await scanChecked(opened), copied * rowsPerBatch)
    }
  }
})

test('a copy is complete if merges replace its files just before and during the pause', async (t) => {
  const root = testDirectory(t)
  await using engine = await openRocksDb(join(root, 'state'))
  await engine.write(batchOf(1))
  await engine.compact()
  const to = join(root, 'copy')
  await mkdir(to)
  const pauseWrites = async <R>(work: () => Promise<R>): Promise<R> => {
    await engine.write(batchOf(2))
    await engine.compact()
    await engine.write(batchOf(3))
    const result = await work()
    await engine.write(batchOf(4))
    await engine.compact()
    return result
  }
  await copyDatabase({ from: engine.directory, to, pauseWrites, readState: () => engine.compact() })
  await using opened = await openCopy(to)
  assert.equal(await verifiedIndex(opened), 3)
})

test('a database that has lost a table file is not copied, and accepts writes afterwards', async (t) => {
  const root = testDirectory(t)
  await using engine = await openRocksDb(join(root, 'state'))
  await engine.write(batchOf(1))
  await engine.compact()
  for (const name of await readdir(engine.directory)) if (name.endsWith('.sst')) await rm(join(engine.directory, name))
  await assert.rejects(copy(engine, join(root, 'copy')), /\d+\.sst is missing/)
  await engine.write(batchOf(2))
})

/** Copies a database with one table file and one log, and returns the paths in the copy. */
async function smallCopy(t: TestContext) {
  const root = testDirectory(t)
  await using engine = await openRocksDb(join(root, 'state'))
  for (let index = 1; index <= 20; index++) await engine.write(batchOf(index))
  await engine.compact()
  await engine.write(batchOf(21))
  const directory = join(root, 'copy')
  await copy(engine, directory)
  const names = await readdir(directory)
  const path = (pattern: RegExp): string => join(directory, names.find((name) => pattern.test(name)) ?? assert.fail())
  return { directory, table: path(/sst$/), log: path(/log$/), manifest: path(/^MANIFEST/), current: path(/CURRENT/) }
}

async function flipByte(path: string, at: number): Promise<void> {
  const bytes = await readFile(path)
  bytes.writeUInt8(bytes.readUInt8(at) ^ 0x10, at)
  await writeFile(path, bytes)
}

type Paths = Awaited<ReturnType<typeof smallCopy>>
const damages: readonly [string, (paths: Paths) => Promise<void>, RegExp][] = [
  ['a missing table file', ({ table }) => rm(table), /\d+\.sst is missing/],
  ['a truncated table file', ({ table }) => truncate(table, 100), /\.sst has 100 bytes instead of/],
  ['a corrupt table file', ({ table }) => flipByte(table, 100), /\.sst is damaged: the block at offset 0 fails/],
  ['an extra table file', (at) => copyFile(at.table, join(at.directory, '000999.sst')), /000999\.sst is not part/],
  ['an extra MANIFEST', (at) => copyFile(at.manifest, join(at.directory, 'MANIFEST-000999')), /999 is not part/],
  ['an extra log', (at) => copyFile(at.log, join(at.directory, '000999.log')), /000999\.log is damaged/],
  ['a corrupt log', ({ log }) => flipByte(log, 100), /\.log is damaged at offset 0/],
  // In a new database, RocksDB 9.10 first writes an empty edit of 7 bytes.
  ['a corrupt MANIFEST', ({ manifest }) => flipByte(manifest, 20), /MANIFEST-\d+ is damaged at offset [07]$/],
  ['a MANIFEST with a torn end', ({ manifest }) => appendFile(manifest, 'torn'), /MANIFEST-\d+ is damaged/],
  ['an empty MANIFEST', ({ manifest }) => truncate(manifest, 0), /\.sst is not part/],
  ['a missing MANIFEST', ({ manifest }) => rm(manifest), /MANIFEST-\d+ is missing/],
  ['a missing CURRENT', ({ current }) => rm(current), /CURRENT is missing/],
  ['a path in CURRENT', ({ current }) => writeFile(current, '../state/MANIFEST-000004\n'), /does not name a MANIFEST/],
]
for (const [name, damage, message] of damages) {
  test(`${name} is detected before RocksDB opens the copy`, async (t) => {
    const paths = await smallCopy(t)
    await damage(paths)
    await assert.rejects(openCopy(paths.directory), message)
  })
}

test('the loss of the older of two logs is detected, although the newer one has the last write', async (t) => {
  const root = testDirectory(t)
  const put = (engine: Engine, key: string): Promise<void> =>
    engine.write([{ key: spaceKey('users', key), value: Buffer.from('v') }])
  {
    await using earlier = await openRocksDb(join(root, 'state'))
    await put(earlier, 'flushed by the next start')
  }
  await using engine = await openRocksDb(join(root, 'state'))
  for (const key of ['older', 'newer']) await put(engine, key)
  const directory = join(root, 'copy')
  await copy(engine, directory)
  // Split the log, as a flush between the two writes would.
  const older = join(directory, (await readdir(directory)).find((name) => name.endsWith('.log')) ?? assert.fail())
  const bytes = await readFile(older)
  const { offset } = readLog(bytes).records.at(-1) ?? assert.fail()
  await writeFile(join(directory, '000999.log'), bytes.subarray(offset))
  await truncate(older, offset)
  await (await openCopy(directory)).close()
  await rm(join(directory, 'IDENTITY'), { force: true })
  await rm(older)
  await assert.rejects(openCopy(directory), /the log before 000999\.log is missing/)
})

test('a corrupt byte is detected anywhere in a table file, including its filter, index and footer', async (t) => {
  const { table } = await smallCopy(t)
  const { size } = await stat(table)
  await verifyTable(table, size)
  for (let at = 0; at < size; at += at < size - 60 ? Math.min(151, size - 60 - at) : 1) {
    await flipByte(table, at)
    await assert.rejects(verifyTable(table, size), Error, `offset ${at} of ${size}`)
    await flipByte(table, at)
  }
})

test('a MANIFEST is read in parts, and further edits are read later', async (t) => {
  const directory = testDirectory(t)
  // Each record fills a quarter of a block, and adds one table file of 7 bytes with a padded key.
  const edit = (number: number): Buffer => {
    const record = Buffer.alloc(logBlockBytes / 4)
    const keyBytes = record.length - 7 - 10
    record.writeUInt16LE(record.length - 7, 4)
    record.set([1, 103, 0, number, 7, (keyBytes & 127) | 128, keyBytes >> 7], 6)
    record[record.length - 1] = 1
    record.writeUInt32LE(maskedCrc(record, 6, record.length))
    return record
  }
  const path = join(directory, 'MANIFEST-000001')
  const manifest = new Manifest(directory, 'MANIFEST-000001')
  await writeFile(path, Buffer.concat([...Array.from({ length: 101 }, (_, i) => edit(i)), edit(101).subarray(0, 99)]))
  await manifest.readNewEdits()
  assert.deepEqual([manifest.tables.size, manifest.bytes], [101, (101 * logBlockBytes) / 4])
  await appendFile(path, edit(101).subarray(99))
  await manifest.readNewEdits()
  assert.equal(manifest.tables.get('000101.sst'), 7)
})

test('Snappy blocks are decompressed, and malformed ones are rejected', () => {
  const decompress = (hex: string): string => decompressSnappy(Buffer.from(hex.replaceAll(' ', ''), 'hex')).toString()
  // A literal, then copies with distances of one, two and four bytes, then a literal with a separate length.
  assert.equal(decompress('0d 04 6162 05 02 06 0700 0b 0900 0000 f0 00 7a'), 'abababaababaz')
  for (const hex of ['', '02 00 61', '01 04 6162', '05 00 61 01 02', '05 00 61 01 00', 'ffffffff0f 00 61'])
    assert.throws(() => decompress(hex), /malformed|truncated/, hex)
})
