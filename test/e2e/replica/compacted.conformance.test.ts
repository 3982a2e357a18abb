/**
 * etcd releases differ in what a compaction keeps of a deletion at the compact revision. Operators reach that case when
 * they compact an idle cluster to its current revision before a move.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { EtcdCluster, releaseMissing, startEtcdCluster } from '../../support/etcd-cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { demote, feedNewEtcd, promote } from '../../support/move.ts'
import { replicaCalls, startReplica } from '../../support/replica.ts'

async function deleteAndCompact(client: Client): Promise<void> {
  for (const key of ['kept', 'gone/1', 'gone/2', 'gone/1']) await client.kv.put(key, 'value')
  const { header } = await client.kv.delete('gone/', { prefix: true })
  await client.kv.compact(header.revision, { physical: true })
}

/** Hashes the current revision. With the revision's number, HashKV would return the hash from before the compaction. */
async function assertSameHash(a: Client, b: Client): Promise<void> {
  const readHash = async (client: Client) => {
    const { header, hash, compactRevision } = await client.maintenance.hashKv()
    return { revision: header?.revision, hash, compactRevision }
  }
  await eventually('both clusters have the same hash', async () => {
    assert.deepEqual(await readHash(a), await readHash(b))
    return true
  })
}

for (const release of ['3.5', '3.6', '3.7'] as const) {
  const skip = releaseMissing(release) ?? false
  test(`a move from etcd ${release} and back works with no history left, and across restarts`, {
    skip: (release !== '3.7' && fullFormOnly) || skip,
  }, async () => {
    await using sourceCluster = await startEtcdCluster({ release, members: 1 })
    await using source = new Client({ endpoints: sourceCluster.urls })
    await deleteAndCompact(source)
    await using cluster = await startReplica(sourceCluster.urls)
    await using keelson = new Client({ endpoints: cluster.endpoints })
    const replica = replicaCalls(keelson)
    const restart = async (etcd: EtcdCluster, client: Client): Promise<void> => {
      await assertSameHash(keelson, client)
      await etcd.kill()
      await etcd.start()
      await assertSameHash(keelson, client)
    }
    await deleteAndCompact(keelson)
    await restart(sourceCluster, source)
    await promote(keelson)
    await restart(sourceCluster, source)
    await assert.rejects(source.kv.put('late', ''), /corrupt cluster/)

    await deleteAndCompact(keelson)
    await using targetCluster = await EtcdCluster.create({ release, members: 1 })
    await feedNewEtcd(keelson, targetCluster)
    await using target = new Client({ endpoints: targetCluster.urls })
    // A compaction would stop a feed that has not started to send yet.
    await keelson.kv.put('first', '')
    await assertSameHash(keelson, target)
    await deleteAndCompact(keelson)
    await restart(targetCluster, target)
    await demote(keelson)
    await keelson.kv.put('last', '')
    await assertSameHash(keelson, target)
    assert.equal((await replica.status()).stopReason, '')
  })
}
