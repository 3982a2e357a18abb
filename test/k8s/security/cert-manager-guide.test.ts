/** The guides' steps that keep, restore and replace a CA, under a cert-manager that deletes a Secret with its Certificate. */
import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { get } from 'node:https'
import { join } from 'node:path'
import { after, afterEach, beforeEach, test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { eventually } from '../../support/eventually.ts'
import { root } from '../../support/kubernetes/chart.ts'
import { guideSections } from '../../support/kubernetes/guide-commands.ts'
import { pluginEnvironment } from '../../support/kubernetes/kubectl-plugin.ts'
import { commandOutput } from '../../support/run-command.ts'
import { SteadyWrites } from '../../support/steady-writes.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { CertManager, skipWithoutCertManager as skip, type TlsFiles } from '../cert-manager.ts'
import { ChartRelease } from '../chart-release.ts'
import { waitForControllerCondition } from '../controller-status.ts'

const release = new ChartRelease(skip)
const home = testDirectory({ after })
const sections = guideSections('kubernetes-production.md', 'kubernetes-certificates.md')
const sides = ['peer', 'client'] as const
const limitMs = 300_000
const host = 'keelson.default.svc'
const common = [
  'controller.replicas=1,minReadySeconds=1,probes.startup.periodSeconds=2,probes.startup.failureThreshold=150',
  'tls.client.requireCertificate=true,auth.enabled=true,auth.users.shop.certificate=true',
  'auth.users.shop.permissions[0].prefix=/shop/,auth.users.shop.permissions[0].access=readwrite',
].join()
let manager: CertManager
let env: Record<string, string>

// Not `before`, which would not wait for the control plane.
beforeEach(async () => {
  if (skip || manager !== undefined) return
  manager = await CertManager.start(release.plane, '--enable-certificate-owner-ref')
  env = pluginEnvironment(home, release.plane.kubeconfig)
  symlinkSync(join(root, 'helm'), join(home, 'helm'))
})
afterEach(() => (skip ? undefined : loseNamespace()))
after(() => manager?.[Symbol.asyncDispose]())

/** The release is in the namespace `default`, which cannot be deleted. */
async function loseNamespace(): Promise<void> {
  await release.plane.kubectl('delete', 'certificates,issuers', '--all')
  await release.emptyNamespace()
}

const shell = (command: string): Promise<string> =>
  commandOutput('bash', ['-o', 'pipefail', '-c', command.replaceAll('-n keelson ', '')], { cwd: home, env, limitMs })
const commandsOf = (heading: string): string[] =>
  (sections.get(heading) ?? assert.fail(heading)).flatMap((step) => ('command' in step ? step.command : []))
const readCas = () => Promise.all(sides.map(async (side) => (await manager.read(`keelson-${side}-ca`)).cert))
const issueForShop = () =>
  manager.issue({ secretName: 'shop', commonName: 'shop', issuerRef: { name: 'keelson-client' } })

async function install(mode: string, ...settings: readonly string[]): Promise<void> {
  const secret = mode === 'auto' ? [] : ['auth.users.shop.existingSecret=shop']
  await release.install(common, ...secret, `tls.peer.mode=${mode},tls.client.mode=${mode}`, ...settings)
  await release.rolledOut()
  await waitForControllerCondition(release.plane, 'AccessSynced', /^Synced/)
}

/** Writes through a new connection, so that both sides verify certificates. */
async function write(
  endpoint: string,
  { ca, cert, key }: TlsFiles,
  name = '/shop/key',
  credentials?: { user: string; password: string },
): Promise<void> {
  const [address = '', port] = endpoint.split(':')
  await using client = new Client({
    endpoints: `https://${host}:${port}`,
    resolveAddress: async () => ({ host: address, port: Number(port) }),
    tls: { ca: Buffer.from(ca), cert: Buffer.from(cert), key: Buffer.from(key) },
    ...(credentials && { credentials }),
    dialTimeoutMs: 60_000,
    requestTimeoutMs: 60_000,
  })
  await client.put(name, '')
}

/** Makes one request to each member. Unlike the client, it does not retry a failed handshake. */
async function requestEach(files: TlsFiles): Promise<void> {
  for (const { status } of await release.members()) {
    const options = { host: status.podIP, port: 2379, path: '/version', servername: host, agent: false, ...files }
    await new Promise((resolve, reject) => get(options, (response) => resolve(response.resume())).on('error', reject))
  }
}

/** Waits until each pod has the side's certificate, and that certificate is no longer `former`. */
async function waitForRenewal(side: string, former: TlsFiles): Promise<void> {
  await eventually(
    `the pods have the new ${side} certificate`,
    async () => {
      const { cert } = await manager.read(`keelson-${side}-tls`)
      assert.notEqual(cert, former.cert)
      const members = (await release.members()).map((_, ordinal) => `keelson-${ordinal}`)
      for (const pod of members) assert.equal(await shell(`kubectl exec ${pod} -- cat /tls/${side}/tls.crt`), cert)
      return true
    },
    limitMs,
  )
}

for (const mode of ['auto', 'certManager'])
  test(`in the mode ${mode}, saved credentials still work after a recovery and a renewal`, { skip }, async () => {
    await install(mode, 'replicaCount=1')
    const shop = mode === 'auto' ? await manager.read('keelson-user-shop') : await issueForShop()
    const cas = await readCas()
    let listed = ''
    for (const command of commandsOf('Keep credentials outside the namespace')) listed = await shell(command)
    assert.match(listed, /keelson-root\n.*keelson-client-ca\n.*keelson-peer-ca\n/s)

    await loseNamespace()
    await shell('kubectl create -f credentials.yaml')
    await install(mode, 'replicaCount=1')
    const restored = await manager.read('keelson-client-tls')
    if (mode === 'auto') await shell('kubectl annotate secret keelson-client-tls keelson/renew=now')
    else await manager.renew('keelson-client')
    await waitForRenewal('client', restored)
    assert.deepEqual(await readCas(), cas)
    await write(await release.endpoint(), shop)
  })

test("a declared user's Secret is all that its application needs, also after a renewal", { skip }, async () => {
  const reports = '--set-json=auth.users.reports={"permissions":[{"prefix":"/reports/","access":"readwrite"}]}'
  await release.install(common, reports, 'replicaCount=1,tls.peer.mode=certManager,tls.client.mode=certManager')
  await release.rolledOut()
  await waitForControllerCondition(release.plane, 'AccessSynced', /^Synced(?!.*cert-manager)/)
  const endpoint = await release.endpoint()
  await write(endpoint, await manager.read('keelson-user-shop'))
  const files = await manager.read('keelson-user-reports')
  const password = atob(await shell('kubectl get secret keelson-user-reports -o jsonpath={.data.password}'))
  await write(endpoint, files, '/reports/key', { user: 'reports', password })
  await assert.rejects(write(endpoint, files, '/reports/key'), /permission denied/)

  const { cert } = await manager.renew('keelson-user-shop--tls')
  const renewed = await eventually("the user's Secret has the renewed certificate", async () => {
    const found = await manager.read('keelson-user-shop')
    return found.cert === cert ? found : undefined
  })
  await write(endpoint, renewed)
})

test('the CAs outlast an uninstallation, a change of their keeper and its rollback', { skip }, async () => {
  const values = 'replicaCount=1,tls.certManager.duration=24h'
  await install('certManager', values)
  const shop = await issueForShop()
  const cas = await readCas()
  await shell(
    'helm uninstall keelson --wait --cascade=foreground && kubectl wait --for=delete secret/keelson-client-tls',
  )
  await install('certManager', values)
  assert.deepEqual(await readCas(), cas)
  await write(await release.endpoint(), shop)

  await release.upgrade('tls.certManager.caKeeper=controller')
  await shell('helm rollback keelson --wait')
  const notes = await release.upgrade('tls.certManager.caKeeper=controller')
  const removals = notes.match(/(?<=`)kubectl .* delete certificate [^`]+/g) ?? []
  assert.equal(removals.length, sides.length)
  for (const command of removals) await shell(command)
  assert.doesNotMatch(await release.upgrade('tls.certManager.caKeeper='), /delete certificate/)
  assert.doesNotMatch(await shell('kubectl get certificates,certificaterequests -o name'), /-ca\b/)
  const former = await manager.read('keelson-client-tls')
  await manager.renew('keelson-client')
  await waitForRenewal('client', former)
  assert.deepEqual(await readCas(), cas)
  await write(await release.endpoint(), shop)
})

/** Runs a command of the guide for both ports. Two upgrades become one, which saves a rollout. */
async function runForBothPorts(command: string): Promise<void> {
  const forPeers = command.replaceAll('client', 'peer')
  await shell(command.startsWith('helm') ? `${command} ${/--set.*/.exec(forPeers)}` : `${command} && ${forPeers}`)
  if (command.startsWith('helm')) await release.rolledOut()
}

test('both CAs are replaced without a failed request', { skip }, async () => {
  await install('certManager', 'backup.enabled=true,backup.archive.enabled=true,backup.archive.every=1s')
  const commands = commandsOf('Replace a CA under cert-manager')
  const [renew = '', finish = ''] = commands.splice(-2)
  const old = await issueForShop()
  const former = { peer: await manager.read('keelson-peer-tls'), client: await manager.read('keelson-client-tls') }
  const endpoint = await release.endpoint()
  let shop = old
  await using writes = new SteadyWrites({ writers: 1, gapMs: 250, write: () => write(endpoint, shop) })

  await writes.assertUndisturbedBy(async () => {
    writeFileSync(join(home, 'other.crt'), await manager.addClusterIssuer('other'))
    const withOnlyAnother = `--set-file=tls.client.trustedCas=${join(home, 'other.crt')}`
    await assert.rejects(release.upgrade(withOnlyAnother), /lacks the CA that is in use/)
    for (const command of commands) await runForBothPorts(command)
    const ca = readFileSync(join(home, 'client-cas.crt'), 'utf8')
    const readRootCa = () => shell("kubectl get secret keelson-root -o jsonpath='{.data.ca\\.crt}'")
    await eventually("a declared user's Secret has both CAs", async () => atob(await readRootCa()) === ca)
    const renewed = { ...(await manager.renew('shop')), ca }
    assert.equal(new X509Certificate(renewed.cert).verify(new X509Certificate(old.ca).publicKey), false)
    shop = { ...old, ca }
    await requestEach(shop)
    await requestEach(renewed)

    // New pods get the renewed certificates at once, while the others still present the old ones.
    await runForBothPorts(renew)
    await shell('kubectl keelson endpoint health && kubectl delete pod keelson-1')
    await release.rolledOut()
    for (const side of sides) await waitForRenewal(side, former[side])
    await requestEach(shop)
    await shell('kubectl keelson backup && helm test keelson')
    const archiver = 'kubectl get pod -l app.kubernetes.io/component=archive'
    assert.equal(await shell(`${archiver} -o jsonpath={..restartCount}`), '0')
    assert.equal(await shell('kubectl exec deployment/keelson-archive -- cat /tls/client/ca.crt'), ca)
    shop = renewed
    await writes.waitForProgress()
    await runForBothPorts(finish)
  })
  await assert.rejects(requestEach({ ...old, ca: shop.ca }), /socket hang up|ECONNRESET|alert/)
  await waitForControllerCondition(release.plane, 'Settled', /^Healthy/)
})

test("a shared issuer's certificate for root stops working after the move to the release's own CAs", {
  skip,
}, async () => {
  const issuerRef = { kind: 'ClusterIssuer', name: 'company' } as const
  const company = await manager.addClusterIssuer(issuerRef.name)
  await install('certManager', 'tls.certManager.issuerRef.kind=ClusterIssuer,tls.certManager.issuerRef.name=company')
  assert.match(await shell('helm get notes keelson'), /issuer company .* common name root/)
  const tenant = await manager.issue({ secretName: 'tenant', commonName: 'root', issuerRef }, 'kube-public')
  const endpoint = await release.endpoint()
  await write(endpoint, tenant, '/elsewhere')

  const former = { peer: await manager.read('keelson-peer-tls'), client: await manager.read('keelson-client-tls') }
  for (const side of sides) {
    const key = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ca.key'
    await shell(`openssl req -x509 ${key} -out ca.crt -days 3650 -subj /CN=${side}`)
    await shell(`kubectl create secret tls keelson-${side}-ca --cert ca.crt --key ca.key`)
    writeFileSync(join(home, `${side}-cas.crt`), company + readFileSync(join(home, 'ca.crt')))
  }
  const ca = readFileSync(join(home, 'client-cas.crt'), 'utf8')
  const [trust = '', , finish = ''] = commandsOf('Replace a CA under cert-manager').slice(-3)
  let shop = { ...(await manager.issue({ secretName: 'shop-of-company', commonName: 'shop', issuerRef })), ca }
  await using writes = new SteadyWrites({ writers: 1, gapMs: 250, write: () => write(endpoint, shop) })
  await writes.assertUndisturbedBy(async () => {
    await runForBothPorts(trust)
    await release.upgrade('tls.certManager.issuerRef=null')
    for (const side of sides) await waitForRenewal(side, former[side])
    shop = { ...(await issueForShop()), ca }
    await writes.waitForProgress()
    await runForBothPorts(finish)
  })
  await assert.rejects(requestEach({ ...tenant, ca }), /socket hang up|ECONNRESET|alert/)
  await waitForControllerCondition(release.plane, 'Settled', /^Healthy/)
})
