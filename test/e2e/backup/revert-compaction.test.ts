/** Unless a revert has a lasting copy of the old values, its writes never make `--compact-to-fit` remove the revision that it reads. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { ExplorerService } from '../../../src/generated/keelson/explorer.ts'
import { methods } from '../../support/client.ts'
import { type ClusterMember, startCluster } from '../../support/cluster.ts'
import { releaseMissing, startEtcdCluster } from '../../support/etcd-cluster.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { enableCRaft } from '../../support/regions.ts'
import { startReplica } from '../../support/replica.ts'
import {
  countOriginals,
  deleteApp,
  followAdvice,
  valueBytes,
  withoutCopy,
  writeApp,
} from '../../support/revert-stories.ts'
import { countFitCompactions, rewrite } from '../../support/rewrite-load.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const full = { skip: fullFormOnly }
/** A hundred values fill it, so that a number of keys is a percentage. */
const quota = `--quota-backend-bytes=${100 * (valueBytes + 50)}`
/** A transaction of a revert has three keys. */
const args = ['--compact-to-fit=if-new', '--unsafe-no-fsync', `--max-request-bytes=${4 * valueBytes}`]
const startOne = (...more: string[]) => startCluster({ members: 1, args: [...args, quota, ...more] })

function revert({ endpoint }: ClusterMember, revision: number, ...more: string[]) {
  return runKeelsonctl(['revert', '/app/', `--to-revision=${revision}`, `--endpoints=${endpoint}`, ...more], {
    env: withoutCopy,
  })
}

async function assertRefused(member: ClusterMember, revision: number, cause: RegExp, ...more: string[]) {
  const before = (await member.client.call(methods.range, { key: 'any' })).header?.revision
  const { status, stderr } = await revert(member, revision, ...more)
  assert.equal(status, 1, stderr)
  assert.match(stderr, cause)
  assert.equal((await member.status()).header?.revision, before)
  return stderr
}

async function assertReverts(member: ClusterMember, revision: number, keys: number): Promise<void> {
  const { status, stderr } = await revert(member, revision)
  assert.equal(status, 0, stderr)
  assert.equal(await countOriginals(member.client), keys)
}

test('a store that is full of history reverts a small delete, and refuses a large one with advice that works', async (t) => {
  await using cluster = await startOne()
  const member = cluster.member(0)
  await rewrite([member.client], { keys: 2, valueBytes }, 120)
  const small = await deleteApp(member.client, 28)
  const compactions = countFitCompactions(cluster)
  await assertReverts(member, small, 28)
  assert.ok(countFitCompactions(cluster) > compactions)
  assert.equal(await countOriginals(member.client, small), 28)

  const large = await deleteApp(member.client, 52)
  const dryRun = await revert(member, large, '--dry-run')
  assert.match(dryRun.stdout, /52 to change/)
  assert.match(dryRun.stderr, /Warning: .*--compact-to-fit/)
  await followAdvice(await assertRefused(member, large, /quota of member m1/), testDirectory(t))
  assert.equal(await countOriginals(member.client), 52)
})

test('with a copy of the old values, a revert whose writes compact its revision succeeds', full, async (t) => {
  for (const more of [[], ['--max-request-bytes=1572864']]) {
    await using cluster = await startOne(...more)
    const { client, endpoint } = cluster.member(0)
    const revision = await deleteApp(client, 55)
    const command = ['revert', '/app/', `--to-revision=${revision}`, `--endpoints=${endpoint}`]
    const { status, stderr } = await runKeelsonctl(command, { env: { XDG_STATE_HOME: testDirectory(t) } })
    assert.deepEqual([status, await countOriginals(client)], [0, 55], stderr)
    assert.match(stderr, /Copied the old values to /)
    await assert.rejects(countOriginals(client, revision), /compacted/)
  }
})

