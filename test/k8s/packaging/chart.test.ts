/** Runs the chart on a real control plane: install, helm test, kubectl scale, upgrade and uninstall. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually } from '../../support/eventually.ts'
import { chartFolder as chart, manifestsFile } from '../../support/kubernetes/chart.ts'
import { full, pollApi, skip, skipLong } from '../../support/kubernetes/control-plane.ts'
import { asFlags, ChartRelease, quickProbes } from '../chart-release.ts'

const release = new ChartRelease(skip)

async function secret(name: string): Promise<unknown> {
  return (await release.plane.json('secret', name))['data']
}

test('helm install --wait creates three voters with TLS, and binds a late backup volume', { skip }, async () => {
  await release.addLateStorageClass()
  const notes = await release.plane.helm(
    'install',
    'keelson',
    chart,
    '--set=tls.client.mode=auto,backup.enabled=true,persistence.size=1Gi,backup.size=1Gi',
    '--set=defrag.schedule=@yearly,backup.storageClass=late',
    ...asFlags(quickProbes),
    // In the short form, scaling.test.ts runs a standby controller.
    ...(full ? [] : ['--set=controller.replicas=1']),
    '--wait',
  )
  assert.match(notes, /Keelson \S+ is installed as keelson in namespace default\./)
  await release.plane.settled(3)
})

test('helm test passes the smoke and cluster tests', { skip }, async () => {
  await release.plane.kubectl('rollout', 'status', 'statefulset/keelson', '--timeout=120s')
  const told = await release.plane.helm('test', 'keelson', '--timeout=150s')
  assert.equal(told.match(/Phase: +Succeeded/g)?.length, 2, told)
})

test('an upgrade that would abandon the data or break connectivity is rejected', { skip }, async () => {
  const rows = [
    ['fullnameOverride=other', /other would replace it with a new, empty cluster: keep fullnameOverride=keelson/],
    ['fullnameOverride=keelson,nameOverride=other', /keep nameOverride=keelson/],
    ['persistence.enabled=false', /keep persistence\.enabled=true/],
    ['persistence.size=500Mi', /volumes of 1Gi cannot shrink/],
    ['persistence.accessModes={ReadWriteOncePod}', /needs new volumes: set controller\.replaceVolumes=true/],
    ['extraFlags.data-dir=/data/other', /without their data: extraFlags\.data-dir/],
    ['tls.peer.mode=off', /upgrade with tls\.peer\.transition=true first/],
  ] as const
  for (const [setting, refusal] of rows) await assert.rejects(release.upgrade(setting), refusal)
  await assert.rejects(release.upgradeWithOnly('logLevel=debug'), /client TLS would be disabled.*reuse-values/)
  assert.match(await release.plane.helm('status', 'keelson'), /^REVISION: 1$/m)
})

/** Runs a Job from one of the chart's CronJobs and returns its output. */
async function runNow(cronJob: string, job: string): Promise<string> {
  await release.plane.kubectl('create', 'job', `--from=cronjob/${cronJob}`, job)
  await release.plane.kubectl('wait', '--for=condition=complete', `job/${job}`, '--timeout=60s')
  return release.plane.kubectl('logs', `job/${job}`)
}

interface Backup {
  readonly path: string
  readonly revision: number
}

async function backUp(job: string): Promise<Backup> {
  const told = await runNow('keelson-backup', job)
  const [, path = '', revision] = /^Snapshot saved at (\S+)\n(?:.*\n)*Read back: .* revision (\d+)$/m.exec(told) ?? []
  assert.ok(path !== '', told)
  return { path, revision: Number(revision) }
}

let backup: Backup | undefined

test('a backup is created and verified', { skip: skipLong }, async () => {
  backup = await backUp('backup-now')
})

test('each member is defragmented, the leader last', { skip: skipLong }, async () => {
  const told = await runNow('keelson-defrag', 'defrag-now')
  const steps = told.split('\n').filter((line) => /^(Finished|Leadership) /.test(line))
  assert.deepEqual(
    steps.map((line) => line.split(' ')[0]),
    ['Finished', 'Finished', 'Leadership', 'Finished'],
    told,
  )
})

