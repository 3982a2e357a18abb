/** The single pass over a database's files finds the rows that RocksDB would return, and the damage that a scan would. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { type TestContext, test } from 'node:test'
import { compiledUrl } from '../../../../../test/support/compiled.ts'
import { isFullForm } from '../../../../../test/support/full-form.ts'
import { Random } from '../../../../../test/support/random.ts'
import { testDirectory } from '../../../../../test/support/temporary-directory.ts'
import { realFiles } from '../../../../platform/io/real-files.ts'
import { countRows, RowCounter } from '../../applied.ts'
import type { Engine, WriteOp } from '../../engine.ts'
import { idKey, revisionKey, spaceKey } from '../../keyspace.ts'
import { RowSealer } from '../../row-envelope.ts'
import { openRocksDb } from '../rocksdb.ts'
import { verifyDatabaseFiles } from './verify.ts'

async function copyOf(t: TestContext, engine: Engine): Promise<string> {
  const directory = testDirectory(t)
  await engine.copyFiles?.(directory, async () => undefined)
  return directory
}

async function verify(directory: string, signal = new AbortController().signal): Promise<readonly number[]> {
  const counts = new RowCounter()
  await verifyDatabaseFiles(directory, { counts, signal })
  return counts.toRowCounts()
}

function drawWrite(random: Random): WriteOp {
  const id = random.below(400)
  const keys = [revisionKey(id, 0), revisionKey(id, 1, true), idKey('leases', BigInt(id)), spaceKey('users', `${id}`)]
  const key = keys[random.below(keys.length)] as Buffer
  // Patterns of each length make Snappy use every kind of copy.
  const pattern = Buffer.from(
    Array.from({ length: 1 + random.below(random.chance(0.5) ? 8 : 300) }, () => random.below(256)),
  )
  return { key, value: random.chance(0.4) ? undefined : Buffer.alloc(random.below(2_000), pattern) }
}

for (const seed of isFullForm ? [1, 2, 3] : [1]) {
  test(`the rows of overlapping tables and logs are counted as RocksDB counts them (seed ${seed})`, async (t) => {
    const random = new Random(seed)
    await using engine = await openRocksDb(testDirectory(t), { writeBufferBytes: 64 << 10 })
    for (let round = 0; round < 8; round++) {
      for (let i = random.below(20); i > 0; i--) await engine.write(Array.from({ length: 50 }, () => drawWrite(random)))
      if (random.chance(0.3)) await engine.compact({ from: revisionKey(100, 0), to: revisionKey(200, 0) })
      assert.deepEqual(await verify(await copyOf(t, engine)), (await countRows(engine)).toRowCounts())
    }
  })
}

const sealers: Readonly<Record<string, (sealer: RowSealer, key: Buffer, value: Buffer) => Buffer>> = {
  'was corrupt before it was written': (sealer, key, value) => sealer.seal(key, value).fill('x', 0, 1),
  'is stored under another key': (sealer, _, value) => sealer.seal(revisionKey(9, 0), value),
}

for (const [name, seal] of Object.entries(sealers)) {
  test(`a row that ${name} is found in the log and in a table, unless it has been overwritten`, async (t) => {
    await using engine = await openRocksDb(testDirectory(t))
    const row = { key: revisionKey(2, 0), value: Buffer.from('value') }
    const sealed = seal(new RowSealer(), row.key, row.value)
    t.mock.method(RowSealer.prototype, 'seal', () => sealed, { times: 1 })
    await engine.write([row])
    await assert.rejects(verify(await copyOf(t, engine)), /log is damaged: the row with key 6b\w+ fails its checksum/)
    await engine.memtables?.flush()
    await assert.rejects(verify(await copyOf(t, engine)), /sst is damaged: the row with key 6b\w+ fails its checksum/)
    await engine.write([row])
    await verify(await copyOf(t, engine))
  })
}

test('a log of many small writes is verified in a small heap', async (t) => {
  await using engine = await openRocksDb(testDirectory(t))
  for (let main = 0; main < 200; main++)
    await engine.write(Array.from({ length: 1000 }, (_, sub) => ({ key: revisionKey(main, sub), value: undefined })))
  const script = `
    const { verifyDatabaseFiles } = await import(${JSON.stringify(compiledUrl(new URL('verify.ts', import.meta.url)))})
    await verifyDatabaseFiles(process.argv[1], { counts: { add() {} }, signal: new AbortController().signal })`
  const flags = ['--max-old-space-size=24', '--max-semi-space-size=1', '--input-type=module']
  execFileSync(process.execPath, [...flags, '--eval', script, await copyOf(t, engine)], { stdio: 'pipe' })
})

test('a table is read once, and a verification can be stopped', async (t) => {
  await using engine = await openRocksDb(testDirectory(t))
  await engine.write(Array.from({ length: 100 }, (_, i) => ({ key: revisionKey(i, 0), value: randomBytes(50_000) })))
  await engine.memtables?.flush()
  const directory = await copyOf(t, engine)
  const open = realFiles.open.bind(realFiles)
  const stopped = new AbortController()
  let bytesRead = 0
  let bytesMax = Number.POSITIVE_INFINITY
  t.mock.method(realFiles, 'open', async (...args: Parameters<typeof open>) => {
    const file = await open(...args)
    const read = file.read.bind(file)
    file.read = async (into, position) => {
      const bytes = await read(into, position)
      bytesRead += bytes
      if (bytesRead > bytesMax) stopped.abort()
      return bytes
    }
    return file
  })
  await verify(directory)
  assert.ok(bytesRead > 5_000_000 && bytesRead < 5_500_000, `${bytesRead} bytes were read`)
  bytesMax = bytesRead + 2_000_000
  await assert.rejects(verify(directory, stopped.signal), { name: 'AbortError' })
})
