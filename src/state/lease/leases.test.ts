import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { RowCounter } from '../../storage/engine/applied.ts'
import type { Engine, Row, WriteOp } from '../../storage/engine/engine.ts'
import { Leases, minTtlSeconds, ttlSecondsMax } from './leases.ts'

/** Builds an engine that contains the result of `ops`. */
function engineOf(ops: readonly WriteOp[]): Pick<Engine, 'scan'> {
  const rows = new Map<string, Row>()
  for (const { key, value } of ops) {
    if (value === undefined) rows.delete(key.toString('hex'))
    else rows.set(key.toString('hex'), { key, value })
  }
  return {
    async *scan() {
      const sorted = [...rows].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, row]) => row)
      if (sorted.length > 0) yield sorted
    },
  }
}

test('a lease can be granted only once and revoked only once', () => {
  const leases = new Leases(new RowCounter())
  assert.deepEqual(leases.grant({ id: 7n, ttlSeconds: 10 }), { ok: { id: 7n, ttlSeconds: 10, remainingTtlSeconds: 0 } })
  assert.deepEqual(leases.grant({ id: 7n, ttlSeconds: 20 }), { failed: 'LeaseExist' })
  assert.equal(leases.get(7n)?.ttlSeconds, 10)
  assert.deepEqual(leases.revoke(7n), { ok: { id: 7n, ttlSeconds: 10, remainingTtlSeconds: 0 } })
  assert.deepEqual(leases.revoke(7n), { failed: 'LeaseNotFound' })
  assert.deepEqual(leases.grant({ id: 7n, ttlSeconds: 20 }), { ok: { id: 7n, ttlSeconds: 20, remainingTtlSeconds: 0 } })
})

test('the maximum TTL is 9,000,000,000 seconds', () => {
  const leases = new Leases(new RowCounter())
  assert.ok('ok' in leases.grant({ id: 1n, ttlSeconds: ttlSecondsMax }))
  assert.deepEqual(leases.grant({ id: 2n, ttlSeconds: ttlSecondsMax + 1 }), { failed: 'LeaseTtlTooLarge' })
})

const minTtlRows = [
  { electionMs: 1000, want: 2 },
  { electionMs: 2000, want: 3 },
  { electionMs: 50_000, want: 75 },
]
for (const { electionMs, want } of minTtlRows) {
  test(`an election timeout of ${electionMs} ms gives a minimum TTL of ${want} s`, () => {
    assert.equal(minTtlSeconds(electionMs), want)
  })
}

test('a lease lists each attached key once and omits detached keys', () => {
  const leases = new Leases(new RowCounter())
  leases.grant({ id: 1n, ttlSeconds: 10 })
  for (const key of ['b', '\xff', 'a', 'ab', '\0', 'gone']) leases.attach(1n, key)
  leases.attach(1n, 'a')
  leases.detach(1n, 'gone')
  leases.detach(1n, 'never there')
  leases.detach(99n, 'a')
  assert.deepEqual([...leases.keysOf(1n)].sort(), ['\0', 'a', 'ab', 'b', '\xff'])
  leases.revoke(1n)
  assert.deepEqual([...leases.keysOf(1n)], [])
  assert.throws(() => leases.attach(1n, 'a'), /a key is attached only to an existing lease/)
})

test('lease id 0, which means no lease, cannot be granted', () => {
  assert.deepEqual(new Leases(new RowCounter()).grant({ id: 0n, ttlSeconds: 1 }), { failed: 'LeaseNotFound' })
})

test('an id outside the signed 64-bit range fails an assertion', () => {
  const leases = new Leases(new RowCounter())
  assert.throws(() => leases.grant({ id: 1n << 63n, ttlSeconds: 1 }), /signed/)
})

test('a checkpoint stores the remaining TTL and fails for an unknown lease', () => {
  const leases = new Leases(new RowCounter())
  leases.grant({ id: 1n, ttlSeconds: 1000 })
  assert.deepEqual(leases.checkpoint(1n, 400), { ok: { id: 1n, ttlSeconds: 1000, remainingTtlSeconds: 400 } })
  assert.deepEqual(leases.checkpoint(2n, 400), { failed: 'LeaseNotFound' })
})

test('restoring the written rows yields the same leases and row counts', async () => {
  const id = fc.bigInt({ min: -4n, max: 4n }).filter((n) => n !== 0n)
  const action = fc.record({
    kind: fc.constantFrom('grant', 'revoke', 'checkpoint'),
    id,
    seconds: fc.nat(ttlSecondsMax),
  })
  await fc.assert(
    fc.property(fc.array(action, { maxLength: 30 }), async (actions) => {
      const counts = new RowCounter()
      const leases = new Leases(counts)
      const written: WriteOp[] = []
      for (const { kind, id, seconds } of actions) {
        if (kind === 'grant') leases.grant({ id, ttlSeconds: seconds })
        else if (kind === 'revoke') leases.revoke(id)
        else leases.checkpoint(id, seconds)
        written.push(...leases.takeOps())
      }
      const restoredCounts = new RowCounter()
      const restored = new Leases(restoredCounts)
      await restored.restore(engineOf(written))
      const sorted = (all: Leases) => [...all.list()].sort((a, b) => Number(a.id - b.id))
      assert.deepEqual(sorted(restored), sorted(leases))
      assert.equal(restored.size, leases.size)
      assert.deepEqual(restoredCounts.toRowCounts(), counts.toRowCounts())
      assert.equal(counts.of('leases'), leases.size)
      assert.deepEqual(leases.takeOps(), [])
    }),
  )
})

test('the estimated heap includes each attached key once, until it is detached or its lease is revoked', () => {
  const leases = new Leases(new RowCounter())
  leases.grant({ id: 1n, ttlSeconds: 10 })
  const empty = leases.heapBytes
  const a = 'a'.repeat(100_000)
  const b = 'b'.repeat(100_000)
  const keysCounted = (): number => Math.round((leases.heapBytes - empty) / 100_000)
  for (const key of [a, a, b, b]) leases.attach(1n, key)
  assert.equal(keysCounted(), 2)
  for (const key of [a, a]) leases.detach(1n, key)
  assert.equal(keysCounted(), 1)
  leases.revoke(1n)
  assert.equal(leases.heapBytes, 0)
})
