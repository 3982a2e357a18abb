/**
 * The peer RPCs that change membership. A member forwards a change to the leader with `memberChange`. `memberAdd` and
 * `memberPromote` take etcd's request messages, and convert them into such a change.
 */
import { RequestError } from '../../../base/errors.ts'
import type { PeerRpc } from '../../../consensus/peer/handlers.ts'
import {
  MemberAddRequest,
  MemberAddResponse,
  MemberPromoteRequest,
  MemberPromoteResponse,
} from '../../../generated/etcdserverpb/cluster.ts'
import type { Member } from '../member.ts'

export function memberChangeHandlers(
  member: () => Member,
): Record<'memberChange' | 'memberAdd' | 'memberPromote', PeerRpc> {
  /**
   * Rejects a forwarded change on a follower instead of forwarding it again. Otherwise two members that each consider
   * the other the leader would pass it back and forth.
   */
  const leader = (): Member => {
    if (!member().isLeader) throw new RequestError('NotLeader')
    return member()
  }
  return {
    memberChange: { from: 'members', handle: async (_from, body) => leader().cluster.changes.handlePeerRequest(body) },
    memberAdd: {
      from: 'anyone',
      requiresClusterSecret: true,
      handle: async (_from, body, signal) => {
        // A caller with access to this port may only join as a learner. It cannot vote until it is promoted.
        const { peerUrls } = MemberAddRequest.decode(body)
        // After this process has been paused, it may read requests that their callers abandoned long ago. Adding a
        // member for such a caller would leave a learner that never starts, so check that the caller is connected.
        await member().confirmLeader()
        signal.throwIfAborted()
        return MemberAddResponse.encode(await member().cluster.addMember(peerUrls, true, undefined))
      },
    },
    memberPromote: {
      from: 'members',
      handle: async (_from, body) => {
        const { id } = MemberPromoteRequest.decode(body)
        return MemberPromoteResponse.encode({ members: await leader().cluster.promoteMember(id, undefined) })
      },
    },
  }
}
