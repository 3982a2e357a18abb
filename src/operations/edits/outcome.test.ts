import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { RequestError } from '../../rules/errors.ts'
import { EditedStore } from './edits.fixture.ts'
import { type Edit, txnKeysMax } from './model.ts'

const unknown = /not confirmed, and may have taken effect/
const rename: Edit = { case: 'rename', value: { from: 'v1/', to: 'v2/', prefix: true } }
const folder = { 'v1/a': '1', 'v1/b': '2', 'v1/c': '3' }

/** Fails the next transaction with a timeout, before or after it has taken effect. */
function timeOut(store: EditedStore, hook: 'beforeCommit' | 'afterApply', meanwhile?: () => unknown): void {
  store[hook] = async () => {
    store[hook] = () => undefined
    await meanwhile?.()
    throw new RequestError('Timeout')
  }
}

function importOf(key: string): Edit {
  return { case: 'import', value: { entries: [{ key, value: Buffer.from('1') }] } }
}

const creations: Record<string, (store: EditedStore) => Promise<{ keys: number }>> = {
  'a revert that a client has planned': (store) => store.restore({ job: '1' }),
  'an import': (store) => store.edit(importOf('job')),
  'an import at a member of 0.9': (store) => {
    store.ignoresPlanRevision = true
    return store.edit(importOf('job'))
  },
}

describe('after a timeout', { concurrency: true }, () => {
  for (const [name, create] of Object.entries(creations)) {
    for (const isCompacted of [false, true]) {
      test(`${name} does not recreate a consumed key${isCompacted ? ' whose deletion is compacted' : ''}`, async () => {
        const store = await EditedStore.open({})
        timeOut(store, 'afterApply', async () => {
          await store.delete('job')
          store.put('other', '')
          if (isCompacted) await store.compact()
        })
        await assert.rejects(create(store), unknown)
        assert.deepEqual(await store.read(), { other: '' })
      })
    }
    for (const hook of ['beforeCommit', 'afterApply'] as const) {
      test(`${name} resumes from an outage at ${hook}`, async () => {
        const store = await EditedStore.open({ job: 'old' })
        await store.delete('job')
        timeOut(store, hook, () => store.put('other', ''))
        assert.equal((await create(store)).keys, 1)
        assert.deepEqual(await store.read(), { job: '1', other: '' })
      })
    }
  }

  test('a large import resumes although the revision of its plan is compacted', async () => {
    const store = await EditedStore.open({})
    const batches = [...(await store.preview(importOf('a'))), ...(await store.preview(importOf('b')))]
    store.afterApply = () => {
      store.afterApply = () => undefined
      timeOut(store, 'beforeCommit', () => store.compact())
    }
    assert.equal((await store.write(batches)).keys, 2)
  })

  test('a revert that has the last copy of its values writes its other transactions', async () => {
    const store = await EditedStore.open({})
    // The two large values need separate rounds.
    const large = 'x'.repeat(600_000)
    const small = Object.fromEntries(Array.from({ length: txnKeysMax }, (_, i) => [`c${i}`, '']))
    timeOut(store, 'afterApply', () => store.delete('a'))
    await assert.rejects(store.restore({ a: large, b: large, ...small }, true), unknown)
    assert.deepEqual(Object.keys(await store.read()), ['b', ...Object.keys(small).sort()])
  })

  for (const hook of ['beforeCommit', 'afterApply'] as const) {
    test(`a rename of a changed value reports its keys and revision after an outage at ${hook}`, async () => {
      const store = await EditedStore.open(folder)
      const batches = await store.preview(rename)
      store.put('v1/a', 'changed')
      timeOut(store, hook, () => store.put('other', ''))
      const { keys, revision } = await store.write(batches)
      assert.deepEqual([keys, revision], [3, store.revision - (hook === 'afterApply' ? 1 : 0)])
    })
  }

  test('a rename does not count a source that was deleted before its attempt', async () => {
    const store = await EditedStore.open(folder)
    const batches = await store.preview(rename)
    await store.delete('v1/b')
    timeOut(store, 'afterApply')
    await assert.rejects(store.write(batches), unknown)
  })

  test('a rename whose attempt had room for only some sources is not repeated', async () => {
    const store = await EditedStore.open(folder, 420)
    const batches = await store.preview(rename)
    store.put('v1/a', 'x'.repeat(100))
    timeOut(store, 'afterApply')
    await assert.rejects(store.write(batches), unknown)
    assert.deepEqual(Object.keys(await store.read()), ['v1/b', 'v1/c', 'v2/a'])
  })

  for (const [values, value] of [
    [folder, '1'],
    [{ 'v1/a': '1' }, 'other'],
  ] as const) {
    test(`a rename does not claim another client's transaction, which writes the target "${value}"`, async () => {
      const store = await EditedStore.open(values)
      timeOut(store, 'beforeCommit', () => store.replace(Object.keys(values), 'v2/a', value))
      await assert.rejects(store.edit(rename), unknown)
    })
  }

  for (const value of ['1', 'other']) {
    test(`a rename does not claim the deletions of another client, which writes the target "${value}"`, async () => {
      const store = await EditedStore.open(folder)
      timeOut(store, 'beforeCommit', async () => {
        for (const key of Object.keys(folder)) await store.delete(key)
        store.put('v2/a', value)
      })
      await assert.rejects(store.edit(rename), unknown)
    })
  }
})
