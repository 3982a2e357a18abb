/** What a Keelson cluster serves once its standby has been promoted. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { CompareResult, CompareTarget, KvService } from '../../../src/generated/etcdserverpb/kv.ts'
import { AlarmAction, AlarmType, MaintenanceService } from '../../../src/generated/etcdserverpb/maintenance.ts'
import { ElectionService } from '../../../src/generated/v3electionpb/v3election.ts'
import { type ClusterOptions, startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { missingRelease, previousProgram, previousRelease } from '../../support/releases.ts'
import { replicaCalls, startReplica } from '../../support/replica.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const args = ['--unsafe-no-fsync']
const superseded = { reason: 'Superseded' }
const connect = (endpoints: readonly string[] | string) =>
  new Client({ endpoints, dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 })

/** A cluster with a lock, and its standby. */
async function startSites(source: ClusterOptions, standbyOptions: ClusterOptions = {}) {
  await using stack = new AsyncDisposableStack()
  const old = stack.use(await startCluster({ members: 1, args, ...source }))
  const atOld = stack.use(connect(old.endpoints))
  const { id: lease } = await atOld.leases.grant(600)
  await atOld.kv.put('lock/holder', 'first', { leaseId: lease })
  const urls = old.members.map(({ clientUrl }) => clientUrl)
  const standby = stack.use(await startReplica(urls, { args, ...standbyOptions }))
  const atNew = stack.use(connect(standby.endpoints))
  const resources = stack.move()
  const calls = replicaCalls(atNew)
  return { old, urls, atOld, atNew, calls, lease, [Symbol.asyncDispose]: () => resources.disposeAsync() }
}

async function assertConfirmsNothing(endpoint: string, lease: bigint): Promise<void> {
  await using client = connect(endpoint)
  const key = 'lock/holder'
  const compare = [{ key, target: CompareTarget.VERSION, result: CompareResult.GREATER }]
  const success = [{ request: { case: 'requestRange' as const, value: { key, serializable: true } } }]
  await assert.rejects(client.get(key), superseded)
  await assert.rejects(client.call(KvService.methods.txn, { compare }), superseded)
  await assert.rejects(client.call(KvService.methods.txn, { compare, success }), superseded)
  await assert.rejects(client.call(ElectionService.methods.leader, { name: 'lock' }), /a promoted standby has replaced/)
  await assert.rejects(client.leases.keepAliveOnce(lease), superseded)
  assert.equal((await client.kv.get(key, { serializable: true })).count, 1)
  assert.equal((await client.kv.get(key, { revision: 2 })).count, 1)
}

test('the former source confirms nothing once the promotion is committed, until it is disarmed', async () => {
  await using sites = await startSites({ args: [...args, '--http-api=meta'] })
  const { old, atOld, calls, lease } = sites
  const fence = { memberId: 1n << 40n, alarm: AlarmType.CORRUPT }
  await atOld.call(MaintenanceService.methods.alarm, { ...fence, action: AlarmAction.ACTIVATE })
  assert.equal(await atOld.get('lock/holder'), 'first', 'a fence alone may belong to a pending promotion')
  await atOld.leases.keepAliveOnce(lease)
  await atOld.maintenance.disarm()

  await calls.promote({ ignoreClients: true })
  await calls.forget()
  await assertConfirmsNothing(old.member(0).endpoint, lease)
  const fetchKey = async (query: string) => (await fetch(`${sites.urls[0]}/lock/holder${query}`)).text()
  assert.match(await fetchKey(''), /a promoted standby has replaced/)
  assert.equal(await fetchKey('?level=local'), 'first')
  await atOld.maintenance.disarm()
  assert.equal(await atOld.get('lock/holder'), 'first')
})

test('every member rejects, also after a restart, and so does another standby', { skip: fullFormOnly }, async (t) => {
  await using sites = await startSites({ members: 3 })
  const { old, atOld, calls, lease } = sites
  await using second = await startReplica(sites.urls, { args })
  await calls.promote({ ignoreClients: true })
  for (const endpoint of old.endpoints) await assertConfirmsNothing(endpoint, lease)
  await using atSecond = connect(second.endpoints)
  await assert.rejects(atSecond.get('lock/holder'), superseded)
  await assert.rejects(atSecond.leases.keepAliveOnce(lease), superseded)

  await atOld.maintenance.disarm()
  await eventually('both alarms are back', async () => (await atOld.maintenance.alarms()).alarms[1])
  await calls.forget()
  await Promise.all(old.members.map((member) => member.stop()))
  await Promise.all(old.members.map((member) => member.start()))
  for (const endpoint of old.endpoints) await assertConfirmsNothing(endpoint, lease)

  const endpoints = `--endpoints=${old.endpoints}`
  assert.match((await runKeelsonctl(['doctor', endpoints])).stdout, /a promoted standby has replaced this cluster/)
  const file = join(testDirectory(t), 'old.db')
  const dataDir = join(testDirectory(t), 'data')
  const saved = await runKeelsonctl(['snapshot', 'save', file, endpoints])
  assert.equal(saved.status, 0, saved.stderr)
  assert.match(saved.stderr, /^Warning: a standby has fenced this cluster.*\n$/)
  await runKeelsonctl(['snapshot', 'restore', file, `--data-dir=${dataDir}`])
  await using restored = await KeelsonProcess.start({ dataDir })
  await using atRestored = connect(restored.endpoint)
  assert.equal(await atRestored.get('lock/holder'), 'first')
})

test('a source that was lost at the promotion is told when it returns', { skip: fullFormOnly }, async () => {
  await using sites = await startSites({})
  const { old, calls, lease } = sites
  await old.member(0).stop()
  await calls.promote({ sourceLost: true })
  await old.member(0).start()
  await calls.waitFor('the source is fenced', ({ sourceUnfenced }) => !sourceUnfenced)
  await assertConfirmsNothing(old.member(0).endpoint, lease)
})

const program = previousProgram()
const skip = fullFormOnly || (program === undefined && missingRelease(previousRelease.version))

test('a source of the previous release rejects once it is upgraded', { skip }, async () => {
  await using sites = await startSites({ program })
  const { old, calls, lease } = sites
  assert.deepEqual(
    (await calls.promote({ ignoreClients: true })).warnings.filter((each) => /told/.test(each)),
    [],
  )
  await old.member(0).stop()
  await using upgraded = await KeelsonProcess.start({ dataDir: old.member(0).dataDir })
  await assertConfirmsNothing(upgraded.endpoint, lease)
})

test('a standby of the previous release connects to a superseded source, and verifies it', { skip }, async () => {
  await using sites = await startSites({})
  await using second = await startReplica(sites.urls, { args, program })
  await sites.calls.promote({ ignoreClients: true })
  await second.member(0).stop()
  await second.member(0).start()
  await using atSecond = connect(second.endpoints)
  const { hashes, error } = await replicaCalls(atSecond).status({ verify: true })
  assert.deepEqual([error, hashes?.hash], ['', hashes?.remoteHash])
})
