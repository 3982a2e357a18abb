/** The chart as a dependency, in the place of Bitnami's etcd chart. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import * as chart from '../support/kubernetes/chart.ts'
import { at } from '../support/kubernetes/chart.ts'
import { testDirectory } from '../support/temporary-directory.ts'

const skip = chart.noHelm

/** The kinds of keys that the charts of APISIX, Milvus and Mayastor have in their section `etcd`. */
const parent = chart.writeParentChart(testDirectory({ after }), {
  enabled: true,
  prefix: '/shop',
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

test("the chart's own values override Bitnami's", { skip }, async () => {
  const text = await render(
    'quotaBackendBytes=1Gi',
    'autoCompaction.retention=1h',
    'image.repository=other.example/keelson',
  )
  assert.match(text, /--auto-compaction-retention=1h/)
  assert.doesNotMatch(text, /ETCD_QUOTA_BACKEND_BYTES|--auto-compaction-mode|registry\.example/)
})

const readByParents = [
  ['auth.rbac.create=true', 'auth.enabled'],
  ['auth.rbac.enabled=true', 'auth.enabled'],
  ['auth.rbac.rootPassword=hunter2', 'auth.enabled'],
  ['auth.rbac.existingSecret=root', 'auth.existingSecret'],
  ['auth.rbac.allowNoneAuthentication=false', 'auth.enabled'],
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
    ['image.repository=bitnamilegacy/etcd', "Keelson's image"],
  ] as const
  await assert.rejects(render(...rows.map(([setting]) => setting)), ({ stderr }: { stderr: string }) => {
    for (const [setting, equivalent] of rows)
      assert.match(stderr, new RegExp(`^- ${setting.split('=')[0]}.*: use .*${equivalent}`, 'm'))
    return !stderr.includes('hunter2')
  })
  await assert.rejects(
    render('extraEnvVars[0].name=ETCD_ROOT_PASSWORD', 'extraEnvVars[1].name=ETCD_CERT_FILE'),
    /PASSWORD in extraEnvVars: use auth\.enabled.*\n- ETCD_CERT_FILE in extraEnvVars: use tls\.client\.mode/,
  )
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
