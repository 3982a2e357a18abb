/** Turns the controller's conditions into findings. */
import type { Condition } from '../../../kubernetes/controller/model/actions.ts'
import type { ConditionType } from '../../../kubernetes/controller/model/condition-table.ts'
import type { MembershipStatus } from '../../../kubernetes/controller/model/membership-map.ts'
import { describeCondition, judgeCondition } from '../../../kubernetes/controller/report/health.ts'
import { clusterFinding, type Finding } from '../../../operations/doctor/finding.ts'

/** The status in which a condition must not stay, and its runbook. */
export const badStates: Readonly<
  Record<ConditionType, readonly [status: Condition['status'], runbook: string] | undefined>
> = {
  Available: ['False', 'docs/runbooks.md#release-unavailable-or-degraded'],
  Degraded: ['True', 'docs/runbooks.md#release-unavailable-or-degraded'],
  Progressing: ['True', 'docs/runbooks.md#release-does-not-settle'],
  Settled: ['False', 'docs/runbooks.md#release-does-not-settle'],
  MembershipSynced: ['False', 'docs/runbooks.md#scaling-does-not-finish'],
  ScaleHeld: ['True', 'docs/runbooks.md#scaling-does-not-finish'],
  QuorumHealthy: ['False', 'docs/runbooks.md#quorum-at-risk'],
  SplitBrain: ['True', 'docs/runbooks.md#split-brain'],
  VolumesSynced: ['False', 'docs/runbooks.md#volume-does-not-grow'],
  AccessSynced: ['False', 'docs/runbooks.md#declared-access-not-applied'],
  CertificatesSynced: ['False', 'docs/runbooks.md#certificates-not-synced'],
  Restoring: ['True', 'docs/runbooks.md#release-does-not-settle'],
  Hibernated: undefined,
  Paused: undefined,
  Initialized: undefined,
}

/** A state that passes without an operator, such as a rollout, is only a note for this long. */
const passingMsMax = 15 * 60_000

export function judgeConditions(conditions: MembershipStatus['conditions'], nowMs: number): Finding[] {
  const suspension = conditions.find(
    ({ type, status }) => (type === 'Paused' || type === 'Hibernated') && status === 'True',
  )
  if (suspension !== undefined)
    return [
      clusterFinding('controller', 'note', `${describeCondition(suspension)}, so the other conditions are not checked`),
    ]
  const findings = conditions.flatMap((condition) => {
    const { type, status, reason, lastTransitionTime } = condition
    const [badStatus, runbook] = badStates[type] ?? []
    // `Settled` repeats any other bad condition, and adds only the pods that are not ready or not updated.
    if (
      type === 'Settled' &&
      conditions.some((other) => other !== condition && badStates[other.type]?.[0] === other.status)
    )
      return []
    if (reason === 'NotChecked') return [clusterFinding('controller', 'note', condition.message)]
    if (status !== badStatus) return []
    const isLasting = judgeCondition(condition) === 'Degraded' || nowMs - Date.parse(lastTransitionTime) >= passingMsMax
    if (!isLasting) return [clusterFinding('controller', 'note', describeCondition(condition))]
    const severity = type === 'Available' || type === 'SplitBrain' ? 'critical' : 'warning'
    return [clusterFinding('controller', severity, describeCondition(condition), `see ${runbook}`)]
  })
  return findings.length > 0 ? findings : [clusterFinding('controller', 'ok', 'no condition reports a problem')]
}
