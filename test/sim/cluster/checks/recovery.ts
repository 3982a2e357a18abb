/** Liveness checks: what must happen, and how soon, once the faults have stopped. */
import { allKeys, CallFailed, Client, catchCallFailed, cluster, kv, lease } from '../clients/client.ts'
import { freeSpaceOnAlarm } from '../clients/janitor.ts'
import { longestTtlSeconds } from '../clients/leases.ts'
import type { Watcher } from '../clients/watcher.ts'
import type { Machine } from '../machine.ts'
import { electionTimeoutMs, type World } from '../world.ts'
import { compareHashes } from './members.ts'

/**
 * Time limit per recovery step. Allows for a slow sync, a dead connection, a restart and some split votes in sequence.
 */
const stepMs = 25 * electionTimeoutMs

/**
 * Checks that every damaged member is repaired, once the faults have stopped.
 * @returns false if the faults have left no healthy leader with a quorum without a damaged member, so that only an
 * operator can recover the cluster
 */
export async function awaitRepairs(world: World): Promise<boolean> {
  const isListed = ({ peerUrls }: Machine): boolean =>
    world.newestMember?.cluster.members().some((each) => each.peerUrls[0] === peerUrls[0]) ?? true
  const listDamaged = (): Machine[] => world.inService.filter((each) => each.repairs.isDamaged && isListed(each))
  // One repair can depend on another, so each gets the whole time limit.
  for (let count = listDamaged().length; count > 0; count = listDamaged().length) {
    const untilMs = world.nowMs + stepMs
    while (listDamaged().length === count && world.nowMs < untilMs) await world.outside.sleep(100)
    if (listDamaged().length !== count) continue
    await rejectUnusedLeader(world, listDamaged())
    if (listDamaged().length !== count) continue
    world.runLog.note('no healthy member can repair the damaged ones')
    world.runLog.count('clusters beyond repair')
    return false
  }
  return true
}

/** A leader that lacks a quorum steps down, so one that has kept its term for this long has a quorum. */
async function rejectUnusedLeader(world: World, damaged: readonly Machine[]): Promise<void> {
  const { leader } = world
  const term = leader?.member?.raftTerm
  await world.outside.sleep(stepMs)
  if (leader === undefined || leader !== world.leader || leader.member?.raftTerm !== term) return
  if (leader.repairs.isDamaged || damaged.some(({ repairs }) => !repairs.isDamaged)) return
  const voters = world.machines.filter((each) => world.isVoter(each))
  const due = damaged.find(
    (machine) => voters.filter((each) => each !== machine && each.member).length > voters.length / 2,
  )
  if (due === undefined) return
  const detail = [`${leader.name} does not repair ${due.name}`, ...world.inService.map(describe)].join('\n  ')
  world.runLog.fail('a healthy leader with a quorum repairs every member', detail)
}

export async function awaitRecovery(client: Client): Promise<void> {
  const { world } = client
  await within(world, stepMs, 'a write succeeds after the faults', () => client.call(kv.put, { key: 'alive' }))
  await within(world, stepMs, 'every member is up again', async () => {
    for (const at of await listedMachines(client)) await client.call(kv.put, { key: 'alive' }, { at })
  })
}

/** Runs after the clients have stopped. */
export async function checkAtRest(client: Client, watchers: readonly Watcher[]): Promise<void> {
  const { world } = client
  await within(
    world,
    longestTtlSeconds * 1000 * world.profile.stretch + stepMs,
    'no lease lives for ever',
    async () => {
      if ((await client.call(lease.leaseLeases, {})).leases.length > 0) return false
      const { header, kvs } = await client.call(kv.range, allKeys)
      world.history.onListing(header?.revision ?? 0, kvs)
      return kvs.every((each) => each.lease === 0n)
    },
  )
  await within(world, stepMs, 'no alarm stays', () => freeSpaceOnAlarm(client))
  await within(world, stepMs, 'members agree', async () => {
    await writePastCompaction(client)
    return compareHashes(client, await listedMachines(client))
  })
  await within(world, stepMs, 'watches catch up', async () =>
    watchers.every(({ revision }) => revision >= world.revision),
  )
  world.history.check(world.journal)
  world.replicas.checkSkips(world.journal)
  await checkDrained(world, () => listedMachines(client))
  await checkRemovedMembersExit(world)
}

