/** Tests what Helm renders from the chart, and what the chart's schema rejects. */

import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { fullFormOnly, isFullForm } from '../support/full-form.ts'
import * as chart from '../support/kubernetes/chart.ts'
import { testDirectory } from '../support/temporary-directory.ts'
import { notesRenderer } from './notes.ts'

const skip = chart.noHelm
const defaults = chart.valuesFiles().get('default') ?? ''
const again = 'run npm run generate -- chart, and look at the difference'

for (const [name, file] of chart.valuesFiles()) {
  test(`${name}: passes lint`, { skip: skip || (name !== 'production' && fullFormOnly) }, async () => {
    assert.match(await chart.lint(file), /0 chart\(s\) failed/)
  })

  test(`${name}: matches its golden file`, { skip }, async () => {
    const rendered = await chart.template(file)
    if (name === 'manifests') {
      assert.equal(chart.manifests(rendered), readFileSync(chart.manifestsFile, 'utf8'), again)
    } else {
      const kept = readFileSync(join(chart.goldenFolder, `${name}.yaml`), 'utf8')
      assert.equal(chart.golden(rendered), kept, again)
    }
  })
}

test("the chart's examples pass lint", { skip: fullFormOnly || skip }, async () => {
  for (const file of chart.valuesFiles(join(chart.chartFolder, 'examples')).values()) {
    assert.match(await chart.lint(file), /0 chart\(s\) failed/, file)
  }
})

test('a misspelled value fails lint', { skip }, async (t) => {
  const file = join(testDirectory(t), 'values.yaml')
  writeFileSync(file, 'replicaCont: 3')
  await assert.rejects(chart.lint(file), { stdout: /unknown value replicaCont/ })
})

test('the values reference matches the schema', () => {
  const page = chart.readme()
  assert.equal(readFileSync(chart.readmeFile, 'utf8'), page, again)
  assert.equal(readFileSync(chart.valueNamesFile, 'utf8'), chart.valueNames(), again)
  assert.doesNotMatch(page, /`undefined`|\| *\|$/m, 'a value without a default or a meaning')
})

test("the chart's rules and dashboards match those in deploy", () => {
  for (const { to, wanted, there } of chart.copies()) assert.deepEqual(there, wanted, `${to}: ${again}`)
})

test('dashboards are rendered unchanged', { skip }, async () => {
  const rendered = chart.parseManifests(await chart.template(chart.valuesFiles().get('production') ?? ''))
  const [, dashboards] = chart.copies().map(({ wanted }) => wanted)
  const shown = rendered.find(({ metadata }) => metadata.name === 'keelson-dashboards')?.['data']
  const texts = Object.entries(shown as Readonly<Record<string, string>>).map(([name, text]) => [name, text.trim()])
  assert.ok(texts.length > 0)
  const wanted = [...(dashboards ?? [])].map(([name, text]) => [name, text.trim()])
  assert.deepEqual(Object.fromEntries(texts), Object.fromEntries(wanted))
})

