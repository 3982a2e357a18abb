/** Support for commands that query each endpoint individually. */

import { isUnavailable } from '../../../client/errors.ts'
import { ClusterService, type MemberListResponse } from '../../../generated/etcdserverpb/cluster.ts'
import { bool } from '../../../platform/command-line/flags.ts'
import { formatGoDuration } from '../../../platform/command-line/go-values.ts'
import { hasReason } from '../../../rules/errors.ts'
import type { Session } from './session.ts'

export const clusterFlag = { cluster: bool('contact every member, and use --endpoints only to find them') }

/** Returns the endpoints to query: the given ones, or with `--cluster` the client URLs of all members. */
export async function resolveTargetEndpoints(session: Session, cluster: boolean): Promise<readonly string[]> {
  if (!cluster) return session.endpoints()
  const { members } = await listMembers(session)
  return members.flatMap(({ clientUrls }) => clientUrls)
}

/** Prefers a linearizable list, but accepts the local one of a member that needs an operator to serve again. */
export async function listMembers(session: Session): Promise<MemberListResponse> {
  const { memberList } = ClusterService.methods
  const triesMax = (await session.endpoints()).length
  try {
    return await (await session.client()).call(memberList, { linearizable: true }, { triesMax })
  } catch (error) {
    if (!isUnavailable(error)) throw error
    const obstacle = describeLastingObstacle(error)
    if (obstacle !== undefined) session.printStderr(`Warning: ${obstacle}, so its list may be outdated`)
    return session.call(memberList, { linearizable: obstacle === undefined })
  }
}

function describeLastingObstacle(error: unknown): string | undefined {
  if (hasReason(error, 'NoQuorum')) return 'the member has no quorum'
  return hasReason(error, 'HistoryDiffers') ? "the member's data differs from its peers'" : undefined
}

/** Formats the time since `startMs` as a Go duration, with microsecond precision. */
export function formatElapsed(startMs: number): string {
  return formatGoDuration(Math.round((performance.now() - startMs) * 1000) / 1000)
}
