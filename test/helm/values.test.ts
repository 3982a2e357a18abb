/** How individual values affect the manifests. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fullFormOnly } from '../support/full-form.ts'
import * as chart from '../support/kubernetes/chart.ts'
import { at, type Manifest } from '../support/kubernetes/chart.ts'

const skip = chart.noHelm

async function render(values: string, ...settings: readonly string[]): Promise<readonly Manifest[]> {
  return chart.parseManifests(await chart.template(chart.valuesFiles().get(values) ?? '', { set: settings.join() }))
}

function specOf(manifests: readonly Manifest[], kind: string, name = 'keelson'): unknown {
  return manifests.find((each) => each.kind === kind && each.metadata.name === name)?.['spec']
}

test('required host anti-affinity is added to the affinity from the values', {
  skip: fullFormOnly || skip,
}, async () => {
  const set = specOf(await render('auto-tls-openshift', 'topologySpread.host=DoNotSchedule'), 'StatefulSet', 'store')
  const anti = at(set, 'template', 'spec', 'affinity', 'podAntiAffinity')
  const [, ...added] = at<readonly unknown[]>(anti, 'requiredDuringSchedulingIgnoredDuringExecution')
  assert.deepEqual(added, [{ topologyKey: 'kubernetes.io/hostname', labelSelector: at(set, 'selector') }])
})

test('common labels and annotations are on every object, but in no immutable field', {
  skip: fullFormOnly || skip,
}, async () => {
  const manifests = await render('production', 'commonLabels.team=a', 'commonAnnotations.owner=b')
  for (const { kind, metadata } of manifests) {
    assert.deepEqual([at(metadata, 'labels', 'team'), at(metadata, 'annotations', 'owner')], ['a', 'b'], kind)
  }
  const set = specOf(manifests, 'StatefulSet')
  assert.doesNotMatch(JSON.stringify([at(set, 'selector'), at(set, 'volumeClaimTemplates')]), /team|owner/)
})

test('global.imageRegistry applies to every image', { skip: fullFormOnly || skip }, async () => {
  const rows = [
    ['keelson', 'mirror.example/keelson'],
    ['team/keelson', 'mirror.example/team/keelson'],
    ['registry.example/team/keelson', 'mirror.example/team/keelson'],
    ['registry:5000/keelson', 'mirror.example/keelson'],
  ]
  for (const [repository, want] of rows) {
    const manifests = await render(
      'production',
      'global.imageRegistry=mirror.example/',
      `image.repository=${repository}`,
    )
    assert.deepEqual([...new Set(JSON.stringify(manifests).match(/(?<="image":")[^@]+/g))], [want])
  }
})

/** Every object within `value` that has the field `name`. */
function findWith(name: string, value: unknown): unknown[] {
  if (typeof value !== 'object' || value === null) return []
  return name in value ? [value] : Object.values(value).flatMap((nested) => findWith(name, nested))
}

test('every pod gets tolerations, a node selector and a priority class', { skip: fullFormOnly || skip }, async () => {
  const settings = [
    'backup.archive.enabled=true,tolerations[0].key=store,priorityClassName=high',
    'nodeSelector.pool=store,controller.nodeSelector.pool=system,jobNodeSelector.pool=batch',
  ]
  const inherited = findWith('containers', await render('production', ...settings))
  assert.equal(inherited.length, 8)
  for (const pod of inherited) {
    assert.deepEqual([at(pod, 'tolerations'), at(pod, 'priorityClassName')], [[{ key: 'store' }], 'high'])
  }
  const own = 'controller.tolerations[0].key=system,jobTolerations[0].key=batch'
  for (const pod of findWith('containers', await render('production', ...settings, own))) {
    assert.deepEqual(at(pod, 'tolerations'), [{ key: at(pod, 'nodeSelector', 'pool') }])
  }
})

test('the global storage class applies to each volume without a class of its own', { skip }, async () => {
  const rows = [
    ['global.defaultStorageClass=a', ['a', 'a', 'a']],
    ['global.defaultStorageClass=a,global.storageClass=b,persistence.storageClass=c', ['b', 'b', 'c']],
    ['global.storageClass=-,backup.storageClass=c', ['c', 'c', '']],
  ] as const
  for (const [setting, classes] of rows) {
    const claims = findWith(
      'accessModes',
      await render('default', 'backup.enabled=true,backup.archive.enabled=true', setting),
    )
    assert.deepEqual(
      claims.map((claim) => at(claim, 'storageClassName')),
      classes,
    )
  }
})

