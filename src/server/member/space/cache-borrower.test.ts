import assert from 'node:assert/strict'
import { test } from 'node:test'
import { memberItself } from '../../../resources/clients.ts'
import { MemoryPool } from '../../../resources/memory-pool.ts'
import { CacheBorrower } from './cache-borrower.ts'
import { MemoryBudget } from './memory-budget.ts'

const MiB = 1024 * 1024
const machineMiB = 16_384

/** A process whose allocator keeps the memory that the cache frees until it is released. All sizes are in MiB. */
function scene({ limit = 2048, request = Number.POSITIVE_INFINITY, heap = 4096, canRelease = true } = {}) {
  const world = { store: 10_000, cached: 0, cacheLimit: 64, allocated: 0, rest: 150, neighbors: 0, nowMs: 0 }
  const calls = { reads: 0, releases: 0 }
  const budget = new MemoryBudget({ processBytes: limit * MiB, heapBytes: heap * MiB }, 64 * MiB)
  const pool = new MemoryPool(512 * MiB, setImmediate)
  const resident = () => world.rest + world.allocated
  const read = () => {
    calls.reads++
    const freeBytes = (machineMiB - resident() - world.neighbors) * MiB
    return { residentBytes: resident() * MiB, freeBytes, machineBytes: machineMiB * MiB }
  }
  const release = () => {
    calls.releases++
    world.allocated = world.cached
  }
  const borrower = new CacheBorrower({
    requestBytes: request * MiB,
    openProcessMemory: () => (canRelease ? { read, release } : undefined),
    cache: {
      get bytes() {
        return world.cached * MiB
      },
      resize(bytes) {
        world.cacheLimit = bytes / MiB
        world.cached = Math.min(world.cached, world.cacheLimit)
      },
    },
    storeBytes: () => world.store * MiB,
    budget,
    pool,
    nowMs: () => world.nowMs,
  })
  /** Reads the whole store between checks, and returns the size of the cache. */
  const run = (checks = 5): number => {
    for (let i = 0; i < checks; i++) {
      world.nowMs += 100
      borrower.check()
      world.cached = Math.min(world.store, world.cacheLimit)
      world.allocated = Math.max(world.allocated, world.cached)
    }
    return world.cached
  }
  return { world, calls, budget, pool, borrower, resident, run }
}

for (const [name, options, cached] of [
  ['to a quarter of the limit', { limit: 2048 }, 512],
  ['to a sixteenth of a machine without a limit', { limit: machineMiB }, 1024],
  ['until the process nears half of the limit', { limit: 512 }, 224 - 150],
  ['until the process nears its request', { request: 512 }, 384 - 150],
  ['to the size of a small heap', { heap: 100 }, 100],
  ['to its reserved size under a small limit', { limit: 256 }, 64],
  ['to its reserved size with a request of 0', { request: 0 }, 64],
  ['to its reserved size if it could not give memory back', { canRelease: false }, 64],
] as const) {
  test(`the cache grows ${name}`, () => {
    const { run, calls } = scene(options)
    assert.deepEqual([run(1000), calls.releases], [cached, 0])
  })
}

test('a store that fits into the reserved size borrows and measures nothing', () => {
  const { world, calls, run } = scene()
  world.store = 60
  run()
  assert.deepEqual([world.cacheLimit, calls.reads], [64, 0])
})

for (const [bound, options, residentMax] of [
  ['half of the limit', {}, 1024],
  ['the request', { request: 512 }, 448],
] as const) {
  test(`as keys grow, the cache keeps the process below ${bound} with a few collections`, () => {
    const { world, calls, resident, run } = scene(options)
    for (run(); world.rest < 1500; world.rest += 5) assert.ok(run(1) === 64 || resident() <= residentMax)
    assert.deepEqual([world.cached, world.allocated], [64, 64])
    assert.ok(calls.releases <= 4, `${calls.releases} collections`)
  })
}

test('the cache yields to other processes in steps, and grows again only after a pause', () => {
  const { world, run } = scene({ limit: machineMiB })
  run()
  world.neighbors = 14_500
  assert.deepEqual([run(1), run(1), run(1), run(1)], [768, 512, 256, 64])
  world.neighbors = 0
  assert.deepEqual([run(290), run(20)], [64, 1024])
})

test('the cache shrinks to a quarter of a lowered limit', () => {
  const { world, budget, run } = scene({ limit: 4096 })
  run()
  budget.setProcessBytes(3072 * MiB)
  assert.deepEqual([run(1), world.allocated], [768, 768])
})

test('a large reservation shrinks the cache before its request continues', async () => {
  const { world, pool, run } = scene()
  run()
  await Promise.resolve(pool.reserve(memberItself, 'responses', 10 * MiB))
  assert.equal(world.allocated, 512)
  await Promise.resolve(pool.reserve(memberItself, 'large-reads', 150 * MiB))
  assert.equal(world.allocated, 896 - 150 - 3 * 160)
})

test('memory that deletions have freed is given back once', () => {
  const { world, calls, run } = scene()
  run()
  world.store = world.cached = 100
  run()
  assert.deepEqual([world.allocated, calls.releases], [100, 1])
  world.store = world.cached = 10
  run()
  assert.deepEqual([world.allocated, world.cacheLimit, calls.releases], [10, 64, 2])
})

test('a closed member gives everything back, and no longer follows the pool', async () => {
  const { world, calls, pool, borrower, run } = scene()
  run()
  borrower.close()
  const { reads } = calls
  await Promise.resolve(pool.reserve(memberItself, 'large-reads', 500 * MiB))
  assert.deepEqual([world.allocated, calls.reads], [64, reads])
})
