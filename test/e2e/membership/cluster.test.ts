/** A three-member cluster behaves like one member and survives the loss of one. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import type { ServiceError } from '@grpc/grpc-js'
import type { LeaseKeepAliveResponse } from '../../../src/generated/etcdserverpb/lease.ts'
import type { WatchResponse } from '../../../src/generated/etcdserverpb/watch.ts'
import { Code } from '../../../src/rules/errors.ts'
import { methods, StreamReader } from '../../support/client.ts'
import type { ClusterMember } from '../../support/cluster.ts'
import { startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'

/** Returns the milliseconds until a write through `member` succeeds, retrying on failure. */
async function untilWritten(member: ClusterMember, key: string): Promise<number> {
  const startMs = performance.now()
  await eventually('a write succeeds', () => member.client.put(key, 'x'))
  return performance.now() - startMs
}

/** Repeats a call that a timeout or an election has failed, as both happen on a slow machine. Other errors fail the test. */
async function retryUnavailable<T>(call: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await call()
    } catch (error) {
      if ((error as ServiceError).code !== Code.Unavailable || attempt === 10) throw error
    }
  }
}

test('three members: each serves writes and linearizable reads, and all hold the same data', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster({ proxied: true })
  // Each key gets only one value, because a write that has timed out may still be applied later.
  for (const { client, name } of cluster.members) {
    await retryUnavailable(() => client.put(name, 'written'))
    for (const reader of cluster.members) {
      const value = await retryUnavailable(() => reader.client.get(name))
      assert.equal(value?.toString(), 'written', `${name} to ${reader.name}`)
    }
  }
  const { id } = await retryUnavailable(() => cluster.member(0).client.call(methods.leaseGrant, { ttl: 3600 }))
  for (const { client } of cluster.members) {
    const { ttl, grantedTtl } = await retryUnavailable(() => client.call(methods.leaseTimeToLive, { id }))
    assert.ok(grantedTtl === 3600 && ttl > 0, `any member tells a lease's time: ${ttl} of ${grantedTtl}`)
  }
  const put = (key: string) => ({ request: { case: 'requestPut' as const, value: { key, value: Buffer.from('1') } } })
  // Few transactions are in flight, so that no request timeout has to cover all 300.
  await Promise.all(
    cluster.members.flatMap(({ client, name }) =>
      Array.from({ length: 10 }, async (_, first) => {
        for (let i = first; i < 100; i += 10)
          await retryUnavailable(() => client.call(methods.txn, { success: [put(`${name}/${i}`), put(`all/${i}`)] }))
      }),
    ),
  )
  await cluster.assertConsistent()

  // A partitioned member still serves serializable reads.
  const [cutOff, other] = await cluster.followers()
  assert.ok(cutOff !== undefined && other !== undefined)
  cluster.isolate(cutOff)
  const read = { key: other.name }
  const { kvs } = await cutOff.client.call(methods.range, { ...read, serializable: true })
  assert.equal(kvs[0]?.value.toString(), 'written')
  await assert.rejects(cutOff.client.call(methods.range, read, { deadlineMs: 1_000 }))
  await retryUnavailable(() => other.client.put('shared', 'meanwhile'))
  cluster.heal()
  await eventually('the partitioned member catches up', async () => {
    const value = await cutOff.client.get('shared')
    return value?.toString() === 'meanwhile' ? true : undefined
  })
  await cluster.assertConsistent()
})

