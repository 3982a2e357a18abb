/** Reads from a StatefulSet whether a person or a manifest chose its replica count. `replica-count.ts` says why that matters. */
import type { V1ManagedFieldsEntry, V1ObjectMeta } from '@kubernetes/client-node'
import type { CountSource } from '../model/kube.ts'
import { metadataKeys } from '../model/membership-map.ts'

const lastAppliedKey = 'kubectl.kubernetes.io/last-applied-configuration'
/** The field managers of the kubectl commands that change single fields. */
const editors: ReadonlySet<string | undefined> = new Set(['kubectl-edit', 'kubectl-patch'])

export function findCountSource({ managedFields = [], annotations = {} }: V1ObjectMeta): CountSource {
  const owners = managedFields.filter(ownsCount)
  if (owners.some(hasChosenCount)) return 'explicit'
  // Two things leave the count without an owner: a server-side apply without a count, and `kubectl scale` to 0. Kubernetes records no
  // owner for later scaling either. An apply can be ruled out if there has been none since the controller last saw a chosen count.
  // Otherwise the count is in doubt. Raising it gives it an owner, so the next one counts.
  if (managedFields.length > 0 && owners.length === 0)
    return ['', annotations[metadataKeys.countOutlasted]].includes(describeApplies({ managedFields }))
      ? 'explicit'
      : 'defaulted'
  // A create or an update also owns the defaults that it was given, so only its manifest can tell.
  if (annotations[metadataKeys.externalReplicas] !== undefined) return 'defaulted'
  const lastApplied = annotations[lastAppliedKey]
  if (lastApplied !== undefined) return /"replicas":\d/.test(lastApplied) ? 'manifest' : 'defaulted'
  // Kubernetes sets a missing count to 1, and a Helm post-renderer can remove the count from the manifest. So the chart repeats its count
  // in an annotation. With `spec.replicas: 1`, the annotation "1" shows that the user chose one member, and "3" that the count was removed.
  const chartReplicas = annotations[metadataKeys.chartReplicas]
  if (chartReplicas === undefined) return 'unknown'
  return chartReplicas === '1' ? 'manifest' : 'defaulted'
}

/** Identifies the latest server-side apply of each manager of the spec, to the second. Empty if there is none. */
export function describeApplies({ managedFields = [] }: V1ObjectMeta): string {
  return managedFields
    .filter(appliesSpec)
    .map(({ manager, time = 0 }) => `${manager}@${new Date(time).toISOString()}`)
    .sort()
    .join()
}

function ownsCount({ fieldsV1 }: V1ManagedFieldsEntry): boolean {
  return (
    (fieldsV1 as { readonly 'f:spec'?: { readonly 'f:replicas'?: object } })?.['f:spec']?.['f:replicas'] !== undefined
  )
}

function appliesSpec({ operation, fieldsV1 = {} }: V1ManagedFieldsEntry): boolean {
  return operation === 'Apply' && 'f:spec' in fieldsV1
}

function hasChosenCount({ subresource, operation, manager }: V1ManagedFieldsEntry): boolean {
  return subresource === 'scale' || operation === 'Apply' || editors.has(manager)
}
