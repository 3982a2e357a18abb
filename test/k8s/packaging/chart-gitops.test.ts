/** The chart as platform teams install it: with `--wait`, on late-binding storage, and rendered without a cluster. */

import assert from 'node:assert/strict'
import { cp, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { methods, TestClient } from '../../support/client.ts'
import { longLimitMs } from '../../support/deadline.ts'
import { eventually } from '../../support/eventually.ts'
import { at, chartFolder } from '../../support/kubernetes/chart.ts'
import { skipLong as skip } from '../../support/kubernetes/control-plane.ts'
import { guideSections } from '../../support/kubernetes/guide-commands.ts'
import { pluginEnvironment } from '../../support/kubernetes/kubectl-plugin.ts'
import { commandOutput } from '../../support/run-command.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { ChartRelease } from '../chart-release.ts'

const release = new ChartRelease(skip)
const folder = testDirectory({ after })
const small = 'controller.replicas=1,minReadySeconds=1,probes.startup.periodSeconds=2,probes.readiness.periodSeconds=1'
let env: Record<string, string> | undefined
const noPeerTls = `${small},tls.peer.mode=off`

async function apply(manifests: string, verb = 'apply'): Promise<void> {
  await writeFile(join(folder, 'manifests.yaml'), manifests)
  await release.plane.kubectl(verb, '--filename', join(folder, 'manifests.yaml'))
}

async function waitUntilSettled(): Promise<void> {
  const [step] = guideSections('kubernetes.md').get('Wait until the release has settled') ?? []
  assert.ok(step !== undefined && 'command' in step)
  env ??= pluginEnvironment(folder, release.plane.kubeconfig)
  await commandOutput('bash', ['-c', step.command.replaceAll('-n keelson', '-n default')], {
    env,
    limitMs: longLimitMs,
  })
}

/** Until the controller has seen the count, its summary still says that the earlier members have settled. */
async function hibernate(): Promise<void> {
  await release.plane.scale(0)
  const hasStopped = async () => (await release.plane.membershipSummary()).startsWith('0/0 voters') || undefined
  await eventually('all members have stopped', hasStopped, longLimitMs)
}

async function lifecycleSecret(): Promise<string> {
  return at(await release.plane.json('secret', 'keelson-lifecycle'), 'data', 'secret')
}

/** A pod becomes ready only if the other members accept its secret. */
async function restartMember(): Promise<void> {
  await release.plane.kubectl('delete', 'pod', 'keelson-1')
  await eventually('keelson-1 is recreated', () => release.plane.json('pod', 'keelson-1'))
  await release.plane.kubectl('wait', '--for=condition=Ready', 'pod/keelson-1', '--timeout=150s')
}

test('helm install --wait binds the backup volume on a WaitForFirstConsumer class, and enables authentication', {
  skip,
}, async () => {
  const { plane } = release
  await release.addLateStorageClass()
  await plane.kubectl(
    'create',
    'secret',
    'generic',
    'root',
    '--from-literal=username=root',
    '--from-literal=password=pw',
  )
  await release.install(
    '--wait',
    '--wait-for-jobs',
    `${noPeerTls},replicaCount=1,auth.enabled=true,auth.existingSecret=root`,
    'persistence.storageClass=late,backup.enabled=true,backup.storageClass=late,backup.schedule=@yearly',
  )
  assert.match(
    await plane.kubectl('exec', 'keelson-0', '--', 'keelsonctl', '--dial-timeout=60s', 'auth', 'status'),
    /Status: true/,
  )
})

test('an upgrade replaces the binding Job, and keeps the secret that the controller created', { skip }, async () => {
  const before = await lifecycleSecret()
  await release.upgrade('--wait', 'jobPodAnnotations.revision=second')
  assert.equal(await lifecycleSecret(), before)
  assert.equal((await release.plane.kubectl('get', 'jobs')).match(/backup-bind/g)?.length, 1)
})

test('a backup Job that cannot start fails at its deadline, so the next one can run', { skip }, async () => {
  const { plane } = release
  await release.upgrade('--no-hooks', 'backup.timeoutSeconds=2,auth.existingSecret=missing')
  await plane.kubectl('create', 'job', '--from=cronjob/keelson-backup', 'stuck')
  await plane.kubectl('wait', '--for=condition=Failed', 'job/stuck', '--timeout=150s')
  await release.upgrade('--no-hooks', 'backup.timeoutSeconds=3600,auth.existingSecret=root')
  // The only member mounts root's Secret, so both upgrades restart it.
  await release.rolledOut()
  await plane.kubectl('create', 'job', '--from=cronjob/keelson-backup', 'next')
  await plane.kubectl('wait', '--for=condition=Complete', 'job/next', '--timeout=150s')
})

test('helm uninstall removes the secret that the controller created', { skip }, async () => {
  await release.purge()
  const left = () => release.plane.kubectl('get', 'secret', 'keelson-lifecycle', '--ignore-not-found')
  await eventually('the secret is collected', async () => (await left()) === '' || undefined)
})

test('a secret that an earlier chart generated survives upgrades', { skip }, async () => {
  const earlier = join(folder, 'earlier')
  await cp(chartFolder, earlier, { recursive: true })
  const generated = `apiVersion: v1
kind: Secret
metadata:
  name: keelson-lifecycle
  {{- include "keelson.metadata" (dict "root" . "component" "member") | nindent 2 }}
data:
  secret: {{ randAlphaNum 48 | b64enc }}
`
  await writeFile(join(earlier, 'templates/lifecycle-secret.yaml'), generated)
  await release.plane.helm('install', 'keelson', earlier, `--set=${noPeerTls},replicaCount=2`)
  await release.plane.settled(2)
  const before = await lifecycleSecret()
  for (const setting of ['logLevel=info', 'lifecycle.existingSecret=keelson-lifecycle', 'lifecycle.existingSecret=']) {
    await release.upgrade(setting)
    assert.equal(await lifecycleSecret(), before, setting)
  }
  await restartMember()
  await release.purge()
})

test('manifests rendered without a cluster survive a second sync, a deleted secret and a move to peer TLS', {
  skip,
}, async () => {
  const { plane } = release
  const sync = async (tls: string): Promise<void> => {
    const values = `--set=${small},replicaPolicy=external,updateStrategy=managed,${tls}`
    await apply(await plane.helm('template', 'keelson', chartFolder, '--kube-version=1.31.0', '--skip-tests', values))
  }
  const updated = async (count: number): Promise<void> => {
    const done = async () => (await plane.events()).filter(({ reason }) => reason === 'PodUpdated').length >= count
    await eventually(`${count} pods are updated`, async () => (await done()) || undefined, 300_000)
    // The event marks only the deletion. A pod that is recreated after the next sync would skip one update.
    await waitUntilSettled()
  }
  await sync('tls.peer.mode=off')
  await plane.settled(3)
  const before = await lifecycleSecret()
  await sync('tls.peer.mode=off')
  await plane.kubectl('delete', 'secret', 'keelson-lifecycle')
  assert.equal(await eventually('the secret is restored', lifecycleSecret, 120_000), before)
  await restartMember()
  await sync('tls.peer.transition=true')
  await updated(3)
  await sync('tls.peer.transition=false')
  await updated(6)
})

test('a count that Kubernetes has defaulted removes no member, and kubectl scale still does', { skip }, async () => {
  const { plane } = release
  await release.emptyNamespace()
  const render = (policy: string, ...flags: string[]) =>
    plane.helm('template', 'keelson', chartFolder, '--skip-tests', `--set=${small},replicaPolicy=${policy}`, ...flags)
  const count = async (reason: string) => (await plane.events()).filter((event) => event.reason === reason).length
  const onlySet = '--show-only=templates/statefulset.yaml'
  const recreate = async (cascade: string): Promise<void> => {
    await plane.kubectl('delete', 'statefulset', 'keelson', `--cascade=${cascade}`)
    await apply(await render('external'))
  }
  const ways: Record<string, () => Promise<void>> = {
    'a client-side apply': async () => apply(await render('external')),
    'a replacement': async () => apply(await render('external', onlySet), 'replace'),
    'an orphaning delete': () => recreate('orphan'),
    // Only the first pod starts again, so no quorum confirms the members.
    'a plain delete': () => recreate('foreground'),
  }
  await apply(await render('chart'))
  await plane.settled(3)
  for (const [way, defaultCount] of Object.entries(ways)) {
    const before = await count('ReplicasSet')
    await defaultCount()
    await eventually(
      `the count is restored after ${way}`,
      async () => (await count('ReplicasSet')) > before || undefined,
    )
    await waitUntilSettled()
    assert.deepEqual([await release.replicas(), await count('MemberRemoved')], [3, 0], way)
  }
  assert.equal(await count('ClusterStartedEmpty'), 1)
  await plane.scale(1)
  await plane.settled(1)
  assert.equal(await count('MemberRemoved'), 2)
})

test('under server-side apply, kubectl scale to 1 counts after a scale to 0, and a dropped count does not', {
  skip,
}, async () => {
  const { plane } = release
  await release.emptyNamespace()
  const manifests = await plane.helm('template', 'keelson', chartFolder, '--skip-tests', `--set=${small}`)
  const applyOnServer = async (text: string): Promise<void> => {
    await writeFile(join(folder, 'manifests.yaml'), text)
    await plane.kubectl('apply', '--server-side', '--field-manager=helm', '--filename', join(folder, 'manifests.yaml'))
  }
  const count = async (reason: string) => (await plane.events()).filter((event) => event.reason === reason).length
  await applyOnServer(manifests)
  await plane.settled(3)
  await hibernate()
  await plane.scale(3)
  await plane.settled(3)
  await plane.scale(1)
  await plane.settled(1)
  await hibernate()
  await plane.scale(1)
  await plane.settled(1)
  assert.deepEqual([await count('ReplicasSet'), await count('MemberRemoved')], [0, 2])

  await applyOnServer(manifests.replace('  replicas: 3\n', '  replicas: 1\n'))
  await applyOnServer(manifests)
  await plane.settled(3)
  // As a post-renderer would.
  await applyOnServer(manifests.replace('  replicas: 3\n', ''))
  await eventually('the count is restored', async () => (await count('ReplicasSet')) > 0 || undefined)
  await waitUntilSettled()
  assert.deepEqual([await release.replicas(), await count('MemberRemoved')], [3, 2])
})

test('members without volumes survive a defaulted count and the deletion of all pods', { skip }, async () => {
  const { plane } = release
  await release.emptyNamespace()
  const values = `--set=${small},persistence.enabled=false`
  const sync = async (policy: string) =>
    apply(await plane.helm('template', 'keelson', chartFolder, '--skip-tests', `${values},replicaPolicy=${policy}`))
  const podUids = async () => (await release.members()).map(({ metadata }) => metadata.uid)
  await sync('chart')
  await plane.settled(3)
  using writer = new TestClient(await release.endpoint())
  await writer.call(methods.put, { key: 'kept', value: Buffer.from('yes') })
  const waitUntilReplaced = async (deleted: readonly string[]): Promise<void> => {
    const areGone = async () => (await podUids()).every((uid) => !deleted.includes(uid)) || undefined
    await eventually('the deleted pods are gone', areGone, longLimitMs)
    await plane.settled(3)
  }
  const surplus = (await podUids()).slice(1)
  await sync('external')
  await waitUntilReplaced(surplus)
  const all = await podUids()
  await plane.kubectl('delete', 'pods', '--selector=app.kubernetes.io/component=member', '--wait=false')
  await waitUntilReplaced(all)
  using reader = new TestClient(await release.endpoint())
  assert.equal((await reader.call(methods.range, { key: 'kept' })).kvs[0]?.value.toString(), 'yes')
})

test('a release that Helm has switched to external grows by replicaCount, and never shrinks by it', {
  skip,
}, async () => {
  await release.emptyNamespace()
  const counts: number[] = []
  // No pod needs to run.
  await release.install('replicaCount=5,nodeSelector.absent=label,controller.nodeSelector.absent=label')
  for (const setting of ['replicaPolicy=external,replicaCount=3', 'replicaCount=1', 'replicaCount=7']) {
    await release.upgrade(setting)
    counts.push(await release.replicas())
  }
  assert.deepEqual(counts, [5, 5, 7])
})
