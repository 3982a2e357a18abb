/** The Cluster service: membership. Its response headers carry no revision. */
import type { ClusterService, MemberRemoveResponseInit } from '../../generated/etcdserverpb/cluster.ts'
import type { MemberInfo, MemberPort } from '../../server/member/member-port.ts'
import { whenAuthorized } from './authorization.ts'
import { clusterHeader } from './header.ts'
import { type Handlers, runOrFail, type UnaryCall } from './service.ts'

export function clusterHandlers(backend: MemberPort): Handlers<typeof ClusterService> {
  const replyMembers = (call: UnaryCall<MemberRemoveResponseInit>, changed: Promise<readonly MemberInfo[]>): void => {
    changed.then(
      (members) => call.reply({ header: clusterHeader(backend), members: sortById(members) }),
      (error: unknown) => call.fail(error),
    )
  }
  return {
    memberAdd(request, call) {
      backend.cluster.addMember(request.peerUrls, request.isLearner, call).then(
        ({ member, members }) => call.reply({ header: clusterHeader(backend), member, members: sortById(members) }),
        (error: unknown) => call.fail(error),
      )
    },

    memberRemove(request, call) {
      replyMembers(call, backend.cluster.removeMember(request.id, call))
    },

    memberUpdate(request, call) {
      replyMembers(call, backend.cluster.updateMember(request.id, request.peerUrls, call))
    },

    memberPromote(request, call) {
      replyMembers(call, backend.cluster.promoteMember(request.id, call))
    },

    memberList(request, call) {
      const reply = (): void => {
        whenAuthorized(
          backend,
          call,
          'authenticated',
          (error) => call.fail(error),
          () => call.reply({ header: clusterHeader(backend), members: sortById(backend.cluster.members()) }),
        )
      }
      if (!request.linearizable) return reply()
      backend.linearize(call, (error) => (error === undefined ? runOrFail(call, reply) : call.fail(error)), 'cluster')
    },
  }
}

/** Sorts by unsigned ID, ascending. */
function sortById(members: readonly MemberInfo[]): MemberInfo[] {
  return members.toSorted((a, b) => (a.id < b.id ? -1 : 1))
}