test('invalid values and typos are rejected with their path', { skip }, async () => {
  const rejected = [
    ['replicaCont=3', 'replicaCont'],
    ['replicaCount=10', '/replicaCount'],
    ['replicaCount=-1', '/replicaCount'],
    ['replicaPolicy=follow', '/replicaPolicy'],
    ['image.tag=latest', 'image.tag is latest'],
    ['persistence.sise=1Gi', 'unknown value persistence.sise'],
    ['metrics.prometheusRule.enable=true', 'unknown value metrics.prometheusRule.enable'],
    ['auth.rbac.create=true', 'auth.rbac.create: use auth.enabled=true'],
    ['image.digest=abc', '/image/digest'],
    ['persistence.retention.whenScaled=Delete', '/persistence/retention/whenScaled'],
    ['persistence.size=ten', '/persistence/size'],
    ['pdb.maxUnavailable=2', '/pdb/maxUnavailable'],
    ['tls.peer.mode=secret', '/tls/peer/existingSecret'],
    ['tls.peer.mod=off', 'mod'],
    ['quotaBackendBytes=2GB', 'quotaBackendBytes is "2GB", which is not a size: write 8Gi'],
    ['resources.limits.memory=lots', 'resources.limits.memory is "lots", which is not a quantity'],
    ['controller.resources.limits.memory=512m', 'write 512Mi'],
    ['service.nodePort=32379', 'service.nodePort needs service.type NodePort or LoadBalancer'],
    ['commonAnnotations.keelson/paused=yes', 'commonAnnotations contains keelson/paused'],
    ['extraObjects[0].kind=Secret', 'extraObjects[0] is not a Kubernetes object'],
    ['tls.client.extraHosts={store.example.com:2379}', '/tls/client/extraHosts/0'],
    ['namespaceOverride=other', 'namespaceOverride: use a release in that namespace, without namespaceOverride'],
    ['terminationGracePeriodSeconds=30', '/terminationGracePeriodSeconds'],
    ['backup.schedule=daily', '/backup/schedule'],
    ['restore.from=latest', 'has no target to search'],
    ['restore.from=latest,backup.enabled=true', 'claim keelson-backup in every member'],
    ['restore.from=latest,backup.existingClaim=shared,backup.archive.enabled=true', 'claim keelson-archive in every'],
    [
      'restore.from=latest,backup.existingClaim=shared,restore.toTime=2026-12-17T14:05:00Z',
      'set backup.archive.enabled',
    ],
    ['backup.recipients={AGE-SECRET-KEY-1}', '/backup/recipients'],
    ['restore.from=backup.db', '/restore/from'],
    ['restore.from=/backup/a.db,controller.enabled=false,tls.peer.mode=off', 'restore.from needs the controller'],
    ['follow.endpoints={etcd:2379}', 'follow.endpoints[0] is "etcd:2379": write one client URL'],
    ['follow.endpoints={http://a:1,https://etcd}', 'follow.endpoints[1] is "https://etcd"'],
    ['follow.endpoints={http://root:secret@etcd:2379}', 'follow.endpoints[0] contains a login'],
    ['follow.endpoints=http://etcd:2379', '/follow/endpoints'],
    ['follow.endpoints={http://etcd:2379},restore.from=/backup/a.db', 'remove one of them'],
    [
      'follow.endpoints={http://etcd:2379},controller.enabled=false,tls.peer.mode=off',
      'follow.endpoints needs the controller',
    ],
    ['follow.endpoints={http://etcd:2379},extraFlags.enable-c-raft=true', 'regions cannot follow'],
    ['follow.endpoints={http://etcd:2379},auth.enabled=true,auth.existingSecret=a', 'set only auth.existingSecret'],
    ['controller.enabled=false', 'tls.peer.mode auto needs the controller'],
    ['updateStrategy=managed,controller.enabled=false', 'updateStrategy managed needs the controller'],
    [
      'auth.enabled=true,controller.enabled=false,tls.peer.mode=off',
      'set auth.existingSecret, or controller.enabled=true',
    ],
    [
      'auth.users.a.permissions[0].prefix=/a,auth.users.a.permissions[0].access=all',
      '/auth/users/a/permissions/0/access',
    ],
    ['auth.users.a\x1b.roles={x}', 'with a control character'],
    ['controller.enabled=false,auth.users./root.existingSecret=a', 'gives no name for a password file'],
    ['auth.users.a.certificate=true', 'auth.users.a.certificate needs members that ask for one'],
    ['auth.users.a_b.roles={x},auth.users.a-b.roles={x}', 'would share the Secret keelson-user-a-b'],
    ['image.tag=0.8.0', 'image.tag 0.8.0 is too old for this chart'],
    ['quotas./a.bytes=lots', '/bytes'],
    ['quotas./a.keys=1,follow.endpoints={http://etcd:2379}', 'a replica copies its users, roles and quotas'],
    ['backup.target=s3', 'missing:\n- backup.s3.bucket'],
    ['backup.s3.endpoint=minio:9000', '/backup/s3/endpoint'],
    ['extraFlags.--name=x', "'--name'"],
    ['controller.replicas=0', '/controller/replicas'],
    ['controller.scaleFloor=-1', '/controller/scaleFloor'],
    ['controller.scaleFloor=5', 'replicaCount 3 is below controller.scaleFloor 5'],
    ['defrag.schedule=weekly', '/defrag/schedule'],
    ['metrics.auto=maybe', '/metrics/auto'],
    ['metrics.dashboard.enabled=auto', '/metrics/dashboard/enabled'],
  ]
  // A path in the place of a message comes from the schema. The short form keeps those rows that protect data.
  const isVariant = (place: string) => /^\/(?!persistence\/retention|pdb|backup\/recipients)/.test(place)
  const selected = rejected.filter(([, place = '']) => isFullForm || !isVariant(place))
  await Promise.all(
    selected.map(async ([set = '', place = '']) => {
      await assert.rejects(chart.template(defaults, { set }), (error: Error) => error.message.includes(place), set)
    }),
  )
})

