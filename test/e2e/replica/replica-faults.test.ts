/** A replica under rare sequences of events: concurrent commands, partial outages, and changes after it has diverged. */
import assert from 'node:assert/strict'
import { mock, test } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { Client } from '../../../src/client/index.ts'
import { AlarmAction, AlarmType, MaintenanceService } from '../../../src/generated/etcdserverpb/maintenance.ts'
import { ReplicaPhase, ReplicaState } from '../../../src/generated/keelson/replica.ts'
import type { Member } from '../../../src/server/member/member.ts'
import { Replica, type ReplicaOptions } from '../../../src/server/replica/replica.ts'
import { startCluster, type TestCluster } from '../../support/cluster.ts'
import { startEtcdCluster } from '../../support/etcd-cluster.ts'
import { etcdMissing } from '../../support/etcd-process.ts'
import { eventually } from '../../support/eventually.ts'
import { freePorts } from '../../support/free-port.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { assertRecoveredAt } from '../../support/recovery-revision.ts'
import { replicaCalls, startReplica } from '../../support/replica.ts'

const skip = etcdMissing()
const fast = ['--unsafe-no-fsync']
const asRoot = [...fast, '--follow-user=root:root-secret']
/** Many times the survey's interval. */
const copyLimitMs = 60_000

const startEtcd = () => startEtcdCluster({ members: 1, args: fast })
const connect = (endpoints: readonly string[], user?: string) =>
  new Client({
    endpoints,
    credentials: user === undefined ? undefined : { user, password: `${user}-secret` },
    requestTimeoutMs: 60_000,
  })

/** Adds the users `root` and `app`, who may use only `app/`, and enables authentication. */
async function enableAuth({ auth }: Client): Promise<void> {
  for (const name of ['root', 'app']) {
    await auth.addUser(name, `${name}-secret`)
    await auth.addRole(name)
    await auth.grantRole(name, name)
  }
  await auth.grantPermission('app', 'readwrite', 'app/', { prefix: true })
  await auth.enable()
}

/** Lets the source compact past a replica of one member. */
async function diverge(replica: TestCluster, source: Client, user?: string): Promise<void> {
  await replica.member(0).stop()
  for (let i = 0; i < 5; i++) await source.put('k', String(i))
  await source.kv.compact((await source.kv.get('k')).header.revision)
  await replica.member(0).start()
  await using client = connect(replica.endpoints, user)
  await replicaCalls(client).waitForPhase(ReplicaPhase.DIVERGED)
}

test('a diverged replica rejects anonymous writes once the source has enabled authentication', { skip }, async () => {
  await using etcd = await startEtcd()
  await using source = connect(etcd.urls)
  await using replica = await startReplica(etcd.urls, { args: asRoot })
  await diverge(replica, source)
  await enableAuth(source)
  await using anonymous = connect(replica.endpoints)
  const isRejected = () =>
    assert.rejects(anonymous.put('secret', 'v'), { reason: 'SourceUsersChanged' }).then(() => true)
  await eventually('the anonymous write is rejected', isRejected, copyLimitMs)
})

test("a diverged replica does not let a user revoke the lease of another user's key", {
  skip: fullFormOnly || skip,
}, async () => {
  await using etcd = await startEtcd()
  await using anonymous = connect(etcd.urls)
  await enableAuth(anonymous)
  await using root = connect(etcd.urls, 'root')
  await using replica = await startReplica(etcd.urls, { args: asRoot })
  await diverge(replica, root, 'root')
  const { id } = await root.leases.grant(600)
  await root.kv.put('secret', 'v', { leaseId: id })
  await using direct = connect(etcd.urls, 'app')
  await assert.rejects(direct.leases.revoke(id), { reason: 'PermissionDenied' })
  await using app = connect(replica.endpoints, 'app')
  await assert.rejects(app.leases.revoke(id), { reason: 'PermissionDenied' })
  assert.equal(await root.get('secret'), 'v')
})

