import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { SimulatedDisk } from '../../../../test/support/simulated/disk.ts'
import { testDirectory } from '../../../../test/support/temporary-directory.ts'
import type { Files, OpenFile } from '../../../platform/io/files.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { collect, del, engineContract, key, put } from '../engine.contract.ts'
import { openMemory } from './memory.ts'

engineContract('memory', (directory) => openMemory(directory, realFiles))

const everything = { from: Buffer.of(0), to: Buffer.of(0xff) }

async function dumped(directory: string): Promise<string[]> {
  await using engine = await openMemory(directory, realFiles)
  return (await collect(engine.scan(everything))).map((row) => `${row.key}=${row.value}`)
}

test('unsynced writes are lost on reopening', async (t) => {
  const directory = testDirectory(t)
  const engine = await openMemory(directory, realFiles)
  await engine.write([put('a', '1'), put('b', '')], { sync: true })
  await engine.write([put('c', '2'), del('a')])
  await engine.close()
  assert.deepEqual(await dumped(directory), ['a=1', 'b='])
})

test('a dump preserves many rows, and rows larger than one read', async (t) => {
  const directory = testDirectory(t)
  const large = Buffer.alloc(3 << 20, 'large')
  const engine = await openMemory(directory, realFiles)
  await engine.write(Array.from({ length: 20_000 }, (_, i) => put(`k${1e6 + i}`, `value ${i}`)))
  await engine.write([{ key: key('l'), value: large }], { sync: true })
  await engine.close()
  await using again = await openMemory(directory, realFiles)
  const rows = await collect(again.scan(everything))
  assert.equal(rows.length, 20_001)
  assert.equal(String(rows[12_345]?.value), 'value 12345')
  assert.ok(rows.at(-1)?.value.equals(large))
})

test('a dump that is corrupt or truncated anywhere fails to open, reporting file and offset', async (t) => {
  const directory = testDirectory(t)
  const engine = await openMemory(directory, realFiles)
  await engine.write([put('a', '1'), put('bb', ''), put('c', 'three')], { sync: true })
  await engine.close()
  const path = join(directory, 'state.dump')
  const whole = await readFile(path)
  const refused = {
    name: 'StorageError',
    failure: 'Damaged',
    message: /state\.dump is damaged at offset \d+: /,
  }
  for (let at = 0; at < whole.length; at++) {
    const flipped = Buffer.from(whole)
    flipped[at] = (flipped[at] ?? 0) ^ 0x10
    await writeFile(path, flipped)
    await assert.rejects(openMemory(directory, realFiles), refused, `byte ${at} flipped`)
    await writeFile(path, whole.subarray(0, at))
    await assert.rejects(openMemory(directory, realFiles), refused, `cut to ${at} bytes`)
  }
  await writeFile(path, whole.toString('latin1').replace('dump 1', 'dump 2'), 'latin1')
  await assert.rejects(openMemory(directory, realFiles), { failure: 'Unsupported', message: /newer version/ })
  await writeFile(path, whole)
  assert.deepEqual(await dumped(directory), ['a=1', 'bb=', 'c=three'])
})

test('a crash at any point during a dump leaves a complete dump', async (t) => {
  const directory = testDirectory(t)
  let outcomes = ''
  for (let calls = 0; ; calls++) {
    const before = await openMemory(directory, realFiles)
    await before.write([put('a', 'old')], { sync: true })
    await before.close()
    const engine = await openMemory(directory, crashingAfter(calls))
    await engine.write([put('a', 'new')])
    const synced = await engine.sync().then(
      () => true,
      () => false,
    )
    await engine.close()
    const [row] = await dumped(directory)
    outcomes += row === 'a=old' ? 'o' : 'n'
    assert.ok(row === 'a=old' || row === 'a=new', row)
    if (synced) {
      assert.equal(row, 'a=new', 'what was synced is there')
      break
    }
  }
  assert.match(outcomes, /^o{3,}n{1,2}$/, 'old until the rename, new from there on')
})

