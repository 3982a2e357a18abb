import { unreachable } from '../../../base/assert.ts'
import { hexId } from '../../../base/bytes.ts'
import type { ConfChangeSingle } from '../../../consensus/raft/conf-state.ts'
import type { ClusterMemberAttrSetRequest, MemberChange } from '../../../generated/keelson/raft.ts'
import type { Reason } from '../../../rules/errors.ts'
import { hasMissedDirectory, mergeDirectories } from '../../../state/cluster/directories.ts'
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

/** Merges the origin and the directories that a starting member has announced in the entry at `index`. */
export function applyAnnouncements(
  { membership, store }: { readonly membership: Membership; readonly store: { readonly revision: number } },
  publication: ClusterMemberAttrSetRequest,
  index: number,
  events: ApplyEvent[],
): void {
  const { originAnnouncement: announcement, directoryAnnouncement } = publication
  const { origin, directories, clusterId } = membership
  if (announcement === undefined && origin.id === '') return
  membership.setOrigin(
    announcement === undefined
      ? origin
      : mergeOrigin(
          origin,
          { ...announcement, memberId: hexId(publication.memberId) },
          index,
          hexId(clusterId),
          store.revision === 1,
        ),
    mergeDirectories(directories, publication, index),
  )
  if (announcement === undefined) return
  const lacksDirectory =
    directoryAnnouncement !== undefined &&
    hasMissedDirectory(membership.directories, directoryAnnouncement.records, announcement.appliedIndex)
  events.push({ type: 'announced', needsReply: lacksDirectory || hasMissedUpdate(origin, announcement) })
}
