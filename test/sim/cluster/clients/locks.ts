/** Clients that compete for one lock or election. The winner must have the oldest key for as long as its key exists. */
import { ElectionService } from '../../../../src/generated/v3electionpb/v3election.ts'
import { LockService } from '../../../../src/generated/v3lockpb/v3lock.ts'
import type { World } from '../world.ts'
import { Client, kv, lease } from './client.ts'
import { longestTtlSeconds } from './leases.ts'

interface Won {
  readonly key: string
  readonly release: () => Promise<unknown>
}

const contests = {
  async lock(client: Client, id: bigint): Promise<Won> {
    const { key } = await client.call(LockService.methods.lock, { name: 'lock', lease: id })
    return { key, release: () => client.call(LockService.methods.unlock, { key }) }
  },
  async election(client: Client, id: bigint): Promise<Won> {
    const { leader } = await client.call(ElectionService.methods.campaign, { name: 'election', lease: id })
    return { key: leader?.key ?? '', release: () => client.call(ElectionService.methods.resign, { leader }) }
  },
}

export async function compete(world: World): Promise<void> {
  const name = world.newRandom().pick(['lock', 'election'] as const)
  const rivals = [new Client(world, 'rival 1'), new Client(world, 'rival 2')]
  await Promise.all(rivals.map((client) => client.repeat(() => takeTurn(client, name))))
}

async function takeTurn(client: Client, name: keyof typeof contests): Promise<void> {
  const { id } = await client.call(lease.leaseGrant, { ttl: longestTtlSeconds })
  const won = await contests[name](client, id)
  const { kvs } = await client.call(kv.range, { key: `${name}/`, rangeEnd: `${name}0` })
  const queue = kvs.toSorted((a, b) => a.createRevision - b.createRevision).map(({ key }) => key)
  if (queue.indexOf(won.key) > 0) {
    client.world.runLog.fail('locks and elections are exclusive', `${won.key} has won while ${queue[0]} is still there`)
  }
  await client.pause(2_000)
  await (client.random.chance(0.7) ? won.release() : client.call(lease.leaseRevoke, { id }))
}
