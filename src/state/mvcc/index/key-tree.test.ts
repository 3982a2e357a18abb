import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededEntropy } from '../../../../test/support/simulated/entropy.ts'
import { KeySlots } from './key-slots.ts'
import { KeyTree, skipUnchanged } from './key-tree.ts'

const everything = { from: '', to: undefined }
const jobs = Array.from({ length: 20_000 }, (_, i) => `jobs/${String(i).padStart(10, '0')}`)
const stays = (_: string, i: number): boolean => i % 97 === 0

function allocate(table: KeySlots, key: string): number {
  const slot = table.allocate(key)
  table.page(slot).versions.fill(1)
  return slot
}

/** Checks the order, the live counts, and that a search finds each key. */
function assertHolds(tree: KeyTree, table: KeySlots, keys: readonly string[]): void {
  const slots: number[] = []
  tree.collect(everything, jobs.length, slots)
  assert.deepEqual(
    slots.map((slot) => table.keyOf(slot)),
    keys,
  )
  for (const [i, from] of keys.entries()) assert.equal(tree.countLive({ from, to: undefined }), keys.length - i)
  assert.ok(tree.leafCount <= 2 + keys.length / 128, `${tree.leafCount} leaves for ${keys.length} keys`)
}

const orders: Record<string, (keys: string[]) => string[]> = {
  ascending: (keys) => keys,
  descending: (keys) => keys.toReversed(),
  random(keys) {
    const entropy = new SeededEntropy(Number(process.env['SEED'] ?? 1))
    return keys
      .map((key) => ({ key, rank: entropy.below(2 ** 30) }))
      .sort((a, b) => a.rank - b.rank)
      .map(({ key }) => key)
  },
}

for (const [name, order] of Object.entries(orders)) {
  test(`the keys that remain after removals in ${name} order share their leaves`, () => {
    const table = new KeySlots()
    const tree = new KeyTree(table)
    for (const key of jobs) tree.insert(key, allocate(table, key), true)
    for (const key of order(jobs.filter((key, i) => !stays(key, i)))) tree.remove(key, true)
    assertHolds(tree, table, jobs.filter(stays))
  })
}

test('the sparse leaves of a checkpoint are merged when it is loaded', () => {
  const table = new KeySlots()
  const keys = jobs.filter((_, i) => i % 7 === 0)
  const parts = keys.map((from, i) => {
    const slot = allocate(table, from)
    const skip = i % 9
    return { from, skip, slots: Int32Array.of(slot), heads: Uint32Array.of(table.keys.headOf(slot, skip)) }
  })
  const tree = new KeyTree(table)
  for (const part of parts) tree.appendPart(part)
  tree.finishParts()
  assertHolds(tree, table, keys)
})

test('a scan for changes finds a changed key wherever splits and merges have moved it', () => {
  for (const changed of [100, 400].map((i) => jobs[2 * i] as string)) {
    const table = new KeySlots()
    const tree = new KeyTree(table)
    const keys = jobs.slice(0, 1024)
    const assertFound = (): void => {
      const slots: number[] = []
      tree.collect(everything, keys.length, slots, skipUnchanged(7))
      assert.ok(slots.some((slot) => table.keyOf(slot) === changed))
    }
    for (const key of keys.filter((_, i) => i % 2 === 0)) tree.insert(key, allocate(table, key), true)
    tree.recordChange(changed, 7, 0)
    for (const key of keys.filter((_, i) => i % 2 === 1)) tree.insert(key, allocate(table, key), true)
    assertFound()
    for (const key of keys.filter((key, i) => key !== changed && i % 50 !== 1)) tree.remove(key, true)
    assert.equal(tree.leafCount, 1)
    assertFound()
  }
})

test('a leaf that absorbs its neighbor takes over its last change', () => {
  const table = new KeySlots()
  const tree = new KeyTree(table)
  const keys = jobs.slice(0, 513)
  for (const key of keys) tree.insert(key, allocate(table, key), true)
  tree.recordChange(keys[512] as string, 7, 0)
  for (const key of keys.slice(1, 512)) tree.remove(key, true)
  const slots: number[] = []
  tree.collect(everything, keys.length, slots, skipUnchanged(7))
  assert.deepEqual([tree.leafCount, slots.length], [1, 2])
})
