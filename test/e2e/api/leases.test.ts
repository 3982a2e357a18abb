/** Large numbers of leases on three members. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { LeaseKeepAliveResponse } from '../../../src/generated/etcdserverpb/lease.ts'
import { methods, StreamReader, type TestClient } from '../../support/client.ts'
import type { ClusterMember } from '../../support/cluster.ts'
import { startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'

async function grant(client: TestClient, ids: readonly bigint[], ttl: number): Promise<void> {
  const left = [...ids]
  const work = async (): Promise<void> => {
    for (let id = left.pop(); id !== undefined; id = left.pop()) await client.call(methods.leaseGrant, { id, ttl })
  }
  await Promise.all(Array.from({ length: 32 }, work))
}

/** Renews each lease once, over ten streams. Returns the TTLs by id. */
async function renewAll({ client }: ClusterMember, ids: readonly bigint[]): Promise<Map<bigint, number>> {
  const answers = new Map<bigint, number>()
  const streams = Array.from({ length: 10 }, () => client.stream(methods.leaseKeepAlive))
  await Promise.all(
    streams.map(async (stream, i) => {
      const reader = new StreamReader<LeaseKeepAliveResponse>(stream)
      const own = ids.filter((_, place) => place % streams.length === i)
      for (const id of own) stream.write({ id })
      while (own.length > 0) {
        const { id, ttl } = await reader.next()
        answers.set(id, ttl)
        assert.equal(id, own.shift(), 'answers come in the order of the renewals')
      }
      stream.end()
    }),
  )
  return answers
}

test('many leases are renewed on every member, and expire together without blocking puts', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster()
  const [follower] = await cluster.followers()
  const leader = await cluster.leader()
  assert.ok(follower !== undefined)
  const living = Array.from({ length: 1_000 }, (_, i) => BigInt(i + 1))
  const dying = Array.from({ length: 2_000 }, (_, i) => BigInt(i + 10_001))
  await grant(leader.client, living, 600)
  await grant(leader.client, dying, 5)
  await leader.client.call(methods.put, { key: 'held', value: Buffer.from('x'), lease: dying[0] ?? 0n })
  for (const member of [leader, follower]) {
    const answers = await renewAll(member, [...living, 99_999n])
    assert.deepEqual(new Set(living.map((id) => answers.get(id))), new Set([600]))
    assert.equal(answers.get(99_999n), 0, 'there is no such lease')
    const { grantedTtl, ttl } = await member.client.call(methods.leaseTimeToLive, { id: 7n })
    assert.ok(grantedTtl === 600 && ttl > 500)
  }
  const count = async (): Promise<number> => (await follower.client.call(methods.leaseLeases, {})).leases.length
  let puts = 0
  await eventually('the leases that were not renewed are gone', async () => {
    await follower.client.put('meanwhile', `${puts++}`)
    return (await count()) === living.length || undefined
  })
  assert.equal(await follower.client.get('held'), undefined)
  // A new leader knows all remaining leases and resets their TTLs.
  await leader.stop()
  await cluster.leader()
  const again = await renewAll(follower, living)
  assert.deepEqual(new Set(again.values()), new Set([600]))
})
