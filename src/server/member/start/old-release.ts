/** Recognizes the peers with which an upgrade would skip a release. */
import { join } from 'node:path'
import { hexId } from '../../../base/bytes.ts'
import type { PeerPage } from '../../../consensus/peer/peer-client.ts'
import type { Files } from '../../../platform/io/files.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import type { MemberInfo } from '../../../protocols/api/calls/member-port.ts'
import { memberNames } from '../data-files.ts'

/** How often an old voter is asked again. */
export const oldReleaseRetryMs = 500

export type Voter = Pick<MemberInfo, 'id' | 'name' | 'peerUrls'>

/**
 * Judges a peer by its `/version`. Release 0.9 is the first whose page has the field `release`.
 *
 * A page without that field alone proves nothing. It also comes from a pod without a member, from another cluster at the same
 * address, from a proxy, and from etcd. None of them sends this cluster's ID with it.
 */
export async function judgeRelease(
  response: Promise<PeerPage>,
  clusterId: bigint,
): Promise<'supported' | 'old' | 'unknown'> {
  const [result] = await Promise.allSettled([response])
  if (result.status === 'rejected' || result.value.clusterId !== clusterId) return 'unknown'
  const { json } = result.value
  return typeof json === 'object' && json !== null && 'release' in json ? 'supported' : 'old'
}

/** True if this release has served clients from the directory, so that its cluster's upgrade is behind it. */
export async function hasServedOnThisRelease(files: Files, member: string): Promise<boolean> {
  return (await files.stat(join(member, memberNames.servedRecord))) !== undefined
}

/** A failure is only logged, because without the record a start at worst waits for an old voter, or opens its client ports late. */
export async function recordServedRelease(files: Files, member: string, logger: Logger): Promise<void> {
  const path = join(member, memberNames.servedRecord)
  try {
    if (!(await hasServedOnThisRelease(files, member))) await (await files.open(path, { mode: 'create' })).close()
  } catch (error) {
    logger.warn('cannot record that this release has served, so the next start may wait for an old voter', {
      path,
      error,
    })
  }
}

export function describeOldVoter({ id, name }: Voter): string {
  return `member ${name === '' ? hexId(id) : `${name} (${hexId(id)})`} runs Keelson 0.8 or older`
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
