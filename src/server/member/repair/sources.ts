/**
 * Both sides of the two peer calls of a repair. `repairStatus` asks whether a peer can be the source, and `repairSend`
 * makes that peer send an ordinary snapshot. A member that cannot check its log needs a leader with a quorum.
 */
import { hexId } from '../../../base/bytes.ts'
import { RequestError } from '../../../base/errors.ts'
import type { PeerRpc } from '../../../consensus/peer/handlers.ts'
import { PeerCallError } from '../../../consensus/peer/peer-client.ts'
import { type Message, newMessage } from '../../../consensus/raft/message.ts'
import { majoritySize } from '../../../consensus/raft/quorum/majority.ts'
import { AlarmType } from '../../../generated/etcdserverpb/maintenance.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import type { Member } from '../member.ts'
import type { PeerLink } from '../peers/peer-link.ts'

const callTimeoutMs = 2_000
const repairContext = 'repair'
const noBody = Buffer.alloc(0)

interface SourceStatus {
  readonly appliedIndex: number
  readonly isLeader: boolean
}

export interface Survey {
  /** Healthy peers that are far enough, best first. */
  readonly sources: readonly bigint[]
  /** True if there is no source, and the peers that run a release without repair could replace this member instead. */
  readonly hasOldPeers: boolean
  /** True even if that leader is not far enough. */
  readonly hasHealthyLeader: boolean
}

/** True if a `MsgSnap` was requested for a repair. Its sender need not be a leader, so the Raft core must not see it. */
export function isRepairSnapshot({ context }: Message): boolean {
  return context === repairContext
}

/** @param member returns the running member, or throws */
export function repairHandlers(
  member: () => Member,
  sendSnapshot: (message: Message) => void,
): Record<'repairStatus' | 'repairSend', PeerRpc> {
  return {
    repairStatus: {
      from: 'members',
      handle: async (from) => {
        const { machine, isLeader } = requireSource(member(), from)
        return Buffer.from(JSON.stringify({ appliedIndex: machine.appliedIndex, isLeader } satisfies SourceStatus))
      },
    },
    repairSend: {
      from: 'members',
      handle: async (to, body) => {
        if (body.length > 0) await confirmLogIsApplied(member())
        const { memberId } = requireSource(member(), to)
        sendSnapshot(newMessage({ type: 'MsgSnap', to, from: memberId, context: repairContext }))
        return noBody
      },
    },
  }
}

/** @throws RequestError unless `member` leads a quorum, and has applied every entry that a follower may have acknowledged */
async function confirmLogIsApplied(member: Member): Promise<void> {
  const { lastIndex, term } = member.consensus.status()
  await member.confirmLeader()
  // The first round may precede the commit of the newest entries.
  if (member.machine.appliedIndex < lastIndex) await member.confirmLeader()
  if (!member.isLeader || member.raftTerm !== term) throw new RequestError('NotLeader')
  if (member.machine.appliedIndex < lastIndex) throw new RequestError('Timeout')
}

/** @throws RequestError if the state of `member` must not be copied to `receiver` */
function requireSource(member: Member, receiver: bigint): Member {
  const { engine, alarms, membership } = member.machine
  if (member.stopping || member.isReadOnly()) throw new RequestError('Stopped')
  const differs = alarms.list(AlarmType.CORRUPT).some(({ memberId }) => memberId === member.memberId)
  if (engine.damage.first !== undefined || differs) throw new RequestError('StateDamaged')
  if (member.history.differs) throw new RequestError('HistoryDiffers')
  if (membership.member(receiver) === undefined) throw new RequestError('MemberNotFound')
  return member
}

/** Asks all of `ids` for their status. The leader comes first, because it keeps its log for the receiver of a snapshot. */
export async function surveyPeers(options: {
  readonly peers: Pick<PeerLink, 'call'>
  readonly ids: readonly bigint[]
  readonly minIndex: number
  readonly needsLeader?: boolean
  readonly logger: Logger
}): Promise<Survey> {
  const { peers, ids, minIndex, logger } = options
  const healthy: (SourceStatus & { readonly id: bigint })[] = []
  let oldPeers = 0
  const ask = async (id: bigint): Promise<void> => {
    try {
      const response = await peers.call(id, 'repairStatus', noBody, callTimeoutMs)
      healthy.push({ ...(JSON.parse(response.toString()) as SourceStatus), id })
    } catch (error) {
      if (error instanceof PeerCallError && error.status === 404) oldPeers++
      logger.debug('a peer cannot supply a repair', { 'remote-peer-id': hexId(id), error })
    }
  }
  await Promise.all(ids.map(ask))
  // The sort is stable, so the nearest follower comes first.
  const sources = healthy
    .filter(({ appliedIndex }) => appliedIndex >= Math.max(minIndex, 1))
    .filter(({ isLeader }) => isLeader || options.needsLeader !== true)
    .sort((a, b) => Number(b.isLeader) - Number(a.isLeader))
    .map(({ id }) => id)
  const hasHealthyLeader = healthy.some(({ isLeader }) => isLeader)
  return { sources, hasHealthyLeader, hasOldPeers: healthy.length === 0 && oldPeers >= majoritySize(ids.length + 1) }
}

/** Resolves once `source` has agreed to send its state. */
export async function requestState(peers: Pick<PeerLink, 'call'>, source: bigint, needsLeader: boolean): Promise<void> {
  await peers.call(source, 'repairSend', needsLeader ? Buffer.of(1) : noBody, callTimeoutMs)
}
