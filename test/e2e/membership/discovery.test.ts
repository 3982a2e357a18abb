/** etcd's v3 discovery: the members of a new cluster find each other through an existing cluster. */

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { methods, TestClient } from '../../support/client.ts'
import { TestCluster } from '../../support/cluster.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const size = '/_etcd/registry/new/_config/size'

test('the configured number of members discover each other, and an extra one is told that the cluster is full', async () => {
  await using folder = await temporaryDirectory()
  await using registry = await KeelsonProcess.start({ dataDir: join(folder.path, 'registry') })
  using client = new TestClient(registry.endpoint)
  const discovery = [`--discovery-endpoints=http://${registry.endpoint}`, '--discovery-token=new']
  await using cluster = await TestCluster.create({ members: 0, args: discovery })

  const early = await cluster.newMember()
  const refused = early.spawn()
  assert.deepEqual(await early.ended(), { code: 1, signal: null }, refused.transcript())
  assert.match(refused.transcript(), /discovery: size key not found/)

  await client.put(size, '2')
  await cluster.newMember()
  await cluster.startAll()
  const { members } = await cluster.member(0).client.call(methods.memberList, {})
  assert.deepEqual(members.map(({ name }) => name).toSorted(), ['m1', 'm2'])
  await cluster.member(1).client.put('k', 'v')

  const late = await cluster.newMember()
  const full = late.spawn()
  assert.deepEqual(await late.ended(), { code: 1, signal: null }, full.transcript())
  assert.match(full.transcript(), /discovery: cluster is full: 2 members are registered for new/)
  await cluster.forget(late)

  // Restarts do not need the discovery service.
  await registry.stop()
  await cluster.member(0).stop()
  await cluster.member(0).start()
  await cluster.assertConsistent()
})
