/** With `--compact-to-fit`, history never stops writes, and no more of it is removed than is needed. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect } from 'node:http2'
import { join } from 'node:path'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { fingerprintArchive, fingerprintCluster, openArchive, startArchiver } from '../../support/archive.ts'
import { methods, StreamReader } from '../../support/client.ts'
import { type ClusterMember, startCluster, type TestCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { parseMetricSamples, scrape } from '../../support/metrics-session.ts'
import { enableCRaft, splitIntoRegions } from '../../support/regions.ts'
import { assertSameState, replicaCalls, startReplica } from '../../support/replica.ts'
import {
  assertNoAlarmWasRaised,
  countFitCompactions,
  fillReserve,
  loadRange,
  moveLeaderDuring,
  type RewriteLoad,
  rewrite,
  smallMemoryFlags,
  trackArchiverConnections,
} from '../../support/rewrite-load.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const KiB = 1024
const MiB = 1024 * KiB
const noSpace = /database space exceeded/
const full = { skip: fullFormOnly }

const flags = (quotaBytes: number, setting = 'if-new') => [
  `--compact-to-fit=${setting}`,
  `--quota-backend-bytes=${quotaBytes}`,
  '--unsafe-no-fsync',
  // Raises the request timeout and the watchers' grace, for slow machines.
  '--election-timeout=5000',
]
const clientsOf = ({ running }: TestCluster) => running.map(({ client }) => client)
const readMetric = async ({ endpoint }: ClusterMember, name: string) =>
  parseMetricSamples(await scrape(endpoint)).get(`keelson_compact_to_fit_${name}`)

/** Fills half of the quota with current values, and writes `times` the quota. */
function writeQuota(cluster: TestCluster, quotaBytes: number, load: Omit<RewriteLoad, 'keys'>, times = 20) {
  const rowBytes = load.valueBytes + 50
  const keys = Math.round(quotaBytes / 2 / rowBytes)
  return rewrite(clientsOf(cluster), { ...load, keys }, Math.ceil(((times + 0.5) * quotaBytes) / rowBytes))
}

async function assertKeptWhatFits(cluster: TestCluster, quotaBytes: number): Promise<void> {
  assertNoAlarmWasRaised(cluster)
  await cluster.assertConsistent()
  const { dbSizeInUse } = await cluster.member(0).status()
  assert.ok(dbSizeInUse > 0.65 * quotaBytes, `only ${dbSizeInUse} bytes are in use`)
}

test('a member compacts its history, so that clients write more than the quota', async () => {
  await using cluster = await startCluster({ members: 1, args: flags(4 * MiB) })
  await writeQuota(cluster, 4 * MiB, { valueBytes: 32 * KiB }, 2)
  assertNoAlarmWasRaised(cluster)
  assert.notEqual(countFitCompactions(cluster), 0)
})

test(
  'clients write many times the quota through leader changes, and a connected archiver has no gap',
  full,
  async (t) => {
    await using cluster = await startCluster({ args: flags(2 * MiB) })
    const archive = await openArchive(testDirectory(t))
    const { logger, assertNoGapWhileConnected } = trackArchiverConnections(t)
    await using running = startArchiver(archive, cluster.endpoints, { logger })
    await running.catchUp()
    await cluster.member(0).client.put('watched', 'now')
    await running.catchUp()
    const writing = writeQuota(cluster, 2 * MiB, { valueBytes: 64 * KiB })
    assert.ok((await moveLeaderDuring(cluster, writing, 10)) > 1)
    await assertKeptWhatFits(cluster, 2 * MiB)
    await running.catchUp()
    assertNoGapWhileConnected(running.archiver)
    await using client = new Client({ endpoints: cluster.endpoints })
    assert.deepEqual(await fingerprintArchive(archive, {}), await fingerprintCluster(client))
    const counted = await Promise.all(
      cluster.running.map((each) => readMetric(each, 'compactions_total{limit="quota"}')),
    )
    assert.equal(
      counted.reduce((sum = 0, count = 0) => sum + count),
      countFitCompactions(cluster),
    )
  },
)

