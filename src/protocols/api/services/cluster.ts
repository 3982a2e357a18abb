/** The Cluster service: membership. Its response headers carry no revision. */
import type { ClusterService } from '../../../generated/etcdserverpb/cluster.ts'
import { whenAuthorized } from '../calls/authorization.ts'
import { header } from '../calls/header.ts'
import type { MemberInfo, MemberPort } from '../calls/member-port.ts'
import { type Handlers, replyWhenResolved, runOrFail } from '../calls/service.ts'

export function clusterHandlers(backend: MemberPort): Handlers<typeof ClusterService> {
  const toResponse = (members: readonly MemberInfo[]) => ({ header: header(backend, 0), members: sortById(members) })
  return {
    memberAdd({ peerUrls, isLearner }, call) {
      const added = backend.cluster.addMember(peerUrls, isLearner, call)
      replyWhenResolved(call, added, ({ member, members }) => ({ ...toResponse(members), member }))
    },

    memberRemove(request, call) {
      replyWhenResolved(call, backend.cluster.removeMember(request.id, call), toResponse)
    },

    memberUpdate(request, call) {
      replyWhenResolved(call, backend.cluster.updateMember(request.id, request.peerUrls, call), toResponse)
    },

    memberPromote(request, call) {
      replyWhenResolved(call, backend.cluster.promoteMember(request.id, call), toResponse)
    },

    memberList(request, call) {
      const fail = (error: unknown): void => call.fail(error)
      const reply = (): void => {
        const list = (): void => call.reply(toResponse(backend.cluster.members()))
        whenAuthorized(backend, call, 'authenticated', fail, list, 'local')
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
