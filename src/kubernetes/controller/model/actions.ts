/**
 * The result of planning one reconcile pass, as data: at most one step, plus the events and conditions to report.
 *
 * Every step is safe to execute twice, late, or from two controllers at once. A membership change names the member list
 * that it was planned on and is rejected if the list has changed. A bootstrap permit names its volume. The bootstrap
 * record is written only if it is unchanged since it was read.
 */
import type { VoterActivity } from '../../../consensus/raft/quorum-guard.ts'
import type { PermittedRestore } from '../../../generated/keelson/lifecycle.ts'
import type { ConditionType } from './condition-table.ts'
import type { KubeClaim, VolumeSpec } from './kube.ts'
import type { BootstrapRecord, ObservedCluster, ObservedSet, ObservedState } from './observed.ts'
import type { PodView } from './pod-state.ts'

export const replacementCauses = ['dataLost', 'corrupt', 'unreachable', 'orphan'] as const
export type RemovalCause = 'scaleDown' | (typeof replacementCauses)[number]

/**
 * `slot` is a pod ordinal. `expected` is the digest of the member list that the step was planned on. The `kind` strings
 * appear in metrics, traces and the `Progressing` condition, so they must not change.
 */
export type Step =
  /** Raises or confirms a replica count that nobody chose (`replica-count.ts`). Fails if the count is no longer `from`. */
  | { readonly kind: 'scale'; readonly from: number; readonly to: number; readonly isAssumed: boolean }
  /**
   * Writes the bootstrap record, which is stored as `latch.json`. `from` is the record as it was read, or undefined if
   * there was none.
   */
  | { readonly kind: 'latch'; readonly record: BootstrapRecord; readonly from: BootstrapRecord | undefined }
  /** Clears the bootstrap record at the operator's request, so that a new cluster can be bootstrapped. */
  | { readonly kind: 'forget'; readonly from: BootstrapRecord }
  /** Sends the bootstrap permit to the pod that has this volume. */
  | {
      readonly kind: 'permit'
      readonly slot: number
      readonly volumeId: string
      readonly token: string
      readonly restore?: PermittedRestore
    }
  /** Writes the bootstrap record of a restore in place together with the list of what it replaces. */
  | {
      readonly kind: 'restore'
      readonly record: BootstrapRecord
      readonly from: BootstrapRecord | undefined
      readonly replacedIds: readonly string[]
    }
  /** Makes the process with this replaced volume exit. */
  | { readonly kind: 'retire'; readonly slot: number; readonly volumeId: string }
  | {
      readonly kind: 'addLearner'
      readonly slot: number
      readonly peerUrl: string
      readonly volumeId: string
      readonly expected: string
    }
  | { readonly kind: 'promote'; readonly slot: number; readonly memberId: bigint; readonly expected: string }
  | {
      readonly kind: 'remove'
      readonly slot: number
      readonly memberId: bigint
      readonly cause: RemovalCause
      readonly expected: string
    }
  | {
      readonly kind: 'update'
      readonly slot: number
      readonly memberId: bigint
      readonly peerUrl: string
      readonly expected: string
    }
  /**
   * Deletes the pod, which the StatefulSet recreates from its current template. `forVolume` is set if the purpose is to
   * release the pod's deleted claim.
   */
  | { readonly kind: 'restart'; readonly slot: number; readonly podUid: string; readonly forVolume?: true }
  /** `replaced` is set if the pod stays and gets a new volume. */
  | {
      readonly kind: 'deleteClaim'
      readonly slot: number
      readonly claim: KubeClaim
      readonly expected: string
      readonly replaced?: true
    }
  | { readonly kind: 'markClaim'; readonly slot: number; readonly claim: KubeClaim; readonly isKept: boolean }
  | { readonly kind: 'growClaim'; readonly slot: number; readonly claim: KubeClaim; readonly size: string }
  /**
   * Saves a copy of the StatefulSet with this claim template. `recreateSet` then replaces the original with the copy.
   */
  | { readonly kind: 'copySet'; readonly volume: VolumeSpec }
  | { readonly kind: 'recreateSet' }
  | { readonly kind: 'moveLeader'; readonly slot: number; readonly to: bigint }
  /** Forces a single-member cluster after the quorum was lost. `code` is the operator's confirmation code. */
  | { readonly kind: 'recover'; readonly slot: number; readonly memberId: bigint; readonly code: string }

/** Returns the same key for steps that Kubernetes would reject for the same reason. */
export function rejectionKey(step: Step): string {
  if (step.kind === 'growClaim') return `${step.claim.uid}/${step.size}`
  return step.kind === 'copySet' ? JSON.stringify(step.volume) : step.kind
}

