/** A member catches up from the log that the other members keep on disk. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { methods } from '../../support/client.ts'
import { type ClusterMember, startCluster, type TestCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import {
  addLearner,
  countSegments,
  fillStore,
  readReceived,
  shortLogArgs,
  writeMebibytes,
} from '../../support/large-store.ts'
import { missingRelease, previousProgram, previousRelease } from '../../support/releases.ts'
import { SmallDisk } from '../../support/small-disk.ts'

const MiB = 1 << 20
const args = ['--unsafe-no-fsync', '--election-timeout=3000']

async function rolesOf(cluster: TestCluster): Promise<Record<'leader' | 'follower' | 'absent', ClusterMember>> {
  const [follower = assert.fail(), absent = assert.fail()] = await cluster.followers()
  await cluster.assertConsistent()
  return { leader: await cluster.leader(), follower, absent }
}

async function assertReceivedOnly(cluster: TestCluster, member: ClusterMember, bytesMax: number): Promise<void> {
  await cluster.assertConsistent()
  const { bytes, snapshots } = await readReceived(member)
  assert.equal(snapshots, 0)
  assert.ok(bytes <= bytesMax, `${member.name} received ${bytes} bytes`)
}

test('a member that missed one write before a shutdown of the cluster receives only that write', async () => {
  await using cluster = await startCluster()
  await fillStore(cluster.member(0))
  const { leader, follower, absent } = await rolesOf(cluster)
  await absent.stop()
  await leader.client.put('missed', 'value')
  await follower.stop()
  await leader.stop()
  await cluster.startAll()
  await assertReceivedOnly(cluster, absent, 100_000)
})

test('a member that missed 20,500 small writes receives only those', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster({ args })
  await fillStore(cluster.member(0))
  const { leader, absent } = await rolesOf(cluster)
  await absent.stop()
  for (let round = 0; round < 41; round++)
    await Promise.all(Array.from({ length: 500 }, (_, i) => leader.client.put(`${round}/${i}`, Buffer.alloc(100))))
  await absent.start()
  await assertReceivedOnly(cluster, absent, 1.5 * 20_500 * 130)
})

test('the leader drops no append while it supplies 80 MiB from memory', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster({ args })
  await writeMebibytes(cluster.member(0), 'stored', 42)
  const { leader, absent } = await rolesOf(cluster)
  await absent.stop()
  // A truncation follows every 64 MiB, and keeps 32 MiB in memory.
  await writeMebibytes(leader, 'missed', 80)
  await absent.start()
  await assertReceivedOnly(cluster, absent, 1.5 * 80 * MiB)
  assert.deepEqual(
    leader.running.lines.filter(({ msg }) => msg === 'dropped internal Raft message since sending buffer is full'),
    [],
  )
})

for (const end of ['stop', 'kill'] as const) {
  test(`a follower supplies several segments after a ${end} and an election`, { skip: fullFormOnly }, async () => {
    await using cluster = await startCluster({ args })
    await writeMebibytes(cluster.member(0), 'stored', 10)
    const { leader, follower, absent } = await rolesOf(cluster)
    await absent.stop()
    await writeMebibytes(leader, 'missed', 200)
    await follower[end]()
    await leader.stop()
    await Promise.all([follower.start(), absent.start()])
    await assertReceivedOnly(cluster, absent, 1.5 * 200 * MiB)
    await leader.start()
    await eventually('the kept log is released', async () => (await countSegments(follower)) <= 3 || undefined)
  })
}

test('a member that lacks more than the budget gets a snapshot', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster({ args })
  const { leader, follower, absent } = await rolesOf(cluster)
  await absent.stop()
  for (let round = 0; round < 12; round++) {
    await writeMebibytes(leader, 'overwritten', 20)
    await leader.client.call(methods.compact, { revision: (await leader.status()).header?.revision ?? 0 })
  }
  for (const member of [leader, follower]) assert.ok((await countSegments(member)) <= 3)
  await (await absent.start()).waitForLine(({ msg }) => msg === 'applied database snapshot')
  await cluster.assertConsistent()
})

test('a learner needs one snapshot, although the writes meanwhile exceed the memory', {
  skip: fullFormOnly,
}, async () => {
  const limit = `--memory-limit-bytes=${384 * MiB}`
  await using cluster = await startCluster({ members: 1, proxied: true, args: [...args, ...shortLogArgs, limit] })
  const leader = cluster.member(0)
  await fillStore(leader)
  const learner = await addLearner(cluster)
  const proxy = learner.proxy ?? assert.fail()
  let writing: Promise<void> | undefined
  // The transfer must go on slowly, or it would time out.
  proxy.intercept = (chunk, { head, deliver }) => {
    if (writing === undefined && head.includes('/keelson/snapshot')) {
      proxy.delayMs = 1_000
      writing = writeMebibytes(leader, 'meanwhile', 150).finally(() => {
        proxy.delayMs = 0
      })
    }
    deliver(chunk)
  }
  await learner.start()
  await (writing ?? assert.fail('no snapshot was sent'))
  const last = { key: 'meanwhile/149', serializable: true, countOnly: true }
  await eventually(
    'the learner catches up',
    async () => (await learner.client.call(methods.range, last)).count || undefined,
  )
  assert.equal((await readReceived(learner)).snapshots, 1)
})

test('the log kept for a member that never returns makes room on a small disk', { skip: fullFormOnly }, async (t) => {
  const mounted: SmallDisk[] = []
  await using cluster = await startCluster({
    args,
    prepare: ({ members }) => {
      for (const { dataDir } of members.slice(0, 2)) {
        const disk = SmallDisk.mount(dataDir)
        if (typeof disk !== 'string') mounted.push(disk)
      }
    },
  })
  using disks = new DisposableStack()
  for (const disk of mounted) disks.use(disk)
  if (mounted.length < 2) return t.skip('no file system can be mounted here')
  const running = cluster.member(0)
  const stopped = cluster.member(1)
  for (const disk of mounted) disk.fill(2048 * MiB)
  await cluster.member(2).stop()
  await cluster.leader()
  await writeMebibytes(running, 'missed', 200)
  await running.client.call(methods.defragment, {})
  assert.ok((await countSegments(running)) >= 4 && (await countSegments(stopped)) >= 4)

  await stopped.stop()
  for (const disk of mounted) disk.fill(disk === mounted[0] ? 32 * MiB : 0)
  await eventually('the kept log is deleted', async () => (await countSegments(running)) <= 3 || undefined)
  await stopped.start()
  await writeMebibytes(running, 'later', 10)
  await cluster.assertConsistent()
})

const oldProgram = previousProgram()

test('the previous release opens a directory with a kept log', {
  skip: fullFormOnly || (oldProgram === undefined && missingRelease(previousRelease.version)),
}, async () => {
  await using cluster = await startCluster({ args })
  const { leader, follower, absent } = await rolesOf(cluster)
  await absent.stop()
  await writeMebibytes(leader, 'missed', 140)
  for (const member of [follower, leader]) await member.stop()
  assert.ok((await countSegments(follower)) >= 3)
  for (const member of cluster.members) member.program = oldProgram
  await cluster.startAll()
  await cluster.assertConsistent()
})
