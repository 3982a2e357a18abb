/** The Lock and Election services. */
import assert from 'node:assert/strict'
import type { LeaderResponse } from '../../src/generated/v3electionpb/v3election.ts'
import { Code } from '../../src/rules/errors.ts'
import { StreamReader } from '../support/client.ts'
import { assertRpcError, methods, revisionOf, section } from './harness.ts'

const hex = (id: bigint): string => BigInt.asUintN(64, id).toString(16)

section('1.8 Lock', {}, (behaviour) => {
  behaviour(
    'the lock key consists of the name and the lease, and the same lease can lock again',
    async ({ client, prefix }) => {
      const name = prefix()
      const { id } = await client.call(methods.leaseGrant, { ttl: 60 })
      const first = await client.call(methods.lock, { name, lease: id })
      assert.equal(first.key, `${name}/${hex(id)}`)
      const { kvs } = await client.call(methods.range, { key: first.key })
      assert.deepEqual([kvs[0]?.value.length, kvs[0]?.lease], [0, id])
      const again = await client.call(methods.lock, { name, lease: id })
      assert.deepEqual([again.key, kvs[0]?.version], [first.key, 1])
      await client.call(methods.unlock, { key: first.key })
      assert.equal((await client.call(methods.range, { key: first.key })).count, 0)
    },
  )

  behaviour('a second caller waits until the first releases the lock', async ({ client, prefix }) => {
    const name = prefix()
    const leases = [
      (await client.call(methods.leaseGrant, { ttl: 60 })).id,
      (await client.call(methods.leaseGrant, { ttl: 60 })).id,
    ]
    const first = await client.call(methods.lock, { name, lease: leases[0] })
    const order: string[] = []
    const second = client.call(methods.lock, { name, lease: leases[1] }).then(({ key }) => {
      order.push('second')
      return key
    })
    const queued = `${name}/${hex(leases[1] ?? 0n)}`
    while ((await client.call(methods.range, { key: queued })).count === 0);
    order.push('unlocks')
    await client.call(methods.unlock, { key: first.key })
    assert.equal(await second, queued)
    assert.deepEqual(order, ['unlocks', 'second'])
  })

  behaviour('a lock request without a lease is given its own lease', async ({ client, prefix }) => {
    const { key } = await client.call(methods.lock, { name: prefix() })
    const { kvs } = await client.call(methods.range, { key })
    assert.ok((kvs[0]?.lease ?? 0n) !== 0n)
  })

  behaviour('unlocking an unknown key succeeds', async ({ client, prefix }) => {
    await client.call(methods.unlock, { key: prefix() })
  })

  behaviour('errors lose their status codes', async ({ client, prefix }) => {
    const noLease = client.call(methods.lock, { name: prefix(), lease: 4_711n })
    await assertRpcError(noLease, Code.Unknown, 'etcdserver: requested lease not found')
    await assertRpcError(client.call(methods.unlock, {}), Code.Unknown, 'etcdserver: key is not provided')
  })

  behaviour('a canceled waiter leaves the queue', async ({ client, prefix }) => {
    const name = prefix()
    await client.call(methods.lock, { name })
    const { id } = await client.call(methods.leaseGrant, { ttl: 60 })
    const waiting = client.call(methods.lock, { name, lease: id }, { deadlineMs: 300 })
    // The deadline cancels the call on both sides. Either the client or the server may report it first.
    await assert.rejects(waiting, ({ code }: { code: Code }) => {
      return code === Code.DeadlineExceeded || code === Code.Canceled
    })
    while ((await client.call(methods.range, { key: `${name}/${hex(id)}` })).count > 0);
  })
})

section('1.9 Election', {}, (behaviour) => {
  behaviour('campaign, proclaim, resign', async ({ client, prefix }) => {
    const name = prefix()
    const { id } = await client.call(methods.leaseGrant, { ttl: 60 })
    const { leader, header } = await client.call(methods.campaign, { name, lease: id, value: Buffer.from('a') })
    assert.deepEqual([leader?.name, leader?.key, leader?.lease], [name, `${name}/${hex(id)}`, id])
    assert.equal(leader?.rev, header?.revision)
    const found = await client.call(methods.leader, { name })
    assert.deepEqual([found.kv?.key, found.kv?.value.toString()], [leader?.key, 'a'])
    await client.call(methods.proclaim, { leader, value: Buffer.from('b') })
    assert.equal((await client.call(methods.leader, { name })).kv?.value.toString(), 'b')
    await client.call(methods.campaign, { name, lease: id, value: Buffer.from('c') })
    assert.equal((await client.call(methods.leader, { name })).kv?.value.toString(), 'c')
    await client.call(methods.resign, { leader })
    await assertRpcError(client.call(methods.leader, { name }), Code.Unknown, 'election: no leader')
    await client.call(methods.resign, { leader })
    const late = client.call(methods.proclaim, { leader, value: Buffer.from('d') })
    await assertRpcError(late, Code.Unknown, 'election: not leader')
  })

  behaviour('a request without a leader key is rejected', async ({ client }) => {
    const text = '"leader" field must be provided'
    await assertRpcError(client.call(methods.proclaim, {}), Code.Unknown, text)
    await assertRpcError(client.call(methods.resign, {}), Code.Unknown, text)
  })

  behaviour('an observer receives the current leader and each later one', async ({ client, prefix }) => {
    const name = prefix()
    const { id } = await client.call(methods.leaseGrant, { ttl: 60 })
    const { leader } = await client.call(methods.campaign, { name, lease: id, value: Buffer.from('a') })
    const stream = client.serverStream(methods.observe, { name })
    const reader = new StreamReader<LeaderResponse>(stream)
    const next = async (): Promise<string | undefined> => (await reader.next()).kv?.value.toString()
    assert.equal(await next(), 'a')
    await client.call(methods.proclaim, { leader, value: Buffer.from('b') })
    assert.equal(await next(), 'b')
    await client.call(methods.resign, { leader })
    const other = await client.call(methods.leaseGrant, { ttl: 60 })
    const won = await client.call(methods.campaign, { name, lease: other.id, value: Buffer.from('z') })
    assert.equal(await next(), 'z')
    assert.ok(revisionOf(won) > 0)
    stream.cancel()
  })
})
