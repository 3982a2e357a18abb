/**
 * Verifies that a member with an empty log is really new.
 *
 * A member that has lost its data directory looks new: with the same flags it gets the same id and an empty log. It
 * could vote twice in a term and forget entries that it acknowledged. In a cluster of three, it could form a majority
 * with one lagging member and lose acknowledged writes.
 *
 * A new member therefore queries its peers before it participates. If it has ever served clients, its client URLs were
 * published through the log, so a majority knows them. Enough peers must respond to form a majority together with this
 * member. The members of a cluster that is being bootstrapped respond to each other. One linearizable response is also
 * sufficient, which matters if most initial members have since been replaced.
 *
 * The check passes wrongly if none of the responding peers has applied the published URLs. Waiting for more peers would
 * prevent a cluster from starting with only a majority of its initial members.
 *
 * The member records a passed check in the WAL by voting for itself in the bootstrap term. That vote has no other
 * effect, because no leader is elected in that term.
 */
import { hexId } from '../../../base/bytes.ts'
import { PeerClient } from '../../../consensus/peer/peer-client.ts'
import type { PeerTls } from '../../../consensus/peer/peer-tls.ts'
import { majoritySize } from '../../../consensus/raft/quorum.ts'
import type { BasicStatus } from '../../../consensus/raft/ready.ts'
import { type Clock, sleep } from '../../../platform/io/clock.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import type { MemberInfo } from '../../../protocols/api/calls/member-port.ts'
import type { Log } from '../loop/log.ts'
import { bootstrapIndex, bootstrapTerm, type MemberIdentity } from './bootstrap.ts'
import { listMembers, type PeerMemberList } from './list-members.ts'
import { StartupError } from './startup-error.ts'

const requestTimeoutMs = 2_000
/** Delay between rounds. Kept short because initial members start one after another and wait for each other. */
const retryMs = 100
/** A message is logged after this many rounds. */
const roundsBeforeLogging = 30

/** True if the log shows that the member has never participated in the cluster. */
export function hasNeverParticipated({ term, vote, lastIndex }: BasicStatus): boolean {
  return term === bootstrapTerm && vote === 0n && lastIndex === bootstrapIndex
}

export async function recordParticipation(log: Log, { memberId }: MemberIdentity): Promise<void> {
  const hardState = { term: bootstrapTerm, vote: memberId, commit: bootstrapIndex }
  await log.append({ entries: [], hardState, mustSync: true })
}

/** @throws StartupError if the member list shows that `member` has served before */
export function rejectIfDataLost(member: Pick<MemberInfo, 'id' | 'clientUrls'> | undefined): void {
  if (member === undefined || member.clientUrls.length === 0) return
  const advice =
    'check --data-dir, and mount its volume. If the data is lost, replace the member: remove it from the cluster, add it again, ' +
    'then start it with --initial-cluster-state=existing'
  const text = `member ${hexId(member.id)} has already been bootstrapped, and its data is not here: ${advice}`
  throw new StartupError('dataLost', text)
}

export interface NewcomerOptions extends MemberIdentity {
  readonly clock: Clock
  readonly tls: PeerTls | undefined
  readonly logger: Logger
  /** The voters, including this member. */
  readonly voters: readonly MemberInfo[]
  readonly stopping: () => boolean
}

/**
 * Resolves once enough peers have confirmed that this member is new, or when it stops.
 * @throws StartupError if it is not new
 */
export async function verifyMemberIsNew(options: NewcomerOptions): Promise<void> {
  const { memberId, clock, tls, logger, voters, stopping } = options
  const needed = majoritySize(voters.length) - 1
  const pending = new Set(voters.filter(({ id }) => id !== memberId))
  const client = new PeerClient({ clock, tls })
  /** Peers that have responded and know that the cluster has served clients. */
  const established: MemberInfo[] = []
  const queryPeer = async (other: MemberInfo): Promise<void> => {
    const members = await fetchAndCheckMembers(client, other, { ...options, linearizable: false })
    if (members === undefined) return
    pending.delete(other)
    if (members.some(({ clientUrls }) => clientUrls.length > 0)) established.push(other)
  }
  try {
    for (let round = 1; !stopping(); round++) {
      await Promise.all([...pending].map(queryPeer))
      const responded = voters.length - 1 - pending.size
      if (responded >= needed) return
      for (const other of established) {
        if ((await fetchAndCheckMembers(client, other, { ...options, linearizable: true })) !== undefined) return
      }
      if (round === roundsBeforeLogging) {
        const logFields = { 'local-member-id': hexId(memberId), answered: responded, needed }
        logger.info('waiting for peers to confirm that this member is new and has not lost its data', logFields)
      }
      await sleep(clock, retryMs)
    }
  } finally {
    client.close()
  }
}

/**
 * @returns undefined if `other` does not respond
 * @throws StartupError if it reports that this member is not new
 */
async function fetchAndCheckMembers(
  client: PeerClient,
  other: MemberInfo,
  { clusterId, memberId, logger, linearizable }: NewcomerOptions & { readonly linearizable: boolean },
): Promise<readonly MemberInfo[] | undefined> {
  const [url = ''] = other.peerUrls
  let response: PeerMemberList
  try {
    response = await listMembers(client, url, { linearizable, clusterId, timeoutMs: requestTimeoutMs })
  } catch (error) {
    logger.debug('failed to check with a peer whether this member is new', { 'peer-url': url, error })
    return undefined
  }
  rejectIfDataLost(response.members.find(({ id }) => id === memberId))
  return response.members
}
