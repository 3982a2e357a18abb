import assert from 'node:assert/strict'
import { test } from 'node:test'
import { chooseOldestForRoom } from './room-plan.ts'

// biome-ignore format: one row per case
const cases: readonly (readonly [title: string, sizes: number[], neededBytes: number, freeBytes: number, deleted: string])[] = [
  ['the oldest snapshot is deleted if that is enough', [10, 10, 10, 10, 10], 12, 4, '0'],
  ['an exact fit is enough', [10, 10, 10], 14, 4, '0'],
  ['a larger snapshot takes the place of several', [10, 10, 10, 10, 10], 30, 4, '0,1,2'],
  ['nothing is deleted if that would not make room', [10, 10, 10, 10, 10], 40, 4, ''],
  ['two snapshots stay', [10, 10], 5, 4, ''],
  ['a snapshot whose deletion frees nothing stays', [0, 10, 10, 10], 10, 0, '1'],
  ['free space that the failed write could not use is not counted', [5, 5, 5, 5, 5], 10, 50, '0,1'],
]
for (const [title, sizes, neededBytes, freeBytes, deleted] of cases) {
  test(title, () => {
    const continued = sizes.map((bytes, index) => ({ name: String(index), bytes }))
    const chosen = chooseOldestForRoom({ continued, neededBytes, freeBytes })
    assert.equal(chosen.map(({ name }) => name).join(), deleted)
  })
}
