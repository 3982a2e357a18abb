import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { ManualLoop } from '../../test/support/fakes/event-loop.ts'
import { BrokenInvariant } from '../base/assert.ts'
import type { Client } from './clients.ts'
import { MemoryPool, type MemoryUse, memoryUses, type Reservation, smallBytes } from './memory-pool.ts'

const MiB = 1024 * 1024
const connect = (id: string): Client => ({ id, connection: {} })

/** A pool of 100 MiB. */
function scene() {
  const loop = new ManualLoop()
  const pool = new MemoryPool(100 * MiB, loop.soon)
  const granted: string[] = []
  const hold = (client: Client, mib: number) => pool.reserve(client, 'requests', mib * MiB)
  const request = (client: Client, mib: number, use: MemoryUse = 'responses') =>
    pool.request(client, use, mib * MiB, () => granted.push(client.id))
  const settled = (): string[] => {
    loop.settle()
    return granted.splice(0)
  }
  return { loop, pool, hold, request, settled }
}

test("one connection gets four fifths of the pool, and does not delay its client's other connections", () => {
  const { pool, request, settled } = scene()
  const greedy = connect('a')
  for (let i = 0; i < 100; i++) request(greedy, 1)
  assert.deepEqual([settled().length, pool.waiting], [80, 20])
  assert.deepEqual([pool.hasRoom(greedy, smallBytes), pool.hasRoom(connect('a'), 10 * MiB)], [true, true])
})

test('a client with many connections leaves room for other clients', () => {
  const { pool, request, settled } = scene()
  for (let i = 0; i < 100; i++) request(connect('a'), 1)
  assert.equal(settled().length, 94)
  assert.ok(pool.hasRoom(connect('b'), 4 * MiB))
})

test('a small request has room in a full pool, unless its own connection is not light', () => {
  const { pool, hold } = scene()
  const heavy = connect('a')
  hold(heavy, 200)
  const hasRoom = (bytes: number) => [heavy, connect('a'), connect('b')].map((client) => pool.hasRoom(client, bytes))
  assert.deepEqual(hasRoom(smallBytes), [false, true, true])
  assert.deepEqual(hasRoom(smallBytes + 1), [false, false, false])
})

test('a waiter that does not fit holds up no other, and the client that holds least goes first', () => {
  const { hold, request, settled } = scene()
  const blocker = hold(connect('blocker'), 99)
  hold(connect('busy'), 1)
  request(connect('huge'), 50)
  request(connect('busy'), 8)
  request(connect('idle'), 8)
  assert.deepEqual(settled(), [])
  blocker.resize(85 * MiB)
  assert.deepEqual(settled(), ['idle'])
  blocker.release()
  assert.deepEqual(settled(), ['huge', 'busy'])
})

test('a higher limit wakes the waiters, except those that have withdrawn', () => {
  const { pool, hold, request, settled } = scene()
  hold(connect('blocker'), 100)
  request(connect('gone'), 1).release()
  request(connect('patient'), 1)
  assert.deepEqual(settled(), [])
  pool.limitBytes = 200 * MiB
  assert.deepEqual([settled(), pool.waiting], [['patient'], 0])
})

test('a transfer that is larger than the pool excludes another like it, but no ordinary one', () => {
  const { pool, request, settled } = scene()
  for (const id of ['first', 'second']) request(connect(id), pool.chargeFor(500 * MiB) / MiB)
  request(connect('ordinary'), 20)
  assert.deepEqual(settled(), ['first', 'ordinary'])
})

test('uploads whose first parts fill the pool finish one at a time', () => {
  const { hold, request, settled } = scene()
  const [first] = ['a', 'b'].map(connect).map((client) => {
    hold(client, 50)
    return request(client, 1, 'uploads')
  })
  assert.deepEqual(settled(), ['a'])
  first?.release()
  assert.deepEqual(settled(), ['b'])
})

