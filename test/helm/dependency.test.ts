/** The chart as a dependency, in the place of Bitnami's etcd chart. */
import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { after, test } from 'node:test'
import { readBitnamiRows } from '../../scripts/bitnami-values-page.ts'
import { fullFormOnly } from '../support/full-form.ts'
import * as chart from '../support/kubernetes/chart.ts'
import { at } from '../support/kubernetes/chart.ts'
import { testDirectory } from '../support/temporary-directory.ts'

const skip = chart.noHelm

/** The kinds of keys that the charts of APISIX, Milvus and Mayastor have in their section `etcd`. */
const parent = chart.writeParentChart(testDirectory({ after }), {
  enabled: true,
  prefix: '/shop',
  timeout: 30,
  containerSecurityContext: { enabled: false },
  localpvScConfig: { enabled: true },
  image: { registry: 'registry.example' },
  auth: {
    rbac: { create: false, rootPassword: '', allowNoneAuthentication: true },
    tls: { enabled: false, verify: true },
  },
  client: { secureTransport: false },
  service: { port: 2379, peerPort: 2380 },
  pdb: { create: false },
  persistence: { storageClass: null, accessMode: 'ReadWriteOnce' },
  podSecurityContext: { enabled: true },
  podAntiAffinityPreset: 'hard',
  autoCompactionMode: 'revision',
  autoCompactionRetention: 100,
  extraEnvVars: [{ name: 'ETCD_QUOTA_BACKEND_BYTES', value: '4294967296' }],
})

function writeFiles(directory: string, files: Readonly<Record<string, string>>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, path)), { recursive: true })
    writeFileSync(join(directory, path), text)
  }
}

// The parent finds root's password as APISIX does.
writeFiles(parent, {
  'templates/client.yaml': `{{- if .Values.etcd.auth.rbac.create }}
{ apiVersion: v1, kind: ConfigMap, metadata: { name: client }, data: { secret: {{ template "common.names.fullname" .Subcharts.etcd }} } }
{{- end }}`,
})

async function renderValues(etcd: object, release = 'shop', ...flags: readonly string[]) {
  const values = `--set-json=${Object.entries(etcd).map(([key, value]) => `etcd.${key}=${JSON.stringify(value)}`)}`
  return chart.parseManifests(await chart.helm('template', release, parent, '--kube-version=1.31.0', values, ...flags))
}

const ofKind = (manifests: readonly chart.Manifest[], kind: string) => manifests.filter((each) => each.kind === kind)
const podOf = (manifests: readonly chart.Manifest[]) => at(ofKind(manifests, 'StatefulSet'), '0', 'spec', 'template')

function render(...settings: readonly string[]): Promise<string> {
  const set = settings.map((setting) => `etcd.${setting}`).join()
  return chart.template(chart.valuesFiles().get('default') ?? '', { chart: parent, set })
}

test('the condition switches the dependency off', { skip }, async () => {
  assert.equal((await render('enabled=false')).trim(), '')
})

test("a dependency tolerates the parent's keys, and applies its compaction, variables and placement", {
  skip,
}, async () => {
  const set = chart.parseManifests(await render()).find(({ kind }) => kind === 'StatefulSet')
  assert.equal(set?.metadata.name, 'keelson-etcd')
  const pod = at(set, 'spec', 'template', 'spec')
  const member = at(pod, 'containers', '0')
  assert.match(at(member, 'image'), /^registry\.example\/keelson:/)
  assert.match(
    at<string[]>(member, 'args').join(' '),
    /--auto-compaction-mode=revision --auto-compaction-retention=100 /,
  )
  assert.deepEqual(at<unknown[]>(member, 'env').at(-1), { name: 'ETCD_QUOTA_BACKEND_BYTES', value: '4294967296' })
  assert.ok(at(pod, 'affinity', 'podAntiAffinity', 'requiredDuringSchedulingIgnoredDuringExecution'))
  assert.ok(!('enabled' in at<object>(pod, 'securityContext')))
})

