import { unreachable } from '../../../base/assert.ts'
import { hexId } from '../../../base/bytes.ts'
import type { Reason } from '../../../base/errors.ts'
import type { ConfChangeSingle } from '../../../consensus/raft/conf-state.ts'
import type { OriginAnnouncement } from '../../../generated/keelson/origin.ts'
import type { MemberChange } from '../../../generated/keelson/raft.ts'
import type { Membership } from '../../../state/cluster/membership.ts'
import { hasMissedUpdate, mergeOrigin } from '../../../state/cluster/origin.ts'
import type { ApplyEvent } from './events.ts'

/** Applies one change to the member list. Returns the failure reason, if any. */
export function applyMemberChange(
  membership: Membership,
  type: ConfChangeSingle['type'],
  memberChange: MemberChange,
): Reason | undefined {
  const { id, name, peerUrls, clientUrls, volumeId } = memberChange
  const changed = (() => {
    switch (type) {
      case 'addNode':
        if (memberChange.promote) return membership.promote(id)
        return membership.add({ id, name, peerUrls, clientUrls, isLearner: false })
      case 'addLearnerNode':
        return membership.add({ id, name, peerUrls, clientUrls, isLearner: true, volumeId })
      case 'removeNode':
        return membership.remove(id)
      case 'updateNode':
        return membership.update(id, peerUrls)
      default:
        return unreachable(type)
    }
  })()
  if ('failed' in changed) return changed.failed
  if (type !== 'removeNode' && memberChange.placement.length > 0) {
    membership.setPlacement(id, Buffer.from(memberChange.placement))
  }
  return undefined
}

/** Merges the origin that a starting member has announced in the entry at `index`. */
export function applyOriginAnnouncement(
  membership: Membership,
  announcement: OriginAnnouncement,
  index: number,
  events: ApplyEvent[],
): void {
  if (hasMissedUpdate(membership.origin, announcement)) events.push({ type: 'originMissed' })
  membership.setOrigin(mergeOrigin(membership.origin, announcement, index, hexId(membership.clusterId)))
}
