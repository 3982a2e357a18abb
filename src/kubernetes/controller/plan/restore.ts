/**
 * Restores a backup in place: replaces the cluster with a new one on the same volumes.
 *
 * `kubectl keelson restore` copies a verified snapshot to one volume, and writes a request into the ConfigMap. Then:
 *
 * 1. One write replaces the bootstrap record, and lists the old cluster and its volumes as replaced. This commits the restore.
 * 2. Each pod with replaced data restarts. The kubelet passes the list to every container that starts, so the pod sets that data aside.
 * 3. Once no old member can be running, the volume with the snapshot gets the bootstrap permit. The other pods join as usual.
 *
 * The request and the record share one ConfigMap, so the command can withdraw its request without a race. A request
 * also expires, because that of a killed command must not take effect days later. The list names what is replaced, and
 * not the current cluster, so that an outdated list is harmless.
 *
 * Invariants:
 *  1. The list only grows, and IDs are never reused, so a late step cannot affect the new cluster.
 *  2. Only the volume in the record may bootstrap. A volume that loses this right is listed, because its permit may be in flight.
 *  3. The controller stops no member before a permit unless a pod has the snapshot.
 */
import { assert, defined } from '../../../base/assert.ts'
import { hexId } from '../../../base/bytes.ts'
import { isReplaced } from '../../../platform/kubernetes/replaced-ids.ts'
import { type Decision, type Notice, warning } from '../model/actions.ts'
import {
  type BootstrapRecord,
  isDesiredOrdinal,
  type ObservedSet,
  type ObservedState,
  type ObservedStatus,
  type RestoreRequest,
} from '../model/observed.ts'
import { awayAfterMs } from '../model/pod-state.ts'
import { completeRecord, permitToken } from './bootstrap.ts'

/** A container that started just before the commit lacks the list. The kubelet reports it as running within this time. */
const stoppedAfterMs = 15_000
/** A pod does not respond while it loads the backup. */
const slowLoadMs = 5 * 60_000

interface RespondingPod extends ObservedStatus {
  readonly ordinal: number
}

/** Returns the step of a restore, or what the restore waits for. While the result is defined, no other rule may act. */
export function planRestore(observed: ObservedState, set: ObservedSet): Decision | undefined {
  const { restoreRequest: request, bootstrapRecord: record } = observed
  const holder = request && findHolder(observed, set, request.id)
  if (request !== undefined && holder !== undefined && findUnfenced(observed, 0) === undefined) {
    const { id: nonce, ...restore } = request
    const next: BootstrapRecord = {
      phase: 'restore',
      nonce,
      slot: holder.ordinal,
      volumeId: '',
      clusterId: 0n,
      restore,
    }
    return recordRestore(observed, next, `restoring ${restore.backup}`)
  }
  return record?.phase === 'restore' ? continueRestore(observed, set, record) : retireNext(observed, set, undefined)
}

function continueRestore(observed: ObservedState, set: ObservedSet, record: BootstrapRecord): Decision {
  const pods = listResponding(observed)
  const restored = pods.find(({ volumeId, clusterId }) => volumeId === record.volumeId && clusterId !== 0n)
  if (restored !== undefined) {
    assert(
      !isReplaced(observed.replacedIds, restored),
      'the restored cluster is not listed as replaced',
      restored.volumeId,
    )
    const next = completeRecord(record, restored.clusterId, restored)
    const notices = [progress(`${set.name}-${restored.ordinal} has loaded the backup`)]
    return { step: { kind: 'latch', record: next, from: record }, notices }
  }
  const holder = findHolder(observed, set, record.nonce)
  if (holder === undefined) return { notices: [missingHolderNotice(observed, set, record)] }
  if (pods.some((pod) => hasData(pod) && !isReplaced(observed.replacedIds, pod)))
    return recordRestore(observed, record, 'another pod has old data')
  const retirement = retireNext(observed, set, holder.ordinal)
  if (retirement !== undefined) return retirement
  // A pod that may be running comes first, because only that wait can need an operator.
  const unfenced = findUnfenced(observed, 0) ?? findUnfenced(observed, stoppedAfterMs)
  if (unfenced !== undefined) return { notices: [unfencedNotice(observed, set, record, unfenced)] }
  const { ordinal: slot, volumeId } = holder
  const loading = describeLoading(set, slot)
  if (volumeId !== record.volumeId) return recordRestore(observed, { ...record, slot, volumeId }, loading)
  assert(!pods.some(hasData), 'no old member responds when the restored cluster begins')
  assert(!observed.replacedIds.includes(volumeId), 'a replaced volume gets no permit', volumeId)
  const restore = { id: record.nonce, minRevision: record.restore?.minRevision ?? 0 }
  return {
    step: { kind: 'permit', slot, volumeId, token: permitToken(set, record), restore },
    notices: [progress(loading)],
  }
}

/** Writes the record, and lists every cluster and volume that it does not name as replaced. */
function recordRestore(observed: ObservedState, record: BootstrapRecord, message: string): Decision {
  const from = observed.bootstrapRecord
  const ids = [...listResponding(observed).filter(hasData), ...(from === undefined ? [] : [from])]
    .flatMap(({ clusterId, volumeId }) => [clusterId === 0n ? '' : hexId(clusterId), volumeId])
    .filter((id) => id !== '' && id !== record.volumeId)
  const replacedIds = [...new Set([...observed.replacedIds, ...ids])]
  assert(!replacedIds.includes(record.volumeId), 'the volume in the record is not listed as replaced', record.volumeId)
  return { step: { kind: 'restore', record, from, replacedIds }, notices: [progress(message)] }
}

