import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RequestError } from '../../rules/errors.ts'
import { EditedStore } from './edits.fixture.ts'
import { describeLosses } from './losses.ts'
import type { Edit, Revert } from './model.ts'

const move = { from: 'v1/', to: 'v2/', prefix: true }
const rename: Edit = { case: 'rename', value: move }
const copy: Edit = { case: 'copy', value: move }
const folder = { 'v1/a': '1', 'v1/b': '2', 'v1/c': '3' }
/** A transaction then renames two keys of `folder`. */
const twoKeysBytes = 370

function revert(key: string, revision: number, more: Partial<Revert> = {}): Edit {
  return { case: 'revert', value: { key, prefix: true, revision, ...more } }
}

function undo(revision: number, more: Partial<Revert> = {}): Edit {
  return revert('', revision - 1, { undo: true, ...more })
}

async function lossesOf(store: EditedStore, edit: Edit): Promise<string> {
  return describeLosses((await store.preview(edit)).flatMap(({ changes }) => changes)).join('\n')
}

test('the undo of a rename keeps a later write, unless it is told to discard it', async () => {
  const store = await EditedStore.open(folder)
  const { revision } = await store.edit(rename)
  store.put('v2/b', 'later')
  assert.equal(await lossesOf(store, undo(revision)), '')
  await store.edit(undo(revision))
  assert.deepEqual(await store.read(), { ...folder, 'v2/b': 'later' })
  const overwriting = undo(revision, { overwriteLaterWrites: true })
  assert.equal(await lossesOf(store, overwriting), 'This discards later writes to 1 key: "v2/b".')
  await store.edit(overwriting)
  assert.deepEqual(await store.read(), folder)
})

test('an undo keeps a later edit of a created key, a later deletion and a later creation', async () => {
  const store = await EditedStore.open({ updated: 'old', deleted: 'old' })
  const first = store.revision + 1
  store.put('created', 'mistake')
  store.put('updated', 'mistake')
  await store.delete('deleted')
  store.put('created', 'later')
  await store.delete('updated')
  store.put('deleted', 'later')
  for (const revision of [first, first + 1, first + 2]) assert.equal((await store.edit(undo(revision))).keys, 0)
  assert.deepEqual(await store.read(), { created: 'later', deleted: 'later' })
})

test('a revert names the later writes, and returns the prefix to its revision', async () => {
  const store = await EditedStore.open(folder)
  const { revision } = store
  store.put('v1/a', 'mistake')
  store.put('v1/b', 'later')
  assert.equal(await lossesOf(store, revert('v1/', revision)), 'This discards later writes to 1 key: "v1/b".')
  await store.edit(revert('v1/', revision))
  assert.deepEqual(await store.read(), folder)
})

test('a revert of the new name names the keys that would remain under neither name', async () => {
  const store = await EditedStore.open({ 'v1/a': '1', 'v1/b': '2', 'v2/b': 'overwritten' })
  const { revision } = store
  await store.edit(rename)
  store.put('v2/a', 'edited')
  store.put('v2/new', 'x')
  assert.match(
    await lossesOf(store, revert('v2/', revision)),
    /^This can leave 2 keys under neither name.*: "v2\/a", "v2\/b"\.\n/,
  )
  assert.doesNotMatch(await lossesOf(store, revert('v', revision)), /neither/)
  await store.edit(revert('v1/', revision))
  assert.doesNotMatch(await lossesOf(store, revert('v2/', revision)), /neither/)
})

test('the undo of a rename names the one key whose old name a later deletion keeps missing', async () => {
  const store = await EditedStore.open(folder)
  const { revision } = await store.edit(rename)
  store.put('v1/b', 'later')
  await store.delete('v1/b')
  assert.match(await lossesOf(store, undo(revision)), /^This can leave 1 key under neither name.*: "v2\/b"\.$/)
})

test('a revert names a key that was renamed into the prefix, and again within it', async () => {
  const store = await EditedStore.open({ 'v1/a': '1' })
  const { revision } = store
  await store.edit(rename)
  await store.edit({ case: 'rename', value: { from: 'v2/a', to: 'v2/b', prefix: false } })
  assert.match(await lossesOf(store, revert('v2/', revision)), /^This can leave 1 key under neither name.*: "v2\/b"\./)
  assert.doesNotMatch(await lossesOf(store, revert('v2/', revision + 1)), /neither/)
})

test('an undo of several parts keeps the second write of a key, which no edit makes', async () => {
  const store = await EditedStore.open({ a: 'old' })
  const first = store.revision + 1
  store.put('a', 'mistake')
  store.put('b', 'mistake')
  store.put('a', 'another client')
  const alsoUndo = [first + 1, first + 2]
  await store.edit(undo(first, { alsoUndo }))
  assert.deepEqual(await store.read(), { a: 'another client' })
  const overwriting = undo(first, { alsoUndo, overwriteLaterWrites: true })
  assert.equal(await lossesOf(store, overwriting), 'This discards later writes to 1 key: "a".')
  await store.edit(overwriting)
  assert.deepEqual(await store.read(), { a: 'old' })
})

test('a rename overwrites nothing if its preview is of a revision that the store does not have', async () => {
  const store = await EditedStore.open(folder)
  const batches = await store.preview(rename)
  store.put('v2/a', 'never previewed')
  for (const planRevision of [store.revision + 1, -1]) {
    const writing = store.write(batches.map((batch) => ({ ...batch, planRevision })))
    await assert.rejects(writing, new RegExp(`plan_revision is ${planRevision}, but .*preview again`))
  }
  assert.deepEqual(await store.read(), { ...folder, 'v2/a': 'never previewed' })
})

