/** Rendering without a cluster, as Argo CD does. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { parse } from 'yaml'
import { findMissingProtection } from '../../src/kubernetes/controller/api/claim-protection.ts'
import { firstAuthorityName } from '../../src/kubernetes/controller/keepers/certificate-keeper.ts'
import * as chart from '../support/kubernetes/chart.ts'

const skip = chart.noHelm
const defaults = chart.valuesFiles().get('default') ?? ''

test('no template calls a function whose result differs between renders', () => {
  const unstable = /\b(rand[A-Z]\w*|uuidv4|now|ago|shuffle|gen[A-Z]\w*|htpasswd|bcrypt|encryptAES|Release\.Revision)\b/
  const folder = join(chart.chartFolder, 'templates')
  for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((each) => each.includes('.'))) {
    const actions = readFileSync(join(folder, name), 'utf8').match(/\{\{(?!-? ?\/\*).*?\}\}/gs) ?? []
    for (const action of actions) assert.doesNotMatch(action.replace(/"[^"]*"/g, ''), unstable, name)
  }
})

for (const set of ['tls.peer.mode=off', 'tls.peer.transition=true', 'backup.enabled=true,env.A=1,env.B=2,env.C=3']) {
  test(`two renders with ${set} are identical and contain no Secret`, { skip }, async () => {
    const [first, second] = await Promise.all([chart.template(defaults, { set }), chart.template(defaults, { set })])
    assert.equal(first, second)
    assert.doesNotMatch(first, /^kind: Secret$/m)
  })
}

test('the Job that binds the backup volume is replaced when its pod template changes', { skip }, async () => {
  const jobs = async (set: string) => {
    const manifests = chart.parseManifests(await chart.template(defaults, { set: `backup.enabled=true,${set}` }))
    return manifests.filter(({ kind }) => kind === 'Job').map(({ metadata }) => metadata.name)
  }
  const [before, same, changed, none] = await Promise.all(
    ['logLevel=info', 'logLevel=debug', 'image.tag=9.9.9', 'backup.existingClaim=mine'].map(jobs),
  )
  assert.deepEqual(same, before)
  assert.notDeepEqual(changed, before)
  assert.deepEqual(none, [])
})

test('jobPodAnnotations reach every pod that runs to completion', { skip }, async () => {
  const set =
    'jobPodAnnotations.mesh=native,backup.enabled=true,defrag.schedule=@daily,auth.enabled=true,auth.existingSecret=a,controller.enabled=false,tls.peer.mode=off'
  const manifests = chart.parseManifests(await chart.template(defaults, { set }))
  const finite = manifests.filter(({ kind }) => ['Pod', 'Job', 'CronJob'].includes(kind))
  assert.equal(finite.length, 6)
  for (const manifest of finite) assert.match(JSON.stringify(manifest), /"mesh":"native"/, manifest.metadata.name)
})

test("the values of the guide's Argo CD Application render the count, so that a commit scales", { skip }, async () => {
  const guide = readFileSync(join(chart.root, 'docs/guides/kubernetes.md'), 'utf8')
  const application: unknown = parse(/```yaml\n(apiVersion: argoproj.*?)```/s.exec(guide)?.[1] ?? '')
  const values = chart.at<object>(application, 'spec', 'source', 'helm', 'valuesObject')
  const settings = Object.entries(values).map(([name, value]) => `--set-json=${name}=${JSON.stringify(value)}`)
  const rendered = await chart.helm('template', 'keelson', chart.chartFolder, '--kube-version=1.31.0', ...settings)
  const set = chart.parseManifests(rendered).find(({ kind }) => kind === 'StatefulSet')
  assert.equal(chart.at(values, 'replicaPolicy'), 'chart')
  assert.equal(chart.at(set, 'spec', 'replicas'), chart.at(values, 'replicaCount'))
  assert.equal(chart.at<[{ name: string }]>(application, 'spec', 'ignoreDifferences')[0].name, set?.metadata.name)
})

const issuer = 'tls.peer.mode=certManager,tls.certManager.issuerRef.name=company'
for (const [set, isPinned] of [
  [issuer, true],
  [`${issuer},controller.enabled=false`, true],
  [`${issuer},tls.peer.transition=true`, false],
  [`${issuer},controller.enabled=false,extraFlags.initial-cluster=a=https://a:2380`, false],
  [`${issuer},extraFlags.peer-cert-allowed-cn=member`, false],
  [`${issuer},extraFlags.peer-cert-file=/pod/tls.crt,extraFlags.peer-key-file=/pod/tls.key`, false],
  [`${issuer},extraFlags.peer-client-cert-file=/pod/tls.crt,extraFlags.peer-client-key-file=/pod/tls.key`, false],
  [`${issuer},env.KEELSON_PEER_REQUIRE_SAME_KEY=false`, false],
  [`${issuer},env.KEELSON_PEER_REQUIRE_SAME_KEY=1`, true],
  ['tls.peer.mode=certManager', false],
  ['tls.peer.mode=certManager,env.KEELSON_PEER_REQUIRE_SAME_KEY=true', true],
] as const) {
  test(`with ${set}, members ${isPinned ? 'accept only' : 'rotate'} their own key`, { skip }, async () => {
    const text = await chart.template(defaults, { set })
    const peer = chart
      .parseManifests(text)
      .find(({ kind, metadata }) => kind === 'Certificate' && metadata.name === 'keelson-peer')
    const settings = text.match(/KEELSON_PEER_REQUIRE_SAME_KEY\W+value: \W\w+/g) ?? []
    assert.equal(settings.filter((each) => !each.endsWith('false')).length, Number(isPinned))
    assert.equal(chart.at(peer, 'spec', 'privateKey', 'rotationPolicy'), isPinned ? 'Never' : 'Always')
  })
}

const both = 'tls.peer.mode=certManager,tls.client.mode=certManager'
for (const [set, keepers, rendered] of [
  ['tls.client.mode=certManager', 'client=controller', []],
  ['tls.client.mode=certManager,tls.certManager.caKeeper=certManager', 'client=certManager', ['client']],
  ['tls.client.mode=certManager,rbac.create=false', undefined, ['client']],
  [both, 'client=certManager,peer=certManager', ['peer', 'client']],
  [`${both},tls.certManager.caKeeper=controller`, 'client=controller,peer=controller', []],
] as const) {
  test(`with ${set}, each CA has one keeper, and keeps its key`, { skip }, async () => {
    const manifests = chart.parseManifests(await chart.template(defaults, { set }))
    const members = manifests.find(({ kind }) => kind === 'StatefulSet')
    assert.equal(chart.at<Record<string, string>>(members, 'metadata', 'annotations')['keelson/authorities'], keepers)
    const cas = manifests.filter(({ kind, metadata }) => kind === 'Certificate' && metadata.name.endsWith('-ca'))
    assert.deepEqual(
      cas.map((ca) => [chart.at(ca, 'spec', 'commonName'), chart.at(ca, 'spec', 'privateKey', 'rotationPolicy')]),
      rendered.map((side) => [firstAuthorityName('keelson', side), 'Never']),
    )
  })
}

test('Argo CD neither deletes a backup claim nor waits for its deletion', { skip }, async () => {
  const manifests = chart.parseManifests(
    await chart.template(defaults, { set: 'backup.enabled=true,backup.archive.enabled=true' }),
  )
  const claims = manifests.filter(({ kind }) => kind === 'PersistentVolumeClaim')
  assert.deepEqual(
    claims.map((claim) => findMissingProtection(chart.at(claim, 'metadata', 'annotations'))),
    [undefined, undefined],
  )
})
