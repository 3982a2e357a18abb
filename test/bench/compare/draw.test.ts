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

test('thirty situations have every kind of client on every kind of link, and under every memory limit', () => {
  assert.equal(new Set(groups.map(({ kind, link }) => kind + linkClass(link))).size, 3 * loadKinds.length)
  const limited = situations.flatMap(({ load, memoryLimitMiB }) => load.map(({ kind }) => kind + memoryLimitMiB))
  assert.equal(new Set(limited).size, 3 * loadKinds.length)
  assert.deepEqual(new Set(situations.map(({ load }) => load.length)), new Set([1, 2, 3]))
  assert.ok(groups.some(({ connections }) => connections === 1000))
})

test('every worker has keys, and a group has a bounded amount in transit', () => {
  for (const group of groups) {
    const { workers, span, keys, valueBytes } = group
    assert.ok(span >= 1 && span <= keys && workers * span * valueBytes <= groupBytesMax, JSON.stringify(group))
  }
})
