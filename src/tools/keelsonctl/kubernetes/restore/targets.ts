/** The workloads that write a release's backups, and where they write. */
import {
  AppsV1Api,
  BatchV1Api,
  type V1CronJob,
  type V1Deployment,
  type V1ObjectMeta,
  type V1PodTemplateSpec,
} from '@kubernetes/client-node'
import { parseShaped, type ShapeOf, shape } from '../../../../base/shape.ts'
import { unlessMissing } from '../namespace.ts'
import { type ArchiveListing, archiveListing, type ListedSnapshot, listedSnapshot } from './results.ts'
import type { Runner } from './runner.ts'
import type { Site } from './site.ts'

export type ReleaseName = Pick<Site, 'namespace' | 'statefulSet'>

const targetAnnotation = 'keelson/backup-target'
/** `location` is a pattern of snapshot names, or an archive. */
const publishedTarget = shape.object({ location: shape.string, storeFlags: shape.list(shape.string) })

export interface BackupTarget extends ShapeOf<typeof publishedTarget> {
  /** The pod with which the workload reaches the location. */
  readonly template: V1PodTemplateSpec
}

export function readBackupCronJob({ namespace, statefulSet }: ReleaseName): Promise<V1CronJob | undefined> {
  const name = `${statefulSet}-backup`
  return unlessMissing(
    namespace.call(BatchV1Api, { verb: 'get', resource: 'cronjobs', name }, (batch, namespace) =>
      batch.readNamespacedCronJob({ namespace, name }),
    ),
  )
}

export function readArchiverDeployment({ namespace, statefulSet }: ReleaseName): Promise<V1Deployment | undefined> {
  const name = `${statefulSet}-archive`
  return unlessMissing(
    namespace.call(AppsV1Api, { verb: 'get', resource: 'deployments', name }, (apps, namespace) =>
      apps.readNamespacedDeployment({ namespace, name }),
    ),
  )
}

export async function findSnapshotTarget(release: ReleaseName): Promise<BackupTarget | undefined> {
  const { metadata, spec } = (await readBackupCronJob(release)) ?? {}
  return toTarget(metadata, spec?.jobTemplate.spec?.template)
}

export async function findArchiveTarget(release: ReleaseName): Promise<BackupTarget | undefined> {
  const { metadata, spec } = (await readArchiverDeployment(release)) ?? {}
  return toTarget(metadata, spec?.template)
}

export function toTarget(
  metadata: V1ObjectMeta | undefined,
  template: V1PodTemplateSpec | undefined,
): BackupTarget | undefined {
  if (template === undefined) return undefined
  const published = metadata?.annotations?.[targetAnnotation]
  const subject = `annotation ${targetAnnotation} of ${metadata?.name}`
  if (published === undefined) throw new Error(`the ${subject} is missing: upgrade the release`)
  return { ...parseShaped(published, publishedTarget, subject, 'Upgrade the release to write it again'), template }
}

export function listTargetSnapshots(
  runner: Runner,
  { location, storeFlags }: BackupTarget,
): Promise<readonly ListedSnapshot[]> {
  return runner.json(shape.list(listedSnapshot), ['k8s', 'agent', 'list', location, ...storeFlags])
}

export function listTargetArchive(runner: Runner, { location, storeFlags }: BackupTarget): Promise<ArchiveListing> {
  const args = ['archive', 'list', location, '--write-out=json', ...storeFlags]
  return runner.json(archiveListing, args, { acceptsPartial: true })
}