for (const operation of ['open', 'write', 'sync', 'rename', 'syncDirectory'] as const) {
  test(`a disk error during a dump (${operation}) fails the engine, and no later sync succeeds`, async () => {
    const disk = new SimulatedDisk(1)
    const engine = await openMemory('/state', disk.start())
    await engine.write([put('a', 'old')], { sync: true })
    await engine.write([put('a', 'new')])
    disk.fail(operation, 'EIO')
    const failed = { failure: 'WriteFailed', message: /EIO: simulated.* until a restart/ }
    await assert.rejects(engine.sync(), failed)
    await assert.rejects(engine.sync(), failed)
    await assert.rejects(engine.write([put('a', 'newer')]), failed)
    await assert.rejects(engine.deleteRange(everything), failed)
    assert.equal(engine.failure?.failure, 'WriteFailed')
    assert.equal(String(await engine.get(key('a'))), 'new', 'reads go on')
  })
}

test('a sync makes the dump found at startup durable, even without new writes', async () => {
  for (let seed = 1; seed <= 20; seed++) {
    const disk = new SimulatedDisk(seed)
    const killed = await openMemory('/state', disk.start())
    await killed.write([put('a', 'old')], { sync: true })
    await killed.write([put('a', 'new')])
    // The new dump has been renamed into place, but the rename may not be durable.
    disk.fail('syncDirectory', 'EIO')
    await assert.rejects(killed.sync(), { failure: 'WriteFailed' })
    disk.stop('kill')
    const engine = await openMemory('/state', disk.start())
    const found = String(await engine.get(key('a')))
    await engine.sync()
    disk.stop('power')
    const again = await openMemory('/state', disk.start())
    assert.equal(String(await again.get(key('a'))), found, `seed ${seed}`)
  }
})

test('writes during a dump are excluded from it and included in the next sync', async (t) => {
  const directory = testDirectory(t)
  const engine = await openMemory(directory, realFiles)
  await engine.write(Array.from({ length: 30_000 }, (_, i) => put(`k${1e6 + i}`, 'before')))
  const first = engine.sync()
  await engine.write([put('k1000000', 'during')])
  const second = engine.sync()
  await engine.write([put('k1000001', 'after')])
  await Promise.all([first, second])
  await engine.close()
  const rows = await dumped(directory)
  assert.equal(rows.length, 30_000)
  assert.deepEqual(rows.slice(0, 3), ['k1000000=during', 'k1000001=after', 'k1000002=before'])
})

test('the error names a directory that cannot be created', async (t) => {
  const file = join(testDirectory(t), 'file')
  await writeFile(file, '')
  await assert.rejects(openMemory(join(file, 'state'), realFiles), { failure: 'NotWritable', message: /file\/state/ })
})

/** Real files on which only the first `calls` mutations succeed, as if the process had then crashed. */
function crashingAfter(calls: number): Files {
  let left = calls
  const guarded = <T>(change: () => Promise<T>): Promise<T> => {
    left--
    return left < 0 ? Promise.reject(new Error('the process is dead')) : change()
  }
  const guardedFile = (file: OpenFile): OpenFile => ({
    read: (buffer, position) => file.read(buffer, position),
    write: (buffers, position) => guarded(() => file.write(buffers, position)),
    sync: () => guarded(() => file.sync()),
    truncate: (bytes) => guarded(() => file.truncate(bytes)),
    close: () => file.close(),
  })
  return {
    ...realFiles,
    open: async (path, how) => {
      if (how.mode === 'read') return realFiles.open(path, how)
      return guardedFile(await guarded(() => realFiles.open(path, how)))
    },
    rename: (from, to) => guarded(() => realFiles.rename(from, to)),
    unlink: (path) => guarded(() => realFiles.unlink(path)),
    syncDirectory: (path) => guarded(() => realFiles.syncDirectory(path)),
  }
}
