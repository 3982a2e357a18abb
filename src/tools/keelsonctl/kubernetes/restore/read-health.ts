/** Reads the state of a release's backups from the API server and the archiver. It needs neither the controller nor a quorum. */
import { BatchV1Api, type V1Pod } from '@kubernetes/client-node'
import { errorMessage } from '../../../../base/error-message.ts'
import { parseShaped } from '../../../../base/shape.ts'
import { metadataKeys } from '../../../../kubernetes/controller/model/membership-map.ts'
import {
  archiverForecast,
  archiverForecastPath,
  archiverStatus,
  archiverStatusPath,
} from '../../../../operations/archive/status.ts'
import { httpGet } from '../../shared/member-http.ts'
import type { KubeNamespace } from '../namespace.ts'
import {
  archiverContainer,
  type BackupHealth,
  findReportedProblems,
  type Health,
  judgeArchiver,
  judgeSilentArchiver,
  judgeSnapshots,
} from './health.ts'
import { findContainer, findNewest } from './pod-problems.ts'
import { listPods } from './site.ts'
import { type ReleaseName, readArchiverDeployment, readBackupCronJob } from './targets.ts'

const statusTimeoutMs = 10_000

/** A part that cannot be read is `unknown`, so that a missing permission does not hide the rest of a report. */
export async function readBackupHealth(release: ReleaseName): Promise<BackupHealth> {
  const unknown = (error: unknown): Health => ({ state: 'unknown', error: errorMessage(error).replaceAll('\n', '. ') })
  const [snapshots, archive] = await Promise.all([
    readSnapshots(release).catch(unknown),
    readArchive(release).catch(unknown),
  ])
  return { snapshots, archive }
}

async function readSnapshots(release: ReleaseName): Promise<Health> {
  const cronJob = await readBackupCronJob(release)
  if (cronJob === undefined) return { state: 'disabled' }
  const { namespace, statefulSet } = release
  const labelSelector = `${metadataKeys.backupOf}=${statefulSet}`
  const { items } = await namespace.call(BatchV1Api, { verb: 'list', resource: 'jobs' }, (batch, namespace) =>
    batch.listNamespacedJob({ namespace }),
  )
  const jobs = items.filter(({ spec }) => spec?.template.metadata?.labels?.[metadataKeys.backupOf] === statefulSet)
  const pods = await listPods(namespace, labelSelector)
  return { ...judgeSnapshots(cronJob, jobs, pods, Date.now()), ...findReportedProblems(pods) }
}

async function readArchive(release: ReleaseName): Promise<Health> {
  const deployment = await readArchiverDeployment(release)
  if (deployment === undefined) return { state: 'disabled' }
  const selector = Object.entries(deployment.spec?.selector.matchLabels ?? {}).map((pair) => pair.join('='))
  const pod = findNewest(await listPods(release.namespace, selector.join()))
  if (pod === undefined || findContainer(pod, archiverContainer)?.state?.running === undefined)
    return judgeSilentArchiver(pod, Date.now())
  return queryArchiver(release.namespace, pod)
}

async function queryArchiver(namespace: KubeNamespace, pod: V1Pod): Promise<Health> {
  const { ports } = pod.spec?.containers.find(({ name }) => name === archiverContainer) ?? {}
  const port = ports?.find(({ name }) => name === 'metrics')?.containerPort ?? 0
  using forwarder = namespace.createForwarder()
  const { path } = await forwarder.forward({ namespace: namespace.name, pod: pod.metadata?.name ?? '', port })
  const [response] = await Promise.allSettled([httpGet(`unix://${path}`, archiverStatusPath, {}, statusTimeoutMs)])
  if (response.status === 'rejected') return judgeSilentArchiver(pod, Date.now())
  const { status, body } = response.value
  if (status !== 200) throw new Error(`the archiver responded with status ${status}: use the plugin of its release`)
  const health = judgeArchiver(
    pod,
    parseShaped(body, archiverStatus, 'status of the archiver', 'Use the plugin of its release'),
  )
  return await readDoubt(`unix://${path}`).then(
    (doubt) => ({ ...health, doubt }),
    (error: unknown) => ({
      ...health,
      error: health.error ?? `the choice of a restore was not checked: ${errorMessage(error)}`,
    }),
  )
}

async function readDoubt(url: string): Promise<string | undefined> {
  const { status, body } = await httpGet(url, archiverForecastPath, {}, statusTimeoutMs)
  if (status !== 200) throw new Error(body)
  return parseShaped(body, archiverForecast, 'forecast of the archiver', 'Use the plugin of its release').doubt
}
