/**
 * Members started with a configuration that does not match the cluster. Each reason has its own exit code
 * (docs/guides/operations.md).
 */

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { MemberListResponse } from '../../../src/generated/etcdserverpb/cluster.ts'
import { methods } from '../../support/client.ts'
import { startCluster, TestCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'

test('exit codes: 3 for a member of another cluster, 4 for a removed member, 5 for a mismatched member list', async () => {
  await using cluster = await startCluster()
  const leader = await cluster.leader()
  const [follower] = await cluster.followers()
  assert.ok(follower !== undefined)

  // The same addresses with a different token make a different cluster. Its first start waits for the other members to
  // switch as well.
  await follower.stop()
  const other = [`--data-dir=${follower.dataDir}-other`, '--initial-cluster-token=other']
  await follower
    .spawn(other)
    .waitForLine(({ msg }) => /belongs to cluster .*: waiting for that member/.test(String(msg)))
  await follower.stop()
  const stranger = follower.spawn(other)
  assert.deepEqual(await follower.ended(), { code: 3, signal: null }, stranger.transcript())
  assert.match(stranger.transcript(), /belongs to cluster [0-9a-f]+, this one to [0-9a-f]+/)

  // The member rejoins when it restarts with its own data.
  await follower.start()
  await cluster.assertConsistent()

  // An initial cluster list that lacks one member.
  const newcomer = await cluster.newMember()
  newcomer.args = [`--initial-cluster=${leader.name}=${leader.peerUrl},${newcomer.name}=${newcomer.peerUrl}`]
  const unequal = newcomer.spawn(['--initial-cluster-state=existing'])
  assert.deepEqual(await newcomer.ended(), { code: 5, signal: null }, unequal.transcript())
  assert.match(unequal.transcript(), /member count is unequal/)

  await follower.stop()
  await eventually('the member is removed', () => leader.client.call(methods.memberRemove, { id: follower.id }))
  const removed = follower.spawn()
  assert.deepEqual(await follower.ended(), { code: 4, signal: null }, removed.transcript())
  assert.match(removed.transcript(), /the member has been permanently removed from the cluster/)
})

test('a member that lost its data directory exits with code 7, so that no acknowledged write is lost', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster()
  const leader = await cluster.leader()
  const [forgetful, behind] = await cluster.followers()
  assert.ok(forgetful !== undefined && behind !== undefined)
  // A peer recognizes a member only if it has stored that member's first start. The read catches up, and the stop flushes.
  await behind.client.get('acknowledged')
  await behind.stop()
  await leader.client.put('acknowledged', 'by two')
  // Restart two of the three together: one has lost the write, and the other never had it.
  await Promise.all([leader.kill(), forgetful.kill()])
  await rm(forgetful.dataDir, { recursive: true })
  const lost = forgetful.spawn()
  behind.spawn()
  assert.deepEqual(await forgetful.ended(), { code: 7, signal: null }, lost.transcript())
  assert.match(lost.transcript(), /has already been bootstrapped, and its data is not here: check --data-dir/)
  // The files written by the failed start do not make it acceptable.
  forgetful.spawn()
  assert.equal((await forgetful.ended()).code, 7)
  await leader.start()
  assert.equal((await leader.client.get('acknowledged'))?.toString(), 'by two')

  await rm(forgetful.dataDir, { recursive: true })
  forgetful.spawn(['--initial-cluster-state=existing'])
  assert.equal((await forgetful.ended()).code, 7)
})

test('a binary older than the cluster version exits with code 6 instead of joining', async () => {
  const requests: string[] = []
  const port = createServer((request, response) => {
    requests.push(String(request.url).split('?')[0] ?? '')
    if (request.url === '/version') {
      response.end(JSON.stringify({ etcdserver: '3.8.0', etcdcluster: '3.8.0', storage: '3.8.0' }))
      return
    }
    const member = { id: 1n, name: 'newer', peerUrls: [url], clientUrls: [], isLearner: false }
    response.end(MemberListResponse.encode({ header: { clusterId: 7n, memberId: 1n }, members: [member] }))
  })
  port.listen(0, '127.0.0.1')
  await once(port, 'listening')
  const url = `http://127.0.0.1:${(port.address() as AddressInfo).port}`
  try {
    await using cluster = await TestCluster.create({ members: 0 })
    const older = await cluster.newMember([`--join=${url}`])
    const started = older.spawn()
    assert.deepEqual(await older.ended(), { code: 6, signal: null }, started.transcript())
    assert.match(
      started.transcript(),
      /incompatible with current running cluster: .*3\.8\.0, but this member runs 3\.7\.1/,
    )
    assert.ok(!requests.includes('/keelson/rpc/memberAdd'), 'it must not be added first')
  } finally {
    port.close()
  }
})
