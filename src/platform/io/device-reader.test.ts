import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { promises as fs } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { failure } from '../../../test/support/simulated/directory-tree.ts'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { deviceReader } from './device-reader.ts'

const content = randomBytes(2_500_001)
const rejectWith = (code: string) => () => Promise.reject(failure(code, 'read', 'file'))
const openWithFailingReads = (code: string) => async () => ({ read: rejectWith(code), close: async () => undefined })

for (const [name, open] of [
  ['as it is', undefined],
  ['that rejects O_DIRECT', rejectWith('EINVAL')],
  ['that rejects the alignment', openWithFailingReads('EINVAL')],
] as const) {
  test(`any range of an unsynced file can be read on a file system ${name}`, async (t) => {
    const path = join(testDirectory(t), 'file')
    await fs.writeFile(path, content)
    if (open !== undefined) t.mock.method(fs, 'open', open)
    assert.ok(content.equals(await deviceReader.readFile(path)))
    const file = await deviceReader.open(path, { mode: 'read' })
    t.after(() => file.close())
    for (const position of [0, 1, 65_535, 65_536, content.length - 1, content.length, content.length + 9]) {
      for (const length of [0, 1, 65_537, 2_000_000]) {
        const buffer = Buffer.alloc(length)
        const read = buffer.subarray(0, await file.read(buffer, position))
        assert.ok(read.equals(content.subarray(position, position + length)), `${length} bytes at ${position}`)
      }
    }
  })
}

test('a read does not make V8 discard the optimized code that uses Buffers', () => {
  const program = `
    import { deviceReader } from './dist/platform/io/device-reader.js'
    await deviceReader.readFile('package.json')`
  const args = ['--trace-protector-invalidation', '--input-type=module', '--eval', program]
  assert.doesNotMatch(execFileSync(process.execPath, args, { encoding: 'utf8' }), /ArrayBufferDetaching/)
})

test('an I/O error is not hidden by reading the page cache instead', async (t) => {
  const path = join(testDirectory(t), 'file')
  await fs.writeFile(path, 'cached')
  t.mock.method(fs, 'open', openWithFailingReads('EIO'))
  await assert.rejects(deviceReader.readFile(path), { code: 'EIO' })
})
