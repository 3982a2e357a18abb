import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { PageArena } from './page-arena.ts'
import { pageSlots } from './slot-page.ts'

test('records keep their bytes while other records grow, shrink and are removed', async () => {
  const change = fc.tuple(
    fc.oneof(fc.nat(8), fc.nat(pageSlots - 1)),
    fc.oneof(fc.constant(0), fc.nat(600)),
    fc.boolean(),
  )
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 200, size: 'max' }), (changes) => {
      const arena = new PageArena()
      const model = new Map<number, Buffer>()
      const recordAt = (at: number) => arena.bytes.subarray(arena.starts[at]).subarray(0, arena.lengths[at])
      for (const [step, [at, length, trims]] of changes.entries()) {
        const before = model.get(at) ?? Buffer.alloc(0)
        arena.resize(at, length)
        if (length > before.length) recordAt(at).fill(step, before.length)
        model.set(at, Buffer.concat([before, Buffer.alloc(length, step)], length))
        if (trims) arena.trim()
      }
      for (const [at, want] of model) assert.deepEqual(recordAt(at), want)
    }),
  )
})

test('the buffer shrinks when most records are removed', () => {
  const arena = new PageArena()
  for (let at = 0; at < pageSlots; at++) arena.resize(at, 100)
  for (let at = 100; at < pageSlots; at++) arena.resize(at, 0)
  assert.ok(arena.bytes.length <= 4 * 100 * 100, `${arena.bytes.length} bytes`)
})