test('extra hosts go to cert-manager as DNS names or IP addresses, according to their type', {
  skip: fullFormOnly || skip,
}, async () => {
  const certificate = specOf(await render('platform', 'tls.client.mode=certManager'), 'Certificate', 'keelson-client')
  assert.deepEqual(at(certificate, 'ipAddresses'), ['192.0.2.7', '2001:db8::7', '127.0.0.1'])
  assert.deepEqual(at<string[]>(certificate, 'dnsNames').slice(-3), [
    'keelson.keelson.svc.corp.example',
    'store.example.com',
    'localhost',
  ])
})

test('custom relabelings come after the one that sets the job', { skip: fullFormOnly || skip }, async () => {
  const settings = ['relabelings[0].targetLabel=site', 'metricRelabelings[0].action=drop']
  const manifests = await render('production', ...settings.map((setting) => `metrics.serviceMonitor.${setting}`))
  const endpoint = at(specOf(manifests, 'ServiceMonitor'), 'endpoints', '0')
  assert.deepEqual(
    at<unknown[]>(endpoint, 'relabelings').map((rule) => at(rule, 'targetLabel')),
    ['job', 'site'],
  )
  assert.deepEqual(at(endpoint, 'metricRelabelings'), [{ action: 'drop' }])
})

test("an environment variable from the values is a string and overrides the chart's", { skip }, async () => {
  const settings = ['env.NODE_OPTIONS=--trace-gc', 'extraEnv[0].name=UV_THREADPOOL_SIZE', 'extraEnv[0].value=16']
  const set = specOf(await render('default', ...settings), 'StatefulSet')
  assert.deepEqual(at<unknown[]>(set, 'template', 'spec', 'containers', '0', 'env').slice(-2), [
    { name: 'NODE_OPTIONS', value: '--trace-gc' },
    { name: 'UV_THREADPOOL_SIZE', value: '16' },
  ])
})

test('an image or label that is invalid in Kubernetes is rejected', { skip: fullFormOnly || skip }, async () => {
  await assert.rejects(render('default', 'global.imageRegistry=https://mirror.example'), /without http/)
  await assert.rejects(render('default', 'image.repository=keelson:1.2'), /a tag in image.tag/)
  await assert.rejects(render('default', 'commonLabels.team=Data Platform'), /team is "Data Platform"/)
})

test('values become flags', { skip }, async () => {
  const rows = [
    ['quotaBackendBytes=8Gi', '--quota-backend-bytes=8589934592'],
    ['quotaBackendBytes=500M', '--quota-backend-bytes=500000000'],
    ['auditLog.enabled=true', '--audit-log=stdout'],
    ['auditLog.enabled=true,auditLog.output=/data/audit.log', '--audit-log=/data/audit.log'],
    ['auditLog.enabled=true,auditLog.onFailure=reject', '--audit-log-on-failure=reject'],
    ['console.enabled=true', '--console=on'],
    ['console.enabled=true,console.readOnly=true', '--console=read-only'],
  ] as const
  for (const [setting, flag] of rows) {
    const set = specOf(await render('default', setting), 'StatefulSet')
    assert.ok(at<string[]>(set, 'template', 'spec', 'containers', '0', 'args').includes(flag), flag)
  }
})

test('a render without lookups never rejects a standby, which may have been promoted, and passes on the opt-out', {
  skip,
}, async () => {
  const variablesOf = async (...settings: string[]) =>
    JSON.stringify(specOf(await render('follow', 'follow.authSecret=', ...settings), 'StatefulSet'))
  assert.doesNotMatch(await variablesOf(), /ALLOW_ANONYMOUS|--client-cert-auth/)
  assert.match(await variablesOf('follow.allowAnonymous=true'), /"KEELSON_FOLLOW_ALLOW_ANONYMOUS","value":"true"/)
})

test('a flag for certificate authentication without TLS fails the render instead of the pods', { skip }, async () => {
  await assert.rejects(
    render('default', 'env.ETCD_CLIENT_CERT_AUTH=true'),
    /requireCertificate=true.*remove the setting/,
  )
  await assert.rejects(
    render('default', 'tls.peer.mode=off', 'extraFlags.peer-client-cert-auth=true'),
    /tls\.peer\.mode/,
  )
  await assert.rejects(render('default', 'extraFlags.trusted-ca-file=/ca.crt'), /--trusted-ca-file is set/)
  await render('default', 'extraFlags.client-cert-auth=false')
})