test('helm upgrade keeps a replica count set by kubectl scale', { skip }, async () => {
  const before = await secret('keelson-peer-tls')
  await release.plane.scale(4)
  await release.upgrade('service.annotations.example=one')
  assert.equal(await release.replicas(), 4)
  await release.plane.settled(4)
  assert.deepEqual(await secret('keelson-peer-tls'), before)
})

test('a rollback changes a count set by kubectl scale only with --force-conflicts', { skip: skipLong }, async () => {
  const { plane } = release
  await assert.rejects(plane.helm('rollback', 'keelson', '1'), /conflict.*\.spec\.replicas/s)
  assert.equal(await release.replicas(), 4)
  await plane.helm('rollback', 'keelson', '1', '--force-conflicts')
  await plane.settled(3)
  await plane.scale(4)
  await plane.settled(4)
})

test('the replica count survives a change of policy, until replicaCount changes', { skip: skipLong }, async () => {
  // Upgrade twice, because only the second is compared with a manifest rendered for `external`.
  await release.upgrade('replicaPolicy=external')
  await release.upgrade('service.annotations.example=two')
  assert.equal(await release.replicas(), 4)
  // The manual prescribes this flag for a count that `kubectl scale` has set.
  await release.upgrade('replicaPolicy=followLive,replicaCount=1', '--force-conflicts')
  assert.equal(await release.replicas(), 1)
  await release.plane.settled(1)
})

test('Kubernetes rejects scaling below controller.scaleFloor, with a reason', { skip: skipLong }, async () => {
  const { plane } = release
  const scaled = (replicas: number) => [
    ['scale', 'statefulset', 'keelson', `--replicas=${replicas}`],
    ['patch', 'statefulset', 'keelson', '-p', `{"spec":{"replicas":${replicas}}}`],
  ]
  await release.upgrade('controller.scaleFloor=1')
  const refusal = /default\/keelson is not scaled from 1 to 0 members: the floor is 1\./
  for (const words of scaled(0)) {
    await eventually(`rejected: ${words.join(' ')}`, async () => {
      const refused = await plane.kubectl(...words, '--dry-run=server').catch((error: Error) => error.message)
      return refusal.test(refused) ? true : undefined
    })
  }
  for (const words of scaled(2)) await plane.kubectl(...words, '--dry-run=server')
  await release.upgrade('controller.scaleFloor=0')
})

test('peer certificates and their CA are rotated during scaling', { skip: skipLong }, async () => {
  const { plane } = release
  // With lifetimes this short, the new CA starts signing 30 seconds after it is trusted.
  await release.upgrade('tls.auto.duration=5m', 'tls.auto.authorityDuration=1h')
  await plane.kubectl('rollout', 'status', 'deployment/keelson-controller', '--timeout=60s')
  const before = await peerFiles()
  await plane.kubectl('delete', 'secret', 'keelson-peer-ca')
  await plane.kubectl('annotate', '--overwrite', 'secret', 'keelson-peer-tls', 'keelson/renew=now')
  await plane.scale(3)
  await eventually('a new CA is trusted', async () =>
    (await peerFiles())['ca.crt'].length > before['ca.crt'].length ? true : undefined,
  )
  await plane.settled(3)
  await plane.scale(4)
  await eventually('another certificate', async () =>
    (await peerFiles())['tls.crt'] === before['tls.crt'] ? undefined : true,
  )
  await plane.settled(4)
  const alone = (await peerFiles())['ca.crt'].replace(before['ca.crt'], '')
  await plane.kubectl('patch', 'secret', 'keelson-peer-tls', '-p', JSON.stringify({ stringData: { 'ca.crt': alone } }))
  await eventually('all members have the new files', everyMemberHasPeerFiles)
  // From here on, new members and the members that admit them trust only the new CA.
  await plane.scale(2)
  await plane.settled(2)
  await plane.scale(3)
  await plane.settled(3)
})

