import assert from 'node:assert/strict'
import { test } from 'node:test'
import { putOf, rangeOf, TestStore } from '../../../../test/support/fixtures/store.ts'
import { SeededEntropy } from '../../../../test/support/simulated/entropy.ts'
import { CompareResult, CompareTarget, type RangeRequest, type RequestOp, SortOrder } from '../types/requests.ts'

const keyOf = (i: number): string => `k${String(i).padStart(6, '0')}`
const all = { key: 'k', rangeEnd: 'l' }

async function storeOf(keys: number): Promise<TestStore> {
  const fixture = await TestStore.open({ valueCacheBytes: 10_000_000 })
  for (let i = 0; i < keys; i++) fixture.store.applyPut(putOf(keyOf(i), 'v'))
  return fixture
}

function deleteKeys(fixture: TestStore, from: number, to: number): Promise<unknown> {
  return fixture.apply(fixture.store.applyDeleteRange({ key: keyOf(from), rangeEnd: keyOf(to), prevKv: false }))
}

test('requests skip a long run of deleted keys', async (t) => {
  const fixture = await storeOf(20_002)
  const { store } = fixture
  const { index } = store.state
  await deleteKeys(fixture, 1, 20_001)
  const afterDelete = store.revision
  store.applyPut(putOf('other', 'v'))
  const searches = [t.mock.method(index, 'collect'), t.mock.method(index, 'collectDescending')]
  const assertCheap = async (name: string, act: () => unknown): Promise<void> => {
    const scannedBefore = index.keysScanned
    for (const { mock } of searches) mock.resetCalls()
    await act()
    const calls = searches.reduce((sum, { mock }) => sum + mock.callCount(), 0)
    const keys = index.keysScanned - scannedBefore
    assert.ok(keys < 1500 && calls < 15, `${name}: ${keys} keys in ${calls} searches`)
  }
  const first = keyOf(0)
  const last = keyOf(20_001)
  const cases: [Partial<RangeRequest>, keys: string[], count: number][] = [
    [{ key: keyOf(1), limit: 1 }, [last], 1],
    [{ rangeEnd: last, limit: 1, sortOrder: SortOrder.Descend }, [first], 1],
    [{ limit: 1, keysOnly: true }, [first], 2],
    [{ limit: 1, revision: afterDelete }, [first], 2],
    [{ countOnly: true, revision: afterDelete }, [], 2],
    [{}, [first, last], 2],
  ]
  for (const [request, keys, count] of cases) {
    await assertCheap(JSON.stringify(request), async () => {
      const result = await store.range(rangeOf({ ...all, ...request }))
      assert.deepEqual([result.kvs.map(({ key }) => key), result.count], [keys, count])
    })
  }
  const compare = { ...all, target: CompareTarget.Version, result: CompareResult.Greater, targetUnion: undefined }
  await assertCheap('a compare', () => store.readTxn({ compare: [compare], success: [], failure: [] }))
  await assertCheap('a delete', () => deleteKeys(fixture, 0, 30_000))
  assert.equal(store.keyCount, 1)
  assert.equal((await store.range(rangeOf({ ...all, limit: 1, revision: afterDelete - 1 }))).count, 20_002)
})

for (const sortOrder of [SortOrder.None, SortOrder.Descend]) {
  test(`lists in pages visit each key a few times, even if all keys change meanwhile: sort order ${sortOrder}`, async () => {
    const keys = 10_000
    const { store } = await storeOf(keys)
    const lists = [store.revision, store.revision - 100].map((revision) => ({ ...all, revision, left: revision - 1 }))
    for (let i = 0; i < keys; i += 100) store.applyPut(putOf(`${keyOf(i)}+`, 'v'))
    const scannedBefore = store.state.index.keysScanned
    for (let page = 0; page < 99; page++) {
      for (const list of lists) {
        const { kvs, count } = await store.range(rangeOf({ ...list, limit: 100, sortOrder }))
        assert.equal(count, list.left)
        list.left -= 100
        const lastKey = kvs.at(-1)?.key ?? assert.fail()
        Object.assign(list, sortOrder === SortOrder.Descend ? { rangeEnd: lastKey } : { key: `${lastKey}\0` })
      }
    }
    const visits = (store.state.index.keysScanned - scannedBefore) / keys / lists.length
    assert.ok(visits < 5, `${visits} visits per key`)
  })
}

