/**
 * A peer reports a removal only to a member that addresses it by its own ID. An old volume whose peers have all been replaced
 * knows none of those IDs, so its pod has to ask.
 */

import type { LifecycleClient } from '../../consensus/peer/lifecycle-client.ts'
import type { QuarantineOptions } from './quarantine.ts'

/**
 * True if the leader of this member's timeline has removed the member.
 *
 * The cluster ID is not enough, because both sides of a forced new cluster keep it, and each may have writes that the other lacks.
 * A learner is not asked, because it can apply a removal before the only remaining voter has stored it.
 *
 * @param originId the ID of this member's timeline, or '' if it has recorded none
 */
export async function hasMissedRemoval(
  { findPeers, volume, logger }: Pick<QuarantineOptions, 'findPeers' | 'volume' | 'logger'>,
  lifecycle: Pick<LifecycleClient, 'status' | 'members'>,
  originId: string,
): Promise<boolean> {
  const ask = async (url: string): Promise<boolean> => {
    try {
      const { memberId, leader, origin } = await lifecycle.status(url)
      if (leader !== memberId || origin?.id !== originId) return false
      const { clusterId, aboutRemoved } = await lifecycle.members(url, volume.memberId)
      return clusterId === volume.clusterId && aboutRemoved
    } catch (error) {
      logger.debug('failed to ask a peer whether this member was removed', { 'peer-url': url, error })
      return false
    }
  }
  return originId !== '' && (await Promise.all((await findPeers()).map(ask))).includes(true)
}
