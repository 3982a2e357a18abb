/** A replica of a real etcd: following, the promotion, the way back, and what can go wrong on the way. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { test } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { promisify } from 'node:util'
import { Client, compare, op } from '../../../src/client/index.ts'
import { AlarmAction, AlarmType, MaintenanceService } from '../../../src/generated/etcdserverpb/maintenance.ts'
import { LeaseRow } from '../../../src/generated/keelson/etcd_files.ts'
import { ReplicaPhase } from '../../../src/generated/keelson/replica.ts'
import { snapshotFileChunks } from '../../../src/operations/backup/snapshot-store.ts'
import { changeEverything } from '../../support/archive.ts'
import { startCluster, TestCluster } from '../../support/cluster.ts'
import { EtcdProcess, etcdMissing } from '../../support/etcd-process.ts'
import { etcdutlProgram } from '../../support/etcd-programs.ts'
import { eventually } from '../../support/eventually.ts'
import { freePorts } from '../../support/free-port.ts'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import { assertRecoveredAt } from '../../support/recovery-revision.ts'
import { assertSameState, replicaCalls, startReplica } from '../../support/replica.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const skip = etcdMissing()
const fast = ['--unsafe-no-fsync']
const connect = (endpoints: readonly string[], credentials?: { user: string; password: string }) =>
  new Client({ endpoints, credentials, requestTimeoutMs: 60_000 })

/** An etcd at a fixed address, which can be stopped and replaced by a restored one. */
async function reserveEtcd() {
  const directory = await temporaryDirectory()
  const [port] = await freePorts(1)
  const url = `http://127.0.0.1:${port}`
  const client = connect([url])
  let running: EtcdProcess | undefined
  let dataDir = `${directory.path}/0`
  const start = async () => {
    running = await EtcdProcess.start(dataDir, [
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      '--bcrypt-cost=4',
      ...fast,
    ])
  }
  return {
    url,
    client,
    start,
    stop: async () => running?.stop(),
    async restore(snapshot: Buffer) {
      dataDir += '0'
      await writeFile(`${dataDir}.snap`, snapshot)
      await promisify(execFile)(etcdutlProgram(), [
        'snapshot',
        'restore',
        `${dataDir}.snap`,
        `--data-dir=${dataDir}/etcd`,
      ])
    },
    async [Symbol.asyncDispose]() {
      client.close()
      await running?.[Symbol.asyncDispose]()
      await directory[Symbol.asyncDispose]()
    },
  }
}

async function startEtcd() {
  const etcd = await reserveEtcd()
  await etcd.start()
  return etcd
}

async function saveSnapshot(client: Client): Promise<Buffer> {
  const chunks: Buffer[] = []
  for await (const chunk of snapshotFileChunks(client.maintenance.snapshot())) chunks.push(chunk)
  return Buffer.concat(chunks)
}

const alarm = (client: Client, action: AlarmAction, memberId = 0n, type: AlarmType = AlarmType.NONE) =>
  client.call(MaintenanceService.methods.alarm, { action, memberId, alarm: type })

/** Increments a counter through compare-and-swap until it is stopped. Any failed request fails the test. */
function startCounter(client: Client) {
  let acknowledged = 0
  let isRunning = true
  const loop = (async () => {
    while (isRunning) {
      const { succeeded } = await client.kv.txn({
        compare: [compare.version('counter', '=', acknowledged)],
        success: [op.put('counter', String(acknowledged + 1))],
      })
      assert.ok(succeeded, `increment ${acknowledged + 1} saw its predecessor`)
      acknowledged++
      // Writing at full speed would take most of the test's CPU time.
      if (!isFullForm) await pause(10)
    }
  })()
  return async (): Promise<number> => {
    isRunning = false
    await loop
    return acknowledged
  }
}

