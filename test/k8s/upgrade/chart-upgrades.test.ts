/** Upgrades that change how clients reach a running cluster, or that run after its StatefulSet was deleted. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { Client } from '../../../src/client/index.ts'
import { eventually } from '../../support/eventually.ts'
import { skipLong as skip } from '../../support/kubernetes/control-plane.ts'
import { ChartRelease } from '../chart-release.ts'

const release = new ChartRelease(skip)
const betweenCallsMs = 100

async function connect(scheme: 'http' | 'https'): Promise<Client> {
  const tls = scheme === 'https' && {
    tls: {
      ca: await release.clientFile('ca.crt'),
      cert: await release.clientFile('tls.crt'),
      key: await release.clientFile('tls.key'),
    },
  }
  return new Client({
    endpoints: [`${scheme}://${await release.endpoint()}`],
    dialTimeoutMs: 20_000,
    requestTimeoutMs: 20_000,
    ...tls,
  })
}

/**
 * Upgrades while a client reads through the Service.
 * @returns the number of reads
 * @throws the error of any failed read
 */
async function upgradeUnder(scheme: 'http' | 'https', ...settings: readonly string[]): Promise<number> {
  await using client = await connect(scheme)
  let done = false
  let reads = 0
  const read = async (): Promise<void> => {
    for (; !done; reads++) {
      await pause(betweenCallsMs)
      assert.equal((await client.kv.get('kept')).kvs[0]?.value.toString(), 'yes')
    }
  }
  const upgraded = release.upgrade(...settings).then(() => release.rolledOut())
  await Promise.all([
    read(),
    upgraded.finally(() => {
      done = true
    }),
  ])
  return reads
}

test('an upgrade without the StatefulSet keeps the replica count and the name', { skip }, async () => {
  const { plane } = release
  await release.install('replicaCount=1,controller.replicas=1,minReadySeconds=1,probes.startup.periodSeconds=2')
  await plane.scale(3)
  await release.rolledOut()
  await using client = await connect('http')
  await client.kv.put('kept', 'yes')
  const uids = async (): Promise<string[]> => (await release.members()).map(({ metadata }) => metadata.uid)
  const before = await uids()

  // The notes warn about if-new only if they cannot see that the members have the setting already.
  const notes = (): Promise<string> => release.upgrade('--dry-run=server')
  assert.doesNotMatch(await notes(), /nothing compacts the history/)
  await plane.kubectl('delete', 'statefulset', 'keelson', '--cascade=orphan')
  assert.match(await notes(), /nothing compacts the history/)
  await assert.rejects(release.upgrade('fullnameOverride=other'), /new, empty cluster/)
  assert.match(await release.upgrade('--dry-run=server', 'replicaPolicy=external'), /^ {2}replicas: 3$/m)
  assert.match(await release.upgrade('--dry-run=server', 'replicaCount=5'), /^ {2}replicas: 5$/m)
  await release.upgrade()
  await release.rolledOut()
  assert.deepEqual(await uids(), before)

  await plane.kubectl('delete', 'statefulset', 'keelson')
  await plane.kubectl('delete', '--ignore-not-found', 'configmap/keelson-membership')
  await eventually('no pod is left', async () => (await uids()).length === 0 || undefined)
  await assert.rejects(release.upgrade('persistence.enabled=false'), /without their data/)
  await release.upgrade()
  assert.equal(await release.replicas(), 3)
  await release.rolledOut()
})

test('client TLS is enabled without a failed read', { skip }, async (t) => {
  const [address] = (await release.endpoint()).split(':')
  const tls = `tls.client.mode=auto,tls.client.requireCertificate=true,tls.client.extraHosts={${address}}`
  await assert.rejects(release.upgrade(tls), /upgrade with tls\.client\.transition=true first/)
  // The template accepts both TLS and plaintext, but no pod runs it yet.
  await release.upgrade(tls, 'tls.client.transition=true,updateStrategy=OnDelete')
  await assert.rejects(release.upgrade('tls.client.transition=false'), /when all pods are updated/)
  const plain = await upgradeUnder('http', 'updateStrategy=RollingUpdate')
  await assert.rejects(release.upgradeWithOnly('logLevel=debug'), /client TLS would be disabled/)
  const secure = await upgradeUnder('https', 'tls.client.transition=false')
  await assert.rejects(fetch(`http://${await release.endpoint()}/version`))
  t.diagnostic(`${plain} reads without TLS, then ${secure} with it`)
})

test('client TLS is disabled without a failed read', { skip }, async () => {
  await assert.rejects(release.upgrade('tls.client.mode=off'), /client TLS would be disabled/)
  await upgradeUnder('https', 'tls.client.transition=true')
  await upgradeUnder('http', 'tls.client.mode=off')
})
