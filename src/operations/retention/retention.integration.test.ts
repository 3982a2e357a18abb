import assert from 'node:assert/strict'
import { copyFileSync, existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, type TestContext, test } from 'node:test'
import { runKeelsonctl } from '../../../test/support/run-keelsonctl.ts'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { Origin } from '../../generated/keelson/origin.ts'
import { TestServer } from '../../testing/index.ts'
import { openSnapshotStore } from '../backup/open-store.ts'
import { defaultStoreFlags, type SnapshotStore } from '../backup/snapshot-store.ts'
import { describeSnapshot, nameSnapshot, openHistory } from './catalog.ts'
import type { History } from './history.ts'
import { writeOriginFile } from './origin-file.ts'
import { applyRetention } from './retention.ts'

const lastRevision = 251
const snapshot = join(testDirectory({ after }), 'snapshot.db')
{
  await using server = await TestServer.start()
  const client = server.client()
  for (let revision = 2; revision <= lastRevision; revision++) await client.put(`key ${revision}`, 'value')
  const { status, stderr } = await runKeelsonctl(['snapshot', 'save', snapshot, `--endpoints=${server.endpoints}`])
  assert.equal(status, 0, stderr)
}

interface Series {
  /** The older files, oldest first. */
  readonly files: readonly ('intact' | 'damaged' | 'cold' | 'cold and unknown' | 'cold and foreign')[]
  readonly keep: number
  /** The revision at which the new snapshot has another value than the older ones. */
  readonly differsAt?: number
  /** The store forbids the deletion of this many of the oldest files. */
  readonly locked?: number
}

/** Returns the positions of the older files that remain. */
async function prune(t: TestContext, { files, keep, differsAt, locked = 0 }: Series): Promise<number[]> {
  const pattern = join(testDirectory(t), '{time}.db')
  const older = files.map((_, i) => nameSnapshot(pattern, 1000 * i))
  const newest = nameSnapshot(pattern, 1000 * files.length)
  for (const [i, name] of [...older, newest].entries()) {
    if (files[i] === 'damaged') writeFileSync(name, 'damaged')
    else copyFileSync(snapshot, name)
  }
  const local = await openSnapshotStore(pattern, defaultStoreFlags, {})
  const cold = Object.assign(new Error('in Glacier'), { name: 'InvalidObjectState' })
  const denial = Object.assign(new Error('locked'), { code: 'EACCES' })
  const store: SnapshotStore = {
    ...local,
    open: (name) => (files[older.indexOf(name)]?.startsWith('cold') ? Promise.reject(cold) : local.open(name)),
    remove: (name) => (older.slice(0, locked).includes(name) ? Promise.reject(denial) : local.remove(name)),
  }
  await using saved = await openHistory(store, newest, [])
  for (const [i, name] of older.entries()) {
    if (files[i] !== 'cold' && files[i] !== 'cold and foreign') continue
    const origin = files[i] === 'cold' ? saved.origin : Origin.create({ id: 'f', kind: 'empty' })
    await writeOriginFile(store, name, { ...saved, origin })
    assert.equal((await describeSnapshot(store, name)).revision, lastRevision)
  }
  const history: History = {
    ...saved,
    async *changes() {
      for await (const changes of saved.changes())
        yield changes.map((change) => (change.main === differsAt ? { ...change, rowHash: ~change.rowHash } : change))
    },
  }
  for await (const { name, outcome } of applyRetention(store, { pattern, newest, history, keep, signal: t.signal }))
    assert.equal(existsSync(name), outcome !== 'deleted')
  assert.ok(existsSync(newest))
  return [...older.keys()].filter((i) => existsSync(older[i] ?? ''))
}

const four = ['intact', 'intact', 'intact', 'intact'] as const

// biome-ignore format: one row per case
const cases: readonly (readonly [name: string, series: Series, remaining: readonly number[]])[] = [
  ['the oldest snapshots beyond the count are deleted', { files: four, keep: 3 }, [2, 3]],
  ['the new snapshot is never deleted', { files: four, keep: 1 }, []],
  ['a snapshot that differs only in its last row is kept', { files: four, keep: 2, differsAt: lastRevision }, [0, 1, 2, 3]],
  ['an unreadable snapshot is neither deleted nor counted', { files: ['damaged', 'intact', 'intact', 'damaged'], keep: 2 }, [0, 2, 3]],
  ['a cold snapshot is deleted only if its origin file names this history', { files: ['cold', 'cold and unknown', 'cold and foreign', 'cold'], keep: 2 }, [1, 2, 3]],
  ['a locked snapshot does not protect newer ones', { files: four, keep: 1, locked: 2 }, [0, 1]],
  ['after three denials, a snapshot is compared in part and kept', { files: four, keep: 1, locked: 3 }, [0, 1, 2, 3]],
]
for (const [name, series, remaining] of cases)
  test(name, async (t) => assert.deepEqual(await prune(t, series), remaining))
