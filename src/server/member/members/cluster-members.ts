/** Lists and changes cluster members for callers, and reacts to applied membership changes. */

import { hexId } from '../../../base/bytes.ts'
import { hasLogForPromotion } from '../../../consensus/raft/quorum-guard.ts'
import { MemberChangeKind } from '../../../generated/keelson/lifecycle.ts'
import type { Call, ClusterPort, MemberInfo } from '../../../protocols/api/calls/member-port.ts'
import { type Reason, throwIfFailed } from '../../../rules/errors.ts'
import { checkPeerUrls } from '../../../state/cluster/conf-changes.ts'
import type { Access } from '../access/access.ts'
import { memberRequestTimeoutMs } from '../member-config.ts'
import type { MemberParts } from '../member-parts.ts'
import type { MemberChanger } from '../regions-port.ts'
import { checkQuorumGuard, type LeaderView, leaderView } from './leader-view.ts'
import type { Leadership } from './leadership.ts'
import { MemberChanges } from './member-changes.ts'
import { findVotingMembers } from './voting-members.ts'

function plainChanger(changes: MemberChanges): MemberChanger {
  return {
    add: (peerUrls, isLearner) => changes.add(peerUrls, isLearner),
    remove: async (memberId) => (await changes.execute({ kind: MemberChangeKind.REMOVE, memberId })).members,
    promote: async (memberId) => (await changes.execute({ kind: MemberChangeKind.PROMOTE, memberId })).members,
  }
}

type ClusterParts = Pick<
  MemberParts,
  | 'config'
  | 'memberId'
  | 'condition'
  | 'clock'
  | 'logger'
  | 'machine'
  | 'consensus'
  | 'proposals'
  | 'peers'
  | 'regions'
  | 'tracer'
  | 'onRemoved'
>

export class ClusterMembers implements ClusterPort {
  readonly changes: MemberChanges
  readonly #changer: MemberChanger
  readonly #parts: ClusterParts
  readonly #auth: Access
  #isRemovedByOthers = false

  constructor(parts: ClusterParts, auth: Access, leadership: Leadership) {
    const { config, clock, machine, consensus } = parts
    this.#parts = parts
    this.#auth = auth
    this.changes = new MemberChanges({
      membership: machine.membership,
      connectivity: parts.peers.connectivity,
      findVoting: () => findVotingMembers(parts, machine.membership.members()),
      clock,
      logger: parts.logger,
      strict: config.strictReconfigCheck,
      guard: config.managed ? (change) => checkQuorumGuard(parts, change) : undefined,
      learnersMax: config.maxLearners,
      requestTimeoutMs: memberRequestTimeoutMs(parts),
      newId: () => parts.proposals.newId(),
      ownId: parts.memberId,
      leadership,
      isCaughtUp: (id) => this.#isCaughtUp(id),
      propose: (change, span) => consensus.proposeConfChange(change, span),
      tracer: parts.tracer,
    })
    this.#changer = parts.regions?.members ?? plainChanger(this.changes)
  }

  stop(): void {
    this.changes.stop()
  }

  members(): readonly MemberInfo[] {
    return this.#parts.machine.membership.members()
  }

  async addMember(
    peerUrls: readonly string[],
    isLearner: boolean,
    call: Call | undefined,
  ): ReturnType<ClusterPort['addMember']> {
    // As in etcd, invalid URLs are reported before permissions are checked.
    throwIfFailed(checkPeerUrls(peerUrls.map((url) => url.trim())))
    if (call !== undefined) await this.#auth.require(call, 'admin', 'current')
    return this.#changer.add(peerUrls, isLearner)
  }

  async removeMember(id: bigint, call: Call | undefined): Promise<readonly MemberInfo[]> {
    if (call !== undefined) await this.#auth.require(call, 'admin', 'current')
    return this.#changer.remove(id)
  }

  async updateMember(id: bigint, peerUrls: readonly string[], call: Call): Promise<readonly MemberInfo[]> {
    await this.#auth.require(call, 'admin', 'current')
    return (await this.changes.execute({ kind: MemberChangeKind.UPDATE, memberId: id, peerUrls })).members
  }

  async promoteMember(id: bigint, call: Call | undefined): Promise<readonly MemberInfo[]> {
    if (call !== undefined) await this.#auth.require(call, 'admin', 'current')
    return this.#changer.promote(id)
  }

  #isCaughtUp(id: bigint): boolean {
    const status = this.#parts.consensus.fullStatus()
    return hasLogForPromotion(status.progress.get(id)?.match ?? 0, status)
  }

  /** Returns undefined if this member is not the leader. */
  leaderView(): LeaderView | undefined {
    return leaderView(this.#parts)
  }

  /** Called when a membership change is applied, or rejected at apply time. */
  onConfChange(changeId: bigint, failed: Reason | undefined): void {
    const { machine, memberId, peers, logger } = this.#parts
    const { membership } = machine
    const isRemoved = membership.isRemoved(memberId)
    const delaysExit = isRemoved && this.#lastVoterIsAnother()
    if (failed !== undefined || !delaysExit) this.changes.onApplied(changeId, failed)
    if (failed !== undefined) return
    peers.setMembers(membership.members())
    logger.debug('applied a configuration change through raft', {
      'local-member-id': hexId(memberId),
      members: membership.members().map(({ id }) => hexId(id)),
    })
    if (delaysExit)
      logger.info('this member was removed, and will exit once the only remaining voter has stored the removal')
    else if (isRemoved) this.#parts.onRemoved()
  }

  /** True if `id` should be notified that it was removed, which makes it exit. */
  shouldRejectAsRemoved(id: bigint): boolean {
    return this.#parts.machine.membership.isRemoved(id) && !this.#lastVoterIsAnother()
  }

  /**
   * True if exactly one voter remains and it is another member. Until that voter knows that the removal is committed,
   * it needs the removed member's vote to become leader. The removed member therefore waits for that voter to report
   * the removal before it responds to its caller and exits. Two or more remaining voters form a quorum of the old
   * configuration on their own.
   */
  #lastVoterIsAnother(): boolean {
    const { machine, memberId, regions } = this.#parts
    const { voters } = machine.confState
    return regions === undefined && voters.length === 1 && voters[0] !== memberId
  }

  /** Called when a peer reports that this member was removed. The removal may never reach this member's log. */
  onRemovedByOthers(): void {
    this.#isRemovedByOthers = true
    this.changes.onRemoved(this.#parts.memberId)
  }

  /** True once this member knows of its own removal, from its log or from a peer. */
  get isRemoved(): boolean {
    return this.#isRemovedByOthers || this.#parts.machine.membership.isRemoved(this.#parts.memberId)
  }
}