test('metrics.auto: enables what the cluster has APIs for, unless a value overrides it', {
  skip: fullFormOnly || skip,
}, async () => {
  const all = ['ServiceMonitor', 'PrometheusRule', 'dashboards']
  const rows = [
    { set: 'metrics.auto=false', operator: true, want: [] },
    { set: 'metrics.auto=true', operator: false, want: [] },
    { set: 'metrics.auto=true', operator: true, want: all },
    {
      set: 'metrics.auto=true,metrics.prometheusRule.enabled=false',
      operator: true,
      want: ['ServiceMonitor', 'dashboards'],
    },
    { set: 'metrics.auto=true,metrics.dashboard.enabled=true', operator: false, want: ['dashboards'] },
  ]
  for (const { set, operator, want } of rows) {
    const apiVersions = operator ? ['monitoring.coreos.com/v1'] : []
    const manifests = chart.parseManifests(await chart.template(defaults, { set, apiVersions }))
    const found = manifests.map(({ kind, metadata }) => (metadata.name === 'keelson-dashboards' ? 'dashboards' : kind))
    assert.deepEqual(
      all.filter((each) => found.includes(each)),
      want,
      `${set}, ${operator ? 'with' : 'without'} the operator`,
    )
  }
})

test('the notes describe the release and its caveats', { skip: fullFormOnly || skip }, async (t) => {
  const notesOf = notesRenderer(testDirectory(t))
  const wildcards = 'quotas./a*.keys=1,auth.roles.r.permissions[0].prefix=/b/*,auth.roles.r.permissions[0].access=read'
  assert.match(await notesOf(`${wildcards},auth.enabled=true`), /- "\/a\*" ends in \*.*\n.*Write the prefix "\/b\/"/)
  const plain = await notesOf('replicaCount=4')
  assert.match(plain, /- 4 members tolerate no more failures than 3\n/)
  assert.match(plain, /- client traffic is not encrypted/)
  assert.match(plain, /kubectl keelson -n \S+ --release keelson doctor\n/)
  assert.match(plain, /- backups are disabled/)
  assert.doesNotMatch(plain, /nothing compacts the history/)
  assert.match(
    await notesOf('persistence.size=5119Mi,autoCompaction.retention=0s,compactToFit=never'),
    /nothing compacts.*\n.*needs 5120Mi/,
  )
  assert.doesNotMatch(await notesOf('persistence.size=5Gi,extraFlags.auto-compaction-retention=1'), /quota/)
  for (const quota of ['quotaBackendBytes', 'extraFlags.quota-backend-bytes', 'env.ETCD_QUOTA_BACKEND_BYTES']) {
    assert.match(await notesOf(`persistence.size=18Gi,${quota}=8589934592`), /is 18Gi, and needs 18944Mi/)
  }
  assert.match(
    await notesOf(
      'replicaCount=1,backup.enabled=true,backup.archive.enabled=false,backup.archive.recipients={age1a},restore.from=latest',
    ),
    /- snapshots are not encrypted.*\n- .* lost with the namespace.*\n- .* without the private key.*\n- .* attaches the claim keelson-backup/,
  )
  assert.match(await notesOf('replicaPolicy=chart'), /undoes `kubectl scale`/)
  assert.match(await notesOf('controller.enabled=false,tls.peer.mode=off'), /Do not use `kubectl scale`/)
  assert.match(await notesOf('console.enabled=true'), /kubectl keelson .* console\n/)
  const exposed = 'metrics.serviceMonitor.enabled=true,service.type=LoadBalancer,tls.client.mode=auto'
  const keptOut = await notesOf(exposed)
  assert.match(keptOut, /- the NetworkPolicy blocks clients of the LoadBalancer.*\[\{"podSelector":\{\}\},\{"ipBlock"/)
  assert.match(keptOut, /- the certificate contains no external name/)
  const [, remedy] = /blocks Prometheus.*--set (.*)/.exec(keptOut) ?? assert.fail(keptOut)
  assert.doesNotMatch(
    await notesOf(`${exposed},${remedy},networkPolicy.clients[0].ipBlock.cidr=10.0.0.0/8`),
    /NetworkPolicy/,
  )
  const bucket = 'backup.enabled=true,backup.target=s3,backup.s3.bucket=b'
  assert.match(await notesOf(bucket), /- the backups in the bucket are not encrypted/)
  const certificates = 'tls.client.requireCertificate=true,auth.enabled=true,auth.users.shop.roles={a}'
  assert.match(
    await notesOf(`${certificates},tls.client.mode=secret,tls.client.existingSecret=mine`),
    /- the users' Secrets get no certificate/,
  )
  assert.match(
    await notesOf(`${certificates},tls.client.mode=auto,auth.users.reports.existingSecret=mine`),
    /shop: the Secret keelson-user-shop, with its certificate\n.*issue one yourself for reports\n/s,
  )
})

test('names that YAML would read as numbers stay text', { skip }, async () => {
  const names = '--set-string=serviceAccount.name=2027,priorityClassName=2027'
  const rendered = await chart.helm(
    'template',
    'keelson',
    chart.chartFolder,
    '--kube-version=1.31.0',
    '--namespace=2027',
    names,
  )
  assert.doesNotMatch(JSON.stringify(chart.parseManifests(rendered)), /[:[]2027[,}\]]/)
})
