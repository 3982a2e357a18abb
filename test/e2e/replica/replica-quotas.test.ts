/** Replicas and feeds copy quotas, and a new primary enables their allowance. */
import assert from 'node:assert/strict'
import { createWriteStream } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { snapshotFileChunks } from '../../../src/operations/backup/snapshot-store.ts'
import { eventually } from '../../support/eventually.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { limitsAt, waitForLimits } from '../../support/quota-limits.ts'
import { replicaCalls, startReplica } from '../../support/replica.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { enableTestAuth, rootLogin } from '../security/auth-setup.ts'

const timeouts = { dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 }
const fast = ['--unsafe-no-fsync', '--bcrypt-cost=4']

const save = (client: Client, path: string) =>
  pipeline(snapshotFileChunks(client.maintenance.snapshot()), createWriteStream(path))

test('quotas pass from a source to its replica, and on to the target of a feed', async (t) => {
  const directory = testDirectory(t)
  await using source = await KeelsonProcess.start({ dataDir: join(directory, 'source'), args: fast })
  await enableTestAuth(source.endpoint)
  const connect = (endpoints: string) => new Client({ endpoints, credentials: rootLogin, ...timeouts })
  await using atSource = connect(source.endpoint)
  const login = [`--follow-user=${rootLogin.user}`, `--follow-password=${rootLogin.password}`]
  await using replica = await startReplica([`http://${source.endpoint}`], { args: [...fast, ...login] })
  await using client = connect(replica.member(0).endpoint)
  const calls = replicaCalls(client)

  await t.test('the first quota is copied', async () => {
    await client.put('a/1', '')
    await atSource.quotas.set('a/', { keys: 1 })
    await waitForLimits(client, { 'a/': { keys: 1 } })
  })

  await t.test("the replica passes on its source's rejections, and rejects a change that would be undone", async () => {
    await assert.rejects(client.put('a/2', ''), { reason: 'QuotaExceeded', message: /"a\/" is limited to 1 keys/ })
    await assert.rejects(client.quotas.set('own/', { keys: 1 }), { reason: 'QuotaChangeOnReplica' })
    await assert.rejects(client.quotas.remove('a/'), { reason: 'QuotaChangeOnReplica' })
    for (const each of [atSource, client]) await each.quotas.set('b/', { bytes: 1 })
  })

  await t.test('a promotion includes the latest changes, and enables the allowance', async () => {
    await atSource.quotas.set('a/', { bytes: 6 })
    await atSource.quotas.remove('b/')
    const { warnings } = await eventually('the promotion', () => calls.promote({ ignoreClients: true }))
    assert.deepEqual(await limitsAt(client), { 'a/': { bytes: 6 } })
    await client.put('a/2', '')
    await client.put('a/2', 'larger')
    assert.doesNotMatch(warnings.join(), /allowance/)
    await assert.rejects(client.put('a/3', ''), { reason: 'QuotaExceeded' })
  })

  await t.test("no quota at a feed's target blocks a revision, and the target ends with the same quotas", async () => {
    const snapshot = join(directory, 'snapshot')
    const dataDir = join(directory, 'target')
    await client.quotas.set('removed/', { keys: 1 })
    await client.quotas.set('a/', { keys: 1 })
    await save(client, snapshot)
    await client.quotas.remove('a/')
    for (const key of ['a/3', 'a/4']) await client.put(key, '')
    await client.quotas.set('a/', { bytes: 1 })
    await client.put('a/1', 'larger')
    const restore = ['snapshot', 'restore', snapshot, '--data-dir', dataDir, '--bump-revision=0']
    assert.equal((await runKeelsonctl(restore)).status, 0)
    await using target = await KeelsonProcess.start({ dataDir, args: fast })
    await using atTarget = connect(target.endpoint)
    await eventually('the feed starts', () => calls.feed([`http://${target.endpoint}`]))
    await eventually('the target catches up', async () => (await atTarget.kv.get('a/4')).kvs[0])
    await waitForLimits(atTarget, { 'a/': { bytes: 1 }, 'removed/': { keys: 1 } })
    await client.quotas.remove('removed/')
    const { warnings } = await eventually('the demotion', () => calls.demote())
    assert.deepEqual(await limitsAt(atTarget), { 'a/': { bytes: 1 } })
    await atTarget.put('a/2', 'larger still')
    assert.deepEqual(warnings, [])
  })
})