test('the credentials for a feed need no follow.endpoints, and a CA needs no client certificate', {
  skip,
}, async () => {
  const settings = ['follow.tlsSecret=etcd-ca', 'follow.clientCertificate=false', 'follow.authSecret=etcd-root']
  const pod = at(specOf(await render('default', ...settings), 'StatefulSet'), 'template', 'spec')
  const flags = at<string[]>(pod, 'containers', '0', 'args').filter((flag) => flag.startsWith('--follow'))
  assert.deepEqual(flags, ['--follow-cacert=/tls/follow/ca.crt'])
  assert.deepEqual(at<unknown[]>(pod, 'volumes').at(-1), {
    name: 'follow-tls',
    secret: { secretName: 'etcd-ca', items: [{ key: 'ca.crt', path: 'ca.crt' }] },
  })
  assert.deepEqual(at<unknown[]>(pod, 'containers', '0', 'env').slice(-2), [
    { name: 'KEELSON_FOLLOW_PASSWORD', valueFrom: { secretKeyRef: { name: 'etcd-root', key: 'password' } } },
    { name: 'KEELSON_FOLLOW_USER', valueFrom: { secretKeyRef: { name: 'etcd-root', key: 'username' } } },
  ])
})

test('leader placement uses variables, which an earlier image ignores', { skip }, async () => {
  const priorities = 'leaderPriority.byZone.east=2,leaderPriority.byOrdinal.2=0'
  const manifests = await render(
    'default',
    priorities,
    'avoidSlowMembers=false,service.trafficDistribution=PreferClose',
  )
  const [member] = at<readonly unknown[]>(specOf(manifests, 'StatefulSet'), 'template', 'spec', 'containers')
  assert.deepEqual(
    at<readonly { name: string }[]>(member, 'env').filter(({ name }) => /SLOW|LEADER|ZONE/.test(name)),
    [
      { name: 'KEELSON_AVOID_SLOW_MEMBERS', value: 'false' },
      { name: 'KEELSON_LEADER_PRIORITY_RULES', value: 'name:keelson-2=0,zone:east=2' },
      {
        name: 'KEELSON_ZONE',
        valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } },
      },
    ],
  )
  assert.doesNotMatch(JSON.stringify(member), /--(avoid-slow|leader-priority|zone)/)
  assert.equal(at(specOf(manifests, 'Service'), 'trafficDistribution'), 'PreferClose')
})

test('--reuse-values renders the same without the defaults of newer values', {
  skip,
}, async () => {
  const newer = `global.imageRegistry global.imagePullSecrets clusterDomain commonLabels commonAnnotations extraObjects console auditLog
    topologySpreadConstraints schedulerName initContainers extraEnv envFrom tls.client.transition tls.client.extraHosts
    service.nodePort service.externalTrafficPolicy service.loadBalancerClass service.loadBalancerSourceRanges
    metrics.serviceMonitor.relabelings metrics.serviceMonitor.metricRelabelings controller.replaceVolumes follow
    global.storageClass global.defaultStorageClass jobTolerations jobNodeSelector leaderPriority avoidSlowMembers service.trafficDistribution`
  const unknown = newer.split(/\s+/).map((path) => `${path}=null`)
  assert.deepEqual(await render('production', ...unknown), await render('production'))
})

test("compaction to fit is a variable, and the user's own setting replaces it", {
  skip,
}, async () => {
  const settingsOf = async (...values: string[]) =>
    JSON.stringify(specOf(await render('default', ...values), 'StatefulSet')).match(
      /(COMPACT_TO_FIT","value":"|compact-to-fit=)[\w-]+/g,
    )
  assert.deepEqual(await settingsOf(), ['COMPACT_TO_FIT","value":"if-new'])
  assert.deepEqual(await settingsOf('env.ETCD_COMPACT_TO_FIT=never'), ['COMPACT_TO_FIT","value":"never'])
  assert.deepEqual(await settingsOf('extraFlags.compact-to-fit=always'), ['compact-to-fit=always'])
  assert.equal(await settingsOf('compactToFit=null'), null)
})

test('an empty value that the chart needs is rejected by name', { skip }, async () => {
  await assert.rejects(render('manifests', 'replicaCount=null'), /replicaCount is empty/)
  await assert.rejects(render('manifests', 'persistence.size=null'), /persistence.size is empty/)
  await assert.rejects(render('manifests', 'auth=null'), /schema.*auth/s)
})

