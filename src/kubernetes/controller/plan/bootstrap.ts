/**
 * Bootstraps a cluster exactly once.
 *
 * Bootstrapping whenever no member responds and the volume is empty is a well-known way to create a second cluster. So
 * the controller writes a bootstrap record outside the volumes before any member may bootstrap:
 *
 * 1. If there is no record and no data anywhere, record a bootstrap permit for one volume.
 * 2. Send the permit to that pod, repeatedly if necessary.
 * 3. Once a cluster id appears, record it.
 *
 * If there is a record but no data, the controller waits until the operator abandons the cluster with the
 * `keelson/forget-cluster` annotation.
 */

import { isReplaced } from '../../../platform/kubernetes/replaced-ids.ts'
import { type Decision, warning } from '../model/actions.ts'
import { metadataKeys } from '../model/membership-map.ts'
import {
  type BootstrapRecord,
  desiredOrdinals,
  type ObservedReplica,
  type ObservedSet,
  type ObservedState,
  type ObservedStatus,
} from '../model/observed.ts'

/** Maps each observed cluster ID to a description of where it was seen, such as `pod 2`. Omits replaced clusters. */
export function observedClusterIds(observed: ObservedState): ReadonlyMap<bigint, string> {
  const { bootstrapRecord, cluster, byOrdinal } = observed
  const ids = new Map<bigint, string>()
  if (bootstrapRecord !== undefined && bootstrapRecord.clusterId !== 0n) {
    ids.set(bootstrapRecord.clusterId, 'the bootstrap record')
  }
  if (cluster !== undefined && !ids.has(cluster.clusterId)) ids.set(cluster.clusterId, 'the quorum')
  for (const [ordinal, { status }] of byOrdinal) {
    const id = status?.clusterId ?? 0n
    if (id !== 0n && !ids.has(id)) ids.set(id, `pod ${ordinal}`)
  }
  return new Map([...ids].filter(([clusterId]) => !isReplaced(observed.replacedIds, { clusterId })))
}

/** Plans the next bootstrap step. Returns undefined if there is nothing to do or to report. */
export function bootstrap(observed: ObservedState, set: ObservedSet): Decision | undefined {
  const { bootstrapRecord: record } = observed
  const [clusterId] = observedClusterIds({ ...observed, bootstrapRecord: undefined }).keys()
  if (clusterId !== undefined) return recordCluster(observed, set, clusterId)
  if (record !== undefined && set.forgetCluster === bootstrapRecordName(record) && isEmpty(observed)) {
    return { step: { kind: 'forget', from: record } }
  }
  const firstPod = observed.byOrdinal.get(set.start)
  if (record === undefined) return recordPermit(observed, set, firstPod)
  const status = firstPod?.status
  if (record.phase === 'permit' && status?.phase === 'awaitingAdmission' && status.volumeId === record.volumeId) {
    const token = permitToken(set, record)
    return { step: { kind: 'permit', slot: set.start, volumeId: record.volumeId, token } }
  }
  if (!isEmpty(observed)) return undefined
  if ([...observed.byOrdinal.values()].some((replica) => replica.status === undefined)) return undefined
  const message = `a cluster was bootstrapped here (${bootstrapRecordName(record)}) and no volume holds its data. Restore a volume, restore a backup with kubectl keelson restore, or abandon the cluster: kubectl annotate statefulset ${set.name} ${metadataKeys.forgetCluster}=${bootstrapRecordName(record)}`
  return { notices: [warning('DataLost', bootstrapRecordName(record), message)] }
}

/**
 * The value of the `keelson/forget-cluster` annotation that abandons this record: the cluster ID, or the nonce of an
 * unused bootstrap permit.
 */
function bootstrapRecordName({ phase, clusterId, nonce }: BootstrapRecord): string {
  return phase === 'cluster' ? clusterId.toString(16) : nonce
}

/**
 * The initial cluster token, from which the cluster ID and the first member's ID are derived. It includes the nonce, so
 * that a cluster that is bootstrapped again gets new IDs.
 */
export function permitToken({ uid }: Pick<ObservedSet, 'uid'>, { nonce }: Pick<BootstrapRecord, 'nonce'>): string {
  return `${uid}-${nonce}`
}

/** Records the ID of a running cluster, even if this controller did not bootstrap that cluster. */
function recordCluster(
  { bootstrapRecord: record, nonce, byOrdinal }: ObservedState,
  set: ObservedSet,
  clusterId: bigint,
): Decision | undefined {
  if (record?.phase === 'cluster') return undefined
  const before: BootstrapRecord = record ?? { phase: 'permit', nonce, slot: set.start, volumeId: '', clusterId: 0n }
  const founder = record && byOrdinal.get(record.slot)?.status
  return { step: { kind: 'latch', record: completeRecord(before, clusterId, founder), from: record } }
}

/** Records the founder's `restore.from` anew, because the user may have corrected it since the permit. */
export function completeRecord(
  record: BootstrapRecord,
  clusterId: bigint,
  founder: ObservedStatus | undefined,
): BootstrapRecord {
  const restoreFrom = founder?.restoreFrom
  return { ...record, phase: 'cluster', clusterId, ...(restoreFrom ? { restoreFrom } : {}) }
}

/**
 * Records a bootstrap permit only if every desired pod is known to have no data: it reports an empty volume, or its
 * claim is newer than the StatefulSet or does not exist.
 */
function recordPermit(
  { byOrdinal, nonce }: ObservedState,
  set: ObservedSet,
  firstPod: ObservedReplica | undefined,
): Decision | undefined {
  if (firstPod?.status?.phase !== 'awaitingAdmission' || firstPod.pod?.terminating === true) return undefined
  const allEmpty = desiredOrdinals(set).every((ordinal) => {
    const replica = byOrdinal.get(ordinal)
    if (replica === undefined || replica.status?.phase === 'awaitingAdmission') return true
    return replica.status === undefined && (replica.claim === undefined || replica.claim.createdMs >= set.createdMs)
  })
  if (!allEmpty) return undefined
  const { volumeId, restoreFrom } = firstPod.status
  const record: BootstrapRecord = {
    phase: 'permit',
    nonce,
    slot: set.start,
    volumeId,
    clusterId: 0n,
    ...(restoreFrom ? { restoreFrom } : {}),
  }
  return { step: { kind: 'latch', record, from: undefined } }
}

/** True if no responding pod has data. */
function isEmpty({ byOrdinal }: ObservedState): boolean {
  return [...byOrdinal.values()].every(({ status }) => status === undefined || status.phase === 'awaitingAdmission')
}
