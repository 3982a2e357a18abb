/**
 * Every way in which a whole store moves between processes, with enough data to fill all socket and stream buffers many times.
 * Backpressure differs between Node.js releases, so CI runs this file on each supported one.
 */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { fingerprintArchive, fingerprintCluster, openArchive, startArchiver } from '../../support/archive.ts'
import { replaceFile, TestCa, writePair } from '../../support/certificates.ts'
import { type ClusterMember, startCluster, TestCluster, type TlsFiles } from '../../support/cluster.ts'
import { assertSameState, startReplica } from '../../support/replica.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const valueBytes = 100_000
const valuesPerFill = 250
/** The leader keeps so few entries that a member which has missed one fill needs a snapshot. */
const args = ['--snapshot-count=10', '--snapshot-catchup-entries=5']

async function issueCertificates(directory: string): Promise<TlsFiles> {
  const ca = new TestCa('ca')
  const pair = await writePair(directory, 'member', ca.issue({ hosts: ['127.0.0.1', 'localhost'] }))
  return { ...pair, ca: await replaceFile(join(directory, 'ca.pem'), ca.cert) }
}

async function connect(member: ClusterMember, tls: TlsFiles | undefined): Promise<Client> {
  return new Client(await optionsFor(member, tls))
}

async function optionsFor({ clientUrl }: ClusterMember, tls: TlsFiles | undefined) {
  const timeouts = { dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 }
  return { endpoints: [clientUrl], ...timeouts, tls: tls && { ca: await readFile(tls.ca) } }
}

/** Writes 25 MB that cannot be compressed. */
async function fill(client: Client, prefix: string): Promise<void> {
  for (let i = 0; i < valuesPerFill; i++) await client.kv.put(`${prefix}/${i}`, randomBytes(valueBytes))
}

async function keelsonctl(...words: string[]): Promise<void> {
  const { status, stderr } = await runKeelsonctl(words)
  assert.equal(status, 0, stderr)
}

async function startFromSnapshot(member: ClusterMember): Promise<void> {
  await (await member.start()).waitForLine(({ msg }) => msg === 'applied database snapshot')
}

for (const transport of ['plain HTTP', 'TLS']) {
  test(`50 MB move over ${transport}`, async (t) => {
    const directory = testDirectory(t)
    const tls = transport === 'TLS' ? await issueCertificates(directory) : undefined
    await using cluster = await startCluster({ args, tls })
    const first = cluster.member(0)
    await using client = await connect(first, tls)

    await t.test('to a follower that has fallen behind', async () => {
      await fill(client, 'early')
      await cluster.member(2).stop()
      await cluster.leader()
      await fill(client, 'late')
      await startFromSnapshot(cluster.member(2))
      await cluster.assertConsistent()
    })

    await t.test('to a member that joins', async () => {
      const member = await cluster.newMember([`--join=${first.peerUrl}`])
      await startFromSnapshot(member)
      await member.running.waitForLine(({ msg }) => msg === 'promoted to a voter')
      await cluster.assertConsistent()
    })

    await t.test('to a backup, and from the backup to a new cluster', async () => {
      const backup = join(directory, 'backup.snap')
      const ca = tls === undefined ? [] : [`--cacert=${tls.ca}`]
      await keelsonctl(`--endpoints=${first.clientUrl}`, ...ca, 'snapshot', 'save', backup)
      await using restored = await TestCluster.create({ members: 1, tls })
      const member = restored.member(0)
      const identity = [`--name=${member.name}`, `--initial-advertise-peer-urls=${member.peerUrl}`, ...member.args]
      await keelsonctl('snapshot', 'restore', backup, `--data-dir=${member.dataDir}`, '--bump-revision=0', ...identity)
      await member.start()
      await using restoredClient = await connect(member, tls)
      await assertSameState(client, restoredClient)
    })

    await t.test('to a replica', async () => {
      const ca = tls === undefined ? [] : [`--follow-cacert=${tls.ca}`]
      await using replica = await startReplica([first.clientUrl], { args: ca, tls })
      await using replicaClient = await connect(replica.member(0), tls)
      await client.kv.put('replicated', randomBytes(valueBytes))
      await assertSameState(client, replicaClient)
    })

    await t.test('to an archive, and from the archive to a snapshot', async () => {
      const archive = await openArchive(`file:${join(directory, 'archive')}`)
      await using running = startArchiver(archive, [], { connection: await optionsFor(first, tls) })
      await running.until('the base snapshot is archived', () => running.archiver.revision > 0)
      const { revision } = (await client.kv.put('archived', randomBytes(valueBytes))).header
      await running.until('the put is archived', () => running.archiver.revision >= revision)
      await running.stop()
      assert.deepEqual(await fingerprintArchive(archive, { revision }), await fingerprintCluster(client))
    })
  })
}
