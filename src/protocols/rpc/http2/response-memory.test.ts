import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { ManualLoop } from '../../../../test/support/fakes/event-loop.ts'
import { MemoryPool } from '../../../resources/memory-pool.ts'
import { ResponseMemory } from './response-memory.ts'

test('the pool holds the unsent bytes, and each allocation once and in full while any view of it is queued', async () => {
  const allocations = [100, 1_000, 10_000].map((bytes) => Buffer.alloc(bytes))
  const step = fc.tuple(fc.constantFrom('queue', 'dequeue', 'unsent'), fc.constantFrom(...allocations.keys()))
  await fc.assert(
    fc.property(fc.array(step, { minLength: 20 }), (steps) => {
      const pool = new MemoryPool(1, new ManualLoop().soon)
      const memory = new ResponseMemory(pool, new Map(), () => ({ id: 'client', connection: {} }))
      const queued: Buffer[] = []
      let unsent = 0
      for (const [action, pick] of steps) {
        if (action === 'queue') {
          const allocation = allocations[pick] as Buffer
          queued.push(allocation)
          memory.onQueued(allocation.subarray(0, 10))
        } else if (action === 'unsent') {
          unsent = pick
          memory.setUnsent(unsent)
        } else for (const allocation of queued.splice(0, pick)) memory.onDequeued(allocation.subarray(5, 10))
        assert.equal(
          pool.usedBytes,
          [...new Set(queued)].reduce((sum, { length }) => sum + length, unsent),
        )
      }
    }),
  )
})
