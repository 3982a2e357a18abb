/**
 * Two members believe that they are the leader only briefly, which other clients usually miss. This client waits for
 * those moments.
 */
import type { Machine } from '../machine.ts'
import type { World } from '../world.ts'
import { Client, catchCallFailed, kv, lease } from './client.ts'
import { checkSuccessor } from './leases.ts'

const deadlineMs = 300

export async function probeReplacedLeaders(world: World): Promise<void> {
  const client = new Client(world, 'prober')
  while (world.busy) {
    await client.pause(300)
    const { leader } = world
    const old = world.machines.find((machine) => machine !== leader && machine.member?.isLeader)
    if (leader === undefined || old === undefined) continue
    world.runLog.count('replaced leaders asked')
    await Promise.all([renew(client, old), probeForStaleState(client, { leader, old })].map(catchCallFailed))
  }
}

async function renew(client: Client, at: Machine): Promise<void> {
  const id = [...(at.member?.machine.leases.list() ?? [])].at(-1)?.id ?? 0n
  const requestedMs = client.world.nowMs
  const renewed = await client.call(lease.leaseKeepAlive, { id }, { at, deadlineMs })
  if (renewed.ttl > 0) checkSuccessor(client.world, renewed, requestedMs)
}

/** Queries the old leader and its followers for a lease and a revision that they may not know yet. `Client` checks the revision. */
async function probeForStaleState(client: Client, { leader, old }: Record<'leader' | 'old', Machine>): Promise<void> {
  const { id } = await client.call(lease.leaseGrant, { ttl: 2 }, { at: leader, deadlineMs })
  await client.call(kv.put, { key: 'news' }, { at: leader, deadlineMs })
  const behind = client.world.machines.filter(({ member }) => member?.raftTerm === old.member?.raftTerm)
  const [{ ttl }] = await Promise.all([
    client.call(lease.leaseTimeToLive, { id }, { at: old, deadlineMs }),
    ...behind.map((at) => catchCallFailed(client.call(kv.range, { key: 'news' }, { at, deadlineMs }))),
  ])
  if (ttl < 0)
    client.world.runLog.fail(
      'no lease ends early',
      `${old.name} calls a lease gone that ${leader.name} has just granted`,
    )
}
