/**
 * Switches each feature of the chart on, and undoes that with `helm rollback` and by applying the earlier manifests. Neither way
 * runs the chart's guards. Afterwards a client writes and a backup succeeds, or the status names the step that leads there.
 */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { Client, type ClientOptions } from '../../../src/client/index.ts'
import { eventually } from '../../support/eventually.ts'
import { at } from '../../support/kubernetes/chart.ts'
import { apiPollMs, skip, skipLong } from '../../support/kubernetes/control-plane.ts'
import { pluginEnvironment, pluginOutput } from '../../support/kubernetes/kubectl-plugin.ts'
import { commandOutput } from '../../support/run-command.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { ChartRelease } from '../chart-release.ts'
import { waitForControllerCondition, waitForControllerEvent } from '../controller-status.ts'
import { type Installer, installWithHelm, installWithManifests } from '../installers.ts'

interface Row {
  readonly feature: string
  readonly prepare?: () => Promise<unknown>
  /** Added to `base` for the first revision. */
  readonly from?: readonly string[]
  /** The upgrades that switch the feature on. The undo returns to the first revision in one step. */
  readonly upgrades: readonly (readonly string[])[]
  /** Runs while the feature is on. */
  readonly whenOn?: () => Promise<unknown>
  /** Checks the status before the pods are awaited, and takes any step that the rollout needs. */
  readonly whenUndone?: (installer: Installer) => Promise<unknown>
  /** The Secret with which the application logs in after the undo. */
  readonly login?: string
  readonly afterwards?: () => Promise<unknown>
}

const release = new ChartRelease(skip)
const home = testDirectory({ after })
const base = [
  'replicaCount=1,controller.replicas=1,minReadySeconds=0,probes.startup.periodSeconds=1,probes.readiness.periodSeconds=1',
  'backup.enabled=true,backup.schedule=0 0 29 2 *',
]
const three = 'replicaCount=3'
const shop = 'auth.users.shop.permissions[0].prefix=/shop/,auth.users.shop.permissions[0].access=readwrite'
const limitMs = 240_000
let env: Record<string, string> | undefined

const environment = () => (env ??= pluginEnvironment(home, release.plane.kubeconfig))
const plugin = (...words: string[]) => pluginOutput(environment(), ...words)
const readSecret = async (name: string, key: string) => atob(at(await release.plane.json('secret', name), 'data', key))

async function withClient<T>(login: string | undefined, use: (client: Client) => Promise<T>): Promise<T> {
  const credentials: ClientOptions['credentials'] =
    login === undefined
      ? undefined
      : { user: await readSecret(login, 'username'), password: await readSecret(login, 'password') }
  await using client = new Client({ endpoints: await release.endpoint(), credentials, dialTimeoutMs: 60_000 })
  return await use(client)
}

/** Unlike `kubectl rollout status`, also works with the strategy OnDelete. */
async function updated(): Promise<void> {
  const replicas = await release.replicas()
  const isUpdated = async () => {
    await pause(apiPollMs)
    const set = await release.plane.statefulSet()
    const { observedGeneration, replicas: pods, updatedReplicas, readyReplicas } = set.status
    assert.deepEqual(
      [observedGeneration, pods, updatedReplicas, readyReplicas],
      [set.metadata.generation, replicas, replicas, replicas],
    )
    return true
  }
  await eventually('all pods are updated', isUpdated, limitMs)
  await release.plane.kubectl('rollout', 'status', 'deployment')
  await release.plane.settled(replicas)
}

async function archiveIsCurrent(): Promise<true> {
  const { revision } = JSON.parse(await plugin('put', '/archived', 'yes', '-w', 'json')).header
  const isCurrent = async () => {
    const [{ backups }] = JSON.parse(await plugin('k8s', 'status', '-w', 'json'))
    assert.ok(backups.archive.state === 'ok' && backups.archive.revision >= revision, JSON.stringify(backups))
    return true as const
  }
  return eventually('the archive is current', isCurrent, limitMs)
}

const authIsOn = () => waitForControllerEvent(release.plane, 'AccessApplied', /enable authentication/)
const authIsUndeclared = () => waitForControllerCondition(release.plane, 'AccessSynced', /^AuthUndeclared: /)

async function disableAuthAsAdvised(): Promise<void> {
  const advice = await authIsUndeclared()
  await commandOutput('bash', ['-c', advice.replace(/.*run: /, '')], { env: environment() })
  await waitForControllerCondition(release.plane, 'AccessSynced', /^Synced: /)
  await withClient(undefined, (client) => client.put('/open', 'yes'))
}

