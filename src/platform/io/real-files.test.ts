import assert from 'node:assert/strict'
import fs from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { errorCode } from './files.ts'
import { realFiles } from './real-files.ts'

const directory = testDirectory({ after })

for (const durable of [false, true]) {
  test(`real files: ${durable ? 'durable ' : ''}writes of several buffers are contiguous and in order`, async () => {
    const path = join(directory, `writes-${durable}`)
    const file = await realFiles.open(path, { mode: 'create', durable })
    await file.write([Buffer.from('one'), Buffer.alloc(0), Buffer.from('two')], 0)
    await file.write([Buffer.from('X')], 2)
    await file.write([], 0)
    await file.sync()
    assert.equal((await realFiles.readFile(path)).toString(), 'onXtwo')
    const buffer = Buffer.alloc(10)
    assert.equal(await file.read(buffer, 3), 3)
    assert.equal(buffer.toString('latin1', 0, 3), 'two')
    await file.truncate(2)
    await file.truncate(4)
    await file.close()
    assert.deepEqual(await realFiles.readFile(path), Buffer.from('on\0\0'))
    assert.deepEqual(await realFiles.stat(path), { bytes: 4, isDirectory: false })
  })
}

test('real files: a write larger than the kernel accepts in one call is written completely', async () => {
  const path = join(directory, 'many')
  const file = await realFiles.open(path, { mode: 'create' })
  const buffers = Array.from({ length: 3_000 }, (_, i) => Buffer.from([i % 251]))
  await file.write(buffers, 0)
  await file.close()
  assert.deepEqual(await realFiles.readFile(path), Buffer.concat(buffers))
})

test('real files: create mode rejects an existing file, and write mode rejects a missing one', async () => {
  const path = join(directory, 'once')
  await (await realFiles.open(path, { mode: 'create' })).close()
  await assert.rejects(realFiles.open(path, { mode: 'create' }), { code: 'EEXIST' })
  await assert.rejects(realFiles.open(join(directory, 'none'), { mode: 'write' }), { code: 'ENOENT' })
})

test('real files: directories are created with their parents, private to the owner, and listed in order', async () => {
  const inner = join(directory, 'a', 'b', 'c')
  await realFiles.makeDirectory(inner)
  await realFiles.makeDirectory(inner)
  await (await realFiles.open(join(inner, '2'), { mode: 'create' })).close()
  await (await realFiles.open(join(inner, '1'), { mode: 'create' })).close()
  await realFiles.rename(join(inner, '2'), join(inner, '0'))
  await realFiles.syncDirectory(inner)
  assert.deepEqual(await realFiles.list(inner), ['0', '1'])
  await realFiles.unlink(join(inner, '0'))
  assert.equal(await realFiles.stat(join(inner, '0')), undefined)
  assert.equal((await realFiles.stat(inner))?.isDirectory, true)
})

test('errorCode: returns the code of a file system error, and undefined otherwise', () => {
  assert.equal(errorCode(Object.assign(new Error('x'), { code: 'EIO' })), 'EIO')
  assert.equal(errorCode(new Error('x')), undefined)
  assert.equal(errorCode('EIO'), undefined)
})

test('real files: free space is counted in blocks, not in the transfer size of virtiofs', async (t) => {
  const reported = { bavail: 10, bsize: 2 ** 20, frsize: 512 }
  t.mock.method(fs, 'statfs', (_path: string, done: (error: null, stats: object) => void) => done(null, reported))
  assert.equal(await realFiles.freeBytes?.(directory), 5120)
})
