import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readAroundErrors } from './bad-sectors.ts'

const failingAt = (offset: number, code: string) => ({
  async read(buffer: Buffer, position: number): Promise<number> {
    if (position <= offset && offset < position + buffer.length) throw Object.assign(new Error(code), { code })
    return buffer.fill(1).length
  },
})

test('only the page with a bad sector reads as zeros, and other errors are thrown', async () => {
  const expected = Buffer.alloc(10_000, 1).fill(0, 4096 - 100, 8192 - 100)
  assert.deepEqual(await readAroundErrors(failingAt(5000, 'EIO'), 100, 10_000), expected)
  await assert.rejects(readAroundErrors(failingAt(5000, 'EACCES'), 100, 10_000), /EACCES/)
})
