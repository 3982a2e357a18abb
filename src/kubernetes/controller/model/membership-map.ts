/** The contents of the StatefulSet's membership ConfigMap: the bootstrap record, and a status for operators. */
import { parse, stringify } from 'yaml'
import { assert } from '../../../base/assert.ts'
import { parseShaped, shape } from '../../../base/shape.ts'
import type { Condition, Plan } from './actions.ts'
import type { KubeSet, MembershipConfigMap } from './kube.ts'
import type { BootstrapRecord, ObservedMember, RestoreRequest } from './observed.ts'

/** Annotations and labels that the controller reads and writes. */
export const metadataKeys = {
  paused: 'keelson/paused',
  forgetCluster: 'keelson/forget-cluster',
  recoverQuorum: 'keelson/recover-quorum',
  recoverQuorumConfirm: 'keelson/recover-quorum-confirm',
  clusterId: 'keelson/cluster-id',
  origin: 'keelson/origin',
  membership: 'keelson/membership',
  /** Whether the release has settled. `health.ts` describes the value. */
  health: 'keelson/health',
  /** The chart's digest of the settings that it passes in annotations. */
  settingsDigest: 'keelson/settings-digest',
  /** Repeats --managed-updates, so that a controller that still has its earlier flags does not call outdated pods healthy. */
  managedUpdates: 'keelson/managed-updates',
  /** The chart sets the first on every StatefulSet, and the second if the manifest has no count. */
  chartReplicas: 'keelson/chart-replicas',
  externalReplicas: 'keelson/external-replicas',
  assumedReplicas: 'keelson/assumed-replicas',
  /** The server-side applies after which the controller has seen a count that was no default. */
  countOutlasted: 'keelson/count-outlasted',
  /** Who keeps each CA from which cert-manager issues: `client=controller,peer=certManager`. */
  authorities: 'keelson/authorities',
  /** The names of the release's cert-manager Certificates, separated by commas. */
  certificates: 'keelson/certificates',
  backupCronJob: 'keelson/backup-cronjob',
  volumeDeleted: 'keelson/volume-deleted',
  keptData: 'keelson/kept-data',
  volumeSize: 'keelson/volume-size',
  volumeClass: 'keelson/volume-class',
  volumeAccessModes: 'keelson/volume-access-modes',
  role: 'keelson/role',
  backupOf: 'keelson/backup-of',
  access: 'keelson/access',
  accessRecord: 'keelson/access-record',
  /** Any new value makes the controller read the Secrets of all declared users at once. */
  readSecrets: 'keelson/read-secrets',
  /** A label on each generated Secret with a login. Its value is the StatefulSet's name. */
  loginOf: 'keelson/login-of',
  /** On a user's Secret: the fingerprint of the certificate that the controller has copied from cert-manager. */
  copiedCertificate: 'keelson/copied-certificate',
} as const

/** Appended to the name of the StatefulSet. */
export const membershipSuffix = '-membership'
export const leaseSuffix = '-controller'
/** The labels of the ConfigMap and the Secrets that the controller creates. */
export const membershipLabels = { 'app.kubernetes.io/managed-by': 'keelson-controller' } as const

const bootstrapRecordKey = 'latch.json'
const savedSetKey = 'statefulset.json'
export const restoreRequestKey = 'restore.json'
/** The chart passes this key to the members. */
const replacedIdsKey = 'replaced-ids'
const statusKey = 'status.yaml'

const { count, hex, list, number, object, optional, string } = shape
const restoreFields = { backup: string, code: string, expiresMs: number, minRevision: count }
const restoreRequest = object({ id: hex, ...restoreFields })
const storedRecord = object({
  phase: shape.oneOf(['permit', 'restore', 'cluster']),
  nonce: string,
  slot: count,
  volumeId: string,
  clusterId: string,
  restoreFrom: optional(string),
  restore: optional(object(restoreFields)),
})
const storedStatus = object({
  summary: string,
  replicas: optional(count),
  conditions: list(
    object({ type: string, status: string, reason: string, message: string, lastTransitionTime: string }),
  ),
  members: list(object({ pod: string, state: string, memberId: string, role: string, node: string })),
})

/**
 * Reads the bootstrap record from the ConfigMap, or from the StatefulSet's annotation if the ConfigMap is gone.
 * @throws Error if the record exists but is invalid, in which case no cluster may be bootstrapped
 */
export function readBootstrapRecord(
  map: MembershipConfigMap | undefined,
  set: Pick<KubeSet, 'annotations' | 'start'>,
): BootstrapRecord | undefined {
  const text = map?.data[bootstrapRecordKey]
  if (text !== undefined && text !== '') {
    const remedy = `Correct the key ${bootstrapRecordKey} of the ConfigMap`
    const { clusterId, ...rest } = parseShaped(text, storedRecord, 'bootstrap record', remedy)
    return { ...rest, clusterId: parseId(clusterId) }
  }
  const annotated = set.annotations[metadataKeys.clusterId]
  if (annotated === undefined || annotated === '') return undefined
  return { phase: 'cluster', nonce: '', slot: set.start, volumeId: '', clusterId: parseId(annotated) }
}

/** Returns the ConfigMap's data with the bootstrap record replaced, or cleared if `record` is undefined. */
export function withBootstrapRecord(
  map: MembershipConfigMap | undefined,
  record: BootstrapRecord | undefined,
): Record<string, string> {
  const text = record === undefined ? '' : JSON.stringify({ ...record, clusterId: record.clusterId.toString(16) })
  return { ...map?.data, [bootstrapRecordKey]: text }
}

