/** Compares the results of `KeyspaceReader` with plain ranges over the same store. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { putOf, rangeOf, TestStore } from '../../../../test/support/fixtures/store.ts'
import type { KeySpan } from '../index/key-tree.ts'
import { KeyValueBatch } from './batch.ts'
import { listChanges } from './changes.ts'
import { readKeyHistory } from './history.ts'
import { KeyspaceReader, prefixSpan } from './keyspace-reader.ts'
import { measurePrefixUsage } from './prefix-usage.ts'
import { scan } from './scan.ts'
import { listLevel } from './tree.ts'

const everything = [prefixSpan('')]
const name = fc.string({ unit: fc.constantFrom('a', 'b', '/', '0', '\0', '\xff'), minLength: 1, maxLength: 4 })
const world = fc.record({
  steps: fc.array(fc.tuple(fc.constantFrom('put', 'put', 'put', 'put', 'delete', 'flush', 'compact'), name), {
    maxLength: 80,
    size: 'max',
  }),
  valueCacheBytes: fc.constantFrom(0, 2000, 1_000_000),
  prefix: fc.constantFrom('', '', 'a', 'a/', '/', '\xff'),
  readable: fc.constantFrom<KeySpan[]>(everything, [
    { from: '/a', to: 'a/0' },
    { from: 'a/b', to: 'a/b\0' },
    { from: 'b/', to: undefined },
  ]),
})

type World = typeof world extends fc.Arbitrary<infer T> ? T : never

async function build({ steps, valueCacheBytes, prefix, readable }: World) {
  const made = await TestStore.open({ valueCacheBytes })
  const { store } = made
  for (const [step, key] of steps) {
    if (step === 'put') store.applyPut(putOf(key, `after ${store.revision}`))
    else if (step === 'delete') await made.apply(store.applyDeleteRange({ key, rangeEnd: `${key}b`, prevKv: false }))
    else if (step === 'flush') await made.flush()
    else store.applyCompaction(Math.max(1, store.revision - 10))
  }
  const isShown = ({ key }: { key: string }): boolean =>
    key.startsWith(prefix) && readable.some(({ from, to }) => key >= from && (to === undefined || key < to))
  const shown = async (revision = 0) => (await store.range(rangeOf({ revision }))).kvs.filter(isShown)
  return { store, shown, survey: new KeyspaceReader(store.state, readable, () => undefined) }
}

function pairsOf(batch: KeyValueBatch): string[] {
  return Array.from({ length: batch.count }, (_, at) => batch.item(at)).map(({ key, value }) => `${key}=${value}`)
}

function tally(names: readonly string[]): [string, number][] {
  return [...new Set(names)].map((each) => [each, names.filter((other) => other === each).length])
}

test('the pages of a tree level list each readable key or its directory once, at current and past revisions', async () =>
  await fc.assert(
    fc.property(world, fc.boolean(), async (drawn, past) => {
      const { store, survey, shown } = await build(drawn)
      const { prefix } = drawn
      const revision = past ? Math.max(1, store.revision - 5) : 0
      const found: [string, number][] = []
      let from = ''
      do {
        const { entries, next } = await listLevel(survey, { prefix, from, limit: 2, revision, deleted: false })
        for (const entry of entries) found.push([entry.key, entry.folder && !past ? entry.keys : 1])
        from = next
      } while (from !== '')
      const levels = (await shown(revision)).map(({ key }) => prefix + key.slice(prefix.length).replace(/\/.*/s, '/'))
      assert.deepEqual(found, tally(past ? [...new Set(levels)] : levels))
    }),
  ))

test("a scan returns each readable key once with the value at the scan's revision, from memory or disk, during overwrites", async () =>
  await fc.assert(
    fc.property(world, async (drawn) => {
      const { store, shown } = await build(drawn)
      const overwrite = async (): Promise<void> => {
        for (const [, key] of drawn.steps.slice(0, 5)) store.applyPut(putOf(key, 'later'))
      }
      const survey = new KeyspaceReader(store.state, drawn.readable, () => undefined, overwrite)
      const found: string[] = []
      for await (const batch of scan(survey, { prefix: drawn.prefix, values: true, deleted: false })) {
        found.push(...pairsOf(batch))
      }
      assert.deepEqual(found.sort(), (await shown(survey.revision)).map(({ key, value }) => `${key}=${value}`).sort())
    }),
  ))

