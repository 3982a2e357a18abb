/** The guarantees that the leader of a multi-region cluster gives about leases. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { defined } from '../../../src/base/assert.ts'
import { Client } from '../../../src/client/index.ts'
import { methods } from '../../support/client.ts'
import { type ClusterMember, TestCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { enableCRaft, findRegionLeader, splitIntoRegions } from '../../support/regions.ts'

const electionTimeoutMs = 3000
let cluster: TestCluster

before(async () => {
  if (fullFormOnly) return
  cluster = await TestCluster.create({ proxied: true, args: [`--c-raft-election-timeout=${electionTimeoutMs}`] })
  enableCRaft(splitIntoRegions(cluster))
  await cluster.startAll()
  cluster.setLatency(100)
})
after(async () => {
  if (!fullFormOnly) await cluster[Symbol.asyncDispose]()
})

/** Grants a lease and renews it once at the leader. */
async function renewedLease(leader: ClusterMember, client: Client): Promise<bigint> {
  const { id } = await eventually('a lease', () => leader.client.call(methods.leaseGrant, { ttl: 600 }))
  await eventually('a renewal', () => client.leases.keepAliveOnce(id))
  return id
}

test('the leader reflects a put and a revoke that another region has already acknowledged', {
  skip: fullFormOnly,
}, async () => {
  const leader = await cluster.leader()
  const { client: other } = defined(
    cluster.members.find((member) => member !== leader),
    'a region follows',
  )
  await using client = new Client({ endpoints: [leader.endpoint] })
  const id = await renewedLease(leader, client)
  await eventually('a put', () => other.call(methods.put, { key: 'leased', lease: id }))
  const { keys } = await eventually('an answer', () => leader.client.call(methods.leaseTimeToLive, { id, keys: true }))
  assert.deepEqual(keys.map(String), ['leased'])
  await other.call(methods.leaseRevoke, { id })
  await assert.rejects(client.leases.keepAliveOnce(id), /lease not found/)
})

test('a partitioned leading region promises no more lease time than its successor grants', {
  skip: fullFormOnly,
}, async () => {
  const leader = await cluster.leader()
  await using client = new Client({ endpoints: [leader.endpoint] })
  const id = await renewedLease(leader, client)
  cluster.isolate(leader)
  // A slow machine only delays the request, which makes the rejection more certain.
  const coveredUntilMs = performance.now() + electionTimeoutMs
  await eventually('the last confirmation has expired', () => performance.now() > coveredUntilMs || undefined)
  await assert.rejects(client.leases.keepAliveOnce(id, { timeoutMs: 1000 }), /deadline|no leader/i)
})

test('a member that cannot reach the leader serves leases through its region leader', {
  skip: fullFormOnly,
}, async () => {
  await using own = await TestCluster.create({ members: 4, proxied: true })
  const east = own.members.slice(0, 1)
  const west = own.members.slice(1)
  enableCRaft([east, west])
  await own.startAll()
  const leader = own.member(0)
  await eventually('the leadership moves', async () =>
    (await own.leader()).client.call(methods.moveLeader, { targetId: leader.id }),
  )
  const regionLeader = await findRegionLeader(west)
  const member = defined(
    west.find((each) => each !== regionLeader),
    'the region has a follower',
  )
  await using client = new Client({ endpoints: [member.endpoint] })
  const id = await renewedLease(leader, client)
  own.cut(member, leader)
  own.cut(leader, member)
  // The first renewal is sent on the broken link, before the member has noticed the failure.
  await client.leases.keepAliveOnce(id, { timeoutMs: 14_000 })
  await member.client.call(methods.put, { key: 'leased', lease: id })
  const { keys } = await member.client.call(methods.leaseTimeToLive, { id, keys: true })
  assert.deepEqual(keys.map(String), ['leased'])
  await member.client.call(methods.leaseRevoke, { id })
  await assert.rejects(client.leases.keepAliveOnce(id), /lease not found/)
})
