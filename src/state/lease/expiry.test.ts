import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { LeaseExpiryTracker } from './expiry.ts'
import { ExpiryHeap, type ExpiryHeapEntry } from './expiry-heap.ts'
import type { Lease } from './leases.ts'

function lease(id: number, ttlSeconds: number, remainingTtlSeconds = 0): Lease {
  return { id: BigInt(id), ttlSeconds, remainingTtlSeconds }
}

/** A stand-in for the replicated leases. */
class FakeLeases extends Map<bigint, Lease> {
  constructor(leases: readonly Lease[] = []) {
    super(leases.map((one) => [one.id, one]))
  }

  *list(): Generator<Lease> {
    yield* this.values()
  }
}

function primary(leases: readonly Lease[] = [], nowMs = 0, extendMs = 0): LeaseExpiryTracker {
  const clock = new LeaseExpiryTracker()
  clock.promote(new FakeLeases(leases), nowMs, extendMs)
  assert.ok(clock.loadInherited(leases.length + 1))
  return clock
}

test('a lease expires after its TTL and not before', () => {
  const clock = primary()
  clock.granted(lease(1, 2), 1000)
  assert.deepEqual(clock.expired(2999), [])
  assert.deepEqual(clock.expired(3000), [1n])
})

test('an expired lease is returned again after three seconds unless it was revoked', () => {
  const clock = primary([lease(1, 1), lease(2, 1)])
  assert.deepEqual(clock.expired(1000).toSorted(), [1n, 2n])
  assert.deepEqual(clock.expired(3999), [])
  clock.revoked(1n)
  assert.deepEqual(clock.expired(4000), [2n])
})

test('a renewal restores the full TTL, and an expired lease cannot be renewed', () => {
  const clock = primary([lease(1, 10)])
  assert.deepEqual(clock.renew(1n, 9999), { renewed: 10 })
  assert.deepEqual(clock.expired(19_998), [])
  assert.equal(clock.remainingMs(1n, 19_998), 1)
  assert.equal(clock.renew(1n, 19_999), 'expired')
  assert.deepEqual(clock.expired(19_999), [1n])
  assert.equal(clock.renew(1n, 20_000), 'expired')
  assert.equal(clock.remainingMs(1n, 20_999), -1000)
  clock.revoked(1n)
  assert.equal(clock.renew(1n, 20_000), 'unknown')
  assert.equal(clock.remainingMs(1n, 20_000), undefined)
})

test('a new primary gives each lease its TTL or checkpointed remainder, plus one election timeout', () => {
  const clock = primary([lease(1, 10), lease(2, 1000, 5)], 100_000, 1000)
  assert.equal(clock.remainingMs(1n, 100_000), 11_000)
  assert.equal(clock.remainingMs(2n, 100_000), 6000)
  assert.deepEqual(clock.listByExpiry(), [2n, 1n])
})

// Found by the full-member simulation: seed 1200074 at 2fe0072.
test('a renewal right after a primary change keeps the time that the previous primary may still grant', () => {
  const clock = primary([lease(1, 2)], 0, 50_000)
  assert.deepEqual(clock.renew(1n, 0), { renewed: 2 })
  assert.deepEqual(clock.expired(51_999), [])
  assert.deepEqual(clock.expired(52_000), [1n])
})

test('a member that is not primary tracks no leases', () => {
  const clock = primary([lease(1, 1)])
  clock.demote()
  assert.equal(clock.primary, false)
  clock.granted(lease(2, 1), 0)
  clock.revoked(1n)
  assert.deepEqual(clock.expired(1e9), [])
  assert.equal(clock.renew(1n, 0), 'unknown')
})

test('expired leases are returned up to the limit, earliest first', () => {
  const clock = primary([3, 1, 2, 5, 4].map((ttl) => lease(ttl, ttl)))
  assert.deepEqual(clock.expired(10_000, 2), [1n, 2n])
  assert.deepEqual(clock.expired(10_000, 2), [3n, 4n])
  assert.deepEqual(clock.expired(10_000, 2), [5n])
})

test('a new primary does not delay a lease because many others expire with it', () => {
  const clock = primary(Array.from({ length: 2000 }, (_, i) => lease(i + 1, 10)))
  assert.equal(clock.expired(9_999, 10_000).length, 0)
  assert.equal(clock.expired(10_000, 10_000).length, 2000)
})

test('only leases with over five minutes left and no renewal for five minutes are checkpointed', () => {
  const clock = primary([lease(1, 600), lease(2, 601), lease(3, 3600), lease(4, 3600)])
  assert.deepEqual(clock.findCheckpointCandidates(299_000), [])
  clock.renew(4n, 200_000)
  assert.deepEqual(clock.findCheckpointCandidates(300_000), [2n, 3n])
  assert.deepEqual(clock.findCheckpointCandidates(500_000), [3n, 4n])
})

