/** The bounds of a feed's hold on compaction, which keeps the revisions that a target needs after its restore. */
import type { ReplicaState } from '../../../generated/keelson/replica.ts'
import { isSendingToTarget } from '../../../state/cluster/replica-state.ts'

/** A feed holds back compaction only while the data takes at most this share of the quota. */
const holdQuotaShare = 0.8

export interface HoldConditions {
  readonly wallMs: number
  readonly logicalBytes: number
  /** Not positive if there is no quota. */
  readonly quotaBytes: number
  readonly hasNoSpaceAlarm: boolean
}

/** Returns the highest revision that may be compacted. The hold expires, and does not apply while space is short. */
export function getCompactionLimit(replica: ReplicaState, conditions: HoldConditions): number {
  const { wallMs, logicalBytes, quotaBytes, hasNoSpaceAlarm } = conditions
  const isShortOfSpace = hasNoSpaceAlarm || (quotaBytes > 0 && logicalBytes > holdQuotaShare * quotaBytes)
  return isShortOfSpace ? Number.POSITIVE_INFINITY : getHeldRevision(replica, wallMs)
}

/** Returns the revision that a feed asks to keep, or infinity. */
export function getHeldRevision(replica: ReplicaState, wallMs: number): number {
  const isHeld = isSendingToTarget(replica) && replica.holdRevision > 0 && wallMs < replica.holdUntilMs
  return isHeld ? replica.holdRevision : Number.POSITIVE_INFINITY
}
