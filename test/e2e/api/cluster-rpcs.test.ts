/** Calls every unary RPC on a follower. `cluster.test.ts` covers watches and keep-alives on a follower. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ServiceError } from '@grpc/grpc-js'
import { DowngradeAction } from '../../../src/generated/etcdserverpb/maintenance.ts'
import { methods } from '../../support/client.ts'
import { startCluster } from '../../support/cluster.ts'

test('every unary RPC works on a follower as it does on the leader', async () => {
  await using cluster = await startCluster({ args: ['--strict-reconfig-check=false'] })
  const leader = await cluster.leader()
  const [follower] = await cluster.followers()
  assert.ok(follower !== undefined)
  const { client } = follower
  const asked = new Set<string>()
  const ask: typeof client.call = (method, ...rest) => {
    asked.add(method.path)
    return client.call(method, ...rest)
  }
  const refusal = async (answer: Promise<unknown>): Promise<string> =>
    answer.then(
      () => 'not refused',
      ({ details }: ServiceError) => details,
    )

  const key = 'k'
  const put = await ask(methods.put, { key, value: Buffer.from('1') })
  const revision = put.header?.revision ?? 0
  assert.equal((await ask(methods.range, { key })).kvs[0]?.value.toString(), '1')
  const success = [{ request: { case: 'requestPut' as const, value: { key, value: Buffer.from('2') } } }]
  assert.equal((await ask(methods.txn, { success })).succeeded, true)
  assert.equal((await ask(methods.deleteRange, { key })).deleted, 1)
  await ask(methods.compact, { revision: revision + 1 })

  const { id } = await ask(methods.leaseGrant, { ttl: 60 })
  assert.ok((await ask(methods.leaseTimeToLive, { id })).ttl > 50)
  assert.deepEqual(
    (await ask(methods.leaseLeases, {})).leases.map((lease) => lease.id),
    [id],
  )
  await ask(methods.leaseRevoke, { id })

  assert.equal((await ask(methods.memberList, { linearizable: true })).members.length, 3)
  const added = await ask(methods.memberAdd, { peerUrls: ['http://127.0.0.1:1'], isLearner: true })
  const learner = added.member?.id ?? 0n
  await ask(methods.memberUpdate, { id: learner, peerUrls: ['http://127.0.0.1:2'] })
  assert.equal(
    await refusal(ask(methods.memberPromote, { id: learner })),
    'etcdserver: can only promote a learner member which is in sync with leader',
  )
  assert.equal((await ask(methods.memberRemove, { id: learner })).members.length, 3)

  assert.deepEqual((await ask(methods.alarm, {})).alarms, [])
  assert.equal((await ask(methods.status, {})).leader, leader.id)
  assert.equal((await ask(methods.downgrade, { action: DowngradeAction.VALIDATE, version: '3.6' })).version, '3.7')
  await ask(methods.defragment, {})
  await ask(methods.hash, {})
  assert.equal((await ask(methods.hashKv, {})).hash, (await leader.client.call(methods.hashKv, {})).hash)
  // As in etcd, this is the only RPC that requires the leader.
  assert.equal(await refusal(ask(methods.moveLeader, { targetId: follower.id })), 'etcdserver: not leader')

  const unary = Object.values(methods).filter(({ requestStream, responseStream }) => !requestStream && !responseStream)
  assert.deepEqual([...asked].sort(), unary.map(({ path }) => path).sort())
})