test('a request above its limit is rejected, whichever of them is the default', { skip }, async () => {
  await assert.rejects(
    render('default', 'resources.requests.memory=4Gi'),
    /4Gi, which is above resources.limits.memory/,
  )
  await assert.rejects(render('default', 'controller.resources.limits.cpu=0.04'), /controller.resources.requests.cpu/)
  await assert.rejects(render('default', 'backup.resources.requests.memory=1e9'), /above backup.resources.limits/)
  await render('default', 'resources.requests.memory=2048Mi,resources.limits.cpu=0.25')
})

test('the controller and the archiver have pod annotations of their own', { skip }, async () => {
  const settings = 'controller.podAnnotations.of=controller,backup.archive.podAnnotations.of=archive'
  const manifests = await render('archive', settings)
  for (const component of ['controller', 'archive']) {
    assert.deepEqual(
      at(specOf(manifests, 'Deployment', `keelson-${component}`), 'template', 'metadata', 'annotations'),
      {
        of: component,
      },
    )
  }
})

/** Returns the pods that use the backup target, as JSON. */
async function renderBackupPods(...settings: readonly string[]) {
  const manifests = await render('default', 'backup.enabled=true,backup.archive.enabled=true', ...settings)
  return {
    member: JSON.stringify(specOf(manifests, 'StatefulSet')),
    backup: JSON.stringify(specOf(manifests, 'CronJob', 'keelson-backup')),
    archive: JSON.stringify(specOf(manifests, 'Deployment', 'keelson-archive')),
  }
}

test('backup.recipients encrypts snapshots, and the archive unless that has its own', { skip }, async () => {
  for (const [settings, expected] of [
    ['backup.recipients={age1a,age1b}', ['.db.age age1a age1b', 'age1a age1b']],
    ['backup.recipients={age1a},backup.archive.recipients={age1b}', ['.db.age age1a', 'age1b']],
  ] as const) {
    const { backup, archive } = await renderBackupPods(settings)
    const found = [backup, archive].map((pod) => pod.match(/(?<=\{time\}|--recipient=)[^"]+/g)?.join(' '))
    assert.deepEqual(found, expected)
  }
})

test('members search for the latest backup where, and with the settings with which, it is saved', {
  skip,
}, async () => {
  const s3 = {
    endpoint: 'https://s3.example',
    region: 'north',
    addressingStyle: 'virtual',
    existingSecret: 'keys',
    caSecret: 'own-ca',
  }
  const settings = Object.entries({ ...s3, bucket: 'b', prefix: 'p/' }).map(
    ([key, value]) => `backup.s3.${key}=${value}`,
  )
  const { member, backup, archive } = await renderBackupPods('restore.from=latest,backup.target=s3', ...settings)
  for (const pod of [member, backup, archive])
    for (const text of [...Object.values(s3), 'NODE_EXTRA_CA_CERTS']) assert.ok(pod.includes(`${text}"`), text)
  for (const pod of [member, backup]) assert.ok(pod.includes('s3://b/p/keelson/keelson-{time}.db"'))
  for (const pod of [member, archive]) assert.ok(pod.includes('s3://b/p/keelson/keelson-archive"'))
  const onVolumes = await renderBackupPods('restore.from=latest,backup.accessModes={ReadWriteMany}')
  assert.match(onVolumes.member, /"claimName":"keelson-archive".*"claimName":"keelson-backup"/)
})

test('restore.identitySecret alone provides the key for a restore in place, and sets no flag', { skip }, async () => {
  const { member } = await renderBackupPods('restore.identitySecret=key')
  assert.match(member, /"name":"restore-identity","secret":\{"optional":true,"secretName":"key"/)
  assert.doesNotMatch(member, /--restore/)
})

test('restore.source is searched by the members, and never written', { skip }, async () => {
  const s3 = 'restore.from=latest,backup.target=s3,backup.s3.bucket=b'
  const { member, backup, archive } = await renderBackupPods(s3, 'restore.source=shop/store')
  for (const text of ['s3://b/shop/store-{time}.db', 's3://b/shop/store-archive', '--restore-required'])
    assert.ok(member.includes(text), text)
  assert.doesNotMatch(backup + archive, /shop/)
  await assert.rejects(renderBackupPods(s3, 'restore.source=s3://b/keelson/keelson'), /is only read/)
  await assert.rejects(renderBackupPods('restore.from=latest,restore.source=shop/store'), /in another namespace/)
})