/** The pod with the snapshot goes last, because the other steps wait while it restarts. */
function retireNext(observed: ObservedState, set: ObservedSet, holder: number | undefined): Decision | undefined {
  const replaced = listResponding(observed).filter((pod) => isReplaced(observed.replacedIds, pod))
  const pod = replaced.find(({ ordinal }) => ordinal !== holder) ?? replaced[0]
  if (pod === undefined) return undefined
  const notices = [progress(`${set.name}-${pod.ordinal} stops, and keeps its old data`)]
  return { step: { kind: 'retire', slot: pod.ordinal, volumeId: pod.volumeId }, notices }
}

/** The wait for a stopped or deleted pod ends by itself, however long that pod has been silent. */
function unfencedNotice(
  observed: ObservedState,
  set: ObservedSet,
  { nonce }: BootstrapRecord,
  ordinal: number,
): Notice {
  const { pod, stoppedForMs, silentForMs } = defined(observed.byOrdinal.get(ordinal), 'an unfenced pod was observed')
  const name = `${set.name}-${ordinal}`
  if (pod === undefined && !isDesiredOrdinal(set, ordinal))
    return progress(`confirming that ${name} stays stopped. A scale-down has left its volume, which keeps its data`)
  if (stoppedForMs === undefined && silentForMs >= awayAfterMs)
    return warning('RestoreHeld', `${nonce}/${ordinal}`, describeUnfenced(set, ordinal))
  return progress(`waiting for ${name} to restart`)
}

function missingHolderNotice({ byOrdinal }: ObservedState, set: ObservedSet, record: BootstrapRecord): Notice {
  const { slot, nonce, volumeId } = record
  const seen = byOrdinal.get(slot)
  const remedy = 'Run kubectl keelson restore again. The old data is kept'
  if (seen?.status !== undefined || !isDesiredOrdinal(set, slot)) {
    const message = `${set.name}-${slot} could not load the backup (see kubectl logs --previous), or its volume is gone. ${remedy}`
    return warning('RestoreFailed', nonce, message)
  }
  if ((seen?.stoppedForMs ?? 0) >= awayAfterMs)
    return warning('RestoreHeld', nonce, `${set.name}-${slot} has the backup, but does not start. ${remedy}`)
  if ((seen?.silentForMs ?? 0) >= slowLoadMs) {
    const message = `${set.name}-${slot} has the backup, and has been silent for minutes. Unless its log shows that it is still loading, delete the pod (with --force only if its node is shut down), and restore again`
    return warning('RestoreHeld', `${nonce}/silent`, message)
  }
  return progress(volumeId === '' ? `waiting for ${set.name}-${slot} to restart` : describeLoading(set, slot))
}

/** Explains why a request is not committed, and that `restore.from` has had no effect. */
export function restoreNotices(observed: ObservedState, set: ObservedSet): Notice[] {
  const { restoreRequest: request, bootstrapRecord: record } = observed
  const obstacle = request && findObstacle(observed, set, request)
  const notices = obstacle === undefined ? [] : [{ ...progress(obstacle), reason: 'RestoreRequested' as const }]
  // The pods differ until a corrected value has been rolled out.
  const values = listResponding(observed).flatMap(({ restoreFrom }) => restoreFrom || [])
  const [from] = values
  if (from === undefined || record?.phase !== 'cluster' || values.includes(record.restoreFrom ?? '')) return notices
  const message = `restore.from=${from} is not applied to volumes that already hold a cluster. Only if you meant to replace its data, run kubectl keelson restore`
  // `latest` is meant to be set ahead of a disaster, and a stored record of release 0.4 does not say which backup a cluster began from.
  const isUnexpected = from !== 'latest' && (record.volumeId === '' || record.restoreFrom !== undefined)
  return [...notices, { ...warning('RestoreNotApplied', from, message), type: isUnexpected ? 'Warning' : 'Normal' }]
}

function findObstacle(observed: ObservedState, set: ObservedSet, { id }: RestoreRequest): string | undefined {
  if (set.paused) return 'the controller is paused: remove the annotation keelson/paused'
  const unfenced = findUnfenced(observed, 0)
  if (unfenced !== undefined) return describeUnfenced(set, unfenced)
  return findHolder(observed, set, id) === undefined ? 'waiting for a pod to report its copy of the backup' : undefined
}

/** Returns the ordinal of a pod that does not respond, and is not known to have been stopped for `forMs`. */
function findUnfenced({ byOrdinal }: ObservedState, forMs: number): number | undefined {
  return [...byOrdinal].find(([, { status, stoppedForMs = -1 }]) => status === undefined && stoppedForMs < forMs)?.[0]
}

function findHolder(observed: ObservedState, set: ObservedSet, id: string): RespondingPod | undefined {
  return listResponding(observed).find((pod) => pod.stagedRestores?.includes(id) && isDesiredOrdinal(set, pod.ordinal))
}

function listResponding({ byOrdinal }: ObservedState): RespondingPod[] {
  return [...byOrdinal].flatMap(([ordinal, { status }]) => (status === undefined ? [] : [{ ...status, ordinal }]))
}

function hasData({ phase }: ObservedStatus): boolean {
  return phase !== 'awaitingAdmission'
}

function describeUnfenced({ name }: ObservedSet, ordinal: number): string {
  return `${name}-${ordinal} does not respond, and may still serve the old data. Delete the pod. Only if its node is shut down, add --force`
}

function describeLoading({ name }: ObservedSet, ordinal: number): string {
  return `${name}-${ordinal} is loading the backup`
}

function progress(message: string): Notice {
  return { type: 'Normal', reason: 'Restoring', message, key: `Restoring/${message}` }
}
