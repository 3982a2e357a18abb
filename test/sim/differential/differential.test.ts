import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isFullForm } from '../../support/full-form.ts'
import { whileBroken } from '../../support/raft/broken-rules.ts'
import { compareGroup, compareRegions } from './compare.ts'
import { loadPreviousRelease, noPreviousRelease as skip } from './previous-release.ts'

const seeds = (count: number) => Array.from({ length: count }, (_, i) => i + 1)

test('Raft groups send, write and commit the same as in the previous release', { skip }, async () => {
  const release = await loadPreviousRelease()
  const runs = seeds(isFullForm ? 1000 : 24).map((seed) => compareGroup(release, seed, 1000))
  for (const event of ['crashes', 'snapshotsInstalled', 'configsApplied', 'fastCommits', 'earlyCommits'] as const) {
    assert.ok(
      runs.some((stats) => stats[event] > 0),
      event,
    )
  }
})

test('regions send, write and commit the same as in the previous release', { skip }, async () => {
  const release = await loadPreviousRelease()
  for (const seed of seeds(isFullForm ? 100 : 2)) assert.ok(compareRegions(release, seed) > 1000)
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