test('a cluster moves from etcd to three members and back without a failed write', { skip }, async (t) => {
  await using etcd = await startEtcd()
  for (let round = 0; round < 3; round++) await changeEverything(etcd.client, round)
  await using replica = await startReplica([etcd.url], { members: 3, args: fast })
  const [follower = assert.fail()] = await replica.followers()
  await using client = connect([follower.endpoint])
  const calls = replicaCalls(client)

  await t.test('writes through either cluster appear in both, with the same revisions', async () => {
    await changeEverything(etcd.client, 4)
    await changeEverything(client, 5)
    await Promise.all(Array.from({ length: 1500 }, (_, i) => etcd.client.kv.put(`many/${i}`, '')))
    assert.equal((await client.kv.delete('many/', { prefix: true })).deleted, 1500)
    await assertSameState(etcd.client, client)
    const { hashes } = await calls.status({ verify: true })
    assert.equal(hashes?.hash, hashes?.remoteHash ?? assert.fail())
  })

  await t.test('a read sees what the source has just committed', async () => {
    for (let i = 0; i < 50; i++) {
      await etcd.client.put('fresh', String(i))
      assert.equal(await client.get('fresh'), String(i))
    }
  })

  await t.test('only the source expires leases, and renewals reach it', async () => {
    const { id } = await client.leases.grant(2)
    await client.kv.put('short', '', { leaseId: id })
    await eventually('the key expires', async () => (await client.get('short')) === undefined || undefined)
    const lease = await etcd.client.leases.grant(600)
    assert.equal((await client.leases.keepAliveOnce(lease.id)).ttlSeconds, 600)
    await assertSameState(etcd.client, client)
  })

  await t.test('a lease ID that is granted again at the source gets its new TTL', async () => {
    await client.leases.grant(700, { id: 42n })
    await etcd.client.leases.revoke(42n)
    await etcd.client.leases.grant(800, { id: 42n })
    // A TTL query would go to the source, so the copy is read from a snapshot.
    await eventually('the TTL is copied', async () => {
      return (await saveSnapshot(client)).includes(LeaseRow.encode({ id: 42n, ttl: 800 })) || undefined
    })
  })

  await t.test('users are changed only at the source', async () => {
    await assert.rejects(client.auth.addUser('local', undefined), { reason: 'AuthChangeOnReplica' })
  })

  await t.test('a client at the source, or an alarm there, blocks the promotion', async () => {
    await using watch = etcd.client.watch('k')
    await watch.wire().next()
    assert.equal((await calls.status({ countClients: true })).clients?.watchStreams, 1)
    await assert.rejects(calls.promote(), /still has clients \(watch streams: 1,.*--ignore-clients/)
    watch.close()
    await alarm(etcd.client, AlarmAction.ACTIVATE, 7n, AlarmType.CORRUPT)
    await assert.rejects(calls.promote({ ignoreClients: true }), /has the alarm CORRUPT \(member 7\)/)
    await assert.rejects(client.put('k', 'v'), { reason: 'Corrupt' })
    await alarm(etcd.client, AlarmAction.DEACTIVATE, 7n, AlarmType.CORRUPT)
    await assert.rejects(calls.promote({ sourceLost: true }), /the source is not lost/)
    await assert.rejects(calls.demote(), /cannot demote, because this cluster is following/)
  })

  await using watch = client.watch('counter', { startRevision: (await client.kv.get('any')).header.revision + 1 })
  const stopCounter = startCounter(client)
  await using target = await reserveEtcd()

  await t.test('a promotion that times out is aborted, and its fence is lifted', async () => {
    await assert.rejects(calls.promote({ timeoutMs: 1 }), /the promotion was aborted: it did not finish within 1 ms/)
    await eventually('the source accepts writes', () => etcd.client.put('k', 'v'))
  })

  await t.test('the promotion fences the source, and the fence is raised again if it is disarmed', async () => {
    const { phase, guarding, promotedRevision } = await calls.promote()
    assert.deepEqual({ phase, guarding }, { phase: ReplicaPhase.PRIMARY, guarding: true })
    assert.equal((await etcd.client.kv.get('any')).header.revision, promotedRevision)
    await assert.rejects(etcd.client.put('k', 'v'), { reason: 'Corrupt' })
    const [fence = assert.fail()] = (await alarm(etcd.client, AlarmAction.GET)).alarms
    await alarm(etcd.client, AlarmAction.DEACTIVATE, fence.memberId, fence.alarm)
    await eventually('the fence is back', async () => (await alarm(etcd.client, AlarmAction.GET)).alarms[0])
  })

  await t.test('the former source and this cluster are rejected as targets', async () => {
    await assert.rejects(calls.feed([etcd.url]), /has the alarm CORRUPT.*restore a new etcd/)
    await assert.rejects(calls.feed([follower.endpoint]), /has the ID of this cluster/)
    await assert.rejects(calls.feed(['ftp://x']), /cannot feed "ftp:\/\/x"/)
    assert.ok((await calls.status()).guarding)
  })

  await t.test('a restored etcd is fed, and takes over', async () => {
    await etcd.stop()
    assert.equal((await calls.feed([target.url])).remoteClusterId, 0n)
    await target.restore(await saveSnapshot(client))
    await target.start()
    await calls.waitFor('the target is accepted', ({ remoteClusterId }) => remoteClusterId !== 0n)
    await assert.rejects(client.auth.addUser('late', undefined), { reason: 'AuthChangeWhileFeeding' })
    await changeEverything(client, 9)
    for (let i = 0; i < 3; i++) {
      await client.kv.txn({ success: Array.from({ length: 100 }, (_, j) => op.put(`wide/${j}/${i}`, '')) })
    }
    await client.kv.delete('wide/', { prefix: true })
    const { phase, endpoints } = await eventually('the target catches up and takes over', () => calls.demote())
    assert.deepEqual({ phase, endpoints }, { phase: ReplicaPhase.FOLLOWING, endpoints: [target.url] })
    await target.client.put('k', 'back')
    assert.equal(await client.get('k'), 'back')
  })

  const count = await stopCounter()
  assert.equal(await target.client.get('counter'), String(count))
  await assertSameState(target.client, client)
  let seen = 0
  for await (const { events } of watch) {
    for (const { kv } of events) assert.equal(kv.version, ++seen)
    if (seen === count) break
  }
})

test('a standby is promoted after its source is lost, and fences it when it returns', { skip }, async () => {
  await using etcd = await startEtcd()
  await using replica = await startReplica([etcd.url], { args: fast })
  await using client = connect(replica.endpoints)
  const calls = replicaCalls(client)
  const { id } = await client.leases.grant(600)
  const { revision } = (await client.kv.put('kept', 'v', { leaseId: id })).header
  await etcd.stop()
  await calls.waitFor('the outage is reported', ({ error }) => error.includes(etcd.url))
  assert.equal((await fetch(`http://${replica.member(0).endpoint}/readyz`)).status, 200)
  assert.equal((await client.kv.get('kept', { serializable: true })).kvs.length, 1)

  const sinceMs = Date.now()
  const status = await calls.promote({ sourceLost: true })
  assert.equal(status.promotedRevision, revision)
  assertRecoveredAt(status.revision, { from: revision, sinceMs })
  assert.ok(status.contactTimeMs > 0)
  await assert.rejects(client.kv.get('kept', { revision }), { reason: 'Compacted' })
  await client.put('new', 'v')
  await replica.member(0).kill()
  await replica.member(0).start()
  assert.equal((await eventually('a read', () => client.kv.get('kept'))).header.revision, status.revision + 1)
  assert.equal((await client.leases.timeToLive(id)).grantedTtlSeconds, 600)

  await assert.rejects(
    eventually('a leader', () => calls.status()).then(() => calls.forget()),
    /has not been fenced/,
  )
  await etcd.start()
  await eventually('the old site is fenced', async () => (await alarm(etcd.client, AlarmAction.GET)).alarms[0])
  assert.deepEqual((await eventually('the fence is recorded', () => calls.forget())).endpoints, [])
  await replica.member(0).stop()
  await replica.member(0).start()
})

test('a replica whose source was restored keeps its data and proxies its clients', {
  skip: fullFormOnly || skip,
}, async () => {
  await using etcd = await startEtcd()
  await etcd.client.put('k', 'shared')
  const backup = await saveSnapshot(etcd.client)
  await using replica = await startReplica([etcd.url], { args: fast })
  await using client = connect(replica.endpoints)
  await client.put('k', 'first history')
  const held = (await client.kv.get('k')).header.revision
  await replica.member(0).stop()
  await etcd.stop()
  await etcd.restore(backup)
  await etcd.start()
  // The same key, revision and version: only the value tells the histories apart.
  await eventually('a put', () => etcd.client.put('k', 'second history'))
  await etcd.client.put('later', 'v')
  await replica.member(0).start()

  const calls = replicaCalls(client)
  const { revision, stopReason } = await calls.waitForPhase(ReplicaPhase.DIVERGED)
  assert.equal(revision, held)
  assert.match(stopReason, new RegExp(`revision ${held} at .* differs`))
  assert.equal(await client.get('k'), 'second history')
  await using watch = client.watch('k', { startRevision: held + 1 })
  await client.put('k', 'proxied')
  for await (const { events } of watch) {
    assert.equal(events[0]?.kv.value.toString(), 'proxied')
    break
  }
  await assert.rejects(calls.promote(), /diverged: .*rebuild it/)
})

test('a replica that the source has compacted past becomes diverged', { skip: fullFormOnly || skip }, async () => {
  await using etcd = await startEtcd()
  await using replica = await startReplica([etcd.url], { args: fast })
  await using client = connect(replica.endpoints)
  await replica.member(0).stop()
  for (let i = 0; i < 5; i++) await etcd.client.put('k', String(i))
  await etcd.client.kv.compact(5)
  await replica.member(0).start()
  assert.match((await replicaCalls(client).waitForPhase(ReplicaPhase.DIVERGED)).stopReason, /has compacted/)
})

test('a write to the target stops the feed, and this cluster stays the primary', {
  skip: fullFormOnly || skip,
}, async () => {
  await using cluster = await startCluster({ members: 1, args: fast })
  await using client = connect(cluster.endpoints)
  await using target = await reserveEtcd()
  const calls = replicaCalls(client)
  await client.put('k', 'v')
  await eventually('the feed starts', () => calls.feed([target.url]))
  await target.restore(await saveSnapshot(client))
  await target.start()
  await calls.waitFor('the target is accepted', ({ remoteClusterId }) => remoteClusterId !== 0n)
  await target.client.put('foreign', 'v')
  assert.match((await calls.waitForPhase(ReplicaPhase.PRIMARY)).stopReason, /the feed stopped: .*revision 3/)
  assert.match(await (await fetch(`http://${cluster.endpoints[0]}/metrics`)).text(), /phase="feed_stopped"} 1/)
  await client.put('k', 'still writable')
  await assert.rejects(calls.feed([target.url]), /revision 3 at .* differs/)
})

