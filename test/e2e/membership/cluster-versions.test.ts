/** The cluster version, and downgrades to the previous release. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ServiceError } from '@grpc/grpc-js'
import { DowngradeAction } from '../../../src/generated/etcdserverpb/maintenance.ts'
import { keelsonVersion } from '../../../src/server/config/version.ts'
import { supportedLevel } from '../../../src/state/cluster/protocol-level.ts'
import { methods } from '../../support/client.ts'
import { startCluster, TestCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'

async function versions(url: string): Promise<unknown> {
  return (await fetch(`${url}/version`)).json()
}

/**
 * Waits until all members report these versions on the client port and on the peer port, which also reports the
 * supported protocol level.
 */
function waitForVersions(cluster: TestCluster, wanted: object): Promise<true> {
  return eventually(`all members report ${JSON.stringify(wanted)}`, async () => {
    for (const { endpoint, listenPeerUrl } of cluster.members) {
      assert.deepEqual(await versions(`http://${endpoint}`), wanted)
      assert.deepEqual(await versions(listenPeerUrl), { ...wanted, rules: supportedLevel, release: keelsonVersion })
    }
    return true as const
  })
}

test('a new cluster has version 3.0 until its last member has started', { skip: fullFormOnly }, async () => {
  await using cluster = await TestCluster.create()
  const [first] = await Promise.all([cluster.member(0).start(), cluster.member(1).start()])
  const initial = await first.waitForLine(({ msg }) => msg === 'set initial cluster version')
  assert.equal(initial['cluster-version'], '3.0.0')
  await cluster.startAll()
  await cluster.waitForClusterVersion()
  for (const member of cluster.members) assert.equal((await member.status()).storageVersion, '3.7.0')
})

test('a downgrade is validated, enabled on every member, kept across a restart and canceled', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster()
  const of37 = { etcdserver: '3.7.1', etcdcluster: '3.7.0', storage: '3.7.0' }
  await waitForVersions(cluster, of37)
  const [follower] = await cluster.followers()
  assert.ok(follower !== undefined)
  const downgrade = async (action: DowngradeAction, version = ''): Promise<string> => {
    const answer = follower.client.call(methods.downgrade, { action, version })
    return answer.then(({ version }) => version).catch(({ details }: ServiceError) => details)
  }
  const { VALIDATE, ENABLE, CANCEL } = DowngradeAction
  const invalid = 'etcdserver: invalid downgrade target version'
  assert.equal(await downgrade(VALIDATE, '3.6'), '3.7')
  assert.equal(await downgrade(VALIDATE, '3.5'), invalid)
  assert.equal(await downgrade(ENABLE, 'x'), 'etcdserver: wrong downgrade target version format')
  assert.equal(await downgrade(CANCEL), '3.7')
  assert.equal(await downgrade(ENABLE, '3.6'), '3.7')
  await waitForVersions(cluster, { etcdserver: '3.7.1', etcdcluster: '3.6.0', storage: '3.6.0' })
  assert.equal(await downgrade(VALIDATE, '3.5'), 'etcdserver: cluster has a downgrade job in progress')
  assert.equal(await downgrade(ENABLE, '3.6'), invalid)

  await follower.stop()
  await follower.start()
  const { downgradeInfo } = await follower.status()
  assert.deepEqual(downgradeInfo, { enabled: true, targetVersion: '3.6.0' })
  assert.equal(await downgrade(CANCEL), '3.6')
  await waitForVersions(cluster, of37)
  await follower.client.put('k', 'v')
  await cluster.assertConsistent()
})
