/** Leases: ids, TTLs, attached keys and expiry. */
import assert from 'node:assert/strict'
import type { LeaseKeepAliveResponse } from '../../src/generated/etcdserverpb/lease.ts'
import { Code } from '../../src/rules/errors.ts'
import { StreamReader } from '../support/client.ts'
import { eventually } from '../support/eventually.ts'
import { assertRpcError, isLeaderEndpoint, methods, prefixRangeEnd, revisionOf, section } from './harness.ts'

const notFound = 'etcdserver: requested lease not found'

section('1.4 LeaseGrant', {}, (behaviour) => {
  behaviour('the server chooses a positive id', async ({ client }) => {
    const { id, ttl, error, header } = await client.call(methods.leaseGrant, { ttl: 60 })
    assert.ok(id > 0n)
    assert.deepEqual([ttl, error], [60, ''])
    assert.ok(header !== undefined && header.revision > 0)
  })

  behaviour('the client may choose the id, even a negative one', async ({ client }) => {
    const id = -BigInt(Date.now())
    assert.equal((await client.call(methods.leaseGrant, { ttl: 60, id })).id, id)
    await client.call(methods.leaseRevoke, { id })
  })

  behaviour('an id in use is rejected', async ({ client }) => {
    const { id } = await client.call(methods.leaseGrant, { ttl: 60 })
    const call = client.call(methods.leaseGrant, { ttl: 60, id })
    await assertRpcError(call, Code.FailedPrecondition, 'etcdserver: lease already exists')
  })

  behaviour('a TTL below the minimum is raised, and one above the maximum is rejected', async ({ client }) => {
    for (const ttl of [1, 0, -5]) assert.equal((await client.call(methods.leaseGrant, { ttl })).ttl, 2)
    assert.equal((await client.call(methods.leaseGrant, { ttl: 9_000_000_000 })).ttl, 9_000_000_000)
    const call = client.call(methods.leaseGrant, { ttl: 9_000_000_001 })
    await assertRpcError(call, Code.OutOfRange, 'etcdserver: too large lease TTL')
  })
})

section('1.4 LeaseRevoke', {}, (behaviour) => {
  behaviour('a revoke deletes all keys of the lease in one revision', async ({ client, prefix }) => {
    const at = prefix()
    const { id } = await client.call(methods.leaseGrant, { ttl: 60 })
    for (const key of ['c', 'a', 'b']) await client.call(methods.put, { key: at + key, lease: id })
    const { header } = await client.call(methods.range, { key: at })
    const revoked = await client.call(methods.leaseRevoke, { id })
    assert.equal(revisionOf(revoked), (header?.revision ?? 0) + 1)
    assert.equal((await client.call(methods.range, { key: at, rangeEnd: prefixRangeEnd(at) })).count, 0)
  })

  behaviour('revoking a lease without keys creates no revision', async ({ client }) => {
    const granted = await client.call(methods.leaseGrant, { ttl: 60 })
    const revoked = await client.call(methods.leaseRevoke, { id: granted.id })
    assert.equal(revisionOf(revoked), revisionOf(granted))
  })

  behaviour('an unknown lease is not found', async ({ client }) => {
    await assertRpcError(client.call(methods.leaseRevoke, { id: 4_711n }), Code.NotFound, notFound)
    await assertRpcError(client.call(methods.leaseRevoke, {}), Code.NotFound, notFound)
  })
})

section('1.4 LeaseTimeToLive and LeaseLeases', {}, (behaviour) => {
  behaviour('the remaining and granted TTL are returned, and the keys on request', async ({ client, prefix }) => {
    const key = prefix()
    const { id } = await client.call(methods.leaseGrant, { ttl: 60 })
    await client.call(methods.put, { key, lease: id })
    const plain = await client.call(methods.leaseTimeToLive, { id })
    assert.deepEqual([plain.id, plain.grantedTtl, plain.keys], [id, 60, []])
    assert.ok(plain.ttl <= 60 && plain.ttl >= 50)
    assert.deepEqual((await client.call(methods.leaseTimeToLive, { id, keys: true })).keys, [key])
  })

  behaviour('an unknown lease has a TTL of -1', async ({ client }) => {
    const { id, ttl, grantedTtl, header } = await client.call(methods.leaseTimeToLive, { id: 4_711n, keys: true })
    assert.deepEqual([id, ttl, grantedTtl], [4_711n, -1, 0])
    assert.ok(header !== undefined)
  })

  behaviour('leases are listed in order of expiry', async ({ client }) => {
    const ids: bigint[] = []
    for (const ttl of [3_000, 1_000, 2_000]) ids.push((await client.call(methods.leaseGrant, { ttl })).id)
    const { leases } = await client.call(methods.leaseLeases, {})
    const listed = leases.map(({ id }) => id).filter((id) => ids.includes(id))
    // Only the leader knows when leases expire.
    if (await isLeaderEndpoint(client)) assert.deepEqual(listed, [ids[1], ids[2], ids[0]])
    else assert.deepEqual(listed.toSorted(), ids.toSorted())
  })
})