test("reads whose own messages fill their connection's share finish one at a time", () => {
  const { pool, request, settled } = scene()
  const client = connect('a')
  pool.reserve(client, 'uploads', 80 * MiB)
  request(client, 1, 'uploads')
  assert.equal(settled().length, 1)
  const [first] = [request(client, 1), request(client, 1)]
  assert.equal(settled().length, 1)
  first.release()
  assert.equal(settled().length, 1)
})

test("events do not wait behind their connection's lists, and reserve nothing", () => {
  const { pool, hold, request, settled } = scene()
  const client = connect('a')
  const held = hold(client, 100)
  let calls = 0
  request(client, 8)
  pool.whenRoom(client, MiB, () => calls++)
  assert.deepEqual([settled(), calls], [[], 0])
  held.resize(75 * MiB)
  assert.deepEqual([settled(), calls, pool.usedBytes], [[], 1, 75 * MiB])
})

test('a large read that waits blames no connection that holds little', () => {
  const { pool, hold, request } = scene()
  const large = connect('a')
  const small = connect('b')
  hold(large, 30)
  hold(small, 1)
  request(connect('c'), 60, 'large-reads')
  assert.deepEqual([pool.blocksOthers(large), pool.blocksOthers(small)], [true, false])
})

test('a connection that waits for its own share blames no smaller holder', () => {
  const { pool, hold, request } = scene()
  const large = connect('a')
  const small = connect('b')
  hold(large, 80)
  hold(small, 1)
  assert.equal(pool.blocksOthers(large), false)
  request(large, 1)
  assert.deepEqual([pool.blocksOthers(large), pool.blocksOthers(small)], [true, false])
})

test('a negative reservation breaks an invariant', () => {
  assert.throws(() => scene().hold(connect('a'), -1), BrokenInvariant)
})

test('the totals are the sums of the open reservations, and no waiter that has room is left', async () => {
  const step = fc.tuple(
    fc.constantFrom('reserve', 'request', 'resize', 'release'),
    fc.constantFrom('a', 'b'),
    fc.constantFrom(...memoryUses),
    fc.nat(50 * MiB),
  )
  await fc.assert(
    fc.property(fc.array(step, { minLength: 30 }), (steps) => {
      const { loop, pool } = scene()
      const all: { client: Client; use: MemoryUse; bytes: number; state: string; reservation: Reservation }[] = []
      for (const [action, id, use, bytes] of steps) {
        const client = connect(id)
        const earlier = all[bytes % all.length]
        if (action === 'reserve')
          all.push({ client, use, bytes, state: 'held', reservation: pool.reserve(client, use, bytes) })
        else if (action === 'request') {
          const at = all.length
          const reservation = pool.request(client, use, bytes, () => Object.assign(all[at] ?? {}, { state: 'held' }))
          all.push({ client, use, bytes, state: 'waiting', reservation })
        } else if (action === 'release' && earlier) Object.assign(earlier, { state: 'released' }).reservation.release()
        else if (earlier && earlier.state !== 'waiting') Object.assign(earlier, { bytes }).reservation.resize(bytes)
        loop.settle()
        const sum = (some: typeof all) => some.reduce((sum, each) => sum + (each.state === 'held' ? each.bytes : 0), 0)
        const waiting = all.filter(({ state }) => state === 'waiting')
        assert.deepEqual([pool.usedBytes, pool.waiting], [sum(all), waiting.length])
        assert.equal(pool.heldBy(client), sum(all.filter((each) => each.client.id === id)))
        assert.equal(pool.usedFor(use), sum(all.filter((each) => each.use === use)))
        assert.ok(!waiting.some((each) => pool.hasRoom(each.client, each.bytes)))
      }
      for (const { reservation } of all) reservation.release()
      assert.deepEqual([pool.usedBytes, pool.waiting, pool.clientCount], [0, 0, 0])
    }),
  )
})
