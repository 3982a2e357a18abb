import assert from 'node:assert/strict'
import { readdir, readFile, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { SimulatedDisk } from '../../../test/support/simulated/disk.ts'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import type { Files, OpenFile } from '../../platform/io/files.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import { CheckpointFile, type CheckpointReadResult, checkpointFileName } from './checkpoint-file.ts'

const options = { owner: Buffer.from('this engine'), onSyncFailed: assert.fail }
/** The second block is larger than a single read. */
const blocks = [Buffer.from('a block'), Buffer.alloc(5 << 20, 'large'), Buffer.from('the last')]

async function read(
  checkpoint: CheckpointFile,
): Promise<{ readonly blocks: readonly Buffer[]; readonly end: CheckpointReadResult }> {
  const found: Buffer[] = []
  const end = await checkpoint.read((block) => {
    found.push(Buffer.from(block))
    return undefined
  })
  return { blocks: found, end }
}

test('a checkpoint round-trips, and a new one replaces the old one', async (t) => {
  const directory = testDirectory(t)
  const checkpoint = new CheckpointFile(realFiles, directory, options)
  assert.deepEqual(await read(checkpoint), { blocks: [], end: 'missing' })
  await checkpoint.write([Buffer.from('an older one')])
  await checkpoint.write(blocks)
  assert.deepEqual(await read(checkpoint), { blocks, end: 'whole' })
  assert.deepEqual(await readdir(directory), [checkpointFileName])
  await checkpoint.remove()
  assert.deepEqual(await readdir(directory), [])
})

test('an unfinished write leaves the previous checkpoint intact', async (t) => {
  const directory = testDirectory(t)
  const checkpoint = new CheckpointFile(realFiles, directory, options)
  await checkpoint.write(blocks)
  const broken = function* (): Generator<Buffer> {
    yield Buffer.from('new')
    throw new Error('no more')
  }
  await assert.rejects(checkpoint.write(broken()), /no more/)
  assert.deepEqual(await readdir(directory), [checkpointFileName])
  assert.deepEqual(await read(checkpoint), { blocks, end: 'whole' })
  await checkpoint.write(blocks.slice(1))
  assert.deepEqual(await read(checkpoint), { blocks: blocks.slice(1), end: 'whole' })
})

test('the blocks of a large checkpoint are produced no faster than the disk can sync them', async (t) => {
  let unsynced = 0
  const files: Files = {
    ...realFiles,
    open: async (path, how) => {
      const file = await realFiles.open(path, how)
      return Object.assign(Object.create(file) as OpenFile, {
        write: (buffers: readonly Buffer[], position: number) => {
          for (const { length } of buffers) unsynced += length
          return file.write(buffers, position)
        },
        sync: () => {
          unsynced = 0
          return file.sync()
        },
        close: () => file.close(),
      })
    },
  }
  const block = Buffer.alloc(1 << 20)
  const large = function* (): Generator<Buffer> {
    for (let i = 0; i < 40; i++) {
      assert.ok(unsynced < 10 << 20, `${unsynced} bytes are not on the disk`)
      yield block
    }
  }
  await new CheckpointFile(files, testDirectory(t), options).write(large())
  assert.equal(unsynced, 0)
})

test('any corrupt byte or truncation is detected', async (t) => {
  const directory = testDirectory(t)
  const path = join(directory, checkpointFileName)
  const checkpoint = new CheckpointFile(realFiles, directory, options)
  await checkpoint.write([Buffer.from('one'), Buffer.from('two')])
  const whole = await readFile(path)
  for (let at = 0; at < whole.length; at++) {
    const damaged = Buffer.from(whole)
    damaged[at] = (damaged[at] as number) ^ 0x40
    await writeFile(path, damaged)
    assert.ok(typeof (await read(checkpoint)).end === 'object', `byte ${at} changed`)
    await truncate(path, at)
    assert.ok(typeof (await read(checkpoint)).end === 'object', `cut at ${at}`)
  }
})

test('a checkpoint from another engine is ignored', async (t) => {
  const directory = testDirectory(t)
  await new CheckpointFile(realFiles, directory, { ...options, owner: Buffer.from('another engine') }).write(blocks)
  const { end } = await read(new CheckpointFile(realFiles, directory, options))
  assert.deepEqual(end, { unusable: 'it belongs to another database' })
})

test("an engine adopts another engine's checkpoint, unless it is damaged", async (t) => {
  const directory = testDirectory(t)
  const own = new CheckpointFile(realFiles, directory, options)
  assert.equal(await own.adopt(), 'missing')
  await new CheckpointFile(realFiles, directory, { ...options, owner: Buffer.from('another engine') }).write(blocks)
  assert.equal(await own.adopt(), 'whole')
  assert.deepEqual(await read(own), { blocks, end: 'whole' })
  await truncate(join(directory, checkpointFileName), 1 << 20)
  assert.deepEqual(await own.adopt(), { unusable: 'it is truncated' })
  assert.deepEqual(await readdir(directory), [])
})

test('a checkpoint that cannot be adopted on a full disk is not reported as unreadable', async () => {
  const disk = new SimulatedDisk(1)
  const files = disk.start()
  await files.makeDirectory('/state')
  const checkpoint = new CheckpointFile(files, '/state', options)
  await checkpoint.write([Buffer.from('a block')])
  disk.fail('write', 'ENOSPC')
  assert.match(JSON.stringify(await checkpoint.adopt()), /it cannot be rewritten: .*ENOSPC/)
  assert.deepEqual(await files.list('/state'), [])
})

test('a failed sync is reported to the engine, but running out of space only loses the checkpoint', async () => {
  for (const [operation, code, hears] of [
    ['sync', 'EIO', true],
    ['syncDirectory', 'EIO', true],
    ['write', 'ENOSPC', false],
  ] as const) {
    const disk = new SimulatedDisk(1)
    const files = disk.start()
    await files.makeDirectory('/state')
    const reported: Error[] = []
    const checkpoint = new CheckpointFile(files, '/state', {
      ...options,
      onSyncFailed: (error) => reported.push(error),
    })
    disk.fail(operation, code)
    await assert.rejects(checkpoint.write([Buffer.from('a block')]), { code })
    assert.equal(reported.length, hears ? 1 : 0, operation)
  }
})

test('a removed checkpoint does not return after a power failure', async () => {
  for (let seed = 0; seed < 20; seed++) {
    const disk = new SimulatedDisk(seed)
    const checkpoint = new CheckpointFile(disk.start(), '/', options)
    await checkpoint.write([Buffer.from('a block')])
    await checkpoint.remove()
    disk.stop('power')
    assert.equal((await read(new CheckpointFile(disk.start(), '/', options))).end, 'missing', `seed ${seed}`)
  }
})