test("the chart's own values override Bitnami's", { skip: fullFormOnly || skip }, async () => {
  const text = await render(
    'quotaBackendBytes=1Gi',
    'autoCompaction.retention=1h',
    'image.repository=other.example/keelson',
  )
  assert.match(text, /--auto-compaction-retention=1h/)
  assert.doesNotMatch(text, /ETCD_QUOTA_BACKEND_BYTES|--auto-compaction-mode|registry\.example/)
})

const readByParents = [
  ['auth.rbac.rootPassword=hunter2', 'auth.rbac.create=true'],
  ['auth.rbac.existingSecret=root', 'auth.rbac.create=true'],
  ['auth.rbac.allowNoneAuthentication=false', 'auth.rbac.create=true'],
  ['auth.tls.enabled=true', 'tls.client.mode'],
  ['auth.client.secureTransport=true', 'tls.client.mode'],
  ['auth.client.existingSecret=certs', 'tls.client.existingSecret'],
  ['auth.client.enableAuthentication=true', 'tls.client.requireCertificate'],
  ['client.secureTransport=true', 'tls.client.mode'],
  ['service.port=12379', 'service.clientPort=12379'],
] as const

test('the error names the equivalent of each Bitnami value that cannot be ignored, and no password', {
  skip,
}, async () => {
  const rows = [
    ...readByParents,
    ['auth.token.type=jwt', 'extraFlags.auth-token'],
    ['auth.peer.secureTransport=true', 'tls.peer.mode'],
    ['auth.peer.existingSecret=certs', 'tls.peer.existingSecret'],
    ['existingConfigmap=settings', 'extraFlags'],
    ['extraEnvVarsSecret=settings', 'envFrom'],
    ['networkPolicy.allowExternal=false', 'networkPolicy.clients'],
    ['disasterRecovery.enabled=true', 'backup.enabled'],
    ['startFromSnapshot.enabled=true', 'restore.from'],
    ['networkPolicy.extraIngress[0].a=b', 'extraObjects'],
    ['networkPolicy.ingressNSMatchLabels.team=a', 'networkPolicy.clients'],
    ['service.loadBalancerIP=192.0.2.1', 'extraObjects'],
    ['namespaceOverride=other', 'that namespace'],
    ['podAffinityPreset=hard', 'affinity.podAffinity'],
    ['resourcesPreset=large', 'resources'],
    ['persistence.selector.matchLabels.disk=fast', 'persistence.storageClass'],
    ['podSecurityContext.enabled=false', 'openshift=on'],
    ['disasterRecovery.cronjob.nodeSelector.pool=a', 'jobNodeSelector'],
    ['sidecars[0].name=proxy', 'extraContainers'],
    ['image.tag=3.6.2-debian-12-r1', 'a version of Keelson'],
    ['image.repository=bitnamilegacy/etcd', "Keelson's image"],
  ] as const
  await assert.rejects(render(...rows.map(([setting]) => setting)), ({ stderr }: { stderr: string }) => {
    for (const [setting, equivalent] of rows) {
      const lines = [...stderr.matchAll(/^- ([\w.]+).*?: use (.*)/gm)]
      assert.ok(
        lines.some(([, path = '', use]) => setting.startsWith(path) && use?.includes(equivalent)),
        setting,
      )
    }
    return !stderr.includes('hunter2')
  })
  await assert.rejects(
    render('extraEnvVars[0].name=ETCD_ROOT_PASSWORD', 'extraEnvVars[1].name=ETCD_CERT_FILE'),
    /CERT_FILE in extraEnvVars: use tls\.client\.mode\n- ETCD_ROOT_PASSWORD in extraEnvVars: use auth\.rbac\.create/,
  )
})

test("the chart alone rejects every value in the manual's table, with the replacement that the table gives", {
  skip,
}, async () => {
  const rows = readBitnamiRows().flatMap((row) => row.paths.map((path) => ({ ...row, path })))
  // One path can have a row for each of `true` and `false`, so the rows with `if` need a rendering of their own.
  for (const group of Map.groupBy(rows, (row) => 'if' in row).values()) {
    const set = group
      .map((row) => `${row.path}=${row.if ?? (/\.(create|enabled)$/.test(row.path) ? 'true' : 'other')}`)
      .join()
    await assert.rejects(
      chart.template(chart.valuesFiles().get('default') ?? '', { set }),
      (error: { stderr: string }) => {
        const lines = error.stderr.split('\n')
        const expected = group.map(({ path, use }) => `- ${path}: use ${typeof use === 'string' ? use : use.alone}`)
        assert.deepEqual(
          expected.filter((line) => !lines.includes(line)),
          [],
          error.stderr,
        )
        return true
      },
    )
  }
})

