/** A standby and an archiver of a real etcd that is wiped, restored or unreachable. */
import assert from 'node:assert/strict'
import { createWriteStream } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { test } from 'node:test'
import { Client, op, type RpcError } from '../../../src/client/index.ts'
import { ReplicaPhase } from '../../../src/generated/keelson/replica.ts'
import { snapshotFileChunks } from '../../../src/operations/backup/snapshot-store.ts'
import { fingerprintArchive, fingerprintCluster, openArchive, startArchiver } from '../../support/archive.ts'
import { EtcdCluster } from '../../support/etcd-cluster.ts'
import { etcdMissing } from '../../support/etcd-process.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { LongLink } from '../../support/long-link.ts'
import { replicaCalls, startReplica } from '../../support/replica.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const skip = etcdMissing()
const fast = ['--unsafe-no-fsync']
const connect = (endpoints: readonly string[]) =>
  new Client({ endpoints, dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 })

/** An etcd of one member, behind a link that can be cut. */
async function startSource(args: readonly string[] = []) {
  const etcd = await EtcdCluster.create({ members: 1, args: [...fast, ...args] })
  const link = await LongLink.start(etcd.members.map(({ clientPort }) => clientPort))
  await etcd.start(link.urls)
  const client = connect(etcd.urls)
  return {
    etcd,
    link,
    client,
    /** Replaces the data, and keeps the cluster ID. */
    async replace(snapshot?: string): Promise<void> {
      await etcd.wipe()
      if (snapshot !== undefined) await etcd.restore(snapshot)
      await etcd.start(link.urls)
      await eventually('the source serves reads', () => client.kv.get('any'))
    },
    async [Symbol.asyncDispose](): Promise<void> {
      client.close()
      await link[Symbol.asyncDispose]()
      await etcd[Symbol.asyncDispose]()
    },
  }
}

test('a replica and an archiver detect a restored source that has repeated their last write', {
  skip: fullFormOnly || skip,
}, async (t) => {
  await using source = await startSource()
  const { client, link } = source
  const backup = join(testDirectory(t), 'backup')
  await client.put('heartbeat', 'alive')
  await pipeline(snapshotFileChunks(client.maintenance.snapshot()), createWriteStream(backup))
  await using replica = await startReplica(link.urls, { args: fast })
  await using atReplica = connect(replica.endpoints)
  await using running = startArchiver(await openArchive(testDirectory(t)), link.urls)
  await running.catchUp()
  await client.put('owner', 'before the restore')
  const { revision } = (await client.kv.put('heartbeat', 'alive')).header
  await running.catchUp()
  assert.equal(await atReplica.get('owner'), 'before the restore')

  link.cut()
  await source.replace(backup)
  await client.put('owner', 'after the restore')
  for (let i = 0; i < 3; i++) await client.put('heartbeat', 'alive')
  link.restore()
  const status = await replicaCalls(atReplica).waitForPhase(ReplicaPhase.DIVERGED)
  assert.equal(status.revision, revision)
  assert.match(status.stopReason, /another history.*HashKV/)
  await running.until('the archiver starts a new history', () => running.archiver.totals.gaps === 1)
})

test('a standby keeps its users if the restored source has the same keys, but older users', {
  skip: fullFormOnly || skip,
}, async (t) => {
  await using source = await startSource()
  const { client, link } = source
  const backup = join(testDirectory(t), 'backup')
  await client.put('key', 'value')
  await pipeline(snapshotFileChunks(client.maintenance.snapshot()), createWriteStream(backup))
  await client.auth.addUser('alice', undefined)
  await using replica = await startReplica(link.urls, { args: fast })
  await using atReplica = connect(replica.endpoints)
  const calls = replicaCalls(atReplica)

  link.cut()
  await source.replace(backup)
  const { revision } = (await client.kv.put('key', 'after the restore')).header
  link.restore()
  const status = await calls.waitFor(
    'the replica has reconnected',
    (now) => now.phase === ReplicaPhase.DIVERGED || now.revision === revision,
  )
  assert.match(status.stopReason, /older users and roles/)
  await source.etcd.kill()
  await calls.promote({ sourceLost: true })
  assert.deepEqual(await atReplica.auth.users(), ['alice'])
})

