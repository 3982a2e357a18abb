/** VaultDB's `GET /status`: the cluster as this member knows it. It also works on a learner and without a quorum. */
import { hexId } from '../../../base/bytes.ts'
import { statusResponse } from '../../api/services/maintenance.ts'
import { HttpCallContext } from '../../http/http-call-context.ts'
import { sendJson } from '../../http/reply.ts'
import type { DialectRequest } from './dialect.ts'
import type { RequestContext } from './request-context.ts'

/** How long to wait for a read index before responding from local state. */
export const catchUpMs = 500

export async function sendStatus({ context }: DialectRequest): Promise<void> {
  const { member } = context.options
  await context.requireUser(await tryToCatchUp(context))
  const { leader, raftTerm, raftIndex, raftAppliedIndex } = statusResponse(member)
  const members = member.cluster.members().toSorted((a, b) => (a.id < b.id ? -1 : 1))
  const findName = (id: bigint | undefined): string => members.find((each) => each.id === id)?.name ?? ''
  const status = {
    id: findName(member.memberId),
    state: member.memberId === leader ? 'leader' : member.isLearner ? 'learner' : 'follower',
    leader: findName(leader),
    term: raftTerm,
    index: raftIndex,
    applied: raftAppliedIndex,
    nodes: members.map(({ id, name, peerUrls, isLearner }) => ({
      id: name || hexId(id),
      addr: peerUrls[0]?.replace(/^https?:\/\//, '') ?? '',
      voter: !isLearner,
    })),
  }
  sendJson(context.response, 200, JSON.stringify(status))
}

/** Resolves to true if a quorum has confirmed in time that this member is up to date. */
function tryToCatchUp({ request, response, options: { member, timers } }: RequestContext): Promise<boolean> {
  if (!member.hasLeader()) return Promise.resolve(false)
  return new Promise((resolve) => {
    const timer = timers.after(catchUpMs, () => resolve(false))
    member.linearize(new HttpCallContext(request, response, undefined), (error) => {
      timer.cancel()
      resolve(error === undefined)
    })
  })
}
