/** A replica copies revisions whose events exceed a log entry. Long keys reach that size with few writes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Client, op } from '../../../src/client/index.ts'
import { ReplicaPhase } from '../../../src/generated/keelson/replica.ts'
import { startCluster } from '../../support/cluster.ts'
import { startEtcdCluster } from '../../support/etcd-cluster.ts'
import { etcdMissing } from '../../support/etcd-process.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { assertSameState, replicaCalls, startReplica } from '../../support/replica.ts'

const fast = ['--unsafe-no-fsync']
const connect = (endpoints: readonly string[]): Client => new Client({ endpoints, requestTimeoutMs: 60_000 })
const longKey = (i: number): string => `big/${String(i).padStart(7, '0')}`.padEnd(8_000, '-')

/** Puts keys of 8 KB, by default 35 MB, under `big/`. With a lease, a short key without the lease follows each of them. */
async function fill(client: Client, leaseId?: bigint, keys = 4_400): Promise<void> {
  for (let start = 0; start < keys; start += 50) {
    const success = Array.from({ length: 50 }, (_, i) => longKey(start + i)).flatMap((key) =>
      leaseId === undefined ? op.put(key, '') : [op.put(key, '', { leaseId }), op.put(`${key.slice(0, 11)}~`, '')],
    )
    await client.kv.txn({ success })
  }
}

async function assertCopied(source: Client, replica: Client): Promise<void> {
  const { revision } = (await source.kv.put('after', '')).header
  const { phase, stopReason } = await replicaCalls(replica).waitFor(
    'the copy catches up',
    (status) => status.revision >= revision || status.phase === ReplicaPhase.DIVERGED,
  )
  assert.deepEqual({ phase, stopReason }, { phase: ReplicaPhase.FOLLOWING, stopReason: '' })
  await assertSameState(source, replica)
}

test('a replica copies the deletion of a large prefix', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster({ members: 1, args: fast })
  await using source = connect(cluster.endpoints)
  await using replica = await startReplica(cluster.endpoints, { args: fast })
  await using client = connect(replica.endpoints)
  await fill(source)
  await source.kv.delete('big/', { prefix: true })
  await assertCopied(source, client)
})

test('three members copy the large revisions of etcd', { skip: fullFormOnly || etcdMissing() }, async (t) => {
  await using etcd = await startEtcdCluster({ members: 1, args: fast })
  await using source = connect(etcd.urls)
  await using replica = await startReplica(etcd.urls, { members: 3, args: fast })
  await using client = connect(replica.endpoints)
  const assertAllCopied = async (): Promise<void> => {
    await assertCopied(source, client)
    await replica.assertConsistent()
  }

  await t.test('the first one survives a crash of the leader', async () => {
    const { id } = await source.leases.grant(3600)
    await fill(source, id)
    const leader = await replica.leader()
    const [follower = assert.fail()] = await replica.followers()
    await follower.stop()
    await source.leases.revoke(id)
    await leader.kill()
    await replica.startAll()
    await assertAllCopied()
  })

  await t.test('a later one needs only a quorum, and a member that missed it applies it from the log', async () => {
    await fill(source)
    const [follower = assert.fail()] = await replica.followers()
    await follower.kill()
    const prefix = { prefix: true }
    await source.kv.txn({ success: [op.delete('big/0004', prefix), op.put('other', 'v'), op.delete('big/', prefix)] })
    await assertCopied(source, client)
    await follower.start()
    await assertAllCopied()
  })

  await t.test('a transaction moves large values to a lease', async () => {
    const keys = Array.from({ length: 35 }, (_, i) => `value/${i}`)
    for (const [i, key] of keys.entries()) await source.kv.put(key, Buffer.alloc(1_000_000, i))
    const { id } = await source.leases.grant(3600)
    await source.kv.txn({ success: keys.map((key) => op.put(key, '', { leaseId: id, ignoreValue: true })) })
    await assertAllCopied()
  })
})

test('a replica that lacks the memory for a revision continues once it has more', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster({ members: 1, args: fast })
  await using source = connect(cluster.endpoints)
  await fill(source)
  await using replica = await startReplica(cluster.endpoints, { args: fast })
  await using client = connect(replica.endpoints)
  const member = replica.member(0)
  await member.stop()
  await member.start([`--memory-limit-bytes=${256 << 20}`])
  await source.kv.delete('big/', { prefix: true })
  await replicaCalls(client).waitFor(
    'the wait is reported',
    ({ error, blocked }) => blocked && error.includes('raise the memory limit'),
  )
  await member.stop()
  await member.start()
  await assertCopied(source, client)
})

test('neither cluster crashes if the deleted keys take half of its heap', { skip: fullFormOnly }, async () => {
  const env = { NODE_OPTIONS: '--max-old-space-size=128 --max-semi-space-size=8' }
  await using cluster = await startCluster({ members: 1, args: fast, env })
  await using source = connect(cluster.endpoints)
  await fill(source, undefined, 7_400)
  await using replica = await startReplica(cluster.endpoints, { args: fast, env })
  await using client = connect(replica.endpoints)
  const { header, deleted } = await source.kv.delete('big/', { prefix: true })
  await replicaCalls(client).waitFor(
    'the copy waits or catches up',
    (status) => status.blocked || status.revision >= header.revision,
  )
  assert.equal(deleted, 7_400)
  await source.kv.put('after', '')
})
