/** The operator's steps in a move between etcd and Keelson. `keelson` is a client of the Keelson cluster. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Client } from '../../src/client/index.ts'
import { ReplicaPhase, type ReplicaStatus } from '../../src/generated/keelson/replica.ts'
import { snapshotFileChunks } from '../../src/operations/backup/snapshot-store.ts'
import { hasClients } from '../../src/server/replica/follow/source-clients.ts'
import { withDeadline } from './deadline.ts'
import type { EtcdCluster } from './etcd-cluster.ts'
import { eventually } from './eventually.ts'
import { replicaCalls } from './replica.ts'
import { temporaryDirectory } from './temporary-directory.ts'

/** Waits until the source has no other clients, and promotes the replica without `--ignore-clients`. */
export async function promote(keelson: Client): Promise<ReplicaStatus> {
  const replica = replicaCalls(keelson)
  await eventually('the source has no clients', async () => {
    const { clients } = await replica.status({ countClients: true })
    assert.ok(clients !== undefined && !hasClients(clients) && clients.errors.length === 0, JSON.stringify(clients))
    return true
  })
  return repeatWhileBehind(replica.promote)
}

/** Starts a feed, restores and starts `target` from a snapshot, and waits until the feed has accepted it. */
export async function feedNewEtcd(keelson: Client, target: EtcdCluster): Promise<void> {
  const replica = replicaCalls(keelson)
  await replica.feed(target.urls)
  await using directory = await temporaryDirectory()
  const snapshot = join(directory.path, 'keelson.snap')
  await withDeadline('the snapshot arrives', writeFile(snapshot, snapshotFileChunks(keelson.maintenance.snapshot())))
  await target.restore(snapshot)
  await target.start()
  const { stopReason } = await replica.waitFor(
    'the feed accepts the target',
    ({ phase, remoteClusterId }) => phase !== ReplicaPhase.FEEDING || remoteClusterId !== 0n,
  )
  assert.equal(stopReason, '')
}

export function demote(keelson: Client): Promise<ReplicaStatus> {
  return repeatWhileBehind(replicaCalls(keelson).demote)
}

/** On a loaded machine the copy is sometimes too far behind. The command is then rejected before it changes anything. */
async function repeatWhileBehind(command: () => Promise<ReplicaStatus>): Promise<ReplicaStatus> {
  for (let attemptsLeft = 60; ; attemptsLeft--) {
    try {
      return await command()
    } catch (error) {
      if (attemptsLeft === 0 || !/the copy is more than .* behind/.test(String(error))) throw error
    }
  }
}
