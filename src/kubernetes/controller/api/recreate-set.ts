/**
 * Changes the claim template of a StatefulSet. The template is immutable in Kubernetes, so the StatefulSet is deleted
 * with its pods orphaned, and recreated from a copy that adopts them.
 *
 *   save the copy in the ConfigMap  ->  delete the set  ->  create the copy  ->  drop the saved copy
 *
 * Any controller can resume from any point. The deletion is conditional on the resource version that was copied, so a
 * concurrent change makes the deletion fail and the procedure starts over.
 */
import type { V1StatefulSet } from '@kubernetes/client-node'
import { defined } from '../../../base/assert.ts'
import { ignoreStatus, succeedsUnlessConflict } from '../../api/api-error.ts'
import type { RecreationStatus, VolumeSpec } from '../model/kube.ts'
import type { ApiConnection } from './api-connection.ts'

type Api = Pick<ApiConnection, 'call'>

/**
 * Returns the modified copy as JSON.
 * @throws Error if the StatefulSet could not be deleted safely or the copy could not be created
 */
export async function copySet(api: Api, name: string, volume: VolumeSpec): Promise<string> {
  const { status: _, ...copy } = await api.call<V1StatefulSet>('readSet', { name })
  if (copy.metadata?.deletionTimestamp !== undefined) throw new Error('it is being deleted')
  // With this policy the StatefulSet owns its claims. A race between two Kubernetes controllers would then decide
  // whether the claims survive its deletion.
  if (copy.spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted === 'Delete') {
    throw new Error(
      'its volumes would be at risk: set persistence.retention.whenDeleted=Retain until they are replaced',
    )
  }
  const spec = copy.spec?.volumeClaimTemplates?.[0]?.spec
  if (spec === undefined) throw new Error('it has no claim template')
  spec.resources = { ...spec.resources, requests: { storage: volume.size } }
  spec.accessModes = [...volume.accessModes]
  if (volume.storageClass !== '') spec.storageClassName = volume.storageClass
  // Dry-run both calls. The create returns a conflict, because the original still exists. The API server checks for a
  // conflict only after authorization, validation and admission, so the conflict shows that the real create would
  // succeed.
  await succeedsUnlessConflict(api.call('createSet', { dryRun: 'All', body: withoutServerMetadata(copy) }))
  await succeedsUnlessConflict(api.call('deleteSet', { name, body: { ...deleteOptions(copy), dryRun: ['All'] } }))
  return JSON.stringify(copy)
}

/** Performs the next step of the recreation from a saved copy. */
export async function recreateSet(api: Api, name: string, saved: string): Promise<RecreationStatus> {
  const copy = JSON.parse(saved) as V1StatefulSet
  const live = await ignoreStatus([404], api.call<V1StatefulSet>('readSet', { name }))
  if (live === undefined) {
    await succeedsUnlessConflict(api.call('createSet', { body: withoutServerMetadata(copy) }))
    return 'underWay'
  }
  const { uid, resourceVersion, managedFields } = copy.metadata ?? {}
  if (live.metadata?.uid !== uid) {
    // A GitOps tool has recreated the StatefulSet first. The original's field managers would disguise a defaulted count as a chosen one.
    if (live.spec?.replicas !== copy.spec?.replicas) return 'outdated'
    // Restore the original field managers. Otherwise the controller, which created the copy, would own all its fields,
    // and the next server-side apply (by Helm 4, for example) would conflict.
    await api.call('annotateSet', { name, body: { metadata: { managedFields } } })
    return 'done'
  }
  if (live.metadata?.deletionTimestamp !== undefined) return 'underWay'
  if (live.metadata?.resourceVersion !== resourceVersion) return 'outdated'
  await ignoreStatus([404, 409], api.call('deleteSet', { name, body: deleteOptions(copy) }))
  return 'underWay'
}

function deleteOptions({ metadata }: V1StatefulSet): object {
  const { uid, resourceVersion } = defined(metadata, 'the copy has metadata')
  return { propagationPolicy: 'Orphan', preconditions: { uid, resourceVersion } }
}

function withoutServerMetadata(copy: V1StatefulSet): object {
  const { name, labels, annotations, ownerReferences, finalizers } = copy.metadata ?? {}
  return { ...copy, metadata: { name, labels, annotations, ownerReferences, finalizers } }
}
