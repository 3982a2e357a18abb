import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { defined } from '../../../src/base/assert.ts'
import { KvService } from '../../../src/generated/etcdserverpb/kv.ts'
import { MaintenanceService } from '../../../src/generated/etcdserverpb/maintenance.ts'
import { type ClusterMember, startCluster, type TestCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { parseCallerId } from '../../support/peer/caller.ts'
import { enableCRaft, findRegionLeader, splitIntoRegions } from '../../support/regions.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'

const nodeArgs = ['--import', fileURLToPath(new URL('../../support/preload/hardship.mjs', import.meta.url))]
const limitMs = 120_000

function until(what: string, isDone: () => Promise<boolean>): Promise<true> {
  return eventually(what, async () => (await isDone()) || undefined, limitMs)
}

async function isCalledSlow(member: ClusterMember, cause: string): Promise<void> {
  const line = await member.running.waitForLine(
    ({ msg }) => msg === 'this member is much slower than its peers',
    limitMs,
  )
  assert.equal(line['cause'], cause)
}

async function transfers(member: ClusterMember, reason: RegExp): Promise<void> {
  await member.running.waitForLine(
    (line) => line.msg === 'leadership transfer finished' && reason.test(String(line['reason'])),
    limitMs,
  )
}

/** One write is all the traffic that the member gets. */
async function slowDownDisk(member: ClusterMember): Promise<void> {
  await member.running.tell({ diskDelayMs: 500 })
  await member.client.call(KvService.methods.put, { key: 'k' })
  await isCalledSlow(member, 'disk')
}

async function moveLeader(cluster: TestCluster, to: ClusterMember): Promise<void> {
  await (await cluster.leader()).client.call(MaintenanceService.methods.moveLeader, { targetId: to.id })
}

async function runDoctor({ endpoints }: TestCluster): Promise<string> {
  return (await runKeelsonctl([`--endpoints=${endpoints}`, 'doctor'])).stdout
}

test('a leader with a slow disk transfers leadership, is named, and is passed over by a leader that stops', async () => {
  await using cluster = await startCluster({ nodeArgs, args: ['--leader-priority-rules=name:m1=2,name:m2=0'] })
  const slow = cluster.member(0)
  const small = cluster.member(1)
  const ordinary = cluster.member(2)
  await moveLeader(cluster, slow)
  await slowDownDisk(slow)
  await transfers(slow, /slow/)
  assert.equal((await cluster.leader()).name, ordinary.name)
  await until('the slow member is not ready', async () => (await fetch(`${slow.clientUrl}/readyz`)).status === 503)
  assert.match(await runDoctor(cluster), /m1.* is slow: its disk/)
  const { running } = ordinary
  const stopped = ordinary.stop()
  const line = await running.waitForLine((line) => line.msg === 'leadership transfer starting' && !line['reason'])
  assert.equal(line['transferee-member-id'], small.idHex)
  await stopped
})

test('a leader whose links gain 100 ms transfers leadership, and doctor names the links', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster({ proxied: true })
  const slow = await cluster.leader()
  for (const member of cluster.members)
    defined(member.proxy, 'the cluster is proxied').isLong = (head) =>
      member === slow || parseCallerId(head) === slow.idHex
  cluster.setLatency(100)
  await isCalledSlow(slow, 'link')
  await transfers(slow, /slow/)
  assert.match(await runDoctor(cluster), new RegExp(`${slow.name}.* is slow: round trips`))
})

test('a leader that is stopped 80% of the time transfers leadership', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster()
  const slow = await cluster.leader()
  let ticks = 0
  const pauses = setInterval(() => (ticks++ % 5 === 0 ? slow.resume() : slow.pause()), 50)
  try {
    await isCalledSlow(slow, 'cpu')
    await transfers(slow, /slow|overloaded/)
  } finally {
    clearInterval(pauses)
    slow.resume()
  }
})

test("leadership returns to a preferred member, but not against an operator's choice", {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster({ nodeArgs, args: ['--leader-priority-rules=name:m1=2'] })
  const preferred = cluster.member(0)
  const chosen = cluster.member(1)
  const other = cluster.member(2)
  await moveLeader(cluster, preferred)
  await preferred.stop()
  await preferred.start()
  await transfers(await cluster.leader(), /preference/)
  await moveLeader(cluster, chosen)
  // A fault and its recovery take more rounds than a preference and its back-off.
  await slowDownDisk(other)
  await other.running.tell({ diskDelayMs: 0 })
  await other.running.waitForLine(({ msg }) => msg === 'this member is no longer slower than its peers', limitMs)
  assert.equal((await cluster.leader()).name, chosen.name)
})

test('with regions, a slow leader and a slow region leader give up their roles', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster({
    members: 9,
    nodeArgs,
    prepare: (each) => enableCRaft(splitIntoRegions(each)),
  })
  const leader = await cluster.leader()
  const regions = splitIntoRegions(cluster)
  const other = await findRegionLeader(regions.findLast((region) => !region.includes(leader)) ?? [])
  await Promise.all([slowDownDisk(leader), slowDownDisk(other)])
  await transfers(leader, /slow/)
  for (const region of regions)
    await until(
      'a healthy member leads the region',
      async () => ![leader, other].includes(await findRegionLeader(region)),
    )
})
