/** Support for commands that query each endpoint individually. */

import { hasReason, isUnavailable } from '../../../client/errors.ts'
import { ClusterService, type MemberListResponse } from '../../../generated/etcdserverpb/cluster.ts'
import { bool } from '../../../platform/command-line/flags.ts'
import { formatGoDuration } from '../../../platform/command-line/go-values.ts'
import type { Session } from './session.ts'

export const clusterFlag = { cluster: bool('use all endpoints from the cluster member list instead of --endpoints') }

/** Returns the endpoints to query: the given ones, or with `--cluster` the client URLs of all members. */
export async function resolveTargetEndpoints(session: Session, cluster: boolean): Promise<readonly string[]> {
  if (!cluster) return session.endpoints()
  const { members } = await listMembers(session)
  return members.flatMap(({ clientUrls }) => clientUrls)
}

/** Prefers a linearizable list, but accepts that of a member that restarted without a quorum. */
export async function listMembers(session: Session): Promise<MemberListResponse> {
  const { memberList } = ClusterService.methods
  const triesMax = (await session.endpoints()).length
  try {
    return await (await session.client()).call(memberList, { linearizable: true }, { triesMax })
  } catch (error) {
    if (!isUnavailable(error)) throw error
    const hasNoQuorum = hasReason(error, 'NoQuorum')
    if (hasNoQuorum) session.printStderr('Warning: the member has no quorum, so its list may be outdated')
    return session.call(memberList, { linearizable: !hasNoQuorum })
  }
}

/** Formats the time since `startMs` as a Go duration, with microsecond precision. */
export function formatElapsed(startMs: number): string {
  return formatGoDuration(Math.round((performance.now() - startMs) * 1000) / 1000)
}