test('current values that fill the quota raise NOSPACE, and all history stays', full, async () => {
  await using cluster = await startCluster({ members: 1, args: flags(MiB) })
  const { client, running } = cluster.member(0)
  await client.put('key', 'first')
  await client.put('key', 'second')
  await assert.rejects(rewrite([client], { keys: 999, valueBytes: 16 * KiB }, 999), noSpace)
  assert.match(
    String((await running.waitForLine(({ msg }) => msg === 'cannot compact to fit'))['cause']),
    /current values/,
  )
  assert.match(String((await cluster.member(0).status()).errors), /NOSPACE/)
  assert.equal(String(await client.get('key', 2)), 'first')
})

const loads: Readonly<
  Record<string, readonly [quotaBytes: number, load: Omit<RewriteLoad, 'keys'>, flags?: readonly string[]]>
> = {
  'small values': [MiB, { valueBytes: 50, keysPerWrite: 100 }],
  'values of an eighth of the quota': [4 * MiB, { valueBytes: 512 * KiB }],
  'keys that come and go': [MiB, { valueBytes: 400, keysPerWrite: 30, isQueue: true }],
  'a burst of 500 writers': [2 * MiB, { valueBytes: 32 * KiB, writers: 500 }],
  'a retention': [2 * MiB, { valueBytes: 64 * KiB }, ['--auto-compaction-retention=3s']],
}
for (const [name, [quotaBytes, load, more = []]] of Object.entries(loads)) {
  test(`no write fails with ${name}`, full, async () => {
    await using cluster = await startCluster({ args: [...flags(quotaBytes), ...more] })
    await moveLeaderDuring(cluster, writeQuota(cluster, quotaBytes, load))
    await assertKeptWhatFits(cluster, quotaBytes)
  })
}

for (const isQueue of [false, true]) {
  test(`no write fails under a memory limit, with keys that ${isQueue ? 'come and go' : 'stay'}`, full, async () => {
    await using cluster = await startCluster({
      members: 2,
      args: [...flags(-1), '--max-txn-ops=2000', '--memory-limit-bytes=128MiB'],
    })
    // The budget is 26 MiB. A key takes about 100 bytes of it, and a revision 56 or more.
    const load = { keys: 130_000, valueBytes: 1, keysPerWrite: 1000, isQueue, writers: 4 }
    await moveLeaderDuring(cluster, rewrite(clientsOf(cluster), load, isQueue ? 400_000 : 700_000), 1)
    assertNoAlarmWasRaised(cluster)
    assert.ok(
      cluster.running.some(({ running }) => running.lines.some(({ msg }) => msg.endsWith('fit the memory budget'))),
    )
  })
}

test('no write fails when the leader of a full store is killed', full, async () => {
  await using cluster = await startCluster({ args: flags(2 * MiB) })
  const leader = await cluster.leader()
  const clients = (await cluster.followers()).map(({ client }) => client)
  const writing = rewrite(clients, { keys: 32, valueBytes: 32 * KiB }, 1300)
  await Promise.race([writing, leader.running.waitForLine(({ msg }) => msg.startsWith('compacted the oldest'))])
  await leader.kill()
  await writing
  assertNoAlarmWasRaised(cluster)
  await cluster.assertConsistent()
})

test('no write fails on a follower whose quota is lower than that of the leader', full, async () => {
  await using cluster = await startCluster({ args: flags(64 * MiB) })
  const [follower = assert.fail()] = await cluster.followers()
  await follower.stop()
  await follower.start([`--quota-backend-bytes=${MiB}`])
  // The snapshot announces a watcher that never comes, so the follower's request has to outlast the grace.
  await follower.client.serverStream(methods.snapshot, {}).toArray()
  await rewrite([follower.client], { keys: 32, valueBytes: 16 * KiB }, 200)
  assertNoAlarmWasRaised(cluster)
})

test('no write fails across regions', full, async () => {
  await using cluster = await startCluster({
    args: flags(2 * MiB),
    prepare: (all) => enableCRaft(splitIntoRegions(all)),
  })
  await writeQuota(cluster, 2 * MiB, { valueBytes: 32 * KiB })
  await assertKeptWhatFits(cluster, 2 * MiB)
})