/** Returns the contents of the peer TLS files that members mount. */
async function peerFiles(): Promise<{ readonly 'ca.crt': string; readonly 'tls.crt': string }> {
  const data = (await secret('keelson-peer-tls')) as Readonly<Record<string, string>>
  const text = (name: string): string => Buffer.from(data[name] ?? '', 'base64').toString()
  return { 'ca.crt': text('ca.crt'), 'tls.crt': text('tls.crt') }
}

async function everyMemberHasPeerFiles(): Promise<true | undefined> {
  const selector = 'app.kubernetes.io/component=member'
  const pods = (await release.plane.kubectl('get', 'pods', '-o', 'name', '-l', selector)).trimEnd().split('\n')
  for (const [name, content] of Object.entries(await peerFiles())) {
    const seen = pods.map((pod) => release.plane.kubectl('exec', pod, '--', 'cat', `/tls/peer/${name}`))
    if ((await Promise.all(seen)).some((text) => text !== content)) return undefined
  }
  return true
}

test('helm uninstall stops the pods immediately and keeps the data', { skip }, async () => {
  await release.plane.helm('uninstall', 'keelson')
  await pollApi('no pod is left', async () => ((await release.members()).length === 0 ? true : undefined))
  const { items } = (await release.plane.json('persistentvolumeclaims')) as {
    items: readonly { metadata: { name: string } }[]
  }
  assert.ok(items.some(({ metadata }) => metadata.name === 'data-keelson-0'))
})

test('the notes say that restore.from does not apply to kept volumes', { skip }, async () => {
  const notes = await release.plane.helm(
    'install',
    'keelson',
    chart,
    '--dry-run=server',
    '--set=restore.from=s3://a/b.db',
  )
  assert.match(
    notes,
    /restore.from is not applied to volumes that hold data.*kubectl keelson -n default.* restore s3:\/\/a\/b.db.*first set backup.enabled/,
  )
})

test('a backup is restored into a new cluster of pods', { skip: skipLong }, async () => {
  const { plane } = release
  assert.ok(backup !== undefined)
  await plane.kubectl('delete', 'persistentvolumeclaims', '-l', 'app.kubernetes.io/component=member')
  // All nodes of this control plane can read the backup volume.
  await release.install('backup.enabled=true,backup.existingClaim=keelson-backup', `restore.from=${backup.path}`)
  await plane.settled(3)
  assert.ok((await backUp('backup-of-restored')).revision >= backup.revision + 1_000_000_000)
  await plane.helm('uninstall', 'keelson')
  await eventually('no pod is left', async () => ((await release.members()).length === 0 ? true : undefined))
})

test('deploy/manifests installs with kubectl on new volumes', { skip: skipLong }, async () => {
  await release.plane.kubectl('delete', 'persistentvolumeclaims', '-l', 'app.kubernetes.io/component=member')
  await release.plane.kubectl('apply', '-f', manifestsFile)
  await release.plane.settled(3)
})