test('a new primary loads leases incrementally and on demand', () => {
  const book = new FakeLeases([lease(1, 10), lease(2, 5), lease(3, 7), lease(4, 8)])
  const clock = new LeaseExpiryTracker()
  clock.promote(book, 0, 1000)
  assert.equal(clock.loadInherited(1), false)
  assert.equal(clock.remainingMs(2n, 0), 6000)
  assert.deepEqual(clock.listByExpiry(), [2n, 3n, 4n, 1n])
  assert.deepEqual(clock.renew(3n, 2000), { renewed: 7 })
  book.delete(4n)
  clock.revoked(4n)
  assert.equal(clock.renew(4n, 2000), 'unknown')
  const granted = lease(5, 1)
  book.set(5n, granted)
  clock.granted(granted, 2000)
  assert.equal(clock.loadInherited(100), true)
  assert.deepEqual(clock.expired(100_000), [5n, 2n, 3n, 1n])
})

/** A reference model that scans every lease on every call. */
class Model {
  readonly leases = new Map<bigint, { ttlMs: number; expiresMs: number; againMs: number }>()

  expired(nowMs: number): bigint[] {
    const due = [...this.leases].filter(([, { expiresMs, againMs }]) => expiresMs <= nowMs && againMs <= nowMs)
    for (const [, one] of due) one.againMs = nowMs + 3000
    return due.map(([id]) => id)
  }
}

test('the lease clock matches a model that scans every lease', async () => {
  const id = fc.integer({ min: 1, max: 8 })
  const step = fc.oneof(
    fc.record({ kind: fc.constant('grant' as const), id, ttl: fc.integer({ min: 1, max: 6 }) }),
    fc.record({ kind: fc.constant('renew' as const), id }),
    fc.record({ kind: fc.constant('revoke' as const), id }),
    fc.record({ kind: fc.constant('wait' as const), ms: fc.nat(4000) }),
    fc.record({ kind: fc.constant('lead' as const), extendMs: fc.nat(2000), takesIn: fc.nat(4) }),
  )
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      let nowMs = 0
      const clock = primary()
      const model = new Model()
      const book = new FakeLeases()
      for (const one of steps) {
        if (one.kind === 'wait') {
          nowMs += one.ms
          clock.loadInherited(10)
          assert.deepEqual(clock.expired(nowMs).toSorted(), model.expired(nowMs).toSorted())
        } else if (one.kind === 'lead') {
          clock.promote(book, nowMs, one.extendMs)
          clock.loadInherited(one.takesIn)
          for (const state of model.leases.values()) {
            state.expiresMs = nowMs + state.ttlMs + one.extendMs
            state.againMs = 0
          }
        } else {
          const leaseId = BigInt(one.id)
          const known = model.leases.get(leaseId)
          if (one.kind === 'grant' && known === undefined) {
            book.set(leaseId, lease(one.id, one.ttl))
            clock.granted(lease(one.id, one.ttl), nowMs)
            model.leases.set(leaseId, { ttlMs: one.ttl * 1000, expiresMs: nowMs + one.ttl * 1000, againMs: 0 })
          } else if (one.kind === 'revoke') {
            book.delete(leaseId)
            clock.revoked(leaseId)
            model.leases.delete(leaseId)
          } else if (one.kind === 'renew') {
            const renewed = clock.renew(leaseId, nowMs)
            if (known === undefined) assert.equal(renewed, 'unknown')
            else if (known.expiresMs <= nowMs) assert.equal(renewed, 'expired')
            else {
              known.expiresMs = Math.max(known.expiresMs, nowMs + known.ttlMs)
              assert.deepEqual(renewed, { renewed: known.ttlMs / 1000 })
            }
          }
        }
        for (const [id, { expiresMs }] of model.leases) assert.equal(clock.remainingMs(id, nowMs), expiresMs - nowMs)
        const order = clock.listByExpiry().map((id) => model.leases.get(id)?.expiresMs ?? Number.NaN)
        assert.deepEqual(
          order,
          [...model.leases.values()].map(({ expiresMs }) => expiresMs).sort((a, b) => a - b),
        )
      }
    }),
    { numRuns: 500 },
  )
})

test('the heap stays ordered by time across pushes, moves and removals', async () => {
  const step = fc.record({ kind: fc.constantFrom('push', 'move', 'remove'), pick: fc.nat(), at: fc.nat(50) })
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 100 }), (steps) => {
      const heap = new ExpiryHeap<ExpiryHeapEntry>()
      const entries: ExpiryHeapEntry[] = []
      for (const { kind, pick, at } of steps) {
        const chosen = entries[pick % Math.max(entries.length, 1)]
        if (kind === 'push' || chosen === undefined) {
          const entry = { at, position: -1 }
          heap.push(entry)
          entries.push(entry)
        } else if (kind === 'move') heap.move(chosen, at)
        else {
          heap.remove(chosen)
          entries.splice(entries.indexOf(chosen), 1)
        }
        assert.equal(heap.size, entries.length)
        assert.equal(heap.first()?.at, entries.length === 0 ? undefined : Math.min(...entries.map((entry) => entry.at)))
      }
    }),
  )
})
