import assert from 'node:assert/strict'
import { test } from 'node:test'
import { drawSituations, groupBytesMax } from './draw.ts'
import { linkClass, loadKinds } from './situation.ts'

function firstSituations(seed: number, count: number) {
  const situations = drawSituations(seed)
  return Array.from({ length: count }, () => situations.next().value)
}

const situations = firstSituations(1, 30)
const groups = situations.flatMap(({ load }) => load)

test('the seed determines the situations', () => {
  assert.deepEqual(firstSituations(1, 2), situations.slice(0, 2))
  assert.notDeepEqual(firstSituations(2, 2), situations.slice(0, 2))
})

test('thirty situations have every kind of client on fast and impaired links, and every kind of cluster', () => {
  assert.equal(new Set(groups.map(({ kind, link }) => kind + (linkClass(link) === 'fast'))).size, 2 * loadKinds.length)
  const traits = ['members', 'memoryLimitMiB', 'syncMs', 'identities'] as const
  assert.deepEqual(
    traits.map((trait) => new Set(situations.map((situation) => situation[trait])).size),
    [2, 3, 2, 2],
  )
  assert.equal(new Set(groups.map(({ link }) => linkClass(link))).size, 3)
  assert.deepEqual(new Set(situations.map(({ load }) => load.length)), new Set([1, 2, 3]))
  assert.ok(groups.some(({ connections }) => connections === 1000))
})

test('every worker has keys, and a group has a bounded amount in transit', () => {
  for (const group of groups) {
    const { workers, span, keys, valueBytes } = group
    assert.ok(span >= 1 && span <= keys && workers * span * valueBytes <= groupBytesMax, JSON.stringify(group))
  }
})
