/** The chart's CAs and certificates. `test/k8s/security` runs them under cert-manager. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { TestCa } from '../support/certificates.ts'
import { at, parseManifests, noHelm as skip, template, valuesFiles } from '../support/kubernetes/chart.ts'
import { testDirectory } from '../support/temporary-directory.ts'
import { notesRenderer } from './notes.ts'

const defaults = valuesFiles().get('default') ?? ''
const both = 'tls.peer.mode=certManager,tls.client.mode=certManager'
const render = async (set: string) => parseManifests(await template(defaults, { set: `${both},${set}` }))
const notes = notesRenderer(testDirectory({ after }))
const peerCa = new TestCa('peers')
const clientCa = new TestCa('clients')

for (const [set, renewBefore] of [
  ['tls.certManager.duration=1440h', '720h'],
  ['tls.certManager.duration=721h', undefined],
  ['tls.certManager.duration=59m60s', undefined],
  ['tls.certManager.duration=24h,tls.certManager.renewBefore=16h', '16h'],
  ['tls.certManager.renewBefore=', undefined],
  ['tls.certManager.duration=null', '720h'],
] as const)
  test(`with ${set}, renewBefore is ${renewBefore ?? 'left to cert-manager'}`, { skip }, async () => {
    const certificate = (await render(set)).findLast(({ kind }) => kind === 'Certificate')
    assert.equal(at<{ renewBefore?: string }>(certificate, 'spec').renewBefore, renewBefore)
  })

for (const [what, set, error] of [
  ['a lifetime under an hour', 'tls.certManager.duration=59m', /duration is 59m, .* at least 1h/],
  ['a renewal at once', 'tls.certManager.duration=2h,tls.certManager.renewBefore=120m', /renewBefore is 120m/],
  ['a renewal at the last minute', 'tls.certManager.renewBefore=1m', /renewBefore is 1m/],
  ['a file name as a CA', 'tls.peer.trustedCas=cas.crt', /--set-file tls.peer.trustedCas=FILE/],
  ['a key among the CAs', `tls.client.trustedCas=${clientCa.cert}${clientCa.issue().key}`, /and no key/],
  ['a truncated CA', `tls.client.trustedCas=${clientCa.cert}${peerCa.cert.slice(0, 100)}`, /whole certificates/],
  ['a list of CAs in the mode auto', `tls.peer.mode=auto,tls.peer.trustedCas=${peerCa.cert}`, /in the mode auto/],
] as const)
  test(`${what} is rejected`, { skip }, () => assert.rejects(render(set), error))

test('a certificate has each name and address once, however it is spelled', { skip }, async () => {
  const renderHosts = async (hosts: string) => {
    const manifests = await render(`tls.client.extraHosts={${hosts}}`)
    const certificate = manifests.findLast(({ kind }) => kind === 'Certificate')
    return at<{ dnsNames: string[]; ipAddresses: string[] }>(certificate, 'spec')
  }
  const { dnsNames, ipAddresses } = await renderHosts(
    'a.example,A.example,localhost,127.0.0.1,fd00::1,FD00:0:0:0:0:0:0:01,fd00:1::,::1,0::1',
  )
  assert.deepEqual(dnsNames.slice(-2), ['a.example', 'localhost'])
  assert.deepEqual(ipAddresses, ['127.0.0.1', 'fd00::1', 'fd00:1::', '::1'])
  assert.deepEqual((await renderHosts(dnsNames.join())).dnsNames, dnsNames)
})

interface PodTemplate {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> }
  readonly spec: { readonly volumes: readonly { readonly name: string }[] }
}

function findPods(value: unknown): PodTemplate[] {
  if (typeof value !== 'object' || value === null) return []
  const isPod = 'spec' in value && 'containers' in Object(value.spec)
  return isPod ? [value as PodTemplate] : Object.values(value).flatMap(findPods)
}

test("every pod with a certificate trusts the listed CAs of that certificate's port", { skip }, async () => {
  const cas = `tls.peer.trustedCas=${peerCa.cert},tls.client.trustedCas=${clientCa.cert}`
  const features = `${cas},backup.enabled=true,backup.archive.enabled=true,defrag.schedule=@daily,auth.enabled=true`
  const pods = findPods(
    await Promise.all([features, `${features},controller.enabled=false,auth.existingSecret=root`].map(render)),
  )
  for (const [side, { cert }] of Object.entries({ peer: peerCa, client: clientCa })) {
    const annotation = `keelson/trusted-${side}-cas`
    const users = pods.flatMap(({ metadata, spec }) =>
      spec.volumes.filter(({ name }) => name === `${side}-tls`).map((volume) => ({ metadata, volume })),
    )
    assert.ok(users.length > 2)
    for (const { metadata, volume } of users) {
      assert.equal(metadata.annotations?.[annotation], cert)
      assert.ok(JSON.stringify(volume).includes(annotation))
    }
  }
})

test('members accept only their own key while the peer port trusts listed CAs', { skip }, async () => {
  assert.match(JSON.stringify(await render(`tls.peer.trustedCas=${peerCa.cert}`)), /KEELSON_PEER_REQUIRE_SAME_KEY/)
})

test('cert-manager issues a certificate for each generated Secret, and names only a user without a password', {
  skip,
}, async () => {
  const users =
    'auth.enabled=true,auth.users.shop.roles={a},auth.users.Api.certificate=true,auth.users.own.existingSecret=own'
  const required = `${users},tls.client.requireCertificate=true`
  const listIssued = async (set: string) => {
    const manifests = await render(set)
    const role = JSON.stringify(manifests.find(({ kind }) => kind === 'Role'))
    return manifests
      .filter(({ metadata }) => metadata.labels?.['app.kubernetes.io/component'] === 'user')
      .map((certificate) => {
        const { secretName, commonName } = at<{ secretName: string; commonName?: string }>(certificate, 'spec')
        assert.ok(role.includes(`"${secretName}"`), `the controller cannot read ${secretName}`)
        return `${secretName} ${commonName} ${at(certificate, 'spec', 'issuerRef', 'name')}`
      })
      .toSorted()
  }
  const [own, shared, optional] = await Promise.all([
    listIssued(required),
    listIssued(`${required},tls.certManager.issuerRef.name=company`),
    listIssued('auth.enabled=true,auth.users.shop.roles={a}'),
  ])
  assert.deepEqual(own, [
    'keelson-root--tls undefined keelson-client',
    'keelson-user-api--tls Api keelson-client',
    'keelson-user-shop--tls undefined keelson-client',
  ])
  assert.deepEqual(shared, [
    'keelson-root--tls keelson-password-login company',
    'keelson-user-api--tls Api company',
    'keelson-user-shop--tls keelson-password-login company',
  ])
  assert.deepEqual(optional, [])
})

test('the notes warn that an issuer from issuerRef can sign a login for root', { skip }, async () => {
  const certificates = 'tls.client.requireCertificate=true'
  const issuer = 'tls.certManager.issuerRef.name=company'
  const texts = await Promise.all(
    [`${certificates},${issuer}`, certificates, issuer].map((set) => notes(`${both},auth.enabled=true,${set}`)),
  )
  assert.deepEqual(
    texts.map((text) => /issuer company .* common name root/.test(text)),
    [true, false, false],
  )
})

test('a short-lived certificate raises its alert only once its renewal is overdue', { skip }, async () => {
  const set = 'tls.client.mode=certManager,tls.certManager.duration=24h,metrics.prometheusRule.enabled=true'
  const manifests = parseManifests(await template(defaults, { set, apiVersions: ['monitoring.coreos.com/v1'] }))
  const rule = manifests.find(({ kind }) => kind === 'PrometheusRule')
  const rules = at<{ rules: { alert?: string; expr: string }[] }[]>(rule, 'spec', 'groups').flatMap(
    ({ rules }) => rules,
  )
  assert.match(
    rules.find(({ alert }) => alert === 'KeelsonCertificateExpires')?.expr ?? '',
    /^[^<]+file!="\/tls\/client\/tls.crt"[^<]+< 7 \* 24[^<]+ or [^<]+file="\/tls\/client\/tls.crt"[^<]+< 14400$/,
  )
})

test('values that are null do not stop the alert rules or the notes', { skip }, async () => {
  const set = 'metrics.auto=true,tls.auto.duration=null,metrics.dashboard=null'
  const manifests = parseManifests(await template(defaults, { set, apiVersions: ['monitoring.coreos.com/v1'] }))
  assert.ok(manifests.some(({ kind }) => kind === 'PrometheusRule'))
})

for (const [set, isOptional] of [
  ['tls.client.mode=auto', true],
  ['tls.certManager.caKeeper=controller', true],
  ['tls.certManager.caKeeper=certManager', false],
] as const)
  test(`with ${set}, the controller waits for the peers' Secret only if cert-manager creates the CA`, {
    skip,
  }, async () => {
    const controller = (await render(set)).find(({ kind }) => kind === 'Deployment')
    const volumes = at<{ name: string; secret?: { optional?: boolean } }[]>(
      controller,
      'spec',
      'template',
      'spec',
      'volumes',
    )
    assert.equal(volumes.find(({ name }) => name === 'peer-tls')?.secret?.optional === true, isOptional)
  })
