import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { crc32c } from './crc32c.ts'
import { GoSort, goSort } from './go-sort.ts'

const numbers = (length: number, value: (i: number) => number): number[] => Array.from({ length }, (_, i) => value(i))

/**
 * Builds an input for which every pivot is bad, by fixing the values during comparison (McIlroy, A Killer Adversary for
 * Quicksort).
 */
function worstCase(length: number): number[] {
  const undecided = length
  // Start with a few large values so that the list does not appear sorted.
  const values = numbers(length, (i) => (i < 70 && i % 7 === 0 ? length + 1 + i / 7 : undecided))
  let decided = 0
  let candidate = 0
  goSort(
    numbers(length, (i) => i),
    (a, b) => {
      if (values[a] === undecided && values[b] === undecided) values[a === candidate ? a : b] = decided++
      if (values[a] === undecided) candidate = a
      else if (values[b] === undecided) candidate = b
      return (values[a] as number) < (values[b] as number)
    },
  )
  return values
}

// `want` is the checksum of the original indexes in the order that Go 1.26 sorts them.
const rows = [
  { name: 'few kinds', values: numbers(100, (i) => (i * 7) % 5), want: 1_903_915_316 },
  { name: 'few kinds, longer', values: numbers(3000, (i) => (i * i) % 23), want: 2_620_479_893 },
  {
    name: 'almost sorted',
    values: numbers(400, (i) => (i % 97 === 5 ? 3 : Math.floor(i / 3))),
    want: 3_586_192_566,
  },
  { name: 'downwards', values: numbers(300, (i) => Math.floor((300 - i) / 4)), want: 1_460_708_502 },
  { name: 'ascending, then descending', values: numbers(1000, (i) => Math.min(i, 1000 - i)), want: 3_447_832_825 },
  { name: 'worst-case pivots', values: worstCase(2000).map((value) => Math.min(value, 500)), want: 2_711_753_549 },
]
for (const { name, values, want } of rows) {
  test(`equal items are ordered as in Go: ${name}`, () => {
    const places = numbers(values.length, (i) => i)
    goSort(places, (a, b) => (values[a] as number) < (values[b] as number))
    assert.equal(crc32c(Buffer.from(places.join(' '))), want)
  })
}

test('the result is sorted, both in one call and incrementally', async () => {
  const lists = fc.array(fc.nat(40), { maxLength: 300 })
  await fc.assert(
    fc.property(lists, fc.integer({ min: 1, max: 200 }), (list, itemsMax) => {
      const want = list.toSorted((a, b) => a - b)
      const atOnce = [...list]
      goSort(atOnce, (a, b) => a < b)
      assert.deepEqual(atOnce, want)
      const inSteps = [...list]
      const sorting = new GoSort(inSteps, (a, b) => a < b)
      while (!sorting.advance(itemsMax));
      assert.deepEqual(inSteps, want)
    }),
  )
})
