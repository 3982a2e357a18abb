/** The mode certManager under the real cert-manager, mostly rendered without a cluster as under Argo CD. */
import assert from 'node:assert/strict'
import { get } from 'node:https'
import { join } from 'node:path'
import { after, beforeEach, type TestContext, test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { longLimitMs } from '../../support/deadline.ts'
import { eventually } from '../../support/eventually.ts'
import { chartFolder, parseManifests } from '../../support/kubernetes/chart.ts'
import { guideSections } from '../../support/kubernetes/guide-commands.ts'
import { keelsonImage } from '../../support/kubernetes/images.ts'
import { builtRelease, missingRelease } from '../../support/releases.ts'
import { SteadyWrites } from '../../support/steady-writes.ts'
import { CertManager, skipWithoutCertManager, type TlsFiles } from '../cert-manager.ts'
import { ChartRelease } from '../chart-release.ts'
import { waitForControllerCondition } from '../controller-status.ts'

// The last release without these protections. Only a single member can move from it to this build.
const version = '0.6.0'
const program = builtRelease(version)
const skip = skipWithoutCertManager || (program === undefined && missingRelease(version))
const oldTree = join(program ?? '', '../../..')
const oldChart = join(oldTree, 'helm/keelson')
const release = new ChartRelease(skip, skip ? {} : { [`keelson:${version}`]: keelsonImage(oldTree) })
const small =
  'controller.replicas=1,minReadySeconds=1,probes.startup.periodSeconds=2,probes.startup.failureThreshold=150'
const host = 'keelson-0.keelson-peers.default.svc'

const company = 'tls.certManager.issuerRef.kind=ClusterIssuer,tls.certManager.issuerRef.name=company'
let manager: CertManager

// Not `before`, which would not wait for the control plane.
beforeEach(async () => {
  if (skip || manager !== undefined) return
  manager = await CertManager.start(release.plane)
  await manager.addClusterIssuer('company')
})
after(() => manager?.[Symbol.asyncDispose]())

function cleanUpAfter(t: TestContext): void {
  t.after(async () => {
    await release.plane.kubectl('delete', 'certificates,issuers', '--all')
    await release.emptyNamespace()
  })
}

/** Applies the rendered chart, and prunes the Issuers that it no longer has. */
async function sync(values: string, chart = chartFolder): Promise<void> {
  const { plane } = release
  const rendered = await plane.helm('template', 'keelson', chart, '--skip-tests', `--set=${small},${values}`)
  const manifests = parseManifests(rendered)
  await plane.apply(...manifests)
  const kept = manifests
    .filter(({ kind }) => kind === 'Issuer')
    .map(({ metadata }) => `metadata.name!=${metadata.name}`)
  await plane.kubectl('delete', 'issuers', '--selector=app.kubernetes.io/instance=keelson', `--field-selector=${kept}`)
  await eventually('the rollout', () => release.rolledOut().then(() => true), longLimitMs)
  await plane.kubectl('rollout', 'status', 'deployment')
}

/** The issuer signs whatever an application asks for, including the members' names. */
function issueForShop(): Promise<TlsFiles> {
  const issuerRef = { kind: 'ClusterIssuer', name: 'company' } as const
  return manager.issue({ secretName: 'shop', commonName: 'keelson-peer', dnsNames: [host], issuerRef })
}

/** Resolves with the status code of a request to the first member. */
async function request(port: number, path: string, files: Partial<TlsFiles>): Promise<number | undefined> {
  const [pod] = await release.members()
  const options = { host: pod?.status.podIP, port, path, servername: host, agent: false, ...files }
  return new Promise((resolve, reject) =>
    get(options, (response) => resolve(response.resume().statusCode)).on('error', reject),
  )
}

async function renewAndWait(side: string): Promise<void> {
  const { cert } = await manager.renew(`keelson-${side}`)
  const read = () => release.plane.kubectl('exec', 'keelson-0', '--', 'cat', `/tls/${side}/tls.crt`)
  await eventually('the certificate arrives', async () => (await read()) === cert || undefined)
}

test("an upgrade closes the peer port to the issuer's other certificates, and fails no write", { skip }, async (t) => {
  cleanUpAfter(t)
  const shop = await issueForShop()
  const values = `tls.peer.mode=certManager,${company}`
  const open = `${values},env.KEELSON_PEER_REQUIRE_SAME_KEY=false`
  await sync(open)
  assert.equal(await request(2380, '/members', shop), 200)

  await using client = new Client({
    endpoints: await release.endpoint(),
    dialTimeoutMs: 60_000,
    requestTimeoutMs: 60_000,
  })
  await using writes = new SteadyWrites({ writers: 2, gapMs: 100, write: (id) => client.kv.put(`load/${id}`, '') })
  await writes.assertUndisturbedBy(() => sync(values))
  await assert.rejects(request(2380, '/members', shop), /socket hang up|ECONNRESET/)

  await writes.assertUndisturbedBy(async () => {
    await renewAndWait('peer')
    await release.plane.kubectl('delete', 'pod', 'keelson-1')
    await release.rolledOut()
    await sync(open)
  })
})

test("the guide's move to the controller's CA never opens the peer port to the issuer's other certificates", {
  skip,
}, async (t) => {
  cleanUpAfter(t)
  const { plane } = release
  const shop = await issueForShop()
  const values = `${small},tls.peer.mode=certManager,${company}`
  await release.install(values)
  await release.rolledOut()
  const assertClosed = async (): Promise<void> => {
    const ca = shop.ca + (await manager.read('keelson-peer-tls')).ca
    await assert.rejects(request(2380, '/members', { ...shop, ca }), /socket hang up|ECONNRESET|alert/)
  }
  const steps = guideSections('kubernetes-certificates.md').get('Issuers that refuse a reused key') ?? []
  const commands = steps.flatMap((step) => ('command' in step ? step.command : []))
  assert.equal(commands.length, 3)
  const [toAuto = '', deleteSecret = '', endCheck = ''] = commands
  const run = async (command: string): Promise<void> => {
    const [program, ...words] = command.replace('-n keelson ', '').replace('helm/keelson', chartFolder).split(' ')
    await (program === 'helm' ? plane.helm(...words) : plane.kubectl(...words))
    await release.rolledOut()
  }

  await using client = new Client({
    endpoints: await release.endpoint(),
    dialTimeoutMs: 60_000,
    requestTimeoutMs: 60_000,
  })
  await using writes = new SteadyWrites({ writers: 2, gapMs: 100, write: (id) => client.kv.put(`load/${id}`, '') })
  await writes.assertUndisturbedBy(async () => {
    assert.match(await release.upgrade('tls.peer.mode=auto'), /still trust the former issuer/)
    await assertClosed()
    await run(toAuto)
    await assertClosed()
    assert.match(await release.upgrade('--dry-run=server', 'extraFlags.peer-require-same-key=null'), /SAME_KEY/)
    await run(deleteSecret)
    const { cert } = await manager.read('keelson-peer-tls')
    for (const pod of ['keelson-0', 'keelson-1', 'keelson-2']) {
      const read = () => plane.kubectl('exec', pod, '--', 'cat', '/tls/peer/tls.crt')
      await eventually('the certificate arrives', async () => (await read()) === cert || undefined)
    }
    await assertClosed()
    await run(endCheck)
  })
  assert.doesNotMatch(await plane.kubectl('get', 'statefulset/keelson', '-o', 'jsonpath={.spec}'), /same.key/i)
  await assertClosed()
})

test("an application's certificate outlasts a renewal of the release's CA", { skip }, async (t) => {
  cleanUpAfter(t)
  await sync('replicaCount=1,tls.peer.mode=certManager,tls.client.mode=certManager,tls.client.requireCertificate=true')
  const shop = await manager.issue({ secretName: 'shop', commonName: 'shop', issuerRef: { name: 'keelson-client' } })
  await manager.renew('keelson-client-ca')
  await renewAndWait('client')
  assert.equal(await request(2379, '/version', shop), 200)
  await waitForControllerCondition(release.plane, 'CertificatesSynced', /^Synced/)
})

test("a switch from auto keeps the controller's CA, or restores it as the status advises", { skip }, async (t) => {
  cleanUpAfter(t)
  await sync('replicaCount=1,tls.client.mode=auto', oldChart)
  const given = { ca: (await release.clientFile('ca.crt')).toString() }
  await sync('replicaCount=1,tls.client.mode=certManager')
  await renewAndWait('client')
  assert.equal(await request(2379, '/version', given), 200)

  // Without a cluster, the chart cannot tell these values from those of a release that cert-manager has always served.
  const both = 'replicaCount=1,tls.client.mode=certManager,tls.peer.mode=certManager'
  await sync(both)
  await waitForControllerCondition(release.plane, 'Settled', /^Degraded: .*keelson-client-ca .*caKeeper=controller/)
  await sync(`${both},tls.certManager.caKeeper=controller`)
  await waitForControllerCondition(release.plane, 'Settled', /^Healthy/)
  await renewAndWait('client')
  assert.equal(await request(2379, '/version', given), 200)
})
