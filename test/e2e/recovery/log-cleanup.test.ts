/** Cleanup scripts delete or empty every `*.log` on a machine, and backups skip them. RocksDB's own log has such a name. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { cp } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { methods } from '../../support/client.ts'
import { type ClusterMember, startCluster, TestCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { cleanUpLogs, logCleanups } from '../../support/log-cleanup.ts'
import { enableCRaft } from '../../support/regions.ts'
import { startReplica } from '../../support/replica.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { SmallDisk } from '../../support/small-disk.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const args = ['--snapshot-count=5', '--snapshot-catchup-entries=1']

async function write({ client }: ClusterMember, count: number, valueBytes = 10): Promise<void> {
  for (let i = 0; i < count; i++) await client.put(`key ${i}`, 'v'.repeat(valueBytes))
}

async function readKeys({ client }: ClusterMember) {
  const all = { key: 'k', rangeEnd: 'l', keysOnly: true }
  const { kvs, header } = await eventually('a read', () => client.call(methods.range, all))
  return { kvs, revision: header?.revision }
}

/** All members lose their logs, so none can repair another. */
async function assertRestartKeepsKeys(cluster: TestCluster, end: 'stop' | 'kill'): Promise<void> {
  const before = await readKeys(cluster.member(0))
  await Promise.all(cluster.members.map((member) => member[end]()))
  for (const { dataDir } of cluster.members) await cleanUpLogs(dataDir)
  await cluster.startAll()
  for (const member of cluster.members) assert.deepEqual(await readKeys(member), before)
}

test('a single member loses nothing with its *.log files', async (t) => {
  await using cluster = await startCluster({ members: 1, args })
  const member = cluster.member(0)

  await t.test('after a crash that follows the deletion of a Raft log segment', { skip: fullFormOnly }, async () => {
    await write(member, 75, 1_000_000)
    await assertRestartKeepsKeys(cluster, 'kill')
  })

  for (const how of logCleanups) {
    for (const end of ['stop', 'kill'] as const) {
      const skip = (how !== 'deleted' || end !== 'kill') && fullFormOnly
      await t.test(`if they are ${how} while it runs, before a ${end}`, { skip }, async () => {
        await write(member, 30)
        await cleanUpLogs(member.dataDir, how)
        await write(member, 20)
        const before = await readKeys(member)
        await member[end]()
        await member.start()
        assert.deepEqual(await readKeys(member), before)
      })
    }
  }

  await t.test('after a defragmentation and a clean stop', { skip: fullFormOnly }, async () => {
    await member.client.call(methods.defragment, {})
    await write(member, 20)
    await assertRestartKeepsKeys(cluster, 'stop')
    assert.equal(member.running.lines.find(({ msg }) => msg === 'starting local member')?.['log-entries'], 0)
  })
})

test('a restored directory is complete in a copy without *.log files', { skip: fullFormOnly }, async (t) => {
  const directory = testDirectory(t)
  const at = (name: string): string => join(directory, name)
  const run = async (...words: string[]): Promise<string> => {
    const { status, stdout, stderr } = await runKeelsonctl(words)
    assert.equal(status, 0, stderr)
    return String(stdout)
  }
  await using source = await KeelsonProcess.start({ dataDir: at('source') })
  await run('put', 'key', 'value', `--endpoints=${source.endpoint}`)
  await run('snapshot', 'save', at('backup.db'), `--endpoints=${source.endpoint}`)
  await run('snapshot', 'restore', at('backup.db'), `--data-dir=${at('restored')}`)
  await cp(at('restored'), at('copy'), { recursive: true, filter: (path) => !path.endsWith('.log') })
  await using copy = await KeelsonProcess.start({ dataDir: at('copy') })
  assert.equal(await run('get', 'key', `--endpoints=${copy.endpoint}`), 'key\nvalue\n')
})

test('a cluster with the fast path and its replica survive a crash without *.log files', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster({ args: [...args, '--enable-fast-path'] })
  await write(cluster.member(0), 40)
  await assertRestartKeepsKeys(cluster, 'kill')
  await using replica = await startReplica(cluster.endpoints)
  await assertRestartKeepsKeys(replica, 'kill')
})

test('a new cluster of regions keeps its placement, which is in no Raft log', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster({ prepare: ({ members }) => enableCRaft(members.map((each) => [each])) })
  await write(cluster.member(0), 3)
  await assertRestartKeepsKeys(cluster, 'kill')
})

test('a member whose disk has no room for a flush stops cleanly, and keeps the entries instead', {
  skip: fullFormOnly,
}, async (t) => {
  await using cluster = await TestCluster.create({ members: 1 })
  const member = cluster.member(0)
  const mounted = SmallDisk.mount(member.dataDir)
  if (typeof mounted === 'string') return t.skip(mounted)
  using disk = mounted
  await member.start()
  await member.client.put('key', randomBytes(700_000).toString('base64'))
  // A hash waits until the engine has the value.
  await member.client.call(methods.hashKv, {})
  await write(member, 1)
  const before = await readKeys(member)
  disk.fill(300_000)
  assert.deepEqual(await member.stop(), { code: 0, signal: null })
  disk.free()
  await cleanUpLogs(member.dataDir)
  await member.start()
  assert.deepEqual(await readKeys(member), before)
})