test('the advice works with several endpoints', full, async (t) => {
  await using cluster = await startCluster({ args: [...args, quota] })
  const member = cluster.member(0)
  const revision = await deleteApp(member.client, 52)
  const command = ['revert', '/app/', `--to-revision=${revision}`, `--endpoints=${cluster.endpoints}`]
  await followAdvice((await runKeelsonctl(command, { env: withoutCopy })).stderr, testDirectory(t))
  assert.equal(await countOriginals(member.client), 52)
})

test('an overwrite counts with its old, its wrong and its restored values', full, async (t) => {
  await using cluster = await startOne('--max-txn-ops=2')
  const member = cluster.member(0)
  const revision = await writeApp(member.client, 30)
  await writeApp(member.client, 30, 'b')
  await followAdvice(await assertRefused(member, revision, /quota/), testDirectory(t))
  assert.equal(await countOriginals(member.client), 30)
})

test('a second run counts only the remaining keys', full, async () => {
  await using cluster = await startOne()
  const member = cluster.member(0)
  const revision = await deleteApp(member.client, 38)
  await writeApp(member.client, 25)
  await assertReverts(member, revision, 38)
})

test('one transaction is refused only if it would wait for a compaction of its revision', full, async () => {
  for (const keys of [45, 55]) {
    await using cluster = await startOne('--max-request-bytes=1572864')
    const member = cluster.member(0)
    const revision = await deleteApp(member.client, keys)
    await (keys < 50 ? assertReverts(member, revision, keys) : assertRefused(member, revision, /quota/))
  }
})

test('a store that keeps its history is not refused', full, async () => {
  await using cluster = await startOne('--compact-to-fit=never')
  await assertReverts(cluster.member(0), await deleteApp(cluster.member(0).client, 45), 45)
})

test('the quota of another member counts, also for a user without root, unless that member is down', full, async () => {
  await using cluster = await startCluster({
    args: [...args, '--bcrypt-cost=4', '--election-timeout=5000'],
    prepare: ({ members }) => {
      for (const member of members.slice(2)) member.args = [...member.args, quota]
    },
  })
  const member = cluster.member(0)
  const revision = await deleteApp(member.client, 45)
  for (const command of [
    ...['user add root:r', 'user grant-role root root', 'user add app:a', 'role add app', 'user grant-role app app'],
    ...['role grant-permission app readwrite /app/ --prefix', 'auth enable'],
  ])
    assert.equal((await runKeelsonctl([...command.split(' '), `--endpoints=${member.endpoint}`])).status, 0, command)
  const refused = await revert(member, revision, '--user=app:a')
  assert.match(refused.stderr, /quota of member m3.*root role.* --user=app\n/s)
  await cluster.member(2).stop()
  assert.match((await revert(member, revision, '--user=app:a')).stdout, /45 changed/)
})

