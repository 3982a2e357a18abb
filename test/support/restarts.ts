/** Steps for the tests that restart a member with an index checkpoint. */
import assert from 'node:assert/strict'
import { methods } from './client.ts'
import type { ClusterMember, TestCluster } from './cluster.ts'
import { eventually } from './eventually.ts'
import { filledKey, fillState } from './fixtures/fill-state.ts'

const keys = 2_000
/** Holds a compaction open after its first batch, as a large store does by its size. */
export const slowCompaction = ['--compaction-batch-limit=300', '--compaction-sleep-interval=1h']
const all = { key: '\0', rangeEnd: '\0' }

/** Returns a stopped member whose index checkpoint holds all its keys. */
export async function fill(cluster: TestCluster): Promise<ClusterMember> {
  const member = cluster.member(0)
  await member.start()
  await member.stop()
  await fillState(member.dataDir, { keys, valueBytes: 100 })
  await member.start()
  await member.stop()
  return member
}

/** What the last start did: whether it counted the rows, or why it read all of them. */
export function howStarted({ running: { lines } }: ClusterMember): unknown {
  const line = lines.find(({ msg }) => /index checkpoint/.test(String(msg)))
  return line?.['counted-rows'] === false ? 'neither counted nor read' : line?.['reason']
}

/** Deletes the keys of some namespaces, and starts to compact their revisions. Returns the number of keys left. */
export async function deleteAndCompact({ client }: ClusterMember, digit: number, physical = false): Promise<number> {
  const prefix = '/registry/objects/namespace-'
  await client.call(methods.deleteRange, { key: `${prefix}${digit}`, rangeEnd: `${prefix}${digit + 1}` })
  const { header } = await client.put(filledKey(0), 'changed')
  await client.call(methods.compact, { revision: header?.revision ?? 0, physical })
  return (await client.call(methods.range, { ...all, countOnly: true })).count
}

export async function untilSomeRowsAreCompacted(member: ClusterMember): Promise<void> {
  await eventually('the compaction has deleted rows', async () => {
    const metrics = await (await fetch(`${member.clientUrl}/metrics`)).text()
    return /^etcd_debugging_mvcc_db_compaction_keys_total [1-9]/m.test(metrics) || undefined
  })
}

export async function assertKeys({ client }: ClusterMember, count: number): Promise<void> {
  const { kvs } = await client.call(methods.range, all)
  assert.deepEqual([kvs.length, (await client.get(filledKey(0)))?.toString()], [count, 'changed'])
}
