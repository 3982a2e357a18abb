/** Recognizes the peers with which an upgrade would skip a release. */
import { hexId } from '../../../base/bytes.ts'
import { isUnknownCall } from '../../../consensus/peer/calls.ts'
import { PeerCallError } from '../../../consensus/peer/peer-client.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import type { MemberInfo } from '../../../protocols/api/calls/member-port.ts'

/** How often an old voter is asked again. */
export const oldReleaseRetryMs = 500

export type Voter = Pick<MemberInfo, 'id' | 'name' | 'peerUrls'>

/**
 * Judges a peer by its response to `fitSettings`. Release 0.8 does not tell its number, but is the first to serve that call.
 *
 * Status 404 alone proves nothing. It also comes from a pod without a member, from another cluster at the same address,
 * from a proxy, and from etcd. None of them sends this cluster's ID with it.
 */
export async function judgeRelease(
  response: Promise<unknown>,
  clusterId: bigint,
): Promise<'supported' | 'old' | 'unknown'> {
  const [result] = await Promise.allSettled([response])
  if (result.status === 'fulfilled') return 'supported'
  const error: unknown = result.reason
  if (!(error instanceof PeerCallError) || error.clusterId !== clusterId) return 'unknown'
  return isUnknownCall(error) ? 'old' : 'supported'
}

export function describeOldVoter({ id, name }: Voter): string {
  return `member ${name === '' ? hexId(id) : `${name} (${hexId(id)})`} runs Keelson 0.7 or older`
}

export const oldVoterAdvice =
  'return this member to that release and upgrade one release at a time, or stop all members and start them all on this release'

export function logOldVoter(logger: Logger, voter: Voter): void {
  logger.warn('waiting, because this upgrade would skip a release', {
    reason: describeOldVoter(voter),
    'remote-peer-id': hexId(voter.id),
    'remote-peer-urls': voter.peerUrls,
    advice: oldVoterAdvice,
  })
}
