/**
 * A tenant that writes against small, nested quotas, while an operator changes them. Quotas that never bind cover the
 * other workloads' keys, so that their transactions, deletes and lease expiries are counted too.
 */
import type { RequestOpInit } from '../../../../src/generated/etcdserverpb/kv.ts'
import { QuotasService } from '../../../../src/generated/keelson/quota.ts'
import type { World } from '../world.ts'
import { CallFailed, Client, catchCallFailed, kv, lease } from './client.ts'
import { withPrefix } from './key-ranges.ts'

const { quotaSet, quotaList, quotaRemove } = QuotasService.methods
const tenantPrefixes = ['tenant/', 'tenant/a', 'tenant/a/', 'tenant/b/']
const otherPrefixes = ['txn/', 'txn/1', 'churn/', 'l']

export function useQuotas(world: World): Promise<unknown> {
  const operator = new Client(world, 'quota operator')
  const tenant = new Client(world, 'tenant')
  let writes = 0
  return Promise.all([
    operator.repeat(() => operator.random.pick([changeQuota, changeQuota, compareUsage])(operator)),
    tenant.repeat(() => write(tenant, `${world.nowMs}-${writes++}`), world.profile.thinkMs / 2),
  ])
}

async function changeQuota(client: Client): Promise<void> {
  const { random } = client
  const prefix = random.pick(random.chance(0.6) ? tenantPrefixes : otherPrefixes)
  const small = {
    bytes: random.pick([0, 150, 600]),
    keys: random.between(1, 6),
    writeBytesPerSecond: random.pick([0, 40]),
  }
  if (random.chance(0.2)) await client.call(quotaRemove, { prefix })
  else await client.call(quotaSet, { prefix, limits: tenantPrefixes.includes(prefix) ? small : { bytes: 2 ** 40 } })
}

/** @param name unique, so that the history check can tell whether a rejected put took effect */
async function write(client: Client, name: string): Promise<void> {
  const { random, world } = client
  const drawKey = (): string => `${random.pick(tenantPrefixes)}${random.below(3)}`
  const id = random.chance(0.3) ? (await client.call(lease.leaseGrant, { ttl: 2 })).id : 0n
  const [deleted, ...keys] = new Set(Array.from({ length: random.between(2, 4) }, drawKey))
  const puts = keys.map((key) => ({ key, value: Buffer.from(name.padEnd(random.pick([10, 100]), '.')), lease: id }))
  const ops = puts.map((value): RequestOpInit => ({ request: { case: 'requestPut', value } }))
  if (random.chance(0.5)) ops.push({ request: { case: 'requestDeleteRange', value: { key: deleted } } })
  const nested: RequestOpInit = { request: { case: 'requestTxn', value: { success: ops.splice(1) } } }
  const outcome = await catchCallFailed(client.call(kv.txn, { success: [...ops, nested] }))
  if (!(outcome instanceof CallFailed) || !outcome.message.includes('quota exceeded')) return
  world.runLog.count('quota rejections')
  for (const { key, value } of puts) world.history.onPutRejected(key, value.toString())
}

/** The usage that any member reports must be that of the keys which any other member returns at the same revision. */
async function compareUsage(client: Client): Promise<void> {
  const { runLog } = client.world
  const { header, quotas } = await client.call(quotaList, { serializable: client.random.chance(0.5) })
  const revision = header?.revision ?? 0
  for (const { prefix, usedBytes, usedKeys } of quotas) {
    const { kvs } = await client.call(kv.range, { ...withPrefix(prefix), revision })
    const bytes = kvs.reduce((sum, { key, value }) => sum + key.length + value.length, 0)
    runLog.count('quota usage compared')
    if (bytes === usedBytes && kvs.length === usedKeys) continue
    const detail = `${prefix} uses ${usedKeys} keys and ${usedBytes} bytes at revision ${revision}, a range has ${kvs.length} and ${bytes}`
    runLog.fail('quota usage agrees with reads', detail)
  }
}