function passThroughTransition(finalMode: string): (installer: Installer) => Promise<void> {
  return async (installer) => {
    await waitForControllerCondition(release.plane, 'Degraded', /^PeerTlsMismatch: .*tls\.peer\.transition=true/)
    await eventually('the other members serve', () => withClient(undefined, (client) => client.put('/during', 'yes')))
    await installer.upgrade('tls.peer.mode=auto,tls.peer.transition=true')
    await updated()
    await installer.upgrade(`tls.peer.mode=${finalMode},tls.peer.transition=false`)
  }
}

const rows: readonly Row[] = [
  {
    feature: 'authentication',
    upgrades: [['auth.enabled=true', shop]],
    whenOn: authIsOn,
    whenUndone: authIsUndeclared,
    login: 'keelson-user-shop',
    afterwards: disableAuthAsAdvised,
  },
  {
    feature: 'authentication with an existing Secret',
    from: [shop, 'backup.archive.enabled=true,backup.archive.every=1s'],
    upgrades: [['auth.enabled=true,auth.existingSecret=own-root']],
    prepare: () => release.plane.kubectl('create', 'secret', 'generic', 'own-root', '--from-literal=password=mine'),
    whenOn: authIsOn,
    whenUndone: authIsUndeclared,
    login: 'keelson-user-shop',
    afterwards: () => archiveIsCurrent().then(disableAuthAsAdvised),
  },
  {
    feature: 'a user',
    from: ['auth.enabled=true'],
    upgrades: [[shop]],
    whenOn: () => waitForControllerEvent(release.plane, 'AccessApplied', /add user shop/),
    login: 'keelson-root',
    afterwards: () => waitForControllerEvent(release.plane, 'AccessApplied', /remove user shop/),
  },
  {
    feature: 'client TLS',
    from: [three],
    upgrades: [
      ['tls.client.mode=auto,tls.client.requireCertificate=true,tls.client.transition=true'],
      ['tls.client.transition=false'],
    ],
  },
  {
    feature: 'peer TLS',
    from: [three, 'tls.peer.mode=off'],
    upgrades: [['tls.peer.mode=auto,tls.peer.transition=true'], ['tls.peer.transition=false']],
    whenUndone: passThroughTransition('off'),
  },
  {
    feature: 'plaintext between peers, under managed updates',
    from: [three, 'updateStrategy=managed'],
    upgrades: [['tls.peer.transition=true'], ['tls.peer.mode=off']],
    whenUndone: passThroughTransition('auto'),
  },
  { feature: "peer TLS's transition", from: [three], upgrades: [['tls.peer.transition=true']] },
  {
    feature: 'backups',
    from: ['backup.enabled=false'],
    upgrades: [['backup.enabled=true']],
    whenOn: () => plugin('backup'),
    afterwards: () => release.plane.json('persistentvolumeclaim', 'keelson-backup'),
  },
  {
    feature: 'the archive',
    upgrades: [['backup.archive.enabled=true,backup.archive.every=1s']],
    whenOn: archiveIsCurrent,
    afterwards: () => release.plane.json('persistentvolumeclaim', 'keelson-archive'),
  },
  { feature: 'more replicas', upgrades: [[three]], afterwards: async () => assert.equal(await release.replicas(), 1) },
  { feature: 'managed updates', from: [three], upgrades: [['updateStrategy=managed,quotaBackendBytes=3Gi']] },
  {
    feature: 'a setting, before its pods are available',
    from: [three, 'minReadySeconds=10'],
    upgrades: [['quotaBackendBytes=3Gi']],
  },
  {
    feature: 'the fast path',
    from: [three],
    upgrades: [['extraFlags.enable-fast-path=true,extraFlags.fast-path-min-round-trip=0s']],
    whenOn: () => plugin('put', '/fast', 'yes'),
  },
]

const ways = { 'helm rollback': installWithHelm, 'the earlier manifests': installWithManifests }
for (const [way, install] of Object.entries(ways)) {
  for (const row of rows) {
    const isShortForm = row === rows[0] && install === installWithHelm
    test(`${row.feature} is undone by ${way}`, { skip: isShortForm ? skip : skipLong }, async (t) => {
      if (!skipLong) t.after(() => release.emptyNamespace())
      await row.prepare?.()
      const installer = await install(release, home, [...base, ...(row.from ?? [])])
      await updated()
      await plugin('put', '/shop/kept', 'yes')
      for (const settings of row.upgrades) {
        await installer.upgrade(...settings)
        await updated()
      }
      await row.whenOn?.()

      await installer.undo()
      await row.whenUndone?.(installer)
      await updated()
      await withClient(row.login, async (client) => {
        await client.put('/shop/new', 'yes')
        assert.equal(await client.get('/shop/kept'), 'yes')
      })
      const hasCronJob = !row.from?.includes('backup.enabled=false')
      assert.match(await plugin(...(hasCronJob ? ['backup'] : ['snapshot', 'save', 'now.db'])), /Snapshot saved/)
      await row.afterwards?.()
    })
  }
}
