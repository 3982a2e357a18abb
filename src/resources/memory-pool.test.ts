import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { ManualLoop } from '../../test/support/fakes/event-loop.ts'
import { MemoryPool, type Reservation } from './memory-pool.ts'

const MiB = 1024 * 1024
const connection = {}
const [heavy, light] = [
  { id: 'heavy', connection },
  { id: 'light', connection },
]

function scene() {
  const loop = new ManualLoop()
  const pool = new MemoryPool(64 * MiB, loop.soon)
  const granted: Reservation[] = []
  const request = (client: typeof heavy, bytes: number): Reservation => {
    const reservation = pool.request(client, bytes, () => granted.push(reservation))
    loop.settle()
    return reservation
  }
  return { loop, pool, granted, request }
}

test('a heavy client waits at three quarters of the pool, and a light one does not wait for it', () => {
  const { loop, pool, granted, request } = scene()
  for (let i = 0; i < 100; i++) request(heavy, MiB)
  assert.deepEqual([pool.usedBytes, pool.waiting], [48 * MiB, 52])
  assert.deepEqual([pool.hasRoom(heavy, 1), pool.hasRoom(light, 8 * MiB)], [false, true])
  granted[0]?.release()
  granted[0]?.release()
  loop.settle()
  assert.deepEqual([pool.usedBytes, pool.waiting], [48 * MiB, 51])
})

test('a request that exceeds the pool is granted once the pool is nearly empty', () => {
  const { loop, pool, granted, request } = scene()
  const first = request(heavy, 40 * MiB)
  const huge = request(light, 200 * MiB)
  assert.deepEqual(granted, [first])
  first.release()
  loop.settle()
  assert.deepEqual([granted.at(-1), pool.usedBytes], [huge, 200 * MiB])
})

test('a withdrawn request is never granted, and does not block the ones behind it', () => {
  const { loop, pool, granted, request } = scene()
  request(heavy, 40 * MiB)
  const withdrawn = request(heavy, 30 * MiB)
  const behind = request(heavy, MiB)
  withdrawn.release()
  loop.settle()
  assert.deepEqual([granted.slice(1), pool.usedBytes, pool.waiting], [[behind], 41 * MiB, 0])
})

test('raising the limit grants waiting requests', () => {
  const { loop, pool, request } = scene()
  for (let i = 0; i < 10; i++) request(heavy, 10 * MiB)
  pool.limitBytes = 256 * MiB
  loop.settle()
  assert.deepEqual([pool.usedBytes, pool.waiting], [100 * MiB, 0])
})

test('any requests stay within the limit, and are all granted as memory is released', () => {
  const requests = fc.array(fc.tuple(fc.nat(30), fc.integer({ min: 0, max: 32 * MiB })), { maxLength: 100 })
  fc.assert(
    fc.property(requests, (asked) => {
      const { loop, pool, granted, request } = scene()
      for (const [id, bytes] of asked) request({ id: String(id), connection }, bytes)
      for (let i = 0; i < asked.length; i++) {
        assert.ok(pool.usedBytes <= pool.limitBytes)
        assert.ok(i < granted.length, 'no deadlock')
        granted[i]?.release()
        loop.settle()
      }
      assert.deepEqual([pool.usedBytes, pool.waiting], [0, 0])
    }),
  )
})

test('shrinking a reservation grants a waiting request', () => {
  const { loop, granted, request } = scene()
  const [first, second] = [request(heavy, 40 * MiB), request(heavy, 20 * MiB)]
  first.resize(28 * MiB)
  assert.deepEqual(granted, [first])
  loop.settle()
  assert.deepEqual(granted, [first, second])
})

test('a heavy client does not overtake waiters, which are granted in turns by bytes', () => {
  const { loop, pool, granted, request } = scene()
  const blocker = pool.reserve(heavy, 40 * MiB)
  const [first, second, third] = [heavy, heavy, light].map((client) => request(client, 10 * MiB))
  assert.equal(pool.hasRoom(heavy, 1), false)
  blocker.release()
  loop.settle()
  assert.deepEqual(granted, [first, third, second])
})

test('after any requests, resizes and releases, the counts are exact and no request waits needlessly', () => {
  const step = fc.tuple(fc.constantFrom('request', 'resize', 'release'), fc.nat(), fc.nat(30))
  fc.assert(
    fc.property(fc.array(step, { minLength: 20 }), (steps) => {
      const { loop, pool, granted, request } = scene()
      const model: { client: typeof heavy; bytes: number; reservation: Reservation; isOpen: boolean }[] = []
      for (const [action, pick, mib] of steps) {
        const bytes = mib * MiB
        const picked = model[pick % model.length]
        const client = pick % 2 === 0 ? heavy : light
        if (action === 'request' || picked === undefined)
          model.push({ client, bytes, reservation: request(client, bytes), isOpen: true })
        else if (action === 'release') {
          picked.reservation.release()
          picked.isOpen = false
        } else if (granted.includes(picked.reservation)) {
          picked.reservation.resize(bytes)
          picked.bytes = bytes
        }
        loop.settle()
        const open = model.filter(({ isOpen }) => isOpen)
        const held = open.filter(({ reservation }) => granted.includes(reservation))
        const waiting = open.filter((each) => !held.includes(each))
        const sum = (some: typeof model): number => some.reduce((total, each) => total + each.bytes, 0)
        assert.deepEqual([pool.usedBytes, pool.waiting], [sum(held), waiting.length])
        assert.equal(pool.heldBy(client), sum(held.filter((each) => each.client === client)))
        assert.equal(pool.clientCount, new Set(open.map((each) => each.client)).size)
        assert.ok(waiting.length === 0 || waiting.some((each) => sum(held) + each.bytes > 48 * MiB), 'a lost wake-up')
      }
    }),
  )
})
