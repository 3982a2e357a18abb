/** Random changes to a pair of clusters of which one copies the other. Few keys and lease IDs make the changes interact. */
import * as fc from 'fast-check'
import type { Client } from '../../../src/client/index.ts'
import { KvService, type RequestOpInit } from '../../../src/generated/etcdserverpb/kv.ts'
import { eventually } from '../../support/eventually.ts'

export interface Pair {
  /** The clusters that accept writes. */
  readonly writable: readonly Client[]
  /** The cluster that is being copied to, if any. */
  readonly copy?: Client
  /** The cluster at which users may change, if any. */
  readonly usersAt?: Client
}

/** `client` is one of the writable clusters. */
type Step = (client: Client, pair: Pair) => Promise<unknown>

const prefixes = ['a/', 'b/', 'c/', '\xff\0']
const key = fc.tuple(fc.constantFrom(...prefixes), fc.nat(12)).map(([prefix, number]) => `${prefix}${number}`)
const value = fc.oneof(
  { weight: 30, arbitrary: fc.uint8Array({ maxLength: 40 }).map((bytes) => Buffer.from(bytes)) },
  { weight: 1, arbitrary: fc.nat(255).map((byte) => Buffer.alloc(100_000, byte)) },
)
const leaseId = fc.constantFrom(1n, 2n, 3n, 2n ** 63n - 1n)
const longTtl = fc.integer({ min: 3_000, max: 9_000 })

const putOp = (key: string, value: Buffer, lease = 0n): RequestOpInit => ({
  request: { case: 'requestPut', value: { key, value, lease } },
})
const deleteOp = (key: string, rangeEnd = ''): RequestOpInit => ({
  request: { case: 'requestDeleteRange', value: { key, rangeEnd } },
})
const txnOp = (success: readonly RequestOpInit[]): RequestOpInit => ({
  request: { case: 'requestTxn', value: { success } },
})
const commit = (client: Client, success: readonly RequestOpInit[]) => client.call(KvService.methods.txn, { success })

const put = fc.tuple(key, value, fc.oneof(fc.constant(0n), fc.constant(0n), leaseId)).map((args) => putOp(...args))
const remove = fc.oneof(
  key.map((key) => deleteOp(key)),
  fc.tuple(key, key).map((ends) => deleteOp(...(ends.sort() as [string, string]))),
)
const { operation } = fc.letrec<{ operation: RequestOpInit }>((tie) => ({
  operation: fc.oneof(
    { maxDepth: 3 },
    { weight: 6, arbitrary: put },
    { weight: 2, arbitrary: remove },
    { weight: 3, arbitrary: fc.array(tie('operation'), { maxLength: 3 }).map(txnOp) },
  ),
}))

function step<T>(
  weight: number,
  input: fc.Arbitrary<T>,
  run: (input: T, client: Client, pair: Pair) => Promise<unknown>,
) {
  return {
    weight,
    arbitrary: input.map(
      (drawn): Step =>
        (client, pair) =>
          run(drawn, client, pair),
    ),
  }
}

/** Puts `count` keys in one revision. Nesting lets a transaction exceed etcd's limit of 128 operations. */
export function putMany(client: Client, prefix: string, count: number, value: Buffer): Promise<unknown> {
  const group = (start: number) =>
    txnOp(Array.from({ length: Math.min(50, count - start) }, (_, i) => putOp(`${prefix}${start + i}`, value)))
  return commit(
    client,
    Array.from({ length: Math.ceil(count / 50) }, (_, i) => group(50 * i)),
  )
}

/** Compacts at most to the copy's revision, because a compaction past it rightly ends the copying. */
async function compact(revisionsKept: number, client: Client, { copy = client }: Pair): Promise<void> {
  const { header } = await copy.kv.get('any', { serializable: true })
  if (header.revision > revisionsKept) await client.kv.compact(header.revision - revisionsKept)
}

/** Revokes a lease and grants its ID again at once, so that the copy sees no moment without the lease. */
export async function reuseLease(client: Client, id: bigint, ttlSeconds: number): Promise<void> {
  if ((await client.leases.list()).ids.includes(id)) await client.leases.revoke(id)
  await client.leases.grant(ttlSeconds, { id })
  await client.kv.put(`leased/${id}`, '', { leaseId: id })
}

async function changeUsers([kind, number]: readonly [number, number], _: Client, { usersAt }: Pair): Promise<void> {
  if (usersAt === undefined) return
  const { auth } = usersAt
  const user = `user${number}`
  const role = `role${number}`
  if (kind === 0) return auth.deleteUser(user)
  if (kind === 1) return auth.deleteRole(role)
  if (!(await auth.users()).includes(user)) await auth.addUser(user, kind === 2 ? undefined : 'password')
  if (!(await auth.roles()).includes(role)) await auth.addRole(role)
  await auth.grantPermission(role, kind % 2 === 0 ? 'read' : 'readwrite', `prefix${kind}`, { prefix: kind > 3 })
  await auth.grantRole(user, role)
}

const anyStep = fc.oneof(
  step(60, fc.array(operation, { minLength: 1, maxLength: 3 }), (ops, client) => commit(client, ops)),
  step(20, fc.tuple(key, value), ([key, value], client) => client.call(KvService.methods.put, { key, value })),
  step(3, fc.tuple(key, value), ([key, value], client) =>
    commit(client, [txnOp([putOp(key, value)]), txnOp([deleteOp(key)])]),
  ),
  step(3, fc.integer({ min: 100, max: 600 }), (count, client) => putMany(client, 'many/', count, Buffer.from('v'))),
  step(4, fc.constantFrom('a/', 'b/', 'many/', 'many/1'), (prefix, client) =>
    client.kv.delete(prefix, { prefix: true }),
  ),
  step(10, fc.tuple(leaseId, longTtl), ([id, ttl], client) => client.leases.grant(ttl, { id })),
  step(3, fc.tuple(leaseId, longTtl), ([id, ttl], client) => reuseLease(client, id, ttl)),
  step(4, leaseId, (id, client) => client.leases.revoke(id)),
  step(2, leaseId, (id, client) => client.leases.keepAliveOnce(id)),
  step(3, fc.constantFrom(0, 1, 5, 30), compact),
  step(3, fc.tuple(fc.nat(5), fc.nat(2)), changeUsers),
)

/** The errors that random requests cause on any etcd. */
const expectedErrors =
  /duplicate key given|lease not found|lease already exists|has been compacted|(user|role) name not found/

/** Runs `count` steps that the seed determines. */
export async function runHistory(pair: Pair, seed: number, count: number): Promise<void> {
  for (const [run, choice] of await fc.sample(fc.tuple(anyStep, fc.nat()), { seed, numRuns: count })) {
    const client = pair.writable[choice % pair.writable.length]
    try {
      if (client !== undefined) await run(client, pair)
    } catch (error) {
      if (!expectedErrors.test(String(error))) throw error
    }
  }
}

/** Attaches keys to a short lease, and resolves once its expiry has deleted them. */
export async function expireLease(client: Client, ttlSeconds: number): Promise<void> {
  const { id } = await client.leases.grant(ttlSeconds, { id: 77n })
  try {
    await commit(
      client,
      ['z', 'x', 'y'].map((name) => putOp(`expiring/${name}`, Buffer.from(name), id)),
    )
  } catch (error) {
    // On a loaded machine, the lease can expire first.
    if (!/lease not found/.test(String(error))) throw error
  }
  await eventually('the lease expires', async () => !(await client.leases.list()).ids.includes(id) || undefined)
}
