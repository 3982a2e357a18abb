/**
 * Sums up the conditions in one verdict, for `kubectl wait` and the health check in `deploy/argocd`.
 *
 * Both read the StatefulSet's annotation `keelson/health`, whose value is `STATE/GENERATION/DIGEST`, followed by `: REASON` unless the
 * state is `Healthy`. The generation and the chart's digest name the settings that were judged. Without them, a reader would take the
 * verdict from before an upgrade for the verdict on it.
 */
import type { Condition, Plan } from '../model/actions.ts'
import type { ConditionType } from '../model/condition-table.ts'
import type { KubeSet } from '../model/kube.ts'
import { metadataKeys } from '../model/membership-map.ts'
import type { ObservedState } from '../model/observed.ts'

/** Argo CD's names. `Degraded` needs an operator, and `Progressing` is expected to pass. */
type HealthState = 'Healthy' | 'Progressing' | 'Degraded' | 'Suspended'

interface Rule {
  readonly state: HealthState
  readonly type: ConditionType
  readonly status: Condition['status']
  /** By default, every reason matches. */
  readonly reasons?: readonly string[]
}

/** The first rule that matches a condition decides. */
export const healthRules: readonly Rule[] = [
  { state: 'Suspended', type: 'Paused', status: 'True' },
  { state: 'Healthy', type: 'Hibernated', status: 'True' },
  { state: 'Degraded', type: 'SplitBrain', status: 'True' },
  { state: 'Degraded', type: 'Available', status: 'False', reasons: ['WakeBlocked', 'DataLost', 'QuorumLost'] },
  { state: 'Degraded', type: 'Degraded', status: 'True', reasons: ['PodFailing', 'PodMissing', 'PeerTlsMismatch'] },
  { state: 'Degraded', type: 'Restoring', status: 'True', reasons: ['RestoreFailed'] },
  { state: 'Degraded', type: 'VolumesSynced', status: 'False', reasons: ['Blocked'] },
  { state: 'Degraded', type: 'AccessSynced', status: 'False' },
  { state: 'Degraded', type: 'CertificatesSynced', status: 'False' },
  { state: 'Progressing', type: 'Available', status: 'False' },
  { state: 'Progressing', type: 'Degraded', status: 'True' },
  { state: 'Progressing', type: 'MembershipSynced', status: 'False' },
  { state: 'Progressing', type: 'Progressing', status: 'True' },
  { state: 'Progressing', type: 'VolumesSynced', status: 'False' },
  { state: 'Progressing', type: 'AccessSynced', status: 'Unknown', reasons: ['NoLeader', 'Pending'] },
  { state: 'Progressing', type: 'CertificatesSynced', status: 'Unknown' },
]

function matches({ type, status, reasons }: Rule, condition: Condition): boolean {
  return condition.type === type && condition.status === status && reasons?.includes(condition.reason) !== false
}

/** Returns the state of a release in which only this condition is unusual. */
export function judgeCondition(condition: Condition): HealthState {
  return healthRules.find((rule) => matches(rule, condition))?.state ?? 'Healthy'
}

/** Returns the condition `Settled`, whose reason is the state. `conditions` are all the others. */
export function settledCondition(observed: ObservedState, plan: Pick<Plan, 'pods' | 'conditions'>): Condition {
  const [state, message] = judge(observed, plan)
  return { type: 'Settled', status: state === 'Healthy' ? 'True' : 'False', reason: state, message }
}

function judge(
  { set, policy }: ObservedState,
  { pods, conditions }: Pick<Plan, 'pods' | 'conditions'>,
): [state: HealthState, message: string] {
  for (const rule of healthRules) {
    const found = conditions.find((each) => matches(rule, each))
    if (found !== undefined) return [rule.state, rule.state === 'Healthy' ? '' : describeCondition(found)]
  }
  // With OnDelete and no managed updates, or with a partition, outdated pods stay until the user replaces them.
  const isUpdated = set?.updatesPods === true || policy.managedUpdates
  for (const { ordinal, wanted, seen } of pods) {
    const { pod } = seen
    if (!wanted) continue
    if (pod?.ready !== true || pod.terminating) return ['Progressing', `pod ${ordinal} is not ready`]
    if (isUpdated && pod.revision !== set?.updateRevision) return ['Progressing', `pod ${ordinal} is not updated yet`]
  }
  return ['Healthy', '']
}

export function describeCondition({ type, status, reason, message }: Condition): string {
  return `${type} is ${status} (${reason})${message === '' ? '' : `: ${message}`}`
}

/** Returns the value of the annotation, or undefined if the conditions lack `Settled`. */
export function formatHealth(
  { generation = 0, annotations }: KubeSet,
  conditions: readonly Condition[],
): string | undefined {
  const settled = conditions.find(({ type }) => type === 'Settled')
  if (settled === undefined) return undefined
  const verdict = `${settled.reason}/${generation}/${annotations[metadataKeys.settingsDigest] ?? ''}`
  return settled.message === '' ? verdict : `${verdict}: ${settled.message}`
}
