/** Damage in a cluster that mixes this build with 0.3, which cannot be the source of a repair. */
import assert from 'node:assert/strict'
import { readdir, readFile, truncate } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { realFiles } from '../../src/platform/io/real-files.ts'
import { listSegments } from '../../src/storage/wal/reader.ts'
import { parseHeader } from '../../src/storage/wal/segment.ts'
import { methods } from '../support/client.ts'
import { startCluster } from '../support/cluster.ts'
import { eventually } from '../support/eventually.ts'
import { fillStore } from '../support/large-store.ts'
import { builtRelease, missingRelease } from '../support/releases.ts'
import { CheckedLoad } from '../support/workloads/checked-load.ts'

const oldProgram = builtRelease('0.3.0')
const skip = oldProgram === undefined && missingRelease('0.3.0')

test('a damaged member among members of 0.3 is repaired once a peer is upgraded, and returns to 0.3', {
  skip,
}, async () => {
  await using cluster = await startCluster({
    args: ['--election-timeout=2000'],
    prepare: ({ members }) => {
      for (const member of members.slice(1)) member.program = oldProgram
    },
  })
  const [damaged, upgraded, old] = [cluster.member(0), cluster.member(1), cluster.member(2)]
  const { id } = damaged
  await using load = new CheckedLoad(cluster.endpoints)
  await load.start()
  await fillStore(damaged)

  await damaged.stop()
  const state = join(damaged.dataDir, 'member/state')
  const table = (await readdir(state)).find((name) => name.endsWith('.sst')) ?? assert.fail('there is no table file')
  await truncate(join(state, table), 100)
  const { lines } = damaged.spawn()
  assert.equal((await damaged.ended()).code, 1)
  assert.match(JSON.stringify(lines.at(-1)), /member remove/)
  await load.assertIntact(cluster)

  await upgraded.stop()
  upgraded.program = undefined
  // The flag starts a new segment, whose header has a field that 0.3 does not know.
  upgraded.args = [...upgraded.args, '--enable-fast-path']
  await upgraded.start()
  await eventually('the member of 0.3 leads', async () =>
    (await cluster.leader()).client.call(methods.moveLeader, { targetId: old.id }),
  )
  await (await damaged.start()).waitForLine(({ msg }) => msg === 'repaired the state from a peer')
  await load.assertIntact(cluster)

  for (const member of [damaged, upgraded]) {
    await member.stop()
    member.program = oldProgram
    await member.start()
  }
  await load.assertIntact(cluster)
  assert.equal(damaged.id, id)
  const wal = join(upgraded.dataDir, 'member/wal')
  const last = parseHeader(await readFile(join(wal, (await listSegments(realFiles, wal)).at(-1) ?? '')))
  assert.ok('header' in last && last.header.earlierSlotsEnd !== undefined)
})
