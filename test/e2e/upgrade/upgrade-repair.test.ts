/** Damage in a cluster that mixes this build with an earlier release. */
import assert from 'node:assert/strict'
import { readdir, readFile, rm, truncate } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { realFiles } from '../../../src/platform/io/real-files.ts'
import { listSegments } from '../../../src/storage/wal/reader.ts'
import { parseHeader } from '../../../src/storage/wal/segment.ts'
import { methods } from '../../support/client.ts'
import { startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { damageTables, fillStore } from '../../support/large-store.ts'
import { builtRelease, missingRelease } from '../../support/releases.ts'
import { CheckedLoad } from '../../support/workloads/checked-load.ts'

const oldProgram = builtRelease('0.3.0')
const skip = oldProgram === undefined && missingRelease('0.3.0')

test('a damaged member among members of 0.3 is repaired once an upgraded peer leads, and returns to 0.3', {
  skip: fullFormOnly || skip,
}, async () => {
  await using cluster = await startCluster({
    args: ['--election-timeout=2000'],
    prepare: ({ members }) => {
      for (const member of members.slice(1)) member.program = oldProgram
    },
  })
  const [damaged, upgraded] = [cluster.member(0), cluster.member(1)]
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
  await eventually('the upgraded member leads', async () =>
    (await cluster.leader()).client.call(methods.moveLeader, { targetId: upgraded.id }),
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

const previousProgram = builtRelease('0.4.0')

test('members of 0.4 and of this build repair each other, and return to 0.4', {
  skip: previousProgram === undefined && missingRelease('0.4.0'),
}, async () => {
  await using cluster = await startCluster({
    args: ['--election-timeout=2000', '--value-cache-bytes=1048576'],
    prepare: ({ members }) => {
      for (const member of members.slice(1)) member.program = previousProgram
    },
  })
  const [current, old] = [cluster.member(0), cluster.member(1)]
  const isRepaired = ({ msg }: { msg: string }): boolean => msg === 'repaired the state from a peer'
  const readDamage = async (member: typeof old): Promise<void> => {
    await damageTables(member)
    await assert.rejects(member.client.call(methods.range, { key: 'large/', rangeEnd: 'large0' }))
  }
  await fillStore(old)
  await current.stop()
  await rm(join(current.dataDir, 'member/state'), { recursive: true })
  await (await current.start()).waitForLine(isRepaired)

  await eventually('this build leads', async () =>
    (await cluster.leader()).client.call(methods.moveLeader, { targetId: current.id }),
  )
  await readDamage(old)
  await old.running.waitForLine(isRepaired)
  await eventually('the member serves', () => old.client.put('k', 'v'))

  // A leader of 0.4 grants no swap, so the member keeps serving. Release 0.4 understands its marker.
  await readDamage(current)
  await current.running.waitForLine(({ reason }) => String(reason).includes('its leader runs an earlier release'))
  await current.client.put('k', 'w')
  await current.stop()
  current.program = previousProgram
  await (await current.start()).waitForLine(isRepaired)
  await cluster.assertConsistent()
})
