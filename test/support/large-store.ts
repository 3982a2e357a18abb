/** Steps for tests with a store that is large enough to be sent as files. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { open, readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { methods } from './client.ts'
import type { ClusterMember, TestCluster } from './cluster.ts'
import { eventually } from './eventually.ts'
import { parseMetricSamples } from './metrics-session.ts'

/** With these flags, a member that misses the writes of `truncateLog` needs a snapshot. */
export const shortLogArgs = ['--snapshot-count=10', '--snapshot-catchup-entries=2']

/** Writes 10 MiB that do not compress, and flushes them to table files. */
export async function fillStore({ client }: ClusterMember): Promise<void> {
  for (let i = 0; i < 20; i++) await client.put(`large/${i}`, randomBytes(1 << 19))
  await client.call(methods.defragment, {})
}

/** Overwrites part of a value in each table file that `fillStore` has filled. */
export async function damageTables({ dataDir }: ClusterMember): Promise<void> {
  const state = join(dataDir, 'member/state')
  for (const name of (await readdir(state)).filter((file) => file.endsWith('.sst'))) {
    const { size } = await stat(join(state, name))
    if (size < 1 << 20) continue
    const file = await open(join(state, name), 'r+')
    await file.write(Buffer.alloc(64), 0, 64, (size >> 1) + 100_000)
    await file.close()
  }
}

/**
 * Writes until the log no longer has any of its present entries. A fixed number of writes would not ensure that, because
 * truncation waits for the write-behind buffer.
 * @param metadata a root token, if authentication is enabled
 */
export async function truncateLog(leader: ClusterMember, metadata: Record<string, string> = {}): Promise<void> {
  const { raftIndex } = await leader.status(undefined, metadata)
  const value = Buffer.from(`${raftIndex}`)
  await eventually('the log is truncated', async () => {
    for (let i = 0; i < 10; i++) await leader.client.call(methods.put, { key: `small/${i}`, value }, { metadata })
    const page = await (await fetch(`${leader.clientUrl}/metrics`)).text()
    return Number(/^keelson_raft_log_first_index (\d+)/m.exec(page)?.[1]) > raftIndex + 2 || undefined
  })
}

/** Waits until `member` has the present revision of `leader`, and compares their keys. Works for a learner too. */
export async function assertCaughtUp(member: ClusterMember, leader: ClusterMember): Promise<void> {
  const everything = { key: '\0', rangeEnd: '\0', serializable: true }
  const expected = await leader.client.call(methods.range, everything)
  const revision = expected.header?.revision ?? 0
  const { kvs } = await eventually(`${member.name} has revision ${revision}`, () =>
    member.client.call(methods.range, { ...everything, revision }),
  )
  assert.ok(isDeepStrictEqual(kvs, expected.kvs), `${member.name} has the keys of ${leader.name}`)
}

/** Adds a learner to a cluster of one member, without starting it. */
export async function addLearner(cluster: TestCluster): Promise<ClusterMember> {
  const voter = cluster.member(0)
  const learner = await cluster.newMember()
  await voter.client.call(methods.memberAdd, { peerUrls: [learner.peerUrl], isLearner: true })
  const initialCluster = [voter, learner].map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',')
  learner.args = [...learner.args, `--initial-cluster=${initialCluster}`, '--initial-cluster-state=existing']
  return learner
}

/** Returns the format of the snapshot that the member's current process installs. Older releases log none. */
export async function installedFormat({ running }: ClusterMember): Promise<unknown> {
  return (await running.waitForLine(({ msg }) => msg === 'applied database snapshot'))['format']
}

/**
 * Waits until no copy and no part of a snapshot is left in the member's data directory.
 * @param isUnfinished allows the files from which a transfer can continue
 */
export async function assertNoLeftovers(
  { name, dataDir }: ClusterMember,
  { isUnfinished = false } = {},
): Promise<void> {
  await eventually(`${name} has no leftovers`, async () => {
    const names = await readdir(join(dataDir, 'member'))
    assert.deepEqual(
      names.filter((file) => file.startsWith('state') && !(isUnfinished && file.startsWith('state.copy.'))),
      ['state'],
    )
    return true
  })
}

/** Writes `count` values of 1 MiB that do not compress. */
export async function writeMebibytes({ client }: ClusterMember, prefix: string, count: number): Promise<void> {
  for (let i = 0; i < count; i++) await client.put(`${prefix}/${i}`, randomBytes(1 << 20))
}

/** What the member's current process has received from its peers. */
export async function readReceived({
  clientUrl,
}: Pick<ClusterMember, 'clientUrl'>): Promise<{ bytes: number; snapshots: number }> {
  const samples = [...parseMetricSamples(await (await fetch(`${clientUrl}/metrics`)).text())]
  const sum = (metric: string): number =>
    samples.reduce((total, [name, value]) => (name.startsWith(metric) ? total + value : total), 0)
  return {
    bytes: sum('etcd_network_peer_received_bytes_total'),
    snapshots: sum('etcd_network_snapshot_receive_success'),
  }
}

export async function countSegments({ dataDir }: ClusterMember): Promise<number> {
  return (await readdir(join(dataDir, 'member/wal'))).filter((name) => name.endsWith('.wal')).length
}
