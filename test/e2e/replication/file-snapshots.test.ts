/** Snapshots of files between real processes. `test/chaos/file-snapshot-crash.test.ts` covers crashes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ClusterMember, startCluster } from '../../support/cluster.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import {
  addLearner,
  assertCaughtUp,
  assertNoLeftovers,
  damageTables,
  fillStore,
  installedFormat,
  shortLogArgs,
  truncateLog,
} from '../../support/large-store.ts'
import { SmallDisk } from '../../support/small-disk.ts'

const waitForError = ({ running }: ClusterMember, pattern: RegExp): Promise<unknown> =>
  running.waitForLine((line) => pattern.test(JSON.stringify(line['error'] ?? '')))

test('a receiver with a full disk says so, and catches up once there is space', { skip: fullFormOnly }, async (t) => {
  await using cluster = await startCluster({ members: 1, args: shortLogArgs })
  const sender = cluster.member(0)
  await fillStore(sender)
  const receiver = await addLearner(cluster)
  const mounted = SmallDisk.mount(receiver.dataDir)
  if (typeof mounted === 'string') return t.skip(mounted)
  using disk = mounted
  // The WAL is elsewhere, so that only the snapshot runs out of space.
  receiver.args = [...receiver.args, `--wal-dir=${receiver.dataDir}-wal`]
  await receiver.start()
  assert.equal(await installedFormat(receiver), 'files')
  await receiver.stop()
  await truncateLog(sender)
  sender.pause()
  await receiver.spawn().waitForLine(({ msg }) => msg === 'now serving peer')
  disk.fill()
  sender.resume()
  for (const member of [receiver, sender])
    await waitForError(member, /no space for a snapshot, which needs 30(\.\d)? MiB/)
  const metrics = await (await fetch(`${sender.clientUrl}/metrics`)).text()
  assert.match(metrics, /^etcd_network_snapshot_send_failures\S+ [1-9]/m)
  disk.free()
  await assertCaughtUp(receiver, sender)
  for (const member of [receiver, sender]) await assertNoLeftovers(member)
})

test('a damaged table file does not spread, and another leader sends the snapshot', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster({ args: [...shortLogArgs, '--election-timeout=5000'] })
  const leader = await cluster.leader()
  const [receiver = assert.fail(), healthy = assert.fail()] = await cluster.followers()
  await receiver.stop()
  await fillStore(leader)
  await truncateLog(healthy)
  await truncateLog(leader)
  await damageTables(leader)
  receiver.spawn()
  await waitForError(receiver, /\.sst is damaged: the block at offset \d+ fails its checksum/)
  await leader.running.waitForLine(
    ({ msg, condition }) => msg === 'leadership transfer starting' && condition === 'damaged',
  )
  await assertCaughtUp(receiver, healthy)
  await leader.running.waitForLine(({ msg }) => msg === 'repaired the state from a peer')
  for (const member of cluster.members) await assertNoLeftovers(member)
})
