/** What the operator does in each scenario, and what must be true afterwards. */
import { AlarmAction, AlarmType } from '../../../src/generated/etcdserverpb/maintenance.ts'
import { ReplicaPhase, ReplicaPhaseName, ReplicaService } from '../../../src/generated/keelson/replica.ts'
import { isSameReplica } from '../../../src/server/replica/follow/fence.ts'
import { defaultRevisionBump } from '../../../src/state/mvcc/types/revision-bump.ts'
import { within } from '../cluster/checks/recovery.ts'
import { Client, kv, maintenance } from '../cluster/clients/client.ts'
import type { World } from '../cluster/world.ts'
import {
  awaitStableState,
  checkFences,
  checkFollowing,
  checkHistory,
  checkPromoted,
  checkWritable,
  recoveryMs,
} from './checks.ts'
import {
  abandonWrite,
  catchUpOnSlowLink,
  fenceWhileFeeding,
  restoreWithSameLastWrite,
  stallSourceMember,
  wipeSource,
} from './disasters.ts'
import { moveReaders, repeatUntil, runCommand, type Scene } from './operator.ts'
import type { ScenarioName } from './plan.ts'
import { listFences, patienceMs, stateOf, takeSnapshot } from './sites.ts'

const { promote, feed, demote, forget } = ReplicaService.methods
const { PRIMARY, FOLLOWING, FEEDING, DIVERGED } = ReplicaPhase
/** The simulated clusters have no metrics from which to count clients. */
const unchecked = { ignoreClients: true }

export const scenarios: Readonly<Record<ScenarioName, (scene: Scene) => Promise<void>>> = {
  promote: promoteOnce,
  retry: promoteAfterAbort,
  rival: promoteTwoReplicas,
  disarm: disarmAfterPromotion,
  'source-lost': promoteWithoutSource,
  'lost-while-fencing': loseSourceWhileFencing,
  demote: feedAndDemote,
  restore: restoreSource,
  'restore-unnoticed': restoreWithSameLastWrite,
  wipe: wipeSource,
  backlog: catchUpOnSlowLink,
  stall: stallSourceMember,
  abandon: abandonWrite,
  'fenced-feed': fenceWhileFeeding,
}

/** One attempt, with any outcome. */
async function promoteOnce(scene: Scene): Promise<void> {
  const { sites, replica, clients, faults } = scene
  await moveReaders(scene)
  const error = await faults.injectDuring(() => runCommand(replica, promote, unchecked))
  const state = await awaitStableState(replica)
  if (state.phase === PRIMARY ? error?.includes('was aborted') : error === undefined) {
    replica.runLog.fail(
      'a command reports its outcome',
      `the cluster is ${ReplicaPhaseName[state.phase]} after "${error ?? 'success'}"`,
    )
  }
  await (state.phase === PRIMARY ? checkPromoted(state, sites.source) : checkFollowing(replica, sites.source))
  await checkWritable(replica, clients)
  await checkHistory(replica, clients)
}

/** The first attempt times out after it has raised its fence. */
async function promoteAfterAbort(scene: Scene): Promise<void> {
  const { sites, replica, clients, faults } = scene
  await moveReaders(scene)
  faults.scripted = { call: 'Alarm ACTIVATE', name: 'slow-response', forMs: 400 }
  await faults.injectDuring(async () => {
    await runCommand(replica, promote, { ...unchecked, timeoutMs: 200 })
    await repeatUntil(replica, PRIMARY, () => runCommand(replica, promote, unchecked))
  })
  await checkPromoted(await awaitStableState(replica), sites.source)
  await checkWritable(replica, clients)
  await checkHistory(replica, clients)
}

/** Two replicas of one source are promoted at the same time, again and again, until one of them wins. */
async function promoteTwoReplicas(scene: Scene): Promise<void> {
  const { sites, replica, clients, faults } = scene
  const rival = await sites.startReplica('rival')
  const both = [replica, rival]
  const findWinners = (): World[] => both.filter((world) => stateOf(world)?.phase === PRIMARY)
  await moveReaders(scene)
  await faults.injectDuring(async () => {
    const compete = (world: World): Promise<void> =>
      within(world, patienceMs, 'one of two replicas is promoted', async () => {
        await world.outside.sleep(world.outside.entropy.below(30))
        await runCommand(world, promote, unchecked)
        return findWinners().length > 0
      })
    await Promise.all(both.map(compete))
  })
  await awaitStableState(replica)
  // The loser must fail again, now that it can see the winner's fence from the start.
  for (const world of both) await runCommand(world, promote, unchecked)
  const [winner = replica, other] = findWinners()
  if (other !== undefined) replica.runLog.fail('there is one writer', 'both replicas are primary')
  const state = await awaitStableState(winner)
  await checkPromoted(state, sites.source)
  await within(replica, recoveryMs, 'no fence is left behind', async () => {
    return (await listFences(sites.source)).every((id) => isSameReplica(id, state.fenceId))
  })
  if (winner === replica) await checkWritable(replica, clients)
  await checkHistory(replica, clients)
}

/** `etcdctl alarm disarm` lifts the fence. No client writes to the source directly, and no member may do so for one. */
async function disarmAfterPromotion(scene: Scene): Promise<void> {
  const { sites, replica, clients, faults } = scene
  const client = new Client(sites.source, 'operator')
  clients.writesAt = undefined
  await moveReaders(scene)
  await faults.injectDuring(async () => {
    await repeatUntil(replica, PRIMARY, () => runCommand(replica, promote, unchecked))
    await within(replica, patienceMs, 'an alarm can be disarmed', async () => {
      for (const memberId of await listFences(sites.source)) {
        await client.call(maintenance.alarm, { action: AlarmAction.DEACTIVATE, alarm: AlarmType.CORRUPT, memberId })
      }
    })
    replica.runLog.note('the operator has disarmed the alarms of the source')
    await replica.outside.sleep(1_100)
  })
  await checkFences(sites.source, [(await awaitStableState(replica)).fenceId])
  await checkWritable(replica, clients)
  await checkHistory(replica, clients)
}