/**
 * @param nowMs if given, an expired request counts as absent
 * @throws Error if the request exists but is invalid
 */
export function readRestoreRequest(map: MembershipConfigMap | undefined, nowMs = 0): RestoreRequest | undefined {
  const text = map?.data[restoreRequestKey]
  if (!text) return undefined
  const remedy = `Remove the key ${restoreRequestKey} from the ConfigMap`
  const { id, backup, code, expiresMs, minRevision } = parseShaped(text, restoreRequest, 'restore request', remedy)
  return nowMs < expiresMs ? { id, backup, code, expiresMs, minRevision } : undefined
}

export function readReplacedIds(map: MembershipConfigMap | undefined): readonly string[] {
  return map?.data[replacedIdsKey]?.match(/[^\s,]+/g) ?? []
}

/** Returns the ConfigMap's data with a restore's record and list, and without the request that the record fulfills. */
export function withRestore(
  map: MembershipConfigMap | undefined,
  record: BootstrapRecord,
  replacedIds: readonly string[],
): Record<string, string> {
  const dropped = readReplacedIds(map).find((id) => !replacedIds.includes(id))
  assert(dropped === undefined, 'the list of replaced IDs only grows', dropped)
  const data: Record<string, string> = { ...withBootstrapRecord(map, record), [replacedIdsKey]: replacedIds.join() }
  if (readRestoreRequest(map)?.id === record.nonce) {
    delete data[restoreRequestKey]
    // The status may report the failure of an earlier restore. The next pass writes a new one.
    delete data[statusKey]
  }
  return data
}

/** Returns the saved copy of the StatefulSet while it is being recreated (`recreate-set.ts`). */
export function getSavedSet(data: MembershipConfigMap['data'] | undefined): string | undefined {
  return data?.[savedSetKey]
}

export function withSavedSet(map: MembershipConfigMap | undefined, saved: string | undefined): Record<string, string> {
  const { [savedSetKey]: _, ...rest } = map?.data ?? {}
  return saved === undefined ? rest : { ...rest, [savedSetKey]: saved }
}

function parseId(text: string): bigint {
  if (!/^[0-9a-f]{1,16}$/.test(text)) throw new Error(`invalid cluster id in the bootstrap record: ${text}`)
  return BigInt(`0x${text}`)
}

/**
 * Formats the one-line summary annotation: `3/3 voters, leader keelson-0, synced` or `2/3 voters, 1 away, leader keelson-0, degraded`.
 */
export function summaryLine(setName: string, { summary }: Plan): string {
  const { voters, absentVoters, desired, learners, leaderOrdinal, synced } = summary
  const leader = leaderOrdinal === undefined ? 'no leader' : `leader ${setName}-${leaderOrdinal}`
  const learning = learners === 0 ? '' : `, ${learners} learning`
  const away = absentVoters === 0 ? '' : `, ${absentVoters} away`
  const state = !synced ? 'not synced' : absentVoters > 0 ? 'degraded' : 'synced'
  return `${voters - absentVoters}/${desired} voters${away}${learning}, ${leader}, ${state}`
}

/** The cluster status, for operators and for `keelsonctl k8s status`. */
export interface MembershipStatus {
  readonly summary: string
  /** The desired number of members, which the chart reads. Absent in a stored status from before 0.6. */
  readonly replicas?: number
  /** `lastTransitionTime` is in ISO 8601. */
  readonly conditions: readonly (Condition & { readonly lastTransitionTime: string })[]
  readonly members: readonly {
    readonly pod: string
    readonly state: string
    /** In hex, or '' if the pod has no member. */
    readonly memberId: string
    readonly role: string
    readonly node: string
  }[]
}

/** Formats the status as YAML. `since` returns the ISO 8601 time at which a condition took its current value. */
export function statusYaml(setName: string, plan: Plan, since: (condition: Condition) => string): string {
  const status: MembershipStatus = {
    summary: summaryLine(setName, plan),
    replicas: plan.summary.desired,
    conditions: plan.conditions.map((condition) => ({ ...condition, lastTransitionTime: since(condition) })),
    members: plan.pods
      .filter(({ state }) => state !== 'absent')
      .map(({ ordinal, state, member, seen }) => ({
        pod: `${setName}-${ordinal}`,
        state,
        memberId: member?.id.toString(16) ?? '',
        role: getRole(member, ordinal === plan.summary.leaderOrdinal),
        node: seen.pod?.node ?? '',
      })),
  }
  return stringify(status)
}

function getRole(member: ObservedMember | undefined, isLeader: boolean): string {
  if (member === undefined) return ''
  return isLeader ? 'leader' : member.isLearner ? 'learner' : 'voter'
}

/** Parses the status that a controller has written. Returns undefined if there is none yet. */
export function parseStatus(data: Readonly<Record<string, string>> | undefined): MembershipStatus | undefined {
  const text = data?.[statusKey]
  return text === undefined ? undefined : (storedStatus(parse(text), statusKey) as MembershipStatus)
}

export function withStatus(data: Readonly<Record<string, string>>, status: string): Record<string, string> {
  return { ...data, [statusKey]: status }
}

/** Returns the status text currently in the ConfigMap. */
export function getStatusText(map: MembershipConfigMap | undefined): string | undefined {
  return map?.data[statusKey]
}