test('--source-lost is rejected while members that --follow does not name have a quorum', async () => {
  await using source = await startCluster({ members: 3, args: fast })
  const [named = assert.fail()] = await source.followers()
  await using replica = await startReplica([named.endpoint], { args: fast })
  await using client = connect(replica.endpoints)
  await client.put('k', 'copied')
  await eventually('the members are located', async () => {
    return (await replicaCalls(client).status({ countClients: true })).clients?.errors.length === 0 || undefined
  })
  await named.stop()
  await using survivors = connect(source.running.map(({ endpoint }) => endpoint))
  await survivors.put('k', 'the source is alive')
  await assert.rejects(replicaCalls(client).promote({ sourceLost: true }), /the source is not lost/)
})

test('two overlapping promotions without the source skip revisions once', { skip: fullFormOnly || skip }, async () => {
  await using etcd = await startEtcd()
  await using replica = await startReplica(etcd.urls, { args: fast })
  await using client = connect(replica.endpoints)
  const calls = replicaCalls(client)
  const { revision } = (await client.kv.put('k', 'v')).header
  await etcd.kill()
  const sinceMs = Date.now()
  // Each command dials the source for two seconds, so the second one is still dialing when the first one commits.
  const second = pause(1_000).then(() => calls.promote({ sourceLost: true }))
  await Promise.allSettled([calls.promote({ sourceLost: true }), second])
  const status = await calls.status()
  assert.equal(status.promotedRevision, revision)
  assertRecoveredAt(status.revision, { from: revision, sinceMs })
})

test('a feed does not end the guard of a lost source that was never fenced', { skip }, async () => {
  await using etcd = await startEtcd()
  await using replica = await startReplica(etcd.urls, { args: fast })
  await using client = connect(replica.endpoints)
  const calls = replicaCalls(client)
  await client.put('k', 'v')
  await etcd.kill()
  await calls.promote({ sourceLost: true })
  const [port] = await freePorts(1)
  await assert.rejects(calls.feed([`http://127.0.0.1:${port}`]), /replica forget/)
  assert.ok((await calls.status()).guarding)
})

test('the renewal of an expired lease does not block the renewals of other clients', {
  skip: fullFormOnly || skip,
}, async () => {
  await using etcd = await startEtcd()
  await using source = connect(etcd.urls)
  await using replica = await startReplica(etcd.urls, { args: fast })
  await using slow = connect(replica.endpoints)
  await using other = connect(replica.endpoints)
  const healthy = await source.leases.grant(600)
  const expired = await source.leases.grant(5)
  // The alarm delays the revoke, as a backlog of expired leases does.
  const alarm = { action: AlarmAction.ACTIVATE, memberId: 7n, alarm: AlarmType.CORRUPT }
  await source.call(MaintenanceService.methods.alarm, alarm)
  await eventually('the lease runs out', async () => {
    return (await source.leases.timeToLive(expired.id)).ttlSeconds < 0 || undefined
  })
  await slow.leases.keepAliveOnce(healthy.id)
  await Promise.allSettled([slow.leases.keepAliveOnce(expired.id, { timeoutMs: 2_000 })])
  assert.equal((await source.leases.keepAliveOnce(healthy.id)).ttlSeconds, 600)
  assert.equal((await other.leases.keepAliveOnce(healthy.id, { timeoutMs: copyLimitMs })).ttlSeconds, 600)
})

test('a member that opens with a diverged state, as after a snapshot, closes the watches that it inherits', () => {
  const replica = ReplicaState.create({ version: 2, phase: ReplicaPhase.DIVERGED, endpoints: ['unused'] })
  const member = { stopping: false, isLeader: false, machine: { membership: { replica }, store: { revision: 1 } } }
  const interruptStreams = mock.fn()
  const logger = { info: () => undefined, warn: () => undefined }
  const options = { interruptStreams, logger, certificatePolicy: { protectsCertificate: false, anonymousUrls: [] } }
  new Replica(member as unknown as Member, options as unknown as ReplicaOptions).onChange()
  assert.equal(interruptStreams.mock.callCount(), 1)
})

test('a member that joined a cluster that is not a replica ignores --follow, and can restart', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster({ members: 1, args: fast })
  const [port] = await freePorts(1)
  const member = await cluster.newMember([`--join=${cluster.member(0).peerUrl}`, `--follow=http://127.0.0.1:${port}`])
  await (await member.start()).waitForLine(({ msg }) => msg === 'promoted to a voter')
  await member.stop()
  assert.match((await member.start()).transcript(), /ignoring --follow, because the cluster that this member joined/)
})