test('keys and counts at any revision match a model, through deletes, rollbacks and compactions', async () => {
  const seed = Number(process.env['SEED'] ?? 1)
  const entropy = new SeededEntropy(seed)
  const fixture = await storeOf(3000)
  const { store } = fixture
  let live = new Set(Array.from({ length: 3000 }, (_, i) => i))
  const snapshots = new Map([[store.revision, [...live]]])
  for (let step = 0; step < 120; step++) {
    const from = entropy.below(4000)
    const kind = entropy.below(6)
    const numbers = Array.from({ length: 1 + entropy.below(kind % 2 === 0 ? 1500 : 3) }, (_, i) => from + i)
    const puts = numbers.map((i): RequestOp => ({ request: { case: 'requestPut', value: putOf(keyOf(i), 'v') } }))
    if (kind < 2) {
      await deleteKeys(fixture, from, from + numbers.length)
      for (const i of numbers) live.delete(i)
    } else if (kind < 4) {
      await fixture.apply(store.applyTxn({ compare: [], success: puts, failure: [] }))
      live = new Set([...live, ...numbers])
    } else if (kind < 5) {
      // The last put passes the validation, and fails only after the other operations have changed the index.
      const last = putOf(keyOf([...live][0] ?? assert.fail()), '', { ignoreValue: true })
      const success: RequestOp[] = [
        ...puts,
        { request: { case: 'requestDeleteRange', value: { ...all, prevKv: false } } },
        { request: { case: 'requestPut', value: last } },
      ]
      assert.equal((await fixture.apply(store.applyTxn({ compare: [], success, failure: [] }))).failed, 'KeyNotFound')
    } else if (step % 3 === 0) await store.applyCompaction(store.revision - entropy.below(8)).ok?.finished
    snapshots.set(
      store.revision,
      [...live].sort((a, b) => a - b),
    )
    const readable = [...snapshots].filter(([revision]) => revision >= store.compactRevision).slice(-4)
    for (let read = 0; read < 10; read++) {
      const [revision, existing] = readable[entropy.below(readable.length)] ?? assert.fail()
      // Few distinct ends, so that ranges share them as pages do.
      const start = 700 * entropy.below(4)
      const end = 1400 * entropy.below(5)
      const limit = 1 + entropy.below(3)
      const sortOrder = read % 2 === 0 ? SortOrder.None : SortOrder.Descend
      const request = { key: keyOf(start), rangeEnd: end === 0 ? '\0' : keyOf(end), revision, limit, sortOrder }
      const countOnly = read % 5 === 0
      const { kvs, count } = await store.range(rangeOf({ ...request, countOnly }))
      const inRange = existing.filter((i) => i >= start && (end === 0 || i < end))
      const first = (sortOrder === SortOrder.Descend ? inRange.toReversed() : inRange).slice(0, countOnly ? 0 : limit)
      const context = `SEED=${seed}, step ${step}: ${JSON.stringify(request)}`
      assert.deepEqual([kvs.map(({ key }) => key), count], [first.map(keyOf), inRange.length], context)
    }
  }
})

test('a leased key of a large deletion keeps its lease in the past only, also through a rollback', async () => {
  const fixture = await TestStore.open({ valueCacheBytes: 10_000_000 })
  const { store } = fixture
  for (let i = 0; i < 3000; i++) store.applyPut(putOf(keyOf(i), 'v', { lease: 1n }))
  const key = keyOf(2998)
  const { revision } = store
  await deleteKeys(fixture, 0, 2999)
  const success: RequestOp[] = [
    { request: { case: 'requestPut', value: putOf(key, 'undone', { lease: 2n }) } },
    { request: { case: 'requestDeleteRange', value: { key: keyOf(2999), rangeEnd: '', prevKv: false } } },
    { request: { case: 'requestPut', value: putOf(keyOf(2999), '', { ignoreValue: true }) } },
  ]
  assert.equal((await fixture.apply(store.applyTxn({ compare: [], success, failure: [] }))).failed, 'KeyNotFound')
  store.applyPut(putOf(keyOf(2997), 'again'))
  const readLast = async (at: number): Promise<string[]> => {
    const { kvs } = await store.range(rangeOf({ ...all, key: keyOf(2996), revision: at }))
    return kvs.map(({ value, lease }) => `${value} ${lease}`)
  }
  assert.deepEqual(await readLast(revision), ['v 1', 'v 1', 'v 1', 'v 1'])
  assert.deepEqual(await readLast(0), ['again 0', 'v 1'])
  assert.deepEqual([...fixture.leases.attached.keys()], [keyOf(2999)])
})

test('the values of a large deletion are read from the cache, with their leases, until they are compacted', async () => {
  const fixture = await TestStore.open({ valueCacheBytes: 10_000_000 })
  const { store } = fixture
  const revisions = ['old', 'new'].map((value) => {
    for (let i = 0; i < 5000; i++) store.applyPut(putOf(keyOf(i), `${value} ${i}`, { lease: i % 100 === 0 ? 1n : 0n }))
    return store.revision
  })
  const readAll = async (): Promise<string[]> => {
    const lists = await Promise.all(revisions.map((revision) => store.range(rangeOf({ ...all, revision }))))
    return lists.flatMap(({ kvs }) =>
      kvs.map(({ key, value, lease, version }) => `${key} ${value} ${lease} ${version}`),
    )
  }
  const before = await readAll()
  await deleteKeys(fixture, 0, 5000)
  store.applyPut(putOf(keyOf(4999), 'again'))
  await fixture.flush()
  assert.deepEqual(await readAll(), before)
  // The old values, the first of the deletion, and the key that was put again.
  assert.equal(store.stats.cacheMisses, 5000 + 2049 + 1)
  const slots = Array.from({ length: 4999 }, (_, i) => store.state.index.find(keyOf(i)))
  await store.applyCompaction(store.revision).ok?.finished
  assert.ok(slots.every((slot) => store.state.cache.peek(slot) === undefined))
})