test('the controller and the chart manage the replica count, authentication and a template change', {
  skip: skipLong,
}, async () => {
  const { plane } = release
  // Remove the previous test's leftovers. Members, controllers and Services are all deleted at once.
  await plane.kubectl('delete', '--ignore-not-found', '--wait=false', '-f', manifestsFile)
  await eventually('no pod is left', async () => ((await release.members()).length === 0 ? true : undefined))
  await plane.kubectl('delete', 'persistentvolumeclaims', '-l', 'app.kubernetes.io/component=member')
  const login = ['--from-literal=username=root', '--from-literal=password=open-sesame']
  await plane.kubectl('create', 'secret', 'generic', 'root-login', ...login)
  const values = [
    'replicaPolicy=external',
    'updateStrategy=managed',
    'auth.enabled=true',
    'auth.existingSecret=root-login',
    'controller.replaceUnreachableAfter=20s',
    'tls.peer.mode=off',
  ]
  await plane.helm('install', 'store', chart, '--set=fullnameOverride=keelson', `--set=${values.join()}`)
  await plane.settled(3)
  assert.match(await plane.helm('test', 'store', '--timeout=150s'), /Phase: +Succeeded/)
  const before = await release.members()
  const { length: from } = await plane.events()
  const upgraded = ['upgrade', 'store', chart, '--reset-then-reuse-values', '--set=podAnnotations.template=second']
  await plane.helm(...upgraded)
  await eventually(
    'each pod has the new template',
    async () => {
      const pods = await release.members()
      const updated = pods.filter(({ metadata }) => metadata.annotations?.['template'] === 'second')
      return pods.length === 3 && updated.length === 3 ? true : undefined
    },
    180_000,
  )
  await plane.settled(3)
  const events = (await plane.events())
    .slice(from)
    .filter(({ reason }) => /^(PodUpdated|LeaderMoved|MemberRemoved)$/.test(reason))
  assert.deepEqual(
    events.map(({ reason }) => reason),
    ['PodUpdated', 'PodUpdated', 'LeaderMoved', 'PodUpdated'],
  )
  const after = await release.members()
  assert.ok(after.every(({ metadata }) => before.every((old) => old.metadata.uid !== metadata.uid)))
})

test('peer TLS is enabled on a running cluster in two upgrades', { skip: skipLong }, async () => {
  const { plane } = release
  const upgradeStore = (...settings: readonly string[]) =>
    plane.helm('upgrade', 'store', chart, '--reset-then-reuse-values', `--set=${settings.join()}`)
  const { length: from } = await plane.events()
  const happened = async (reason: string, count: number) =>
    (await plane.events()).slice(from).filter((event) => event.reason === reason).length >= count ? true : undefined
  /** The event `PodUpdated` marks only the deletion of a pod, and the next step needs its successor. */
  const podsRecreated = async (): Promise<void> => {
    for (const count of ['updatedReplicas', 'readyReplicas'])
      await plane.kubectl('wait', `--for=jsonpath={.status.${count}}=3`, 'statefulset/keelson', '--timeout=3m')
    await plane.settled(3)
  }
  await assert.rejects(upgradeStore('tls.peer.mode=auto'), /upgrade with tls\.peer\.transition=true first/)
  await upgradeStore('tls.peer.mode=auto', 'tls.peer.transition=true')
  await eventually('each pod accepts both TLS and plaintext', () => happened('PodUpdated', 3), 240_000)
  await podsRecreated()
  await upgradeStore('tls.peer.transition=false')
  await eventually('members have new addresses', () => happened('MemberUpdated', 3), 240_000)
  await eventually('each pod accepts only TLS', () => happened('PodUpdated', 6), 240_000)
  await podsRecreated()
})

test('a member whose pod cannot be scheduled is replaced on an available node', {
  skip: skipLong,
}, async () => {
  const { plane } = release
  const claim = async (): Promise<string> => {
    const { metadata } = (await plane.json('persistentvolumeclaim', 'data-keelson-2')) as { metadata: { uid: string } }
    return metadata.uid
  }
  const before = await claim()
  const { length: from } = await plane.events()
  const nodes = (await plane.kubectl('get', 'nodes', '-o', 'name')).trimEnd().split('\n')
  await plane.kubectl('cordon', ...nodes)
  await plane.kubectl('delete', 'pod', 'keelson-2', '--force', '--grace-period=0')
  await eventually(
    'the member is replaced and its volume is deleted',
    async () => {
      const events = (await plane.events()).slice(from)
      const steps = events.filter(({ reason }) => /^(MemberReplaced|VolumeDeleted)$/.test(reason))
      assert.equal(steps.length, 2, JSON.stringify(events))
      return true
    },
    120_000,
  )
  await plane.kubectl('uncordon', ...nodes)
  await plane.settled(3)
  assert.notEqual(await claim(), before)
})
