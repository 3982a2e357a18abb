/** Compares the Raft and apply metrics of every member with a known number of writes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MetricsText } from '../../../src/operations/metrics/metrics-text.ts'
import { type ClusterMember, startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { scrape } from '../../support/metrics-session.ts'

const writes = 20

/** The growth of each metric on one member, if every write is a batch of its own. */
function expectedGrowth(isLeader: boolean, receivesWrites: boolean): Record<string, number> {
  return {
    keelson_raft_queue_duration_seconds_count: receivesWrites ? writes : 0,
    keelson_raft_commit_duration_seconds_count: isLeader ? writes : 0,
    keelson_raft_append_duration_seconds_count: writes,
    keelson_raft_apply_duration_seconds_count: writes,
    keelson_raft_log_last_index: writes,
    keelson_wal_batch_entries_count: writes,
    keelson_wal_batch_entries_sum: writes,
    keelson_apply_batch_entries_count: writes,
    keelson_apply_batch_entries_sum: writes,
    etcd_disk_wal_fsync_duration_seconds_count: writes,
    etcd_server_proposals_committed_total: writes,
    etcd_server_proposals_applied_total: writes,
    etcd_server_apply_duration_seconds_count: writes,
    etcd_mvcc_put_total: writes,
    etcd_debugging_mvcc_current_revision: writes,
    etcd_server_proposals_pending: 0,
    etcd_server_proposals_failed_total: 0,
    etcd_server_leader_changes_seen_total: 0,
    keelson_raft_term: 0,
    keelson_raft_elections_total: 0,
    keelson_proposal_retries_total: 0,
    keelson_proposal_copies_skipped_total: 0,
    keelson_fast_commit_seconds_count: 0,
    ...(isLeader ? { keelson_raft_peer_lag_entries: 0, keelson_raft_peer_inflight_count: 0 } : {}),
  }
}

async function checkWrites(members: readonly ClusterMember[], leader: ClusterMember, receiver: ClusterMember) {
  const read = () => Promise.all(members.map(async ({ endpoint }) => new MetricsText(await scrape(endpoint))))
  const before = await read()
  for (let i = 0; i < writes; i++) {
    await receiver.client.put('key', 'value')
    // A linearizable read waits until the member has applied the write, so no batch holds two writes.
    await Promise.all(members.map(({ client }) => client.get('key')))
  }
  const after = await read()
  for (const [i, member] of members.entries()) {
    const expected = expectedGrowth(member === leader, member === receiver)
    const growth = Object.keys(expected).map((name) => [
      name,
      Number(after[i]?.sum(name)) - Number(before[i]?.sum(name)),
    ])
    assert.deepEqual(Object.fromEntries(growth), expected)
  }
}

test('the Raft and apply metrics count each write once, through the leader or a follower', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster()
  for (const role of ['leader', 'follower']) {
    // An election, or the entries that a new cluster writes by itself, can disturb an attempt.
    await eventually(`the metrics match ${writes} writes through a ${role}`, async () => {
      const leader = await cluster.leader()
      const receiver = role === 'leader' ? leader : cluster.members.find((member) => member !== leader)
      assert.ok(receiver !== undefined)
      await checkWrites(cluster.members, leader, receiver)
      return true
    })
  }
})
