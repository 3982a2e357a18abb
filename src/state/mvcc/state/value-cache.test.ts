import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { ValueCache } from './value-cache.ts'

const MiB = 1 << 20

test('the cache stays within its limit, returns only current values, and never changes a returned one', async () => {
  const size = fc.oneof(fc.nat(40), fc.nat(40), fc.nat(3000))
  const step = fc.tuple(fc.constantFrom('set', 'set', 'get', 'delete', 'resize'), fc.nat(60), size)
  const steps = fc.array(step, { maxLength: 600, size: 'max' })
  await fc.assert(
    fc.property(fc.constantFrom(0, 8, 500, 4000, 20_000, MiB), steps, (limit, steps) => {
      const cache = new ValueCache(limit)
      const current = new Map<number, Buffer>()
      let hasShrunk = false
      const returned: [Buffer, Buffer | undefined][] = []
      for (const [i, [kind, key, bytes]] of steps.entries()) {
        const slot = key * 200
        if (kind === 'set') {
          current.set(slot, Buffer.alloc(bytes, i))
          cache.set(slot, Buffer.alloc(bytes, i))
        } else if (kind === 'delete') {
          current.delete(slot)
          cache.delete(slot)
        } else if (kind === 'resize' && key % 10 === 0) {
          cache.resize((limit * key) / 20)
          hasShrunk ||= cache.limitBytes < limit
        }
        const value = kind === 'get' ? cache.get(slot) : cache.peek(slot)
        if (value !== undefined) returned.push([value, current.get(slot)])
        else if (limit === MiB && !hasShrunk) assert.equal(current.get(slot), undefined)
        assert.ok(cache.bytes <= cache.limitBytes)
      }
      for (const [got, want] of returned) assert.deepEqual(got, want)
    }),
  )
})

for (const valueBytes of [1000, 100_000]) {
  test(`values of ${valueBytes} bytes that are being read outlive newer ones that are not`, () => {
    const cache = new ValueCache(4 * MiB)
    const value = Buffer.alloc(valueBytes)
    for (let slot = 0; slot * valueBytes < 20 * MiB; slot++) {
      cache.set(slot, value)
      assert.notEqual(cache.get(0), undefined, `evicted by value ${slot}`)
    }
    assert.equal(cache.peek(1), undefined)
  })
}

for (const valueBytes of [1000, 30_000]) {
  test(`a cache of values of ${valueBytes} bytes grows to a higher limit, and keeps the newest under a lower one`, () => {
    const cache = new ValueCache(MiB)
    cache.resize(8 * MiB)
    const slots = Array.from({ length: (6 * MiB) / valueBytes }, (_, slot) => slot)
    for (const slot of slots) cache.set(slot, Buffer.alloc(valueBytes))
    assert.ok(slots.every((slot) => cache.get(slot) !== undefined))
    cache.resize(2 * MiB)
    const kept = slots.filter((slot) => cache.has(slot))
    assert.ok(cache.bytes <= 2 * MiB && kept.length * valueBytes > 1.7 * MiB)
    assert.deepEqual(kept, slots.slice(-kept.length))
  })
}

test('updates of a few values do not fill the cache with holes, or evict the other values', () => {
  const cache = new ValueCache(256 * MiB)
  const value = Buffer.alloc(1000)
  // Each segment gets one value that is never replaced, so none empties by itself.
  for (let i = 0; i < 100_000; i++) cache.set(i % 100 === 0 ? 1 + i / 100 : 0, value)
  assert.ok(cache.bytes < 8 * MiB, `${cache.bytes} bytes`)
  for (let slot = 0; slot <= 1000; slot++) assert.notEqual(cache.peek(slot), undefined)
})

test('holes take about an eighth of a small store with many updates', () => {
  const cache = new ValueCache(256 * MiB)
  const value = Buffer.alloc(4088)
  for (let slot = 0; slot < 3072; slot++) cache.set(slot, value)
  for (let i = 0; i < 5000; i++) cache.set(i % 10 === 0 ? 1 + i / 10 : 0, value)
  assert.ok(cache.bytes < 15 * MiB, `${cache.bytes} bytes hold 12 MiB`)
})
