/** Replicas and feeds copy quotas, or report that they cannot. */
import assert from 'node:assert/strict'
import { createWriteStream } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { test } from 'node:test'
import { Client } from '../../src/client/index.ts'
import { snapshotFileChunks } from '../../src/operations/backup/snapshot-store.ts'
import { describeDemotion, describeStatus } from '../../src/tools/keelsonctl/replica/report.ts'
import { EtcdCluster } from '../support/etcd-cluster.ts'
import { etcdMissing } from '../support/etcd-process.ts'
import { eventually } from '../support/eventually.ts'
import { KeelsonProcess } from '../support/keelson-process.ts'
import { replicaCalls, startReplica } from '../support/replica.ts'
import { runKeelsonctl } from '../support/run-keelsonctl.ts'
import { testDirectory } from '../support/temporary-directory.ts'
import { enableTestAuth, rootLogin } from './auth-setup.ts'

const timeouts = { dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 }
const fast = ['--unsafe-no-fsync', '--bcrypt-cost=4']

async function limitsAt(client: Client) {
  return Object.fromEntries((await client.quotas.list()).quotas.map(({ prefix, limits }) => [String(prefix), limits]))
}

async function waitForLimits(client: Client, expected: Awaited<ReturnType<typeof limitsAt>>): Promise<void> {
  await eventually('the quotas are copied', async () => {
    assert.deepEqual(await limitsAt(client), expected)
    return true
  })
}

const save = (client: Client, path: string) =>
  pipeline(snapshotFileChunks(client.maintenance.snapshot()), createWriteStream(path))

test('quotas pass from a source to its replica, and on to the target of a feed', async (t) => {
  const directory = testDirectory(t)
  await using source = await KeelsonProcess.start({ dataDir: join(directory, 'source'), args: fast })
  await enableTestAuth(source.endpoint)
  const connect = (endpoints: string) => new Client({ endpoints, credentials: rootLogin, ...timeouts })
  await using atSource = connect(source.endpoint)
  const login = [`--follow-user=${rootLogin.user}`, `--follow-password=${rootLogin.password}`]
  await using replica = await startReplica([`http://${source.endpoint}`], { members: 3, args: [...fast, ...login] })
  await using client = connect(replica.member(0).endpoint)
  const calls = replicaCalls(client)

  await t.test('while a stopped member prevents the first quota, the status says so and keys are copied', async () => {
    await replica.member(2).stop()
    await atSource.quotas.set('a/', { keys: 1 })
    const status = await calls.waitFor('a warning', ({ warnings }) => warnings.length > 0)
    assert.match(describeStatus(status).join('\n'), /WARNING: the quotas of "a\/" are not copied, because a member/)
    await eventually('a put is copied', () => client.put('a/1', '').then(() => true))
    await replica.member(2).start()
    await waitForLimits(client, { 'a/': { keys: 1 } })
    await calls.waitFor('the warning ends', ({ warnings }) => warnings.length === 0)
    // The remaining steps need only one member, whose leadership a busy machine cannot disturb.
    const { memberId } = (await client.kv.get('a/1')).header
    await eventually('the other members are removed', async () => {
      for (const { id } of (await client.cluster.list()).members) if (id !== memberId) await client.cluster.remove(id)
      return client.kv.get('a/1')
    })
  })

  await t.test("the replica passes on its source's rejections, and rejects a change that would be undone", async () => {
    await assert.rejects(client.put('a/2', ''), { reason: 'QuotaExceeded', message: /"a\/" is limited to 1 keys/ })
    await assert.rejects(client.quotas.set('own/', { keys: 1 }), { reason: 'QuotaChangeOnReplica' })
    await assert.rejects(client.quotas.remove('a/'), { reason: 'QuotaChangeOnReplica' })
    for (const each of [atSource, client]) await each.quotas.set('b/', { keys: 1 })
  })

  await t.test('a promotion includes the latest changes', async () => {
    await atSource.quotas.set('a/', { keys: 2 })
    await atSource.quotas.remove('b/')
    await eventually('the promotion', () => calls.promote({ ignoreClients: true }))
    assert.deepEqual(await limitsAt(client), { 'a/': { keys: 2 } })
    await client.put('a/2', '')
    await assert.rejects(client.put('a/3', ''), { reason: 'QuotaExceeded' })
  })

  await t.test("no quota at a feed's target blocks a revision, and the target ends with the same quotas", async () => {
    const [snapshot, dataDir] = [join(directory, 'snapshot'), join(directory, 'target')]
    await client.quotas.set('removed/', { keys: 1 })
    await save(client, snapshot)
    await client.quotas.remove('a/')
    for (const key of ['a/3', 'a/4']) await client.put(key, '')
    await client.quotas.set('a/', { keys: 1 })
    assert.equal((await runKeelsonctl(['snapshot', 'restore', snapshot, '--data-dir', dataDir])).status, 0)
    await using target = await KeelsonProcess.start({ dataDir, args: fast })
    await using atTarget = connect(target.endpoint)
    await eventually('the feed starts', () => calls.feed([`http://${target.endpoint}`]))
    await eventually('the target catches up', async () => (await atTarget.kv.get('a/4')).kvs[0])
    await waitForLimits(atTarget, { 'a/': { keys: 1 }, 'removed/': { keys: 1 } })
    await client.quotas.remove('removed/')
    assert.deepEqual((await eventually('the demotion', () => calls.demote())).warnings, [])
    assert.deepEqual(await limitsAt(atTarget), { 'a/': { keys: 1 } })
  })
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
