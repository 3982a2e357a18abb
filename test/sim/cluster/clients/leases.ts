/**
 * Grants leases, attaches a key to each, renews them for a while and lets them expire. A promised TTL counts from when
 * the request was sent.
 */
import type { LeaseKeepAliveResponse } from '../../../../src/generated/etcdserverpb/lease.ts'
import type { World } from '../world.ts'
import { CallFailed, Client, catchCallFailed, kv, lease } from './client.ts'

export const longestTtlSeconds = 5
/** By this time, a checkpoint that was in flight during a renewal has usually been applied. */
const checkpointAppliedMs = 200

export function holdLeases(world: World, name: string): Promise<void> {
  const client = new Client(world, name)
  let held = 0
  return client.repeat(() => hold(client, `lease${world.generation}/${name}/${held++}`))
}

async function hold(client: Client, key: string): Promise<void> {
  const { world, random } = client
  let requestedMs = world.nowMs
  const { id, ttl } = await client.call(lease.leaseGrant, {
    ttl: random.between(2, longestTtlSeconds * world.profile.stretch),
  })
  world.history.onPromised(key, requestedMs + ttl * 1000)
  await client.call(kv.put, { key, lease: id })
  for (let renewals = random.below(6); renewals > 0 && world.busy; renewals--) {
    const left = await catchCallFailed(client.call(lease.leaseTimeToLive, { id }, { deadlineMs: 300 }))
    if (!(left instanceof CallFailed) && left.ttl < 0) return world.history.onGone(key)
    await client.pause(ttl * 500)
    requestedMs = world.nowMs
    const renewed = await catchCallFailed(client.call(lease.leaseKeepAlive, { id }))
    if (renewed instanceof CallFailed) continue
    if (renewed.ttl <= 0) return world.history.onGone(key)
    world.history.onPromised(key, requestedMs + renewed.ttl * 1000)
    checkSuccessor(world, renewed, requestedMs)
    const untilMs = requestedMs + renewed.ttl * 1000
    world.outside.after(checkpointAppliedMs, () => checkCheckpoint(world, renewed, untilMs))
  }
}

/**
 * Checks the checkpoint that the next leader would start from. Few runs change leader at the moment that would expose a
 * bad one.
 */
function checkCheckpoint(
  { leader, nowMs, runLog, promises }: World,
  { header, id }: LeaseKeepAliveResponse,
  untilMs: number,
): void {
  const member = leader?.member
  if (member === undefined || member.raftTerm !== header?.raftTerm || member.machine.appliedTerm !== member.raftTerm)
    return
  // A paused leader may not know that it was replaced. Its successor may have served the renewal, because the header
  // is filled in before a renewal is forwarded, as in etcd.
  if (promises.hasLeaderAfter(member.raftTerm)) return
  const seconds = member.machine.leases.get(id)?.remainingTtlSeconds ?? 0
  if (seconds > 0 && nowMs + seconds * 1000 < untilMs)
    runLog.fail(
      'no lease ends early',
      `a checkpoint leaves ${seconds} s of the ${Math.ceil(untilMs - nowMs)} ms that are promised`,
    )
}

/** The successor must honor lease time that a replaced leader promised, although it never learns of the promise. */
export function checkSuccessor(
  { leader, nowMs, runLog }: World,
  { header, id, ttl }: LeaseKeepAliveResponse,
  requestedMs: number,
): void {
  if (leader?.member === undefined || leader.member.raftTerm <= (header?.raftTerm ?? 0)) return
  const earlyMs =
    requestedMs + ttl * 1000 - nowMs - (leader.member.leases.lessor.remainingMs(id) ?? Number.POSITIVE_INFINITY)
  if (earlyMs <= 0) return
  runLog.fail(
    'no lease ends early',
    `a renewal in term ${header?.raftTerm} promises ${Math.ceil(earlyMs)} ms more than ${leader.name} will give`,
  )
}