test('a replica follows the compactions, and compacts to fit once it is promoted', full, async () => {
  await using source = await startCluster({ members: 1, args: flags(4 * MiB) })
  await using replica = await startReplica(source.endpoints, { args: flags(4 * MiB) })
  await using sourceClient = new Client({ endpoints: source.endpoints })
  await using replicaClient = new Client({ endpoints: replica.endpoints })
  await source.member(0).client.put('key', 'value')
  await assertSameState(sourceClient, replicaClient)
  await writeQuota(source, 4 * MiB, { valueBytes: 32 * KiB })
  await assertSameState(sourceClient, replicaClient)
  assert.equal(await readMetric(replica.member(0), 'enabled_count'), 0)
  await replicaCalls(replicaClient).promote({ ignoreClients: true })
  assert.equal(countFitCompactions(replica), 0)
  await writeQuota(replica, 4 * MiB, { valueBytes: 32 * KiB }, 2)
  assertNoAlarmWasRaised(replica)
})

test('a watcher on a follower that has stopped reading is overtaken, with a warning', full, async () => {
  await using cluster = await startCluster({ args: flags(4 * MiB) })
  const leader = await cluster.leader()
  const [follower = assert.fail()] = await cluster.followers()
  using client = follower.connect()
  const stream = client.stream(methods.watch)
  const reader = new StreamReader(stream)
  stream.write({ requestUnion: { case: 'createRequest', value: { key: '/load/', rangeEnd: '/load0' } } })
  await reader.next()
  stream.pause()
  await rewrite([leader.client], { keys: 8, valueBytes: 128 * KiB }, 600)
  await leader.running.waitForLine(({ msg }) => msg.startsWith('removed revisions that a watcher'))
  stream.cancel()
})

test('no write fails while a client leaves a list unread that does not fit into memory', full, async (t) => {
  await using cluster = await startCluster({ members: 1, args: [...flags(100 * MiB), '--memory-limit-bytes=128MiB'] })
  const { client, endpoint } = cluster.member(0)
  const load = { keys: 190, valueBytes: 256 * KiB, writers: 2 }
  await rewrite([client], load, load.keys)
  const session = connect(`http://${endpoint.replace('http://', '')}`)
  t.after(() => session.destroy())
  const list = session.request({ ':method': 'POST', ':path': methods.range.path, 'content-type': 'application/grpc' })
  const request = methods.range.request.encode({ key: '/load/', rangeEnd: '/load0' })
  list.end(Buffer.concat([Buffer.from([0, 0, 0, 0, request.length]), request]))
  await once(list, 'response')
  await Promise.all([once(list, 'error'), rewrite([client], load, 300)])
  session.destroy()
})

const smallLoad = { keys: 4, valueBytes: 16 * KiB }

async function keelsonctl(...words: string[]): Promise<string> {
  const { status, stderr } = await runKeelsonctl(words)
  assert.equal(status, 0, stderr)
  return stderr
}

/** Starts a member with `if-new` on the snapshot. */
async function restore(snapshot: string, ...more: string[]): Promise<{ cluster: TestCluster; output: string }> {
  let output = ''
  const cluster = await startCluster({
    members: 1,
    args: flags(MiB),
    prepare: async ({ members: [{ name, dataDir, peerUrl } = assert.fail()] }) => {
      const peers = [`--initial-cluster=${name}=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`]
      output = await keelsonctl(
        'snapshot',
        'restore',
        snapshot,
        `--name=${name}`,
        `--data-dir=${dataDir}`,
        ...peers,
        ...more,
      )
    },
  })
  return { cluster, output }
}

test('if-new stays active through a forced new cluster and a restore, which says how to preserve the history', {
  skip: fullFormOnly,
}, async (t) => {
  const snapshot = join(testDirectory(t), 'snapshot.db')
  await using cluster = await startCluster({ members: 1, args: flags(MiB) })
  const member = cluster.member(0)
  await member.stop()
  await member.start(['--force-new-cluster'])
  await rewrite([member.client], smallLoad, 100)
  await keelsonctl('snapshot', 'save', snapshot, `--endpoints=${member.endpoint}`)
  const { cluster: started, output } = await restore(snapshot, '--bump-revision=0')
  await using restored = started
  assert.match(output, /if-new stays active.*--compact-to-fit=never/)
  await rewrite(clientsOf(restored), smallLoad, 100)
})

