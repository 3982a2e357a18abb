/** The aged start: a cluster that has run for 400 days, and whose revision and Raft index are about to pass 2^32. */
import assert from 'node:assert/strict'
import { defined } from '../../../src/base/assert.ts'
import { realClock } from '../../../src/platform/io/clock.ts'
import { realFiles } from '../../../src/platform/io/real-files.ts'
import { memberDirectory, walDirectory } from '../../../src/server/member/data-files.ts'
import { bootstrapEngine } from '../../../src/server/member/directory/bootstrap.ts'
import { compactionMarkerRow } from '../../../src/server/member/start/import-backup.ts'
import { initializeMember } from '../../../src/server/member/start/initialize-member.ts'
import { appliedKey, encodeApplied, RowCounter, readApplied } from '../../../src/storage/engine/applied.ts'
import type { TestCluster } from '../../support/cluster.ts'
import type { Site } from './site.ts'

export const dayMs = 86_400_000
const boundary = 2 ** 32
/** The writes that the set-up may make besides the bulk data. */
const setUpWrites = 4000
/** The steady clients make this many writes in a few seconds. */
const marginWrites = 200
const fillersMax = 256

export const agedClockUrl = new URL('../../support/preload/aged-clock.mjs', import.meta.url)
/** The environment in which `aged-clock.mjs` gives a process an uptime of 400 days. */
export const agedClockEnv = { KEELSON_TEST_UPTIME_MS: String(400 * dayMs) }

/** The command that runs Node.js with an uptime of 400 days, and with its wall clock `pastMs` behind. */
export function agedNode(pastMs = 0): string[] {
  const env = Object.entries({ ...agedClockEnv, KEELSON_TEST_PAST_MS: pastMs }).map((pair) => pair.join('='))
  return ['env', ...env, process.execPath, `--import=${agedClockUrl}`]
}

/** Creates the members' data directories, without keys, and with room for the set-up and `bulkKeys` below 2^32. */
export async function createAgedMembers({ members }: TestCluster, bulkKeys: number): Promise<void> {
  const index = boundary - bulkKeys - setUpWrites
  const initialCluster = members.map(({ name, peerUrl }) => ({ name, peerUrls: [peerUrl] }))
  for (const { name, dataDir } of members) {
    const directory = memberDirectory(dataDir)
    await initializeMember({
      directory,
      wal: { files: realFiles, clock: realClock, directory: walDirectory(directory, '') },
      storageEngine: 'rocksdb',
      async fill(engine) {
        const counts = new RowCounter()
        await engine.write([await compactionMarkerRow(engine, counts, index)])
        const { firstWrite, ...identity } = await bootstrapEngine({
          engine,
          name,
          initialCluster,
          token: 'aged',
          counts,
        })
        const applied = defined(await readApplied(engine), 'a new state has an applied record')
        await engine.write([{ key: appliedKey, value: encodeApplied({ ...applied, index }) }], { sync: true })
        await engine.sync()
        const { snapshot, hardState } = firstWrite
        return {
          ...identity,
          firstWrite: { ...firstWrite, snapshot: { ...snapshot, index }, hardState: { ...hardState, commit: index } },
        }
      },
    })
  }
}

async function readCounters({ scope, admin }: Site): Promise<{ revision: number; index: number }> {
  const { header, raftIndex } = await scope.until('a member reports its status', () => admin.maintenance.status())
  return { revision: header?.revision ?? 0, index: raftIndex }
}

/** Uses up the room that the set-up has left, so that the counters pass 2^32 during the first operations. */
export async function approachBoundary(site: Site): Promise<string> {
  const { scope, admin } = site
  const fill = () => scope.until('a put succeeds', () => admin.kv.put('filler', ''))
  for (;;) {
    // The index leads, because not every entry is a revision.
    const { revision, index } = await readCounters(site)
    assert.ok(index < boundary, `the set-up has used up its ${setUpWrites} writes, and reached index ${index}`)
    if (boundary - index <= marginWrites)
      return `revision 2^32 - ${boundary - revision}, index 2^32 - ${boundary - index}`
    await Promise.all(Array.from({ length: Math.min(fillersMax, (boundary - index) >> 2) }, fill))
  }
}

export async function waitUntilPastBoundary(site: Site): Promise<string> {
  return site.scope.until('the revision and the index pass 2^32', async () => {
    const { revision, index } = await readCounters(site)
    return (
      Math.min(revision, index) > boundary && `revision 2^32 + ${revision - boundary}, index 2^32 + ${index - boundary}`
    )
  })
}
