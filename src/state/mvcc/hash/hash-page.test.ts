import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openStore, putOf, TestEngine } from '../../../../test/support/fixtures/store.ts'
import { RowCounter } from '../../../storage/engine/applied.ts'
import type { Store } from '../store.ts'
import type { RowRef } from '../types/requests.ts'
import { firstPage, hashPage, type PageHash } from './hash-page.ts'

async function fillStore(changedPut?: number): Promise<Store> {
  const engine = new TestEngine()
  let index = 0
  const flush = async () => {
    await engine.write(store.takeOps(++index))
    store.flushed(index)
  }
  const store = await openStore({ engine, counts: new RowCounter(), flush })
  for (let i = 0; i < 2_500; i++) {
    const key = `k${i % 700}`
    store.applyPut(putOf(key, i === changedPut ? 'changed' : 'value'))
    if (i % 9 === 0) store.applyDeleteRange({ key, rangeEnd: '', prevKv: false })
  }
  await flush()
  return store
}

async function hashPages({ state, revision, compactRevision }: Store): Promise<PageHash[]> {
  const pages: PageHash[] = []
  for (let from: RowRef | undefined = firstPage; from !== undefined; from = pages.at(-1)?.next)
    pages.push(await hashPage(state, { from, revision, compactRevision }))
  return pages
}

test('a wrong value changes the hash of its page only', async () => {
  const sound = await hashPages(await fillStore())
  const changed = await hashPages(await fillStore(1_500))
  assert.deepEqual(
    sound.map(({ hash }, i) => hash === changed[i]?.hash),
    [true, false, true],
  )
})

test('a compaction fails the page that it interrupts, and its progress changes no page', async () => {
  const store = await fillStore()
  const { state, revision, compactRevision } = store
  const interrupted = hashPage(state, { from: firstPage, revision, compactRevision })
  const unpin = state.pins.pin(1)
  const { finished } = store.applyCompaction(1_503).ok ?? assert.fail()
  await assert.rejects(interrupted, { reason: 'Compacted' })
  const before = await hashPages(store)
  assert.equal(store.stats.compactedRows, 0)
  unpin()
  await finished
  assert.deepEqual(await hashPages(store), before)
})
