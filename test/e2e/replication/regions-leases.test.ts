/** The guarantees that the leader of a multi-region cluster gives about leases. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { defined } from '../../../src/base/assert.ts'
import { Client } from '../../../src/client/index.ts'
import { methods } from '../../support/client.ts'
import { type ClusterMember, TestCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { enableCRaft, splitIntoRegions } from '../../support/regions.ts'

const electionTimeoutMs = 3000
let cluster: TestCluster

before(async () => {
  cluster = await TestCluster.create({ proxied: true, args: [`--c-raft-election-timeout=${electionTimeoutMs}`] })
  enableCRaft(splitIntoRegions(cluster))
  await cluster.startAll()
  cluster.setLatency(100)
})
after(() => cluster[Symbol.asyncDispose]())

/** Grants a lease and renews it once at the leader. */
async function renewedLease(leader: ClusterMember, client: Client): Promise<bigint> {
  const { id } = await eventually('a lease', () => leader.client.call(methods.leaseGrant, { ttl: 600 }))
  await eventually('a renewal', () => client.leases.keepAliveOnce(id))
  return id
}

test('the leader reflects a put and a revoke that another region has already acknowledged', async () => {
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

test('a partitioned leading region promises no more lease time than its successor grants', async () => {
  const leader = await cluster.leader()
  await using client = new Client({ endpoints: [leader.endpoint] })
  const id = await renewedLease(leader, client)
  cluster.isolate(leader)
  // A slow machine only delays the request, which makes the rejection more certain.
  const coveredUntilMs = performance.now() + electionTimeoutMs
  await eventually('the last confirmation has expired', () => performance.now() > coveredUntilMs || undefined)
  await assert.rejects(client.leases.keepAliveOnce(id, { timeoutMs: 1000 }), /deadline|no leader/i)
})