test('three members survive the loss of their leader', async (t) => {
  await using cluster = await startCluster()

  await t.test('SIGTERM transfers the leadership, in one term and without an election timeout', async (t) => {
    const leader = await cluster.leader()
    const [follower] = await cluster.followers()
    assert.ok(follower !== undefined)
    const { raftTerm } = await leader.status()
    const startMs = performance.now()
    assert.deepEqual(await leader.stop(), { code: 0, signal: null })
    await follower.client.put('after', 'x')
    t.diagnostic(`stopped, and a write elsewhere, after ${Math.round(performance.now() - startMs)} ms`)
    await cluster.leader()
    assert.equal((await follower.status()).raftTerm, raftTerm + 1)
  })

  await cluster.startAll()

  await t.test('kill -9 of the leader causes an election and loses no acknowledged write', async (t) => {
    const leader = await cluster.leader()
    const [follower] = await cluster.followers()
    assert.ok(follower !== undefined)
    for (let i = 0; i < 50; i++) await leader.client.put(`before/${i}`, 'x')
    await leader.kill()
    t.diagnostic(`failover: a write after ${Math.round(await untilWritten(follower, 'after'))} ms`)
    const before = { key: 'before/', rangeEnd: 'before0', countOnly: true }
    const { count } = await follower.client.call(methods.range, before)
    assert.equal(count, 50)
    await leader.start()
    assert.notEqual(await cluster.leader(), leader)
    await cluster.assertConsistent()

    // Kill all members, and restart them without any cluster flags.
    await Promise.all(cluster.members.map((member) => member.kill()))
    for (const member of cluster.members) member.args = []
    await cluster.startAll()
    await cluster.member(1).client.put('again', 'x')
    await cluster.assertConsistent()
  })
})

test('a watch and a lease on a follower survive the loss of the leader', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster()
  const leader = await cluster.leader()
  const [follower] = await cluster.followers()
  assert.ok(follower !== undefined)
  const { client } = follower
  const watch = client.stream(methods.watch)
  const watched = new StreamReader<WatchResponse>(watch)
  watch.write({ requestUnion: { case: 'createRequest', value: { key: 'w', startRevision: 1 } } })
  assert.equal((await watched.next()).created, true)

  const { id, ttl } = await client.call(methods.leaseGrant, { ttl: 3 })
  await client.call(methods.put, { key: 'held', value: Buffer.from('x'), lease: id })
  const keepAlive = client.stream(methods.leaseKeepAlive)
  const renewals = new StreamReader<LeaseKeepAliveResponse>(keepAlive)
  const renew = async (): Promise<number> => {
    keepAlive.write({ id })
    return (await renewals.next()).ttl
  }
  assert.equal(await renew(), ttl)
  await client.put('w', '1')
  await leader.kill()
  await untilWritten(follower, 'w')
  const seen: number[] = []
  while (seen.length < 2) for (const { kv } of (await watched.next()).events) seen.push(kv?.modRevision ?? 0)
  assert.deepEqual(
    seen,
    [...seen].sort((a, b) => a - b),
  )
  watch.cancel()

  // The new leader resets the lease to its full TTL. Without renewals it still expires.
  assert.equal((await client.get('held'))?.toString(), 'x', 'a change of leader ends no lease early')
  const { ttl: left } = await client.call(methods.leaseTimeToLive, { id })
  assert.ok(left > 0 && left <= ttl + 1, `${left} s left`)
  keepAlive.cancel()
  await eventually('the lease expires', async () => ((await client.get('held')) === undefined ? true : undefined))
})

test('a paused leader does not expire a lease that was renewed during the pause', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster()
  const leader = await cluster.leader()
  const [follower] = await cluster.followers()
  assert.ok(follower !== undefined)
  const { client } = follower
  const { id, ttl } = await client.call(methods.leaseGrant, { ttl: 3 })
  await client.call(methods.put, { key: 'held', value: Buffer.from('x'), lease: id })
  const renew = async (): Promise<true> => {
    const stream = client.stream(methods.leaseKeepAlive)
    const answers = new StreamReader<LeaseKeepAliveResponse>(stream)
    stream.write({ id })
    try {
      assert.equal((await answers.next()).ttl, ttl)
      return true
    } finally {
      stream.cancel()
    }
  }
  const renewFor = async (ms: number): Promise<void> => {
    const untilMs = performance.now() + ms
    while (performance.now() < untilMs) {
      await renew()
      assert.equal((await client.get('held'))?.toString(), 'x')
      await pause(100)
    }
  }
  await renew()
  leader.pause()
  await eventually('a new leader renews the lease', renew)
  // By the paused leader's clock, the lease expires during this time.
  await renewFor((ttl + 1) * 1_000)
  leader.resume()
  // Long enough for a revocation by the old leader, direct or forwarded, to take effect.
  await renewFor(2_000)
})
