/** Replicas and feeds report the quotas that they cannot copy. */
import assert from 'node:assert/strict'
import { createWriteStream } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { snapshotFileChunks } from '../../../src/operations/backup/snapshot-store.ts'
import { describeDemotion, describeStatus } from '../../../src/tools/keelsonctl/replica/report.ts'
import { EtcdCluster } from '../../support/etcd-cluster.ts'
import { etcdMissing } from '../../support/etcd-process.ts'
import { eventually } from '../../support/eventually.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { limitsAt, waitForLimits } from '../../support/quota-limits.ts'
import { builtRelease, missingRelease } from '../../support/releases.ts'
import { replicaCalls, startReplica } from '../../support/replica.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const timeouts = { dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 }
const fast = ['--unsafe-no-fsync', '--bcrypt-cost=4']

const save = (client: Client, path: string) =>
  pipeline(snapshotFileChunks(client.maintenance.snapshot()), createWriteStream(path))

const oldProgram = builtRelease('0.8.0')

test('while a member that missed the upgrade prevents the first quota, the status says so and keys are copied', {
  skip: oldProgram === undefined && missingRelease('0.8.0'),
}, async (t) => {
  await using source = await KeelsonProcess.start({ dataDir: testDirectory(t), args: fast })
  await using atSource = new Client({ endpoints: source.endpoint, ...timeouts })
  // A replica of 0.8 stays below the protocol level of quotas until it has one.
  await using replica = await startReplica([source.endpoint], { members: 3, args: fast, program: oldProgram })
  await Promise.all(replica.members.map((member) => member.stop()))
  for (const member of replica.members) member.program = undefined
  await Promise.all(replica.members.slice(0, 2).map((member) => member.start()))
  await using client = new Client({ endpoints: replica.member(0).endpoint, ...timeouts })
  const calls = replicaCalls(client)
  await atSource.quotas.set('a/', { keys: 1 })
  const status = await calls.waitFor('a warning', ({ warnings }) => warnings.length > 0)
  assert.match(describeStatus(status).join('\n'), /WARNING: the quotas of "a\/" are not copied, because a member/)
  await eventually('a put is copied', () => client.put('a/1', '').then(() => true))
  await replica.member(2).start()
  await waitForLimits(client, { 'a/': { keys: 1 } })
  await calls.waitFor('the warning ends', ({ warnings }) => warnings.length === 0)
})

test('a feed reports that etcd lacks the quotas, and a replica of etcd keeps its own', {
  skip: etcdMissing(),
}, async (t) => {
  const directory = testDirectory(t)
  await using server = await KeelsonProcess.start({ dataDir: join(directory, 'data'), args: fast })
  await using client = new Client({ endpoints: server.endpoint, ...timeouts })
  await using etcd = await EtcdCluster.create({ members: 1, args: fast })
  const calls = replicaCalls(client)
  await client.quotas.set('a/', { keys: 1 })
  await calls.feed(etcd.urls)
  await save(client, join(directory, 'snapshot'))
  await etcd.restore(join(directory, 'snapshot'))
  await etcd.start()
  await calls.waitFor('a warning', ({ warnings }) => warnings.length > 0)
  const demotion = await eventually('the demotion', () => calls.demote())
  assert.match(describeDemotion(demotion).join('\n'), /WARNING: the quotas of "a\/" .* does not support quotas/)

  await client.quotas.set('own/', { keys: 1 })
  for (const key of ['own/1', 'own/2']) await client.put(key, '')
  await eventually('the promotion', () => calls.promote({ ignoreClients: true }))
  assert.deepEqual(await limitsAt(client), { 'a/': { keys: 1 }, 'own/': { keys: 1 } })
  await assert.rejects(client.put('own/3', ''), { reason: 'QuotaExceeded' })
})
