/** Reports how the cluster began: what it was restored from, or that it started empty. */
import { describeOrigin } from '../../../rules/describe-origin.ts'
import type { Notice, NoticeReason } from '../model/actions.ts'
import { parseStatus } from '../model/membership-map.ts'
import type { Observation, ObservedState } from '../model/observed.ts'

/** The members do not know how an adopted history began. */
const reasons: Readonly<Record<string, NoticeReason>> = {
  empty: 'ClusterStartedEmpty',
  restored: 'ClusterRestored',
  forced: 'ClusterRecovered',
  replica: 'ClusterCopied',
  promoted: 'ClusterPromoted',
}

/** Returns undefined until the leader of the recorded cluster reports its origin. */
export function originNotice({ bootstrapRecord: record, byOrdinal, cluster }: ObservedState): Notice | undefined {
  if (record?.phase !== 'cluster') return undefined
  // A member that a quorum recovery has left behind still has the old origin.
  const leader = [...byOrdinal.values()].find(
    ({ status }) => status !== undefined && status.memberId === cluster?.leader,
  )?.status
  const origin = leader?.clusterId === record.clusterId ? leader.origin : undefined
  const reason = origin && reasons[origin.kind]
  if (origin === undefined || reason === undefined) return undefined
  const foundNothing = reason === 'ClusterStartedEmpty' && record.restoreFrom !== undefined
  const cause = foundNothing ? `, because restore.from=${record.restoreFrom} found no backup` : ''
  const message = `the cluster ${describeOrigin({ ...origin, source: record.restore?.backup ?? origin.source })}${cause}`
  return { type: foundNothing ? 'Warning' : 'Normal', reason, message, key: `${origin.id}/${origin.version}` }
}

/** The reasons of the origins that begin with a bootstrap permit. */
const permittedReasons: ReadonlySet<NoticeReason> = new Set(['ClusterStartedEmpty', 'ClusterRestored', 'ClusterCopied'])

/** True if the origin is no news, although a replaced or recreated StatefulSet has lost the annotation that says so. */
export function isOriginKnown({ observed, membership }: Observation, { reason, message }: Notice): boolean {
  // A record without a volume has adopted the cluster that was on the volumes.
  if (observed.bootstrapRecord?.volumeId === '' && permittedReasons.has(reason)) return true
  const conditions = parseStatus(membership?.data)?.conditions ?? []
  return conditions.some((condition) => condition.type === 'Initialized' && condition.message === message)
}
