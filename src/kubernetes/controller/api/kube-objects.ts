/** Converts API server objects to the reduced forms that the controller uses. */

import type {
  V1Condition,
  V1Container,
  V1CronJob,
  V1ObjectMeta,
  V1PersistentVolumeClaim,
  V1Pod,
  V1PodSpec,
  V1PodStatus,
  V1StatefulSet,
} from '@kubernetes/client-node'
import { memberPod } from '../../../platform/kubernetes/member-pod.ts'
import type {
  KubeBackupPod,
  KubeCertificate,
  KubeClaim,
  KubeCronJob,
  KubePod,
  KubeSet,
  PeerScheme,
  PodProblem,
  StalledExpansion,
  VolumeSpec,
} from '../model/kube.ts'
import { metadataKeys } from '../model/membership-map.ts'
import { findMissingProtection } from './claim-protection.ts'
import { describeApplies, findCountSource } from './count-source.ts'

/** Only the library's typed clients convert timestamps. In watch events and StatefulSets they are strings. */
function toEpochMs(value: Date | string | undefined): number | undefined {
  return value === undefined ? undefined : new Date(value).getTime()
}

export function toKubeSet({ metadata, spec, status }: V1StatefulSet): KubeSet {
  return {
    uid: metadata?.uid ?? '',
    createdMs: toEpochMs(metadata?.creationTimestamp) ?? 0,
    start: spec?.ordinals?.start ?? 0,
    replicas: spec?.replicas ?? 1,
    countSource: findCountSource(metadata ?? {}),
    applies: describeApplies(metadata ?? {}),
    generation: metadata?.generation,
    updatesPods:
      (spec?.updateStrategy?.type === 'RollingUpdate' && !spec.updateStrategy.rollingUpdate?.partition) ||
      metadata?.annotations?.[metadataKeys.managedUpdates] === 'true',
    deleting: metadata?.deletionTimestamp !== undefined,
    serviceName: spec?.serviceName ?? '',
    updateRevision: status?.observedGeneration === metadata?.generation ? (status?.updateRevision ?? '') : '',
    claimTemplate: spec?.volumeClaimTemplates?.[0]?.metadata?.name ?? '',
    volume: spec?.volumeClaimTemplates?.map(toVolume)[0],
    keepsVolumes:
      Boolean(spec?.volumeClaimTemplates?.length) &&
      spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted !== 'Delete',
    onlyPeerScheme: findOnlyPeerScheme(spec?.template?.spec),
    annotations: metadata?.annotations ?? {},
  }
}

export function toPod({ metadata, spec, status }: V1Pod): KubePod {
  return {
    name: metadata?.name ?? '',
    uid: metadata?.uid ?? '',
    node: spec?.nodeName ?? '',
    ip: status?.podIP ?? '',
    running: status?.phase === 'Running',
    ready: status?.conditions?.some(({ type, status: value }) => type === 'Ready' && value === 'True') ?? false,
    isContainerStopped: !spec?.nodeName || isContainerStopped(status ?? {}),
    deletionMs: toEpochMs(metadata?.deletionTimestamp),
    problem: findPodProblem(status ?? {}),
    onlyPeerScheme: findOnlyPeerScheme(spec),
    hasEphemeralData: hasEphemeralData(spec),
    labels: metadata?.labels ?? {},
  }
}

function findMemberContainer(spec: V1PodSpec | undefined): V1Container | undefined {
  return spec?.containers?.find(({ name }) => name === memberPod.container)
}

/** Returns '' if the member's arguments lack the flag. */
function readMemberFlag(spec: V1PodSpec | undefined, flag: string): string {
  const prefix = `--${flag}=`
  const word = findMemberContainer(spec)?.args?.findLast((each) => each.startsWith(prefix))
  return word?.slice(prefix.length) ?? ''
}

function hasEphemeralData(spec: V1PodSpec | undefined): boolean {
  const dataDir = `${readMemberFlag(spec, 'data-dir')}/`
  const [innermost] = (findMemberContainer(spec)?.volumeMounts ?? [])
    .filter(({ mountPath }) => dataDir.startsWith(mountPath.replace(/\/?$/, '/')))
    .toSorted((a, b) => b.mountPath.length - a.mountPath.length)
  return spec?.volumes?.find(({ name }) => name === innermost?.name)?.emptyDir !== undefined
}

function findOnlyPeerScheme(spec: V1PodSpec | undefined): PeerScheme | undefined {
  const urls = readMemberFlag(spec, 'listen-peer-urls')
  const schemes = (['http', 'https'] as const).filter((scheme) => urls.includes(`${scheme}://`))
  return schemes.length === 1 ? schemes[0] : undefined
}

function isContainerStopped({ phase, containerStatuses = [] }: V1PodStatus): boolean {
  // A kubelet can start a container before it posts its first status.
  if (containerStatuses.length === 0) return phase === 'Failed' || phase === 'Succeeded'
  const member = containerStatuses.find(({ name }) => name === memberPod.container)
  return (member === undefined ? containerStatuses : [member]).every(({ state }) => state?.running === undefined)
}

