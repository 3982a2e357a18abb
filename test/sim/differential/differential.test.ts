import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isFullForm } from '../../support/full-form.ts'
import { whileBroken } from '../../support/raft/broken-rules.ts'
import { featuresOf } from '../raft/simulation.ts'
import { compareGroup, compareRegions } from './compare.ts'
import { runMixedGroup } from './mixed.ts'
import { loadPreviousRelease, noPreviousRelease as skip } from './previous-release.ts'

const seeds = (count: number) => Array.from({ length: count }, (_, i) => i + 1)

test('without early commit, Raft groups send, write and commit the same as in the previous release', {
  skip,
}, async () => {
  const release = await loadPreviousRelease()
  const runs = seeds(isFullForm ? 1000 : 24).map((seed) => compareGroup(release, seed, 1000))
  for (const event of ['crashes', 'snapshotsInstalled', 'configsApplied', 'fastCommits'] as const) {
    assert.ok(
      runs.some((stats) => stats[event] > 0),
      event,
    )
  }
})

test('groups with members of both releases keep every invariant, with and without their flags', { skip }, async () => {
  const release = await loadPreviousRelease()
  const earlySeeds = seeds(isFullForm ? 1000 : 40).filter((seed) => featuresOf(seed).earlyCommit)
  const runs = earlySeeds.map((seed) => {
    try {
      return runMixedGroup(release, seed)
    } catch (cause) {
      throw new Error(`again: npm run sim -- differential --mixed --from ${seed} --seeds 1`, { cause })
    }
  })
  for (const event of ['crashes', 'configsApplied', 'earlyCommits', 'countedCommits', 'directReads'] as const) {
    assert.ok(
      runs.some((stats) => stats[event] > 0),
      event,
    )
  }
})

test('regions send, write and commit the same as in the previous release', { skip }, async () => {
  const release = await loadPreviousRelease()
  for (const seed of seeds(isFullForm ? 100 : 1)) assert.ok(compareRegions(release, seed) > 1000)
})

test('the comparisons detect a changed rule', { skip }, async () => {
  const release = await loadPreviousRelease()
  const withChange = (compare: (seed: number) => unknown) => () =>
    whileBroken('vote-without-check', () => seeds(40).map(compare))
  assert.throws(
    withChange((seed) => compareGroup(release, seed, 1000)),
    { name: 'Difference' },
  )
  assert.throws(withChange((seed) => compareRegions(release, seed)))
})
