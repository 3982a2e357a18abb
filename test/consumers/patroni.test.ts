/**
 * Patroni keeps its leader lock and configuration in the store (`etcd3`, over the JSON gateway). When it loses the store, it restarts
 * PostgreSQL read-only, so an unchanged start time of PostgreSQL proves that the primary was never demoted.
 */

import assert from 'node:assert/strict'
import { rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { Client } from '../../src/client/index.ts'
import { type ClusterMember, startCluster, TestCluster } from '../support/cluster.ts'
import { killLeader } from '../support/consumer-process.ts'
import { EtcdCluster, startEtcdCluster } from '../support/etcd-cluster.ts'
import { EtcdProcess, etcdMissing } from '../support/etcd-process.ts'
import { installations } from '../support/external-programs.ts'
import { demote, feedNewEtcd, promote } from '../support/move.ts'
import { PatroniNode, patroniPrograms } from '../support/patroni.ts'
import { replicaCalls, startReplica } from '../support/replica.ts'
import { runKeelsonctl } from '../support/run-keelsonctl.ts'
import { SteadyWrites } from '../support/steady-writes.ts'

const startTime = 'SELECT pg_postmaster_start_time()'

/** The flags that give a cluster of one member its identity. */
function identityFlags({ name, peerUrl }: ClusterMember): string[] {
  return [`--name=${name}`, `--initial-cluster=${name}=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`]
}

/** Starts etcd with the member's identity, addresses and data directory, at a Raft term above that of a new cluster. */
async function startEtcdAs(member: ClusterMember): Promise<EtcdProcess> {
  const start = () =>
    EtcdProcess.start(member.dataDir, [
      ...identityFlags(member),
      `--data-dir=${member.dataDir}`,
      `--listen-peer-urls=${member.listenPeerUrl}`,
      `--listen-client-urls=http://${member.endpoint}`,
      `--advertise-client-urls=http://${member.endpoint}`,
    ])
  // Each start is an election.
  for (let i = 0; i < 2; i++) await (await start()).stop()
  return start()
}

async function keelsonctl(...args: readonly string[]): Promise<void> {
  const { status, stderr } = await runKeelsonctl(args)
  assert.equal(status, 0, stderr)
}

/** Saves a snapshot of `server`, stops it, and starts Keelson from that snapshot in its place. */
async function replaceFromSnapshot(server: { stop(): Promise<unknown> }, member: ClusterMember, token: string) {
  const file = join(dirname(member.dataDir), 'backup.snap')
  await keelsonctl(`--endpoints=${member.endpoint}`, 'snapshot', 'save', file)
  await server.stop()
  await rm(member.dataDir, { recursive: true })
  const flags = [...identityFlags(member), `--data-dir=${member.dataDir}`, `--initial-cluster-token=${token}`]
  await keelsonctl('snapshot', 'restore', file, ...flags)
  await member.start()
}

describe('Patroni', installations.patroni.testOptions, () => {
  let programs: Awaited<ReturnType<typeof patroniPrograms>>
  before(async () => {
    programs = await patroniPrograms()
  })
  after(() => programs[Symbol.asyncDispose]())
  const spawnNode = (name: string, { endpoints }: TestCluster | EtcdCluster) =>
    PatroniNode.spawn({ name, programs: programs.path, endpoints })
  const needsEtcd = { skip: etcdMissing() ?? false }

  test('PostgreSQL stays writable when the leader is killed, and a switchover works afterwards', async () => {
    await using cluster = await startCluster()
    await using primary = await spawnNode('first', cluster)
    await primary.hasRole('primary')
    await using replica = await spawnNode('second', cluster)
    await primary.sql('CREATE TABLE orders (id int); INSERT INTO orders VALUES (1)')
    await replica.hasRole('replica')
    const started = await primary.sql(startTime)

    await killLeader(cluster)
    await primary.sql('INSERT INTO orders VALUES (2)')
    await primary.reconfigure([primary, replica])
    await primary.sql('INSERT INTO orders VALUES (3)')
    assert.equal(await primary.sql(startTime), started)

    await primary.switchOverTo(replica)
    await replica.process.until('the new primary accepts writes', () => replica.sql('INSERT INTO orders VALUES (4)'))
    assert.equal(await replica.sql('SELECT id FROM orders ORDER BY id'), '1\n2\n3\n4')
    await primary.hasRole('replica')
  })

  test('PostgreSQL stays writable during a live move from etcd to Keelson and back', needsEtcd, async () => {
    await using source = await startEtcdCluster()
    await using primary = await spawnNode('first', source)
    await primary.hasRole('primary')
    await using standby = await spawnNode('second', source)
    await primary.sql('CREATE TABLE orders (id int)')
    await standby.hasRole('replica')
    const nodes = [standby, primary]
    const readStartTimes = () => Promise.all(nodes.map((node) => node.sql(startTime)))
    const started = await readStartTimes()
    const write = (id: number) => primary.sql(`INSERT INTO orders VALUES (${id})`)
    await using writes = new SteadyWrites({ writers: 1, gapMs: 200, write })
    await using target = await EtcdCluster.create()

    const moveNodes = async (endpoints: readonly string[]): Promise<void> => {
      for (const node of nodes) {
        await node.moveTo(endpoints)
        await primary.reconfigure(nodes)
      }
    }
    const cutOver = async (change: () => Promise<unknown>): Promise<void> => {
      const seen = nodes.map(({ process }) => process.output.length)
      await change()
      await primary.reconfigure(nodes)
      for (const [i, { process }] of nodes.entries()) assert.doesNotMatch(process.output.slice(seen[i]), /ERROR/)
    }
    await writes.assertUndisturbedBy(async () => {
      await using cluster = await startReplica(source.urls, { members: 3 })
      await using keelson = new Client({ endpoints: cluster.endpoints })
      await assert.rejects(replicaCalls(keelson).promote(), /the source still has clients/)
      await moveNodes(cluster.endpoints)
      await cutOver(() => promote(keelson))
      await source.kill()
      await replicaCalls(keelson).forget()
      await feedNewEtcd(keelson, target)
      await cutOver(() => demote(keelson))
      await moveNodes(target.endpoints)
    })
    await writes.stop()

    await primary.reconfigure(nodes)
    await primary.hasRole('primary')
    await standby.hasRole('replica')
    assert.deepEqual(await readStartTimes(), started)
    assert.equal(await primary.sql('SELECT count(*) FROM orders'), String(writes.acknowledged.flat().length))
  })

  test("PostgreSQL stays writable when Keelson takes over etcd's data directory", needsEtcd, async () => {
    await using cluster = await TestCluster.create({ members: 1 })
    await using etcd = await startEtcdAs(cluster.member(0))
    await using node = await spawnNode('first', cluster)
    await node.hasRole('primary')
    const started = await node.sql(startTime)

    const server = await node.whilePaused(async () => {
      await etcd.stop()
      return cluster.member(0).start()
    })
    assert.match(server.transcript(), /imported etcd's data/)
    await node.reconfigure()
    await node.sql('CREATE TABLE orders (id int)')
    assert.equal(await node.sql(startTime), started)
    assert.doesNotMatch(node.process.output, /Cluster ID changed|Old known term|acquired session lock/)
  })

  test('a restore from a snapshot needs a new cluster token or a restart of Patroni', needsEtcd, async () => {
    await using cluster = await TestCluster.create({ members: 1 })
    const member = cluster.member(0)
    await using etcd = await startEtcdAs(member)
    await using node = await spawnNode('first', cluster)
    await node.hasRole('primary')
    const started = await node.sql(startTime)

    // A new token gives a new cluster ID, so Patroni forgets the term that it has seen.
    await node.whilePaused(() => replaceFromSnapshot(etcd, member, 'restored'))
    await node.reconfigure()
    assert.match(node.process.output, /Cluster ID changed/)
    assert.doesNotMatch(node.process.output, /acquired session lock/)
    assert.equal(await node.sql(startTime), started)

    // Raise the term, and restore with the same token: the cluster ID stays and the term goes back.
    await member.stop()
    await member.start()
    await node.reconfigure()
    const seen = node.process.output.length
    await replaceFromSnapshot(member, member, 'restored')
    await node.process.until('Patroni rejects the member', () => node.process.output.includes('Old known term', seen))
    node.restartPatroni()
    await node.reconfigure()
    await node.hasRole('primary')
    await node.sql('CREATE TABLE orders (id int)')
  })
})
