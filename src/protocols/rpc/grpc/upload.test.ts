import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualLoop } from '../../../../test/support/fakes/event-loop.ts'
import { MemoryPool } from '../../../resources/memory-pool.ts'
import { RequestMemory } from './request-memory.ts'

const MiB = 1024 * 1024

function scene() {
  const loop = new ManualLoop()
  const pool = new MemoryPool(100 * MiB, loop.soon)
  const open = () => new RequestMemory(pool).openUpload({ id: 'proxy', connection: {} })
  return { loop, pool, open }
}

test('uploads that stop after announcing their size leave room for one that continues', () => {
  const { pool, open } = scene()
  for (let i = 0; i < 505; i++) open().extend(MiB, () => undefined)
  assert.equal(pool.usedBytes, 55 * MiB)
  const fast = open()
  const stepsKiB = [] as number[]
  for (let i = 0; i < 5; i++) fast.extend(MiB - fast.grantedBytes, (bytes) => stepsKiB.push(bytes / 1024))
  assert.deepEqual(stepsKiB, [64, 64, 128, 256, 512])
})

test('interleaved uploads of ten times the pool all finish within it', () => {
  const { loop, pool, open } = scene()
  const uploads = new Set(Array.from({ length: 1000 }, open))
  for (let round = 0; round < 200; round++) {
    for (const upload of uploads) {
      if (upload.grantedBytes === MiB && uploads.delete(upload)) upload.release()
      else if (!upload.isWaiting) upload.extend(MiB - upload.grantedBytes, () => undefined)
    }
    loop.settle()
    assert.ok(pool.usedBytes <= pool.limitBytes)
  }
  assert.deepEqual([uploads.size, pool.usedBytes], [0, 0])
})

test('an upload that has waited does not wait again when its window is narrowed', () => {
  const { loop, pool, open } = scene()
  pool.reserve({ id: 'other', connection: {} }, 'requests', pool.limitBytes)
  const upload = open()
  upload.extend(MiB, () => undefined)
  assert.equal(upload.grantedBytes, 0)
  loop.settle()
  upload.extend(60_000, () => undefined)
  assert.equal(upload.grantedBytes, MiB + 60_000)
})