section('1.4 LeaseKeepAlive', {}, (behaviour) => {
  behaviour('each keep-alive gets one response, in order, with the granted TTL', async ({ client }) => {
    const { id } = await client.call(methods.leaseGrant, { ttl: 60 })
    const stream = client.stream(methods.leaseKeepAlive)
    const reader = new StreamReader<LeaseKeepAliveResponse>(stream)
    for (const asked of [id, 4_711n, id]) stream.write({ id: asked })
    const seen: unknown[] = []
    for (let i = 0; i < 3; i++) {
      const { id: answered, ttl, header } = await reader.next()
      assert.ok((header?.revision ?? 0) > 0)
      seen.push([answered, ttl])
    }
    assert.deepEqual(seen, [
      [id, 60],
      [4_711n, 0],
      [id, 60],
    ])
    stream.end()
    await assert.rejects(reader.next(), /the stream ended/, 'a half-closed stream ends without an error')
  })
})

section('2.6 Leases on keys', {}, (behaviour) => {
  behaviour('a put without a lease detaches the key', async ({ client, prefix }) => {
    const key = prefix()
    const { id } = await client.call(methods.leaseGrant, { ttl: 60 })
    await client.call(methods.put, { key, lease: id })
    await client.put(key, 'free')
    assert.deepEqual((await client.call(methods.leaseTimeToLive, { id, keys: true })).keys, [])
    await client.call(methods.leaseRevoke, { id })
    assert.equal((await client.call(methods.range, { key })).count, 1)
  })

  behaviour('a put with another lease moves the key to that lease', async ({ client, prefix }) => {
    const key = prefix()
    const one = await client.call(methods.leaseGrant, { ttl: 60 })
    const two = await client.call(methods.leaseGrant, { ttl: 60 })
    await client.call(methods.put, { key, lease: one.id })
    await client.call(methods.put, { key, lease: two.id })
    await client.call(methods.leaseRevoke, { id: one.id })
    assert.equal((await client.call(methods.range, { key })).kvs[0]?.lease, two.id)
    await client.call(methods.leaseRevoke, { id: two.id })
    assert.equal((await client.call(methods.range, { key })).count, 0)
  })

  behaviour('ignoreValue without a lease keeps the value and detaches the key', async ({ client, prefix }) => {
    const key = prefix()
    const { id } = await client.call(methods.leaseGrant, { ttl: 60 })
    await client.call(methods.put, { key, value: Buffer.from('x'), lease: id })
    await client.call(methods.put, { key, ignoreValue: true })
    const { kvs } = await client.call(methods.range, { key })
    assert.deepEqual([kvs[0]?.value.toString(), kvs[0]?.lease], ['x', 0n])
  })

  behaviour('an old revision keeps its lease id', async ({ client, prefix }) => {
    const key = prefix()
    const { id } = await client.call(methods.leaseGrant, { ttl: 60 })
    const revision = revisionOf(await client.call(methods.put, { key, lease: id }))
    await client.call(methods.leaseRevoke, { id })
    assert.equal((await client.call(methods.range, { key, revision })).kvs[0]?.lease, id)
  })

  behaviour('a put with an unknown lease is rejected', async ({ client, prefix }) => {
    await assertRpcError(client.call(methods.put, { key: prefix(), lease: 4_711n }), Code.NotFound, notFound)
  })

  behaviour('an expired lease is unknown, and its keys are deleted', async ({ client, prefix }) => {
    const key = prefix()
    const { id } = await client.call(methods.leaseGrant, { ttl: 2 })
    await client.call(methods.put, { key, lease: id })
    const gone = async (): Promise<true | undefined> =>
      (await client.call(methods.range, { key })).count === 0 ? true : undefined
    await eventually('the key is deleted', gone, 15_000)
    assert.equal((await client.call(methods.leaseTimeToLive, { id })).ttl, -1)
  })
})
