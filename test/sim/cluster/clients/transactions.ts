/**
 * Transactions that read a prefix, write many of its keys and read it again. They move keys between two leases, which
 * are revoked or expire concurrently. With a small cache, applying one has to wait for the storage engine.
 */
import type { RequestOpInit, ResponseOp } from '../../../../src/generated/etcdserverpb/kv.ts'
import type { KeyValue } from '../../../../src/generated/mvccpb/kv.ts'
import type { World } from '../world.ts'
import { Client, kv, lease } from './client.ts'
import { withPrefix } from './key-ranges.ts'

const keys = withPrefix('txn/')
const readAll: RequestOpInit = { request: { case: 'requestRange', value: keys } }

export function transact(world: World): Promise<void> {
  const client = new Client(world, 'transactor')
  return client.repeat(async () => {
    const first = await client.call(lease.leaseGrant, { ttl: 2 })
    const second = await client.call(lease.leaseGrant, { ttl: 3 })
    for (let left = client.random.between(1, 3); left > 0; left--) {
      await rewrite(client, [0n, first.id, second.id])
      await client.pause(1_500)
    }
    await revoke(client, second.id)
  })
}

async function rewrite(client: Client, leases: readonly bigint[]): Promise<void> {
  const { random, world } = client
  const put = (key: string): RequestOpInit => {
    const value = Buffer.from(String(world.nowMs).padEnd(random.pick([20, 20, 300]), '.'))
    return { request: { case: 'requestPut', value: { key, value, lease: random.pick(leases), prevKv: true } } }
  }
  const remove = (key: string): RequestOpInit => ({ request: { case: 'requestDeleteRange', value: { key } } })
  const names = new Set(Array.from({ length: random.between(1, 14) }, () => keys.key + random.below(20)))
  const writes = [...names].map((key, i) => (i > 0 && random.chance(0.2) ? remove(key) : put(key)))
  const nested: RequestOpInit = { request: { case: 'requestTxn', value: { success: writes.splice(3) } } }
  const { header, responses } = await client.call(kv.txn, { success: [readAll, ...writes, nested, readAll] })
  const revision = header?.revision ?? 0
  world.history.onListing(revision - 1, kvsOf(responses[0]), keys)
  world.history.onListing(revision, kvsOf(responses.at(-1)), keys)
}

async function revoke(client: Client, id: bigint): Promise<void> {
  await client.call(lease.leaseRevoke, { id })
  const { kvs } = await client.call(kv.range, keys)
  const left = kvs.find((each) => each.lease === id)
  const { runLog } = client.world
  if (left !== undefined) runLog.fail('keys end with their lease', `${left.key} outlives lease ${id.toString(16)}`)
}

function kvsOf(op: ResponseOp | undefined): readonly KeyValue[] {
  return op?.response?.case === 'responseRange' ? op.response.value.kvs : []
}
