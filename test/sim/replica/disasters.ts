/** Scenarios in which the source or the link to it misbehaves for long. */
import { defined } from '../../../src/base/assert.ts'
import { AlarmAction, AlarmType } from '../../../src/generated/etcdserverpb/maintenance.ts'
import { ReplicaPhase, ReplicaService } from '../../../src/generated/keelson/replica.ts'
import { errorTable } from '../../../src/rules/errors.ts'
import { within } from '../cluster/checks/recovery.ts'
import { auth, CallFailed, Client, catchCallFailed, kv, lease, maintenance } from '../cluster/clients/client.ts'
import type { World } from '../cluster/world.ts'
import { awaitStableState, checkFollowing, checkHistory, checkWritable, recoveryMs } from './checks.ts'
import { moveReaders, repeatUntil, runCommand, type Scene } from './operator.ts'
import { patienceMs, stateOf, takeSnapshot } from './sites.ts'

const { promote, feed, demote, status } = ReplicaService.methods
const { PRIMARY, FEEDING, DIVERGED } = ReplicaPhase

/** The restored source repeats the replica's last write at the same revision, so only the hashes differ. */
export async function restoreWithSameLastWrite(scene: Scene): Promise<void> {
  const { sites, replica, faults } = scene
  await stopClients(scene)
  const backup = await takeSnapshot(sites.source)
  await put(sites.source, 'owner', 'before the restore')
  const lastRevision = await put(sites.source, 'heartbeat', 'alive')
  await checkFollowing(replica, sites.source)
  const reconnect = sites.disconnect()
  const source = await sites.restore('source', backup)
  await put(source, 'owner', 'after the restore')
  for (let i = 0; i < 3; i++) await put(source, 'heartbeat', 'alive')
  reconnect()
  await faults.injectDuring(() =>
    within(replica, patienceMs, 'a replica detects another history', async () => {
      if (revisionOf(replica) > lastRevision)
        replica.runLog.fail('a replica holds one history', `it has copied past revision ${lastRevision}`)
      return stateOf(replica)?.phase === DIVERGED
    }),
  )
}

/** The source returns empty. The replica must keep its users, and report the age of its copy. */
export async function wipeSource(scene: Scene): Promise<void> {
  const { sites, replica, faults } = scene
  const { runLog } = replica
  await stopClients(scene)
  await new Client(sites.source, 'operator').call(auth.userAdd, { name: 'alice', options: { noPassword: true } })
  const client = new Client(replica, 'inspector')
  const hasUser = async (): Promise<boolean> => (await client.call(auth.userList, {})).users.includes('alice')
  await within(replica, recoveryMs, 'users are copied', hasUser)
  const reconnect = sites.disconnect()
  const wipedMs = Math.max(...replica.machines.map(({ process }) => process?.wallMs() ?? 0))
  await sites.restore('source', undefined)
  reconnect()
  await faults.injectDuring(() => repeatUntil(replica, DIVERGED, async () => undefined))
  await replica.outside.sleep(3_000)
  await within(replica, recoveryMs, 'a diverged replica rejects snapshots', async () => {
    const result = await catchCallFailed(client.call(maintenance.snapshot, {}))
    return result instanceof CallFailed && result.message === errorTable.ReplicaDiverged.text
  })
  for (const machine of sites.source.machines) machine.scrap()
  await repeatUntil(replica, PRIMARY, () => runCommand(replica, promote, { sourceLost: true }))
  await within(replica, recoveryMs, 'a promoted replica responds', async () => {
    if (!(await hasUser())) runLog.fail('a replica holds one history', 'it has copied the users of the wiped source')
    const { copiedTimeMs } = await client.call(status, {})
    if (copiedTimeMs > wipedMs)
      runLog.fail('a command reports its outcome', `the copy is reported as ${copiedTimeMs - wipedMs} ms too recent`)
  })
}

/** One message takes longer than every timeout of the follower. */
export async function catchUpOnSlowLink(scene: Scene): Promise<void> {
  const { sites, replica, faults } = scene
  await stopClients(scene)
  const reconnect = sites.disconnect()
  const revision = await put(sites.source, 'large', 'v'.repeat(200_000))
  sites.bytesPerMs = 5
  reconnect()
  await faults.injectDuring(() => replica.outside.sleep(500))
  await within(
    replica,
    2 * patienceMs,
    'a replica catches up on a slow link',
    async () => revisionOf(replica) >= revision,
  )
  sites.bytesPerMs = Number.POSITIVE_INFINITY
  await checkFollowing(replica, sites.source)
}