test('a rename names the locks that it ends, and a copy the keys that will expire', async () => {
  const store = await EditedStore.open(folder)
  store.put('v1/lock/1', '', 1n)
  store.put('v1/lock/2', '', 2n)
  store.put('v1/service', '', 3n)
  const [locks = '', leases = ''] = (await lossesOf(store, rename)).split('\n')
  assert.match(locks, /2 keys of a lock.*"v1\/lock\/1" \(lease 0+1\), "v1\/lock\/2" \(lease 0+2\)\.$/)
  assert.match(leases, /takes 1 key away.*"v1\/service"/)
  assert.match(await lossesOf(store, copy), /^This writes 3 keys with a lease.*"v2\/service" \(lease 0+3\)\.$/)
})

test('a rename in two transactions counts each key once, and its undo spares the writes between them', async () => {
  const store = await EditedStore.open(folder, twoKeysBytes)
  const first = store.revision + 1
  store.afterApply = () => store.put('v1/late', 'x')
  const { keys, transactions, revision } = await store.edit(rename)
  assert.deepEqual([keys, transactions, revision], [3, 2, first + 2])
  store.afterApply = () => undefined
  await store.edit(undo(first, { alsoUndo: [revision] }))
  assert.deepEqual(await store.read(), { ...folder, 'v1/late': 'x' })
})

test('a folder that is being written is copied at the revision of the preview', async () => {
  const store = await EditedStore.open(folder, 320)
  const batches = await store.preview(copy)
  await store.delete('v1/a')
  store.beforeCommit = () => store.put('v1/c', 'changed')
  store.put('v1/bb', 'added')
  assert.equal((await store.write(batches)).transactions, 2)
  const copied = Object.entries(await store.read()).filter(([key]) => key.startsWith('v2/'))
  assert.deepEqual(Object.fromEntries(copied), { 'v2/a': '1', 'v2/b': '2', 'v2/c': '3' })
})

test('a rename moves the planned keys with their current values, also if those no longer fit', async () => {
  const store = await EditedStore.open(folder, 420)
  const batches = await store.preview(rename)
  const grown = 'x'.repeat(100)
  store.put('v1/a', grown)
  store.put('v1/added', 'stays')
  await store.delete('v1/b')
  const { keys, transactions } = await store.write(batches)
  assert.deepEqual([batches.length, keys, transactions], [1, 2, 2])
  assert.deepEqual(await store.read(), { 'v1/added': 'stays', 'v2/a': grown, 'v2/c': '3' })
})

for (const [writes, wanted] of [
  [2, { 'v2/a': '1', 'v2/b': 'write 2', 'v2/c': '3' }],
  [4, { 'v1/b': 'write 4', 'v2/a': '1', 'v2/c': '3' }],
] as const) {
  test(`a rename loses none of ${writes} writes that each come just before its transaction`, async () => {
    const store = await EditedStore.open(folder)
    let count = 0
    store.beforeCommit = () => count < writes && store.put('v1/b', `write ${++count}`)
    const { keys, transactions } = await store.edit(rename)
    assert.deepEqual([await store.read(), keys, transactions], [wanted, 'v1/b' in wanted ? 2 : 3, 1])
  })
}

const importEdit: Edit = { case: 'import', value: { entries: [{ key: 'v2/c', value: Buffer.from('3') }] } }

for (const edit of [copy, rename, importEdit]) {
  for (const isRace of [false, true]) {
    test(`${edit.case} names a target that was written ${isRace ? 'during' : 'before'} its Apply, and keeps it`, async () => {
      const store = await EditedStore.open(folder)
      const batches = await store.preview(edit)
      if (isRace) store.beforeCommit = () => store.put('v2/c', 'newer')
      else store.put('v2/c', 'newer')
      await assert.rejects(store.write(batches), /the key "v2\/c" has changed since the preview\. Nothing was written/)
      assert.deepEqual(await store.read(), { ...folder, 'v2/c': 'newer' })
    })
  }
}

test('a revert names a key that has changed, also if it no longer needs a write', async () => {
  const store = await EditedStore.open({ a: '1' })
  const { revision } = store
  for (const key of 'ab') store.put(key, 'mistake')
  const batches = await store.preview(revert('', revision))
  await store.delete('b')
  await assert.rejects(store.write(batches), /the key "b" has changed/)
})

test('an edit that stops in its second transaction says how far it got', async () => {
  const store = await EditedStore.open(folder, twoKeysBytes)
  store.afterApply = () => store.put('v2/c', 'newer')
  await assert.rejects(store.edit(rename), /"v2\/c" has changed.* 2 of 3 keys were written before that\..*repeat it\.$/)
})

test('a rename whose response is lost does not move a key that was created again', async () => {
  const store = await EditedStore.open(folder)
  store.afterApply = () => {
    store.afterApply = () => undefined
    store.put('v1/a', 'again')
    throw new RequestError('Timeout')
  }
  assert.equal((await store.edit(rename)).keys, 3)
  assert.deepEqual(await store.read(), { 'v1/a': 'again', 'v2/a': '1', 'v2/b': '2', 'v2/c': '3' })
})
