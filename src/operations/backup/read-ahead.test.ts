import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { withReadAhead } from './read-ahead.ts'
import { withDownload } from './snapshot-store.ts'

test('overlapping reads with jumps between them return the right bytes in few requests', async () => {
  const content = randomBytes(1_000_000)
  let requests = 0
  const read = async (buffer: Buffer, at: number): Promise<number> => {
    requests++
    return content.copy(buffer, 0, at)
  }
  const file = withReadAhead({ bytes: content.length, read, close: async () => {} })
  const offsets = Array.from({ length: 1111 }, (_, step) => (step % 500 === 0 ? [999_500, step * 900] : [step * 900]))
  for (const at of offsets.flat()) {
    const buffer = Buffer.alloc(1000)
    assert.deepEqual(buffer.subarray(0, await file.read(buffer, at)), content.subarray(at, at + 1000))
  }
  assert.ok(requests < 20, `${requests} requests`)
})

test('scattered reads of a remote file download it once', async () => {
  const content = randomBytes(1 << 20)
  let requests = 0
  const read = async (buffer: Buffer, at: number): Promise<number> => {
    requests++
    return content.copy(buffer, 0, at)
  }
  const remote = withDownload('remote', { bytes: content.length, read, close: async () => {} })
  const file = withReadAhead(remote, remote.expectScatteredReads)
  const page = Buffer.alloc(4096)
  for (let step = 0; step < 256; step++) {
    const at = ((step * 101) % 256) * page.length
    await file.read(page, at)
    assert.deepEqual(page, content.subarray(at, at + page.length))
  }
  await file.close()
  assert.ok(requests < 30, `${requests} requests`)
})
