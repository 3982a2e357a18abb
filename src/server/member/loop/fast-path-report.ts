/** Reports to operators why the fast path is closed, and warns if members disagree on the flag. */
import { hexId } from '../../../base/bytes.ts'
import type { ClosedReason, FastStatus } from '../../../consensus/raft/fast/options.ts'
import type { Message } from '../../../consensus/raft/message.ts'
import type { FastPathStatus } from '../../../generated/etcdserverpb/maintenance.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'

const reasons: Readonly<Record<Exclude<ClosedReason, 'off'>, string>> = {
  starting: 'the leader is new',
  transfer: 'a leadership transfer is in progress',
  confChange: 'a membership change is in progress',
  members: 'a member has not responded to this leader yet',
  earlyCommit: 'early commit is faster with two or three voters',
  noSlots: '--fast-path-max-entry-bytes=1 admits no write',
  quorum: 'too few voters are responding',
  near: 'the round trip between members is too short to benefit (--fast-path-min-round-trip)',
  load: 'too many writes are pending',
  contention: 'it has not been faster lately',
  noLeader: 'no leader',
  leader: 'the leader has not opened it',
  learner: 'this member is a learner',
  cooling: 'writes collided a moment ago',
}

/**
 * Returns undefined if the flag is off.
 * @param idsEnabled whether proposal ids are enabled. Without them no write takes the fast path, even if the core
 * allows it.
 */
export function fastPathStatus({ reason, lacking }: FastStatus, idsEnabled: boolean): FastPathStatus | undefined {
  if (reason === 'off') return undefined
  if (lacking.length > 0) return { open: false, reason: `not enabled on ${lacking.map(hexId).join(' and ')}` }
  if (!idsEnabled) return { open: false, reason: 'the cluster version does not allow it' }
  return reason === undefined ? { open: true, reason: '' } : { open: false, reason: reasons[reason] }
}

/**
 * Inspects heartbeat responses on the leader, and warns once about each member whose flag differs from the leader's.
 */
export function createMixedFlagsWarner(
  logger: Logger,
  memberId: bigint,
  enabled: boolean,
): (response: Message) => void {
  const differing = new Set<bigint>()
  return ({ from, fast }) => {
    if (fast === enabled) differing.delete(from)
    else if (!differing.has(from)) {
      differing.add(from)
      logger.warn('the fast path stays closed: a member runs without --enable-fast-path', {
        'enabled-on': hexId(enabled ? memberId : from),
        'not-enabled-on': hexId(enabled ? from : memberId),
        advice: 'set the flag on all members or on none. Early commit does not depend on it',
      })
    }
  }
}