test('a member without the flag does not turn if-new off for a restore, until it is the only one', full, async (t) => {
  const directory = testDirectory(t)
  await using cluster = await startCluster({ members: 1, args: flags(MiB) })
  const founder = cluster.member(0)
  const joiner = await cluster.newMember([`--join=${founder.peerUrl}`, '--compact-to-fit=never'])
  await (await joiner.start()).waitForLine(({ msg }) => msg === 'promoted to a voter')
  await rewrite([joiner.client], smallLoad, 10)
  const readNote = async (name: string): Promise<string> => {
    await joiner.client.put('key', 'value')
    await keelsonctl('snapshot', 'save', join(directory, `${name}.db`), `--endpoints=${joiner.endpoint}`)
    const target = [`--data-dir=${join(directory, name)}`, '--bump-revision=0']
    return keelsonctl('snapshot', 'restore', join(directory, `${name}.db`), ...target)
  }
  assert.match(await readNote('both'), /if-new stays active/)
  const id = (await founder.status()).header?.memberId ?? assert.fail()
  await eventually('the founder is removed', () =>
    keelsonctl('member', 'remove', id.toString(16), `--endpoints=${joiner.endpoint}`),
  )
  await eventually('the joiner leads', () => joiner.client.put('key', 'value'))
  assert.doesNotMatch(await readNote('one'), /compact-to-fit/)
})

test('a joining member agrees on the founding, and if-new stays active through an archive', full, async (t) => {
  const location = testDirectory(t)
  const snapshot = join(testDirectory(t), 'snapshot.db')
  await using cluster = await startCluster({ members: 1, args: flags(MiB) })
  const joiner = await cluster.newMember([`--join=${cluster.member(0).peerUrl}`])
  await joiner.start()
  assert.equal(await readMetric(joiner, 'enabled_count'), 1)
  await using running = startArchiver(await openArchive(location), cluster.endpoints)
  await rewrite([cluster.member(0).client], smallLoad, 10)
  await running.catchUp()
  await keelsonctl('archive', 'restore', `file:${location}`, snapshot)
  const { cluster: started, output } = await restore(snapshot, '--bump-revision=1000', '--mark-compacted')
  await using restored = started
  assert.doesNotMatch(output, /compact-to-fit/)
  await rewrite(clientsOf(restored), smallLoad, 200)
})

test('a store that kept its history keeps it after a restore, until it is told otherwise', full, async (t) => {
  const snapshot = join(testDirectory(t), 'snapshot.db')
  await using cluster = await startCluster({ members: 1, args: flags(MiB, 'never') })
  await rewrite(clientsOf(cluster), smallLoad, 10)
  await keelsonctl('snapshot', 'save', snapshot, `--endpoints=${cluster.member(0).endpoint}`)
  await using restored = (await restore(snapshot)).cluster
  const member = restored.member(0)
  await assert.rejects(rewrite([member.client], smallLoad, 200), noSpace)
  assert.equal(countFitCompactions(restored), 0)
  await eventually('the alarm is raised', async () => (await member.status()).errors[0])
  const { stdout } = await runKeelsonctl(['doctor', `--endpoints=${member.endpoint}`])
  assert.match(stdout, /clears\s+by\s+itself/)
  await member.stop()
  await member.start(['--compact-to-fit=always'])
  await eventually('the alarm clears', () => member.client.put('key', 'value'))
  await rewrite([member.client], smallLoad, 200)
})

test('without compaction to fit, history is named when it blocks a delete of all keys', full, async () => {
  await using cluster = await startCluster({ members: 1, args: [...smallMemoryFlags, '--compact-to-fit=never'] })
  const { client } = cluster.member(0)
  await fillReserve(client)
  await assert.rejects(client.call(methods.deleteRange, loadRange), /history holds \d+ MiB of that memory/)
})
