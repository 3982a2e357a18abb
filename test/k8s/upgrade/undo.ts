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
import { testDirectory } from '../../support/temporary-directory.ts'
import { ChartRelease } from '../chart-release.ts'
import { type Installer, installWithHelm, installWithManifests } from '../installers.ts'

export interface Row {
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

/** Set by `testUndo`, so that a file without a short form starts no control plane in that form. */
export let release: ChartRelease
const home = testDirectory({ after })
const base = [
  'replicaCount=1,controller.replicas=1,minReadySeconds=0,probes.startup.periodSeconds=1,probes.readiness.periodSeconds=1',
  'backup.enabled=true,backup.schedule=0 0 29 2 *',
]
export const three = 'replicaCount=3'
const limitMs = 240_000
let env: Record<string, string> | undefined

export const environment = () => (env ??= pluginEnvironment(home, release.plane.kubeconfig))
export const plugin = (...words: string[]) => pluginOutput(environment(), ...words)
const readSecret = async (name: string, key: string) =>
  atob(at(await release.plane.readCore(`secrets/${name}`), 'data', key))

export async function withClient<T>(login: string | undefined, use: (client: Client) => Promise<T>): Promise<T> {
  const credentials: ClientOptions['credentials'] =
    login === undefined
      ? undefined
      : { user: await readSecret(login, 'username'), password: await readSecret(login, 'password') }
  await using client = new Client({ endpoints: await release.endpoint(), credentials, dialTimeoutMs: 60_000 })
  return await use(client)
}

/** Unlike `kubectl rollout status`, also works with the strategy OnDelete. */
export async function updated(): Promise<void> {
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

export async function archiveIsCurrent(): Promise<true> {
  const { revision } = JSON.parse(await plugin('put', '/archived', 'yes', '-w', 'json')).header
  const isCurrent = async () => {
    const [{ backups }] = JSON.parse(await plugin('k8s', 'status', '-w', 'json'))
    assert.ok(backups.archive.state === 'ok' && backups.archive.revision >= revision, JSON.stringify(backups))
    return true as const
  }
  return eventually('the archive is current', isCurrent, limitMs)
}

const ways = { 'helm rollback': installWithHelm, 'the earlier manifests': installWithManifests }

/** Adds a test for each row and way. The short form runs only the first row of a file that asks for it, with Helm. */
export function testUndo(rows: readonly Row[], { hasShortForm = false } = {}): void {
  release = new ChartRelease(hasShortForm ? skip : skipLong)
  for (const [way, install] of Object.entries(ways)) {
    for (const row of rows) {
      const isShortForm = hasShortForm && row === rows[0] && install === installWithHelm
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
}