test('a replica checks permissions itself, and copies changes to users', { skip }, async () => {
  await using etcd = await startEtcd()
  const { auth } = etcd.client
  for (const name of ['root', 'app']) {
    await auth.addUser(name, `${name}-secret`)
    await auth.addRole(name)
    await auth.grantRole(name, name)
  }
  await auth.grantPermission('app', 'readwrite', 'app/', { prefix: true })
  await auth.enable()
  for (const flags of [[], ['--follow-user=app:app-secret']]) {
    assert.match(await failToStart([`--follow=${etcd.url}`, ...flags]), /cannot follow .*--follow-user.*root role/)
  }
  await using replica = await startReplica([etcd.url], { args: [...fast, '--follow-user=root:root-secret'] })
  await using root = connect([etcd.url], { user: 'root', password: 'root-secret' })
  await using app = connect(replica.endpoints, { user: 'app', password: 'app-secret' })
  await app.put('app/k', 'v')
  await assert.rejects(app.put('other', 'v'), { reason: 'PermissionDenied' })
  await assert.rejects(replicaCalls(app).promote(), { reason: 'PermissionDenied' })
  await root.auth.grantPermission('app', 'readwrite', 'other')
  await eventually('the permission is copied', () => app.put('other', 'v'))
  await root.auth.changePassword('app', 'new')
  await eventually('the old password fails', () =>
    assert.rejects(app.put('other', 'v'), { reason: 'AuthFailed' }).then(() => true),
  )
  await replica.member(0).stop()
  const { lines } = await replica.member(0).start()
  await using renewed = connect(replica.endpoints, { user: 'app', password: 'new' })
  assert.equal(await renewed.get('app/k'), 'v')
  const vars = await (await fetch(`http://${replica.member(0).endpoint}/debug/vars`)).text()
  assert.doesNotMatch(vars + JSON.stringify(lines), /root-secret/)
})

async function failToStart(args: readonly string[], members = 1): Promise<string> {
  await using cluster = await TestCluster.create({ members, args })
  const running = cluster.member(0).spawn()
  assert.notEqual((await running.ended()).code, 0)
  return running.transcript()
}

test('--follow rejects sources and data directories that cannot work', { skip: fullFormOnly || skip }, async () => {
  await using etcd = await startEtcd()
  await using other = await startCluster({ members: 1, args: fast })
  const [closedPort] = await freePorts(1)
  assert.match(await failToStart([`--follow=127.0.0.1:${closedPort}`]), /cannot follow .*cannot connect/)
  assert.match(await failToStart([`--follow=${etcd.url},${other.endpoints}`]), /list the members of one cluster/)
  assert.match(await failToStart([`--follow=${etcd.url}`], 3), /--initial-cluster lists 3.*--join/)
  assert.match(await failToStart([`--follow=${etcd.url}`, '--enable-c-raft']), /cannot be used with --enable-c-raft/)
  await other.member(0).stop()
  const running = other.member(0).spawn([`--follow=${etcd.url}`])
  await other.member(0).ended()
  assert.match(running.transcript(), /needs an empty data directory/)
  await other.member(0).start()
})
