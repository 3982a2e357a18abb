import assert from 'node:assert/strict'
import { test } from 'node:test'
import { stopBeforeDiskIsFull } from './receiver-space.ts'

const MiB = 1024 * 1024

/** Receives 100 MiB, and returns how often the free space was read. */
async function receive(freeBytes: number): Promise<number> {
  const chunk = Buffer.alloc(MiB / 4)
  async function* chunks(): AsyncGenerator<Buffer> {
    for (let i = 0; i < 400; i++) yield chunk
  }
  let checks = 0
  const files = {
    freeBytes: async () => {
      checks++
      return freeBytes
    },
  }
  for await (const passed of stopBeforeDiskIsFull(files, '/data', chunks())) assert.equal(passed, chunk)
  return checks
}

test('the free space is read once per megabyte, and a large snapshot must leave 48 MiB', async () => {
  assert.equal(await receive(48 * MiB), 100)
  await assert.rejects(receive(48 * MiB - 1), /no space for a snapshot: the disk of \/data/)
})