/** Checks that the queues and reservations of these machines become empty. The clients must have stopped. */
export function checkDrained(world: World, listMachines: () => Promise<readonly Machine[]>): Promise<void> {
  return within(world, stepMs, 'queues drain', async () =>
    (await listMachines()).every(({ process }) => process?.findLeaks()?.length === 0),
  )
}

/**
 * Hashes at the compact revision may never become comparable. As in etcd, a member that ran the compaction returns the
 * hash that it stored then, with the previous compact revision. A member that has since restarted or installed a
 * snapshot computes a new one.
 */
async function writePastCompaction(client: Client): Promise<void> {
  const { newestMember, revision } = client.world
  if (newestMember?.machine.store.compactRevision === revision) await client.call(kv.put, { key: 'alive' })
}

/** Checks that a restored cluster starts with the old cluster's data at the backup's revision. */
export async function checkRestored(world: World): Promise<void> {
  const { origin } = world
  if (origin === undefined) return
  const client = new Client(world, 'restorer')
  await client.repeat(async () => {
    const revision = world.firstRevision
    origin.world.history.onListing(origin.revision, (await client.call(kv.range, { ...allKeys, revision })).kvs)
    world.runLog.count('restored keys compared')
    await client.pause(5_000)
  })
}

/** Checks that removed members exit, if they know of their removal and still know a voter that can confirm it. */
async function checkRemovedMembersExit(world: World): Promise<void> {
  const voters = world.newestMember?.machine.confState.voters ?? []
  const removed = world.machines
    .filter(({ member }) => member?.machine.membership.isRemoved(member.memberId))
    .filter(({ member }) => member?.machine.confState.voters.some((id) => voters.includes(id)))
    .map(({ process }) => process)
  await within(world, stepMs, 'a removed member ends', async () => removed.every((process) => !process?.alive))
}

async function listedMachines(client: Client): Promise<Machine[]> {
  const { members } = await client.call(cluster.memberList, { linearizable: true })
  return client.world.machines.filter((machine) => members.some(({ peerUrls }) => peerUrls[0] === machine.peerUrls[0]))
}

/** Retries until `attempt` neither fails nor returns false. */
export async function within(
  world: World,
  limitMs: number,
  rule: string,
  attempt: () => Promise<unknown>,
): Promise<void> {
  const untilMs = world.nowMs + limitMs
  for (;;) {
    const outcome = await catchCallFailed(attempt())
    if (outcome !== false && !(outcome instanceof CallFailed)) return
    if (world.nowMs > untilMs) {
      const last = outcome === false ? '' : `: ${outcome.message}`
      world.runLog.fail(rule, [`not within ${limitMs} ms${last}`, ...world.inService.map(describe)].join('\n  '))
    }
    await world.outside.sleep(300)
  }
}

function describe({ name, member, process }: Machine): string {
  if (member === undefined) return `${name}: ${process === undefined ? 'down' : 'no member is open'}`
  const { role, term, lastIndex, commit, applied } = member.consensus.status()
  const members = member.cluster
    .members()
    .map((each) => `${each.name || 'unstarted'}${each.isLearner ? ' (learner)' : ''}`)
  const serves = process?.methods === undefined ? 'does not serve' : 'serves'
  const queued = process?.findLeaks()?.join(', ') || 'empty'
  return `${name}: ${role} in term ${term}, log ${lastIndex}, commit ${commit}, applied ${applied}, ${serves}, knows ${members.join(' ')}, queues ${queued}`
}