test('an archiver detects a restored source that has lost a compaction', { skip: fullFormOnly || skip }, async (t) => {
  await using source = await startSource()
  const { client } = source
  const backup = join(testDirectory(t), 'backup')
  const archive = await openArchive(testDirectory(t))
  const archiveUntilCurrent = async (): Promise<void> => {
    await using running = startArchiver(archive, source.etcd.urls)
    await running.catchUp()
  }
  await client.put('heartbeat', 'alive')
  await pipeline(snapshotFileChunks(client.maintenance.snapshot()), createWriteStream(backup))
  await client.put('owner', 'before the restore')
  await client.put('heartbeat', 'alive')
  await client.kv.compact(3, { physical: true })
  await archiveUntilCurrent()

  await source.replace(backup)
  await client.put('owner', 'after the restore')
  await client.put('heartbeat', 'alive')
  await archiveUntilCurrent()
  assert.deepEqual(await fingerprintArchive(archive, {}), await fingerprintCluster(client))
})

test('a standby of a wiped source keeps its users, is promoted with warnings, and feeds a new etcd', {
  skip,
}, async (t) => {
  await using source = await startSource(['--max-txn-ops=200'])
  const { client, link } = source
  await client.auth.addUser('alice', undefined)
  await client.leases.grant(3600)
  await client.kv.txn({ success: Array.from({ length: 150 }, (_, i) => op.put(`key/${i}`, 'v'.repeat(1000))) })
  await using replica = await startReplica(link.urls, { args: [...fast, '--max-request-bytes=100000'] })
  await using atReplica = connect(replica.endpoints)
  const calls = replicaCalls(atReplica)
  link.cut()
  await source.etcd.kill()
  const lostMs = Date.now()
  await source.replace()
  link.restore()
  await calls.waitForPhase(ReplicaPhase.DIVERGED)
  await calls.waitFor('the source is polled', ({ remoteRevision }) => remoteRevision === 1)

  assert.deepEqual((await atReplica.leases.list()).ids, [])
  await assert.rejects(atReplica.maintenance.snapshot()[Symbol.asyncIterator]().next(), { reason: 'ReplicaDiverged' })
  await assert.rejects(atReplica.maintenance.hashKv(), { reason: 'ReplicaDiverged' })
  assert.match((await atReplica.maintenance.status()).errors.join(), /has diverged/)

  await source.etcd.kill()
  const { copiedTimeMs, warnings, sourceUnfenced } = await calls.promote({ sourceLost: true })
  assert.ok(copiedTimeMs > 0 && copiedTimeMs <= lostMs && sourceUnfenced)
  assert.match(
    warnings.join('\n'),
    /diverged at revision 2.*\n.*--max-request-bytes.*\n.*150 puts.*\n.*compaction is off/,
  )
  assert.deepEqual(await atReplica.auth.users(), ['alice'])
  await assert.rejects(calls.forget(), /--force/)
  assert.deepEqual((await calls.forget(true)).endpoints, [])

  // The way back starts from a snapshot whose revision is the compact revision, which later writes then pass.
  await using target = await EtcdCluster.create({ members: 1, args: fast })
  const snapshot = join(testDirectory(t), 'back')
  await eventually('the feed starts', () => calls.feed(target.urls))
  assert.equal((await calls.status()).contactTimeMs, 0, 'contact with the former source is not contact with the target')
  await pipeline(snapshotFileChunks(atReplica.maintenance.snapshot()), createWriteStream(snapshot))
  const { revision } = (await atReplica.kv.put('later', 'v')).header
  await assert.rejects(atReplica.kv.compact(revision), { reason: 'CompactionHeld' })
  await target.restore(snapshot)
  await target.start()
  await calls.waitFor(
    'the target has caught up',
    (status) => status.remoteRevision === revision && status.compactionHeldUntilMs === 0,
  )
  await atReplica.kv.compact(revision)
})

test("a write through a standby fails with the source's own error", { skip: skip || fullFormOnly }, async () => {
  await using source = await startSource(['--max-request-bytes=10000'])
  await using replica = await startReplica(source.link.urls, { args: fast })
  await using atReplica = connect(replica.endpoints)
  // etcd rejects the first value itself. Its gRPC server rejects the second, with a text that is not in the error table.
  for (const value of ['v'.repeat(20_000), 'v'.repeat(1_000_000)]) {
    const { code, message } = await source.client.put('key', value).then(
      () => assert.fail('the source has accepted the value'),
      (error: RpcError) => error,
    )
    await assert.rejects(atReplica.put('key', value), { code, message })
  }
})
