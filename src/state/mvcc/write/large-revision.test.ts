import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { putOf, rangeOf, TestStore, tinySteps } from '../../../../test/support/fixtures/store.ts'
import { LargeRevision } from '../../../generated/keelson/replica.ts'
import { Event, EventType } from '../../../generated/mvccpb/kv.ts'

const keys = [...'abcdefgh']
const del = (key: string, modRevision: number): Event =>
  Event.create({ type: EventType.DELETE, kv: { key, modRevision } })

/** A store that pauses after each key, and whose values are only on disk. */
async function openWith(leases: Readonly<Record<string, bigint>>): Promise<TestStore> {
  const copy = await TestStore.open({ steps: tinySteps, valueCacheBytes: 0 })
  for (const [key, lease] of Object.entries(leases)) await copy.apply(copy.store.applyPut(putOf(key, 'old', { lease })))
  await copy.flush()
  return copy
}

async function summarize({ store }: TestStore, events: readonly Event[]): Promise<string[]> {
  const { parts } = await store.describeRevision(events)
  return parts.map(({ event, furtherDeletes }) => `${event?.kv?.key}${event?.kv?.value}+${furtherDeletes}`)
}

test('a range, the keys of a lease and an unchanged value each take one part', async () => {
  const copy = await openWith({ a: 1n, b: 0n, c: 1n, d: 2n, e: 1n })
  const deletes = (names: string): Event[] => [...names].map((key) => del(key, 7))
  assert.deepEqual(await summarize(copy, deletes('abce')), ['a+2', 'e+0'])
  assert.deepEqual(await summarize(copy, deletes('ace')), ['a+2'])
  const put = (key: string, value: string): Event =>
    Event.create({ kv: { key, value: Buffer.from(value), modRevision: 7, version: 2 } })
  assert.deepEqual(await summarize(copy, [put('a', 'old'), put('b', 'new')]), ['a+0', 'bnew+0'])
})

test('a description has the same effect as its events, and no read sees a part of it', async () => {
  const key = fc.constantFrom(...keys)
  const lease = fc.constantFrom(0n, 1n, 1n, 1n)
  const put = fc.record({ key, lease, value: fc.constantFrom('old', 'new') })
  const change = fc.oneof(put, fc.subarray(keys))
  const property = fc.property(
    fc.dictionary(key, lease, { minKeys: 4 }),
    fc.array(change, { minLength: 1, maxLength: 6 }),
    async (leases, changes) => {
      const plain = await openWith(leases)
      const described = await openWith(leases)
      const before = await described.store.range(rangeOf())
      const modRevision = before.revision + 1
      const live = new Map(before.kvs.map(({ key, createRevision, version }) => [key, { createRevision, version }]))
      const events = changes.flatMap((each) => {
        if (Array.isArray(each)) return each.filter((key) => live.delete(key)).map((key) => del(key, modRevision))
        const { createRevision = modRevision, version = 0 } = live.get(each.key) ?? {}
        const counters = { createRevision, version: version + 1 }
        live.set(each.key, counters)
        return Event.create({ kv: { ...each, ...counters, value: Buffer.from(each.value), modRevision } })
      })
      fc.pre(events.length > 0)
      assert.deepEqual(await plain.apply(plain.store.applyEvents(events)), { ok: undefined })
      const description = LargeRevision.decode(LargeRevision.encode(await described.store.describeRevision(events)))
      const outcome = await described.apply(described.store.applyLargeRevision(description), async () => {
        await described.flush()
        assert.equal(described.engine.rows.size, before.count)
        assert.equal((await described.store.range(rangeOf({ countOnly: true }))).count, before.count)
      })
      assert.deepEqual(outcome, { ok: undefined })
      await Promise.all([plain.flush(), described.flush()])
      assert.deepEqual(described.engine.rows, plain.engine.rows)
      assert.deepEqual(described.leases.attached, plain.leases.attached)
    },
  )
  // A put within a later run: of a new key, and of a key that the run then deletes.
  const all = { a: 0n, c: 0n, d: 0n, e: 0n } as const
  await fc.assert(property, {
    examples: [
      [all, [{ key: 'b', lease: 0n, value: 'new' }, ['a', 'c', 'd']]],
      [all, [{ key: 'c', lease: 0n, value: 'new' }, ['a', 'c', 'd']]],
    ],
  })
})

test('a revision that does not follow from the copy is left out entirely', async () => {
  const copy = await openWith({ a: 1n, b: 1n, c: 1n })
  const { store } = copy
  const before = await store.range(rangeOf())
  const descriptions = [
    await store.describeRevision([...'abcd'].map((key) => del(key, 5))),
    LargeRevision.create({ revision: 5, parts: [{ event: del('a', 5), furtherDeletes: 3 }] }),
    LargeRevision.create({ revision: 5, parts: [{ event: del('a', 5) }, { event: del('x', 5), keepsValue: true }] }),
    LargeRevision.create({ revision: 5, parts: [{ event: del('a', 5) }, {}] }),
  ]
  for (const description of descriptions) {
    assert.match((await copy.apply(store.applyLargeRevision(description))).ok ?? '', /^revision 5 /)
    assert.deepEqual(await store.range(rangeOf()), before)
    assert.equal(copy.leases.attached.size, 3)
  }
})