/** The source loses power, and returns after the promotion. Only writes that bypassed the replica may be lost. */
async function promoteWithoutSource(scene: Scene): Promise<void> {
  const { replica } = scene
  if ((await runCommand(replica, promote, { sourceLost: true })) === undefined) {
    replica.runLog.fail('there is one writer', 'the replica was promoted although its source has a quorum')
  }
  await loseSource(scene)
}

/** The source loses power right after a promotion has fenced it, and returns with the fence of that aborted attempt. */
async function loseSourceWhileFencing(scene: Scene): Promise<void> {
  const { sites, replica } = scene
  await moveReaders(scene)
  const attempts = within(replica, patienceMs, 'a promotion starts', async () => {
    await runCommand(replica, promote, { ...unchecked, timeoutMs: 300 })
    return (stateOf(replica)?.version ?? 0) > 1
  })
  while (!sites.source.newestMember?.maintenance.alarms().length) await replica.outside.sleep(0.5)
  await Promise.all([attempts, loseSource(scene)])
}

async function loseSource(scene: Scene): Promise<void> {
  const { sites, replica, clients, faults } = scene
  const { machines } = sites.source
  const powerOn = machines.map(({ supervisor }) => supervisor.shut())
  for (const machine of machines) machine.crash('power')
  clients.writesAt = undefined
  await moveReaders(scene)
  await faults.injectDuring(async () => {
    await repeatUntil(replica, PRIMARY, () => runCommand(replica, promote, { sourceLost: true }))
    if ((await runCommand(replica, forget, {})) === undefined)
      replica.runLog.fail('there is one writer', 'a lost source was forgotten before it was fenced')
    for (const start of powerOn) start()
    await replica.outside.sleep(2_000)
  })
  const { fenceId, promotedRevision } = await awaitStableState(replica)
  await checkFences(sites.source, [fenceId])
  await checkWritable(replica, clients)
  await checkHistory(replica, clients)
  const lost = clients.acknowledgedByReplica.find(
    (revision) => revision > promotedRevision && revision < defaultRevisionBump,
  )
  if (lost !== undefined)
    replica.runLog.fail('nothing acknowledged is lost', `the promotion at ${promotedRevision} skipped revision ${lost}`)
}

/** The way back. If a fault stops the feed, the operator starts again with a new target. */
async function feedAndDemote(scene: Scene): Promise<void> {
  const { sites, replica, clients, faults } = scene
  await moveReaders(scene)
  await repeatUntil(replica, PRIMARY, () => runCommand(replica, promote, unchecked))
  clients.writesAt = undefined
  const startFeed = async (): Promise<void> => {
    for (const machine of [...sites.source.machines, ...(sites.target?.machines ?? [])]) machine.scrap()
    await repeatUntil(replica, FEEDING, () => runCommand(replica, feed, { endpoints: sites.targetEndpoints }))
    await sites.restore('target', await takeSnapshot(replica))
    await replica.outside.sleep(400)
  }
  await faults.injectDuring(async () => {
    await repeatUntil(replica, FOLLOWING, async () => {
      if (stateOf(replica)?.phase === PRIMARY) await startFeed()
      await runCommand(replica, demote, {})
    })
    clients.writesAt = sites.target
    clients.readsAt = sites.target
  })
  await awaitStableState(replica)
  await checkFollowing(replica, sites.remote)
  await checkWritable(replica, clients)
  await checkHistory(replica, clients)
}

/**
 * The source is restored from an older backup. In most runs, its new history has passed the replica's revision before the
 * replica reconnects, so only a comparison of the histories shows the difference.
 */
async function restoreSource({ sites, replica, clients, faults }: Scene): Promise<void> {
  const { runLog, outside } = replica
  const backup = await takeSnapshot(sites.source)
  await outside.sleep(500)
  await checkWritable(replica, clients)
  await checkHistory(replica, clients)
  clients.stopWatching()
  const lastRevision = sites.source.newestMember?.machine.store.revision ?? 0
  faults.partition(replica.machines, sites.source.machines, 5_000)
  const source = await sites.restore('source', backup)
  const client = new Client(source, 'writer')
  const count = client.random.chance(0.25) ? 0 : lastRevision - (await backup.revision()) + 3
  for (let i = 0; i < count; i++)
    await within(source, recoveryMs, 'the restored source accepts writes', () =>
      client.call(kv.put, { key: `restored/${i}` }),
    )
  runLog.note(`the source was restored, and has written ${count} revisions`)
  await faults.injectDuring(() =>
    within(replica, patienceMs, 'a replica detects another history', async () => {
      const revision = replica.newestMember?.machine.store.revision ?? 0
      if (revision > lastRevision)
        runLog.fail(
          'a replica holds one history',
          `it has revision ${revision}, but its history ended at ${lastRevision}`,
        )
      return stateOf(replica)?.phase === DIVERGED
    }),
  )
  await awaitStableState(replica)
  // A diverged replica is a proxy, so its clients see the source's new history.
  replica.revision = 0
  const proxied = new Client(replica, 'inspector')
  await within(replica, recoveryMs, 'a diverged replica proxies requests', async () => {
    await proxied.call(kv.put, { key: 'proxied' })
    const responses = [
      await proxied.call(kv.range, { key: 'proxied' }),
      await client.call(kv.range, { key: 'proxied' }),
    ]
    return responses.every(({ kvs }) => kvs.length === 1)
  })
}
