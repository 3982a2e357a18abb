/** Faults whose handling depends on how the server connects C-Raft to its disks and snapshots. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { type ClusterMember, TestCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { enableCRaft, splitIntoRegions } from '../../support/regions.ts'

const put = (at: ClusterMember) => eventually('a put', () => at.client.put('key', ''))

test('a leading region whose disk hangs logs it, steps down and rejects requests, and the others write', {
  skip: fullFormOnly,
}, async () => {
  const faultInjector = fileURLToPath(new URL('../../support/preload/hardship.mjs', import.meta.url))
  await using cluster = await TestCluster.create({ nodeArgs: ['--import', faultInjector] })
  enableCRaft(splitIntoRegions(cluster))
  await cluster.startAll()
  const leader = await cluster.leader()
  await leader.running.tell({ diskHangs: 'log' })
  for (const member of cluster.members) if (member !== leader) await put(member)
  await leader.running.waitForLine(({ msg }) => msg.startsWith('the disk is not responding'))
  await eventually('the member rejects writes', () =>
    leader.client.put('key', '').then(
      () => undefined,
      (error: unknown) => /disk|no connection available/.exec(String(error)) ?? undefined,
    ),
  )
  await leader.running.tell({ diskHangs: false })
  await put(leader)
  await cluster.assertConsistent()
})

test('a region of three that was down catches up under writes with one snapshot from another region', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await TestCluster.create({
    members: 5,
    args: ['--snapshot-count=50', '--snapshot-catchup-entries=25'],
  })
  const east = cluster.member(0)
  const west = cluster.member(1)
  const south = cluster.members.slice(2)
  enableCRaft([[east], [west], south])
  await cluster.startAll()
  await Promise.all(south.map((member) => member.kill()))
  for (let i = 0; i < 200; i++) await put(east)
  let isWriting = true
  const writer = (async () => {
    while (isWriting) await put(east)
  })()
  await cluster.startAll()
  for (const member of south) await put(member)
  isWriting = false
  await writer
  const transcripts = [east, west].map((member) => member.running.transcript()).join()
  // Without west, a write needs a quorum in south.
  await west.kill()
  await put(east)
  assert.equal(transcripts.match(/sent database snapshot/g)?.length, 1)
})