export function toBackupPod({ metadata, status }: V1Pod): KubeBackupPod {
  const { finishedAt, message = '' } =
    status?.containerStatuses?.find(({ name }) => name === 'backup')?.state?.terminated ?? {}
  return {
    name: metadata?.name ?? '',
    phase: status?.phase ?? '',
    createdMs: toEpochMs(metadata?.creationTimestamp) ?? 0,
    finishedMs: toEpochMs(finishedAt) ?? 0,
    message,
  }
}

export function toCronJob({ metadata, spec, status }: V1CronJob): KubeCronJob {
  return {
    createdMs: toEpochMs(metadata?.creationTimestamp) ?? 0,
    schedule: spec?.schedule ?? '',
    isSuspended: spec?.suspend === true,
    isActive: (status?.active?.length ?? 0) > 0,
    lastScheduleMs: toEpochMs(status?.lastScheduleTime),
    lastSuccessMs: toEpochMs(status?.lastSuccessfulTime),
  }
}

export interface V1Certificate {
  readonly metadata?: V1ObjectMeta
  readonly status?: { readonly conditions?: readonly V1Condition[]; readonly renewalTime?: Date }
}

export function toCertificate({ metadata, status }: V1Certificate): KubeCertificate {
  const [ready, issuing] = ['Ready', 'Issuing'].map((type) => status?.conditions?.find((each) => each.type === type))
  const isReady = ready?.status === 'True'
  return {
    notReadySinceMs: isReady ? undefined : toEpochMs(ready?.lastTransitionTime ?? metadata?.creationTimestamp),
    renewalMs: toEpochMs(status?.renewalTime),
    message: (issuing ?? (isReady ? undefined : ready))?.message ?? '',
  }
}

export function toClaim(claim: V1PersistentVolumeClaim): KubeClaim {
  const { metadata, status } = claim
  return {
    name: metadata?.name ?? '',
    uid: metadata?.uid ?? '',
    createdMs: toEpochMs(metadata?.creationTimestamp) ?? 0,
    deleting: metadata?.deletionTimestamp !== undefined,
    version: metadata?.resourceVersion ?? '',
    volume: toVolume(claim),
    capacity: status?.capacity?.['storage'],
    expansion: stalledExpansion(claim),
    missingProtection: findMissingProtection(metadata?.annotations ?? {}),
    ...(metadata?.annotations?.[metadataKeys.keptData] === 'true' && { isKept: true }),
  }
}

function stalledExpansion(claim: V1PersistentVolumeClaim): StalledExpansion | undefined {
  const { allocatedResources, allocatedResourceStatuses, conditions = [] } = claim.status ?? {}
  const active = conditions.filter(({ status }) => status === 'True')
  const error = active.find(({ type }) => type === 'ControllerResizeError' || type === 'NodeResizeError')
  const details = { size: allocatedResources?.['storage'] ?? toVolume(claim).size, message: error?.message ?? '' }
  // Before Kubernetes 1.31 the terminal states were named ControllerResizeFailed and NodeResizeFailed.
  if (/(Infeasible|Failed)$/.test(allocatedResourceStatuses?.['storage'] ?? ''))
    return { state: 'infeasible', ...details }
  if (error !== undefined) return { state: 'failing', ...details }
  return active.some(({ type }) => type === 'FileSystemResizePending')
    ? { state: 'awaitingNode', ...details }
    : undefined
}

function toVolume({ spec }: V1PersistentVolumeClaim): VolumeSpec {
  return {
    size: spec?.resources?.requests?.['storage'] ?? '0',
    storageClass: spec?.storageClassName ?? '',
    accessModes: spec?.accessModes ?? [],
  }
}

function findPodProblem({
  conditions,
  initContainerStatuses = [],
  containerStatuses = [],
}: V1PodStatus): PodProblem | undefined {
  const unscheduled = conditions?.find(({ type, status }) => type === 'PodScheduled' && status === 'False')
  if (unscheduled !== undefined) return { kind: 'pending', text: `has no node: ${unscheduled.message}` }
  for (const { name, ready, state, lastState } of [...initContainerStatuses, ...containerStatuses]) {
    if (ready) continue
    const terminated = state?.terminated ?? lastState?.terminated
    if (terminated !== undefined && terminated.exitCode !== 0) {
      const why = findFatalError(terminated.message ?? '') ?? terminated.reason
      return { kind: 'ended', text: `failed (container ${name}, exit code ${terminated.exitCode}): ${why}` }
    }
    const { reason, message } = state?.waiting ?? {}
    if (message !== undefined)
      return { kind: 'pending', text: `cannot start (container ${name}, ${reason}): ${message}` }
  }
  return undefined
}

/** Extracts the cause of a failure from the tail of a container's log. A process that was killed has logged none. */
function findFatalError(log: string): string | undefined {
  const lines = log.trim().split('\n')
  const line = lines.findLast((each) => each.startsWith('{"level":"fatal"'))
  if (line === undefined)
    return lines.some((each) => each.startsWith('{')) ? undefined : lines.slice(-3).join(' ') || undefined
  // Use a regular expression instead of parsing JSON, because the kubelet may have truncated the line.
  return /"error":"((?:[^"\\]|\\.)*)/.exec(line)?.[1]?.replaceAll('\\"', '"') ?? line
}