test('a large scan returns only readable keys, and a batch stays valid while the next is filled', async () => {
  for (const valueCacheBytes of [0, 100_000_000]) {
    const made = await TestStore.open({ valueCacheBytes })
    const written = Array.from({ length: 7000 }, (_, i) => {
      const key = `${i}`.padEnd(i % 100, '\xff')
      const value = `${i}`.padEnd(i === 2500 ? 1 << 20 : 0)
      made.store.applyPut(putOf(key, value))
      return `${key}=${value}`
    })
    await made.flush()
    const survey = new KeyspaceReader(made.store.state, [{ from: '1', to: '6' }], () => undefined)
    const found: string[] = []
    let before = new KeyValueBatch()
    for await (const batch of scan(survey, { prefix: '', values: true, deleted: false })) {
      found.push(...pairsOf(before))
      before = batch
    }
    assert.deepEqual([...found, ...pairsOf(before)].sort(), written.filter((pair) => /^[1-5]/.test(pair)).sort())
  }
})

test('usage is grouped over the readable keys, and the limit keeps the largest groups', async () =>
  await fc.assert(
    fc.property(world, async (drawn) => {
      const { survey, shown } = await build({ ...drawn, prefix: '' })
      const { weights, total } = await measurePrefixUsage(survey, {
        prefix: '',
        depth: 2,
        limit: 3,
        order: 'keys',
        sinceRevision: 0,
      })
      const groups = (await shown()).map(({ key }) => /^.[^/]*\/(?:[^/]*\/)?/s.exec(key)?.[0] ?? '')
      const heaviest = tally(groups).sort((a, b) => b[1] - a[1] || (a[0] < b[0] ? -1 : 1))
      assert.deepEqual(
        weights.filter(({ keys }) => keys > 0).map(({ prefix, keys }) => [prefix, keys]),
        heaviest.slice(0, 3),
      )
      assert.equal(total.keys, groups.length)
    }),
  ))

test("usage adds up to the store's size and counts the writes after a revision", async () => {
  const { store } = await TestStore.open()
  for (let i = 0; i < 3000; i++) store.applyPut(putOf(i < 2000 ? 'hot/k' : `cold/${i}`, 'v'))
  const survey = new KeyspaceReader(store.state, everything, () => undefined)
  const { weights, total } = await measurePrefixUsage(survey, {
    prefix: '',
    depth: 1,
    limit: 9,
    order: 'writes',
    sinceRevision: 501,
  })
  assert.deepEqual(
    weights.map(({ prefix, keys, writes }) => `${prefix} ${keys} ${writes}`),
    ['hot/ 1 1500', 'cold/ 1000 1000'],
  )
  assert.equal(total.bytes + total.historyBytes, store.rowBytes)
})

test('history stops at the compact revision, before and after rows are deleted, and a compacted reader fails', async () => {
  const made = await TestStore.open({ valueCacheBytes: 0 })
  const { store } = made
  for (const key of ['k', 'k', 'other', 'k']) store.applyPut(putOf(key, `v${store.revision + 1}`))
  store.applyDeleteRange({ key: 'k', rangeEnd: '', prevKv: false })
  await made.flush()
  const survey = new KeyspaceReader(store.state, everything, () => undefined)
  const history = async () =>
    (await readKeyHistory(survey, { key: 'k', before: 0, limit: 9 })).revisions.map(
      (kv) => `${kv.modRevision}:${kv.value}`,
    )
  assert.deepEqual(await history(), ['6:', '5:v5', '3:v3', '2:v2'])
  store.applyCompaction(4)
  assert.deepEqual(await history(), ['6:', '5:v5', '3:v3'])
  await made.settle()
  assert.deepEqual(await history(), ['6:', '5:v5', '3:v3'])
  store.applyPut(putOf('k', 'v7'))
  store.applyCompaction(7)
  await assert.rejects(survey.pause(), { reason: 'Compacted' })
})

test('the pages of changes list each revision at which the readable keys differ from the revision before', async () =>
  await fc.assert(
    fc.property(world, fc.integer({ min: 1, max: 5 }), async (drawn, limit) => {
      const { store, survey, shown } = await build(drawn)
      const after = Math.max(1, store.compactRevision)
      const expected: [number, number][] = []
      for (let revision = store.revision; revision > after; revision--) {
        const now = await shown(revision)
        const earlier = await shown(revision - 1)
        const deleted = earlier.filter(({ key }) => !now.some((kv) => kv.key === key))
        const count = deleted.length + now.filter(({ modRevision }) => modRevision === revision).length
        if (count > 0) expected.push([revision, count])
      }
      const listed: [number, number][] = []
      for (let more = true; more;) {
        const page = await listChanges(survey, { prefix: drawn.prefix, after, before: listed.at(-1)?.[0] ?? 0, limit })
        for (const { revision, count } of page.revisions) listed.push([revision, count])
        more = page.more
      }
      assert.deepEqual(listed, expected)
    }),
  ))