test("a value that configures the parent's clients can stay once its equivalent is set", { skip }, async () => {
  const text = await render(
    ...readByParents.map(([setting]) => setting),
    ...['auth.enabled=true', 'auth.existingSecret=root', 'service.clientPort=12379'],
    ...['tls.client.mode=secret', 'tls.client.existingSecret=certs', 'tls.client.requireCertificate=true'],
  )
  assert.match(text, /--client-cert-auth=true/)
})

test('a dependency rejects a misspelled value in a section that only Keelson has', { skip }, async () => {
  await assert.rejects(render('tls.client.mod=auto'), { stderr: /\bmod\b/ })
})

test("root's password is in the Secret that the parent reads, however it is given", { skip }, async () => {
  const read = { name: 'shop-etcd', key: 'etcd-root-password' }
  const copied = (key: string) => ({ name: 'mine', key, generate: false, copyTo: read })
  const rows = [
    [{}, { ...read, generate: true }],
    [{ 'auth.rbac.rootPassword': 'hunter2' }, { ...read, generate: false }],
    [{ 'auth.rbac.existingSecret': 'mine', 'auth.rbac.existingSecretPasswordKey': 'word' }, copied('word')],
    [{ 'auth.enabled': true, 'auth.existingSecret': 'mine' }, copied('password')],
  ] as const
  for (const [values, root] of rows) {
    const manifests = await renderValues({ 'auth.rbac.create': true, ...values })
    const annotations = at(ofKind(manifests, 'StatefulSet'), '0', 'metadata', 'annotations')
    const access: unknown = JSON.parse(at(annotations, 'keelson/access'))
    assert.deepEqual([at(access, 'declaration', 'auth'), at(access, 'secrets')], [{ enabled: true }, { root }])
    assert.deepEqual(manifests.find(({ metadata }) => metadata.name === 'client')?.['data'], { secret: read.name })
    const isInline = 'auth.rbac.rootPassword' in values
    const secrets = ofKind(manifests, 'Secret').map((secret) => [secret.metadata.name, secret['data']])
    assert.deepEqual(secrets, isInline ? [[read.name, { [read.key]: btoa('hunter2') }]] : [])
    assert.doesNotMatch(JSON.stringify(manifests), /hunter2/)
    const writable = /"resourceNames":\[[^\]]*"shop-etcd"\],"verbs":\["get","patch"\]/
    assert.equal(writable.test(JSON.stringify(ofKind(manifests, 'Role'))), !isInline)
  }
})

test("a replica takes root from its source despite Bitnami's values", { skip: fullFormOnly || skip }, async () => {
  const values = { 'auth.rbac.create': true, 'auth.rbac.rootPassword': 'a', 'follow.endpoints': ['http://etcd:2379'] }
  await assert.rejects(renderValues(values), /auth\.rbac\.create: use follow\.authSecret/)
  const manifests = await renderValues({ ...values, 'follow.authSecret': 'source' })
  assert.doesNotMatch(JSON.stringify(manifests), /"kind":"Secret"|INITIAL_ROOT_PASSWORD/)
})

test("another chart's library keeps its definition of the name template", { skip }, async (t) => {
  const directory = chart.writeParentChart(testDirectory(t), { enabled: true })
  writeFiles(directory, {
    'charts/redis/Chart.yaml': '{ apiVersion: v2, name: redis, version: 1.0.0 }',
    'charts/redis/templates/name.yaml': 'name: {{ include "common.names.fullname" . }}',
    'charts/redis/charts/common/Chart.yaml': '{ apiVersion: v2, name: common, version: 1.0.0, type: library }',
    'charts/redis/charts/common/templates/_names.tpl': '{{ define "common.names.fullname" }}library{{ end }}',
  })
  assert.match(await chart.helm('template', 'shop', directory, '--kube-version=1.31.0'), /^name: library$/m)
})