/** A Kubernetes event to post. Notices with the same `key` are reported only once. */
export interface Notice {
  readonly type: 'Normal' | 'Warning'
  readonly reason: NoticeReason
  readonly message: string
  readonly key: string
}

export function warning(reason: NoticeReason, key: string, message: string): Notice {
  return { type: 'Warning', reason, message, key: `${reason}/${key}` }
}

export const noticeReasons = [
  'MemberAdded',
  'MemberPromoted',
  'MemberRemoved',
  'MemberReplaced',
  'MemberUpdated',
  'LeaderMoved',
  'ScaleHeld',
  'LeaveHeld',
  'LearnerStuck',
  'MemberAway',
  'PodUnreachable',
  'PeerTlsMismatch',
  'MemberDiverged',
  'VolumeKept',
  'MemberDamaged',
  'MemberRepaired',
  'WakeBlocked',
  'Hibernated',
  'EvenMemberCount',
  'SharedNode',
  'DataLost',
  'QuorumLost',
  'SplitBrain',
  'ForeignMember',
  'RecoverQuorumCode',
  'RecoverQuorumRefused',
  'QuorumRecovered',
  'RestoreRequested',
  'Restoring',
  'RestoreHeld',
  'RestoreFailed',
  'RestoreNotApplied',
  'PermitGranted',
  'ClusterForgotten',
  'ClusterStartedEmpty',
  'ClusterRestored',
  'ClusterRecovered',
  'ClusterCopied',
  'ClusterPromoted',
  'ReplicasSet',
  'VolumeDeleted',
  'VolumeGrowing',
  'VolumeReplaced',
  'VolumeTemplateChanged',
  'VolumeChangeBlocked',
  'PodMissing',
  'PodFailing',
  'PodUpdated',
  'AuthorityRenewed',
  'CertificateRenewed',
  'CertificateFailed',
  'LifecycleSecretCreated',
  'LifecycleSecretFailed',
  'AccessApplied',
  'AccessReverted',
  'AccessFailed',
] as const
export type NoticeReason = (typeof noticeReasons)[number]

export interface Condition {
  readonly type: ConditionType
  readonly status: 'True' | 'False' | 'Unknown'
  /** A single CamelCase word. */
  readonly reason: string
  readonly message: string
}

export interface BlockedStep {
  /**
   * What the step waits for: enough active voters (`quorum`), a member to join or catch up (`catchUp`), or the
   * promotion of another learner (`learner`). This is a metric label. `frozen` exists only as a series that stays at 0.
   */
  readonly reason: 'quorum' | 'catchUp' | 'learner' | 'frozen'
  /** The pod ordinal. */
  readonly slot: number
  readonly text: string
}

/** The input of the planning rules that need a quorum. */
export interface PlanContext {
  readonly observed: ObservedState
  readonly set: ObservedSet
  readonly cluster: ObservedCluster
  readonly pods: readonly PodView[]
  readonly voters: VoterActivity
}

/** The result of a planning rule that matched: a step to take, a blocked step with its reason, or only events. */
export type Decision = { readonly step?: Step; readonly held?: BlockedStep; readonly notices?: readonly Notice[] }

export interface Plan {
  readonly step: Step | undefined
  /** The step that is due next but has to wait, if any. */
  readonly held: BlockedStep | undefined
  readonly pods: readonly PodView[]
  readonly notices: readonly Notice[]
  readonly conditions: readonly Condition[]
  readonly summary: Summary
}

/** The counts from one pass, for metrics and the summary annotation. */
export interface Summary {
  readonly desired: number
  readonly voters: number
  readonly learners: number
  /** Desired voters that are unreachable. */
  readonly away: number
  /** Voters whose pod does not respond, lacks the member's data or knows no leader, whether desired or not. */
  readonly absentVoters: number
  /** Active voters in excess of a quorum, or undefined if unknown. */
  readonly quorumMargin: number | undefined
  readonly splitBrain: boolean
  readonly synced: boolean
  readonly leaderOrdinal: number | undefined
  readonly learnerLagEntries: number
}

/**
 * The result of executing a step, if the step is not simply `done`:
 * - `stale`: the state has changed since the plan was made, so observe again.
 * - `held`: the leader's quorum guard rejects the change for now.
 * - `refused`: Kubernetes rejected a volume change, which must not block membership changes.
 * - `underWay`: the step continues in the next pass.
 */
export type StepOutcome =
  { readonly kind: 'done' | 'underWay' } | { readonly kind: 'stale' | 'held' | 'refused'; readonly why: string }