test("a replica checks a revert by its source's setting and limits, and not by its own", full, async () => {
  await using source = await startOne('--compact-to-fit=always')
  await using replica = await startReplica(source.endpoints, { args: [...args, '--compact-to-fit=never'] })
  const { client } = source.member(0)
  await assertReverts(replica.member(0), await deleteApp(client, 10), 10)
  await assertRefused(replica.member(0), await deleteApp(client, 45), /replica's source, .*quota of member m1/)
})

for (const kind of ['Keelson', 'etcd'])
  test(`a replica of ${kind} that keeps its history is not refused`, {
    skip: fullFormOnly || releaseMissing('3.7'),
  }, async () => {
    await using source =
      kind === 'etcd' ? await startEtcdCluster({ members: 1 }) : await startOne('--compact-to-fit=never')
    await using replica = await startReplica(source.endpoints, { args: [...args, quota, '--compact-to-fit=always'] })
    await assertReverts(replica.member(0), await deleteApp(replica.member(0).client, 45), 45)
  })

for (const setting of ['never', 'if-new'])
  test(`with ${setting}, a frozen member counts with the settings that it announced`, full, async () => {
    await using cluster = await startCluster({
      args: [...args, '--election-timeout=5000', `--compact-to-fit=${setting}`],
      prepare: ({ members }) => {
        for (const member of members.slice(2)) member.args = [...member.args, quota]
      },
    })
    const member = cluster.member(0)
    const frozen = cluster.member(2)
    // A member that restarts is not the leader afterwards.
    await frozen.stop()
    await frozen.start()
    const whileFrozen = async (revision: number) => {
      await cluster.assertConsistent()
      frozen.pause()
      return revert(member, revision).finally(() => frozen.resume())
    }
    assert.match((await whileFrozen(await deleteApp(member.client, 10))).stdout, /10 changed/)
    if (setting !== 'never')
      assert.match((await whileFrozen(await deleteApp(member.client, 45))).stderr, /quota of member m3/)
  })

test('a proxy passes the refusal on, and with a namespace it advises no snapshot of other keys', full, async () => {
  await using cluster = await startOne()
  const revision = await deleteApp(cluster.member(0).client, 45)
  await using proxy = await KeelsonProcess.startProxy('grpc-proxy', [
    `--endpoints=${cluster.member(0).endpoint}`,
    '--namespace=/app',
  ])
  const { status, stderr } = await runKeelsonctl(
    ['revert', '/', `--to-revision=${revision}`, `--endpoints=${proxy.endpoint}`],
    { env: withoutCopy },
  )
  assert.equal(status, 1)
  assert.match(stderr, /quota of member m1.*XDG_STATE_HOME is on a writable disk/s)
  assert.doesNotMatch(stderr, /--from-snapshot/)
})

test('the quota of a member in another region counts', full, async () => {
  await using cluster = await startCluster({
    members: 6,
    args,
    prepare: ({ members }) => {
      enableCRaft([members.slice(0, 2), members.slice(2, 4), members.slice(4)])
      for (const member of members.slice(5)) member.args = [...member.args, quota]
    },
  })
  const revision = await deleteApp(cluster.member(1).client, 45)
  await assertRefused(cluster.member(1), revision, /quota of member m6/)
})

test('the memory budget counts', full, async () => {
  const flags = ['--max-txn-ops=1000', '--memory-limit-bytes=128MiB', '--max-request-bytes=1572864']
  await using cluster = await startOne('--quota-backend-bytes=-1', ...flags)
  const member = cluster.member(0)
  const load = { valueBytes: 1, keysPerWrite: 1000, writers: 1 }
  const revertLoad = (revision: number) =>
    runKeelsonctl(['revert', '/load/', `--to-revision=${revision}`, `--endpoints=${member.endpoint}`], {
      env: withoutCopy,
    })
  const few = await rewrite([member.client], { ...load, keys: 15_000 }, 15_000)
  await member.client.call(methods.deleteRange, { key: '/load/', rangeEnd: '/load0' })
  assert.match((await revertLoad(few)).stdout, /15000 changed/)
  const many = await rewrite([member.client], { ...load, keys: 60_000 }, 60_000)
  for (const [key, rangeEnd] of [
    ['/load/', '/load/00003'],
    ['/load/00003', '/load0'],
  ])
    await member.client.call(methods.deleteRange, { key, rangeEnd })
  assert.match((await revertLoad(many)).stderr, /memory budget of member m1/)
})

test('a preview forecasts the growth of the store', async () => {
  await using cluster = await startOne('--max-request-bytes=1572864')
  const member = cluster.member(0)
  const revision = await writeApp(member.client, 5)
  await writeApp(member.client, 8, 'b')
  await using client = new Client({ endpoints: cluster.endpoints })
  const edit = { case: 'revert', value: { key: '/app/', prefix: true, revision } } as const
  const { growth = assert.fail(), digest } = await client.call(ExplorerService.methods.preview, { edit })
  const before = (await member.status()).dbSizeInUse
  await client.call(ExplorerService.methods.apply, { edit, digest })
  const spareBytes = before + growth.rowBytes - (await member.status()).dbSizeInUse
  assert.ok(spareBytes >= 0 && spareBytes < 100, `${spareBytes}`)
  assert.equal(growth.keys, -3)
})
