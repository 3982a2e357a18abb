import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { openSnapshotStore } from '../backup/open-store.ts'
import { defaultStoreFlags } from '../backup/snapshot-store.ts'
import { listOrphanedFingerprints, listSnapshots } from './catalog.ts'

test('a series has its plain and its encrypted snapshots, oldest first, and no other files', async (t) => {
  const folder = testDirectory(t)
  const name = (day: string, suffix: string) => join(folder, `k-202502${day}T000000Z${suffix}`)
  const series = [name('01', '.db.age'), name('02', '.db')]
  const orphans = [name('03', '.db.age.fingerprint'), name('04', '.db.age.fingerprint.part')]
  const others = [
    name('01', '.db.age.fingerprint'),
    name('05', '.db.part'),
    name('06', '.snap.fingerprint'),
    name('30', '.db'),
    name('99', '.db'),
  ]
  for (const path of [...others, ...orphans, ...series.toReversed()]) writeFileSync(path, '')
  const store = await openSnapshotStore(folder, defaultStoreFlags, {})
  for (const pattern of [join(folder, 'k-{time}.db'), join(folder, 'k-{time}.db.age')]) {
    assert.deepEqual(
      await listSnapshots(store, pattern),
      series.map((name, index) => ({ name, timeMs: Date.UTC(2025, 1, index + 1) })),
    )
    assert.deepEqual(await listOrphanedFingerprints(store, pattern), orphans)
  }
})
