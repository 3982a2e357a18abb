/**
 * The quorum check that precedes a membership change in every kind of cluster.
 *
 * A connection does not show that a member votes: one without a state is connected for as long as its repair takes, and
 * that repair needs a quorum without it. So the peers are asked for their conditions. The leader's record of responses
 * would do without calls, but followers and regions check changes too, and a new leader has no such record yet.
 */
import { hexId } from '../../../base/bytes.ts'
import { majoritySize } from '../../../consensus/raft/quorum/majority.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { conditionTable } from '../condition/permits.ts'
import { isUnknownCall } from '../history/messages.ts'
import type { PeerLink } from '../peers/peer-link.ts'
import { readCondition } from '../peers/queries.ts'

interface Asker {
  readonly memberId: bigint
  readonly peers: Pick<PeerLink, 'call' | 'connectivity'>
  readonly logger: Logger
}

/** Returns those of `members` that can vote now, or could after a promotion. The asking member is one of them. */
export async function findVotingMembers(
  { memberId, peers, logger }: Asker,
  members: readonly { readonly id: bigint }[],
): Promise<ReadonlySet<bigint>> {
  const voting = new Set([memberId])
  const ask = async ({ id }: { readonly id: bigint }): Promise<void> => {
    try {
      if (conditionTable[(await readCondition(peers, id)).condition].votes) voting.add(id)
    } catch (error) {
      // For release 0.4, the connection has to do.
      if (isUnknownCall(error)) voting.add(id)
      else logger.info('a connected member does not count for the quorum', { 'remote-peer-id': hexId(id), error })
    }
  }
  await Promise.all(members.filter(({ id }) => id !== memberId && peers.connectivity.isConnected(id)).map(ask))
  return voting
}

/** Returns the reason if the voters after a change would have no quorum. */
export function checkQuorumAfter(voters: readonly bigint[], voting: ReadonlySet<bigint>): string | undefined {
  const [count, needed] = [voters.filter((id) => voting.has(id)).length, majoritySize(voters.length)]
  return count >= needed ? undefined : `${count} of ${voters.length} voters could vote, ${needed} are needed`
}