/** The member of the source that renews the leases freezes for longer than a lease's TTL. */
export async function stallSourceMember({ sites, replica, clients, faults }: Scene): Promise<void> {
  const { runLog, outside } = replica
  const client = new Client(replica, 'holder')
  const { id } = await client.call(lease.leaseGrant, { ttl: 4 })
  await client.call(lease.leaseKeepAlive, { id })
  const stallMs = 10_000
  const untilMs = replica.nowMs + stallMs
  sites.stall(defined(sites.renewsAt, 'a lease has been renewed'), stallMs)
  const mustSurvive = faults.isCalm && sites.source.machines.length > 1
  const renew = async (): Promise<void> => {
    for (; replica.nowMs < untilMs + 500; await outside.sleep(600)) {
      const result = await catchCallFailed(client.call(lease.leaseKeepAlive, { id }, { deadlineMs: stallMs }))
      if (result instanceof CallFailed && result.message === errorTable.Canceled.text)
        runLog.fail('a stall costs no lease', 'a renewal was canceled, which makes a client give up its lease')
      if (mustSurvive && !(result instanceof CallFailed) && result.ttl <= 0)
        runLog.fail('a stall costs no lease', 'the lease expired although the source had a quorum')
    }
  }
  await Promise.all([renew(), faults.injectDuring(() => outside.sleep(500))])
  await checkFollowing(replica, sites.source)
  await checkWritable(replica, clients)
  await checkHistory(replica, clients)
}

/** A client gives up on a write while the source is unreachable, and then writes the same key at the source. */
export async function abandonWrite(scene: Scene): Promise<void> {
  const { sites, replica, faults } = scene
  await stopClients(scene)
  const reconnect = sites.disconnect()
  const old = { key: 'key', value: Buffer.from('old') }
  await catchCallFailed(new Client(replica, 'writer').call(kv.put, old, { deadlineMs: 300 }))
  await replica.outside.sleep(100)
  const revision = await put(sites.source, 'key', 'new')
  reconnect()
  await faults.injectDuring(() => replica.outside.sleep(1_000))
  await checkFollowing(replica, sites.source)
  if (revisionOf(sites.source) > revision)
    replica.runLog.fail('nothing acknowledged is lost', 'an abandoned write has overwritten a later one')
}

/** A feed holds back compaction for its target. Once a standby has fenced the cluster, it must not be demoted. */
export async function fenceWhileFeeding(scene: Scene): Promise<void> {
  const { sites, replica, faults } = scene
  const { runLog } = replica
  await moveReaders(scene)
  await stopClients(scene)
  await repeatUntil(replica, PRIMARY, () => runCommand(replica, promote, { ignoreClients: true }))
  for (const machine of sites.source.machines) machine.scrap()
  await repeatUntil(replica, FEEDING, () => runCommand(replica, feed, { endpoints: sites.targetEndpoints }))
  const snapshot = await takeSnapshot(replica)
  await put(replica, 'key', 'first')
  const revision = await put(replica, 'key', 'second')
  const client = new Client(replica, 'operator')
  await catchCallFailed(client.call(kv.compact, { revision }))
  await sites.restore('target', snapshot)
  await within(
    replica,
    recoveryMs,
    'a feed outlasts a compaction',
    async () => stateOf(replica)?.holdRevision === 0 && stateOf(replica)?.phase === FEEDING,
  )
  await client.call(kv.compact, { revision })
  await client.call(maintenance.alarm, { action: AlarmAction.ACTIVATE, alarm: AlarmType.CORRUPT, memberId: 1n << 30n })
  await faults.injectDuring(async () => {
    await runCommand(replica, demote, {})
    await replica.outside.sleep(1_000)
  })
  if ((await awaitStableState(replica)).phase !== FEEDING)
    runLog.fail('there is one writer', 'a fenced cluster was demoted')
  await within(replica, recoveryMs, 'a fenced cluster says so', async () => (await client.call(status, {})).fenced)
}

/** Afterwards only the scenario creates revisions. */
async function stopClients({ sites, replica, clients }: Scene): Promise<void> {
  await checkHistory(replica, clients)
  clients.stopWatching()
  const client = new Client(sites.source, 'operator')
  for (const { id } of (await client.call(lease.leaseLeases, {})).leases)
    await catchCallFailed(client.call(lease.leaseRevoke, { id }))
  await checkFollowing(replica, sites.source)
}

async function put(world: World, key: string, value: string): Promise<number> {
  const { header } = await new Client(world, 'writer').call(
    kv.put,
    { key, value: Buffer.from(value) },
    { deadlineMs: 7_000 },
  )
  return header?.revision ?? 0
}

function revisionOf(world: World): number {
  return world.newestMember?.machine.store.revision ?? 0
}
