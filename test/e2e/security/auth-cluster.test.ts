/** Authentication in a three-member cluster: a change applies on all members, including one that was down. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { methods, TestClient } from '../../support/client.ts'
import { startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { truncateLog } from '../../support/large-store.ts'
import { annLogin, enableTestAuth, fetchAuthToken, rootLogin } from './auth-setup.ts'

// A member that falls further behind than this receives a snapshot.
const cheap = ['--bcrypt-cost=4', '--snapshot-count=20', '--snapshot-catchup-entries=5']

test('a token from one member is valid on all immediately, and a revoked permission is denied on all', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster({ args: cheap })
  const first = cluster.member(0)
  const second = cluster.member(1)
  const third = cluster.member(2)
  await enableTestAuth(first.endpoint)
  for (const [one, other] of [
    [first, second],
    [second, third],
    [third, first],
  ] as const) {
    const metadata = { token: await fetchAuthToken(one.client, 'ann', 'annpw') }
    const put = { key: 'ann/1', value: Buffer.from(one.name) }
    await other.client.call(methods.put, put, { metadata })
    const { kvs } = await one.client.call(methods.range, { key: 'ann/1', serializable: false }, { metadata })
    assert.equal(kvs[0]?.value.toString(), one.name)
    await assert.rejects(other.client.call(methods.put, { key: 'other' }, { metadata }), { code: 7 })
    await assert.rejects(other.client.call(methods.put, put), { details: 'etcdserver: user name is empty' })
  }

  await using root = new Client({ endpoints: [first.endpoint], credentials: rootLogin })
  await using ann = new Client({ endpoints: [second.endpoint], credentials: annLogin })
  await ann.kv.put('ann/1', 'x')
  await root.auth.revokeRole('ann', 'r')
  await assert.rejects(ann.kv.put('ann/1', 'y'), { reason: 'PermissionDenied' })
  await root.auth.disable()
  // A member that has not applied the change yet catches up before it rejects a request.
  await third.client.put('anything', 'x')
})

test('a member that was down learns users from a snapshot and enforces the same permissions', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster({ args: cheap })
  const here = await cluster.leader()
  const [away] = await cluster.followers()
  assert.ok(away !== undefined)
  await away.stop()
  await enableTestAuth(here.endpoint)
  await using root = new Client({ endpoints: [here.endpoint], credentials: rootLogin })
  await root.kv.put('key/1', 'x')
  const token = await fetchAuthToken(here.client, rootLogin.user, rootLogin.password)
  for (const member of cluster.running) await truncateLog(member, { token })
  await away.start()
  await away.running.waitForLine(({ msg }) => msg === 'applied database snapshot')
  using client = new TestClient(away.endpoint)
  const metadata = {
    token: await eventually('a login on that member succeeds', () => fetchAuthToken(client, 'ann', 'annpw')),
  }
  await client.call(methods.put, { key: 'ann/1', value: Buffer.from('x') }, { metadata })
  await assert.rejects(client.call(methods.put, { key: 'key/1' }, { metadata }), { code: 7 })
  await assert.rejects(client.call(methods.range, { key: 'key/1', serializable: true }), { code: 3 })
  await root.auth.disable()
  await cluster.assertConsistent()
})
