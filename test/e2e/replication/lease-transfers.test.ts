/** Leases across planned leader changes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { defined } from '../../../src/base/assert.ts'
import { methods } from '../../support/client.ts'
import { type ClusterMember, startCluster, type TestCluster } from '../../support/cluster.ts'
import { eventually, pollUntil } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { enableCRaft } from '../../support/regions.ts'

const nodeArgs = ['--import', fileURLToPath(new URL('../../support/preload/hardship.mjs', import.meta.url))]
const id = 7n
const ttl = 3_600
/** A restarted TTL exceeds the granted one by an election timeout. A long timeout also rules out unplanned elections. */
const args = ['--election-timeout=3000']

async function secondsLeft({ client }: ClusterMember): Promise<number> {
  return (await eventually('the TTL', () => client.call(methods.leaseTimeToLive, { id }))).ttl
}

/** Grants the lease, and returns a function that checks its remaining time across a leader change. */
async function grantLease(cluster: TestCluster) {
  const first = await cluster.leader()
  const promisedMs = performance.now() + ttl * 1000
  await first.client.call(methods.leaseGrant, { id, ttl })
  return async (change: (leader: ClusterMember) => Promise<unknown>): Promise<ClusterMember> => {
    const leader = await cluster.leader()
    const before = await secondsLeft(leader)
    await change(leader)
    const successor = await cluster.leader()
    const after = await secondsLeft(successor)
    assert.notEqual(successor.name, leader.name)
    assert.ok(after <= before, `${before} s became ${after} s`)
    assert.ok(performance.now() + (after + 1) * 1000 >= promisedMs, `${after} s is less than was promised`)
    return leader
  }
}

const moveTo = (to: ClusterMember) => (leader: ClusterMember) =>
  leader.client.call(methods.moveLeader, { targetId: to.id })

test('a lease keeps its remaining time across move-leader and a rolling restart', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster({ args })
  const keepsTime = await grantLease(cluster)
  await keepsTime(moveTo(defined((await cluster.followers())[0], 'a member follows')))
  const stopped = await keepsTime((leader) => leader.stop())
  await stopped.start()
  await keepsTime(moveTo(stopped))
  await keepsTime((leader) => leader.stop())
})

test('a leader with a stalled disk passes on the remaining time', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster({ nodeArgs })
  const keepsTime = await grantLease(cluster)
  const follower = defined((await cluster.followers())[0], 'a member follows')
  await pollUntil('the lease has aged', async () => (await secondsLeft(follower)) < ttl - 2)
  const stalled = await keepsTime(async ({ running }) => {
    await running.tell({ diskDelayMs: 60_000 })
    await follower.client.put('k', 'v')
    await running.waitForLine(({ msg }) => msg === 'leadership transfer finished')
    await eventually('the times have arrived', async () => (await secondsLeft(follower)) < ttl - 2 || undefined, 2_000)
  })
  await stalled.kill()
})

test('a lease keeps its remaining time within and between regions', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster({
    members: 5,
    prepare: ({ members }) => enableCRaft([members.slice(0, 3), members.slice(3, 4), members.slice(4)]),
  })
  await moveTo(cluster.member(3))(await cluster.leader())
  const keepsTime = await grantLease(cluster)
  for (const at of [0, 1, 4, 2]) await keepsTime(moveTo(cluster.member(at)))
  await keepsTime((leader) => leader.stop())
  await keepsTime(moveTo(cluster.member(3)))
  await keepsTime((leader) => leader.stop())
})