test('RELEASE-etcd is a Service with a certificate for any release name, and other names stay', { skip }, async () => {
  const long = 'platform-ingress-gateway-production-eu'
  for (const [release, name] of [
    [long, `${long}-e`],
    ['etcd-shop', 'etcd-shop'],
  ]) {
    const manifests = await renderValues({ 'tls.client.mode': 'auto' }, release)
    const specOf = (service?: string) =>
      at(
        ofKind(manifests, 'Service').find(({ metadata }) => metadata.name === service),
        'spec',
      )
    assert.equal(at(ofKind(manifests, 'StatefulSet'), '0', 'metadata', 'name'), name)
    assert.deepEqual(at(specOf(`${release}-etcd`), 'selector'), at(specOf(name), 'selector'))
    assert.ok(JSON.stringify(ofKind(manifests, 'Deployment')).includes(`,${release}-etcd,`))
  }
  await assert.rejects(renderValues({ nameOverride: 'store' }), /set etcd\.fullnameOverride=shop-store/)
})

test('a new release of Milvus is told which endpoints to set, and an installed one upgrades', {
  skip: fullFormOnly || skip,
}, async () => {
  await assert.rejects(renderValues({ name: 'etcd' }), /externalEtcd\.endpoints=\{shop-etcd:2379\},etcd\.name='/)
  await renderValues({ name: '' })
  await renderValues({ name: 'etcd' }, 'shop', '--is-upgrade')
})

test("extraEnvVars are rendered and override defaults, but not the chart's addresses", { skip }, async () => {
  const extraEnvVars = [
    { name: 'ETCD_LOG_LEVEL', value: 'warn' },
    { name: 'ETCD_AUTO_COMPACTION_RETENTION', value: '5' },
    { name: 'SITE', value: '{{ .Release.Name }}-east' },
  ]
  const member = at(podOf(await renderValues({ extraEnvVars })), 'spec', 'containers', '0')
  assert.deepEqual(at<unknown[]>(member, 'env').slice(-3), extraEnvVars.with(2, { name: 'SITE', value: 'shop-east' }))
  assert.doesNotMatch(at<string[]>(member, 'args').join(), /log-level|compaction-retention/)
  await assert.rejects(
    renderValues({ extraEnvVars: [{ name: 'ETCD_LISTEN_CLIENT_URLS', value: 'http://127.0.0.1:2379' }] }),
    /ETCD_LISTEN_CLIENT_URLS in extraEnvVars/,
  )
})

test("Bitnami's node preset, budget switch and templates apply, and other braces stay", { skip }, async () => {
  const vault = '{{ with secret "shop" }}{{ .Data.Values }}{{ end }}'
  const manifests = await renderValues({
    nodeAffinityPreset: { type: 'hard', key: 'pool', values: ['{{ .Release.Name }}'] },
    nodeSelector: { owner: '{{ .Release.Name }}' },
    podAnnotations: { vault },
  })
  const pod = podOf(manifests)
  assert.deepEqual(at(pod, 'spec', 'affinity', 'nodeAffinity', 'requiredDuringSchedulingIgnoredDuringExecution'), {
    nodeSelectorTerms: [{ matchExpressions: [{ key: 'pool', operator: 'In', values: ['shop'] }] }],
  })
  assert.deepEqual(at(pod, 'spec', 'nodeSelector'), { owner: 'shop' })
  assert.equal(at(pod, 'metadata', 'annotations', 'vault'), vault)
  assert.deepEqual(ofKind(manifests, 'PodDisruptionBudget'), [])
})

test("containerSecurityContext is accepted only where it agrees with the chart's", { skip }, async () => {
  await assert.rejects(
    renderValues({ containerSecurityContext: { enabled: true, runAsNonRoot: true, runAsUser: 1001 } }),
    /\):\n- containerSecurityContext\.runAsUser: use securityContext\.runAsUser\n\n/,
  )
})
