/**
 * The single path for membership changes, whether they come from a client, a joining member or the controller.
 *
 * A change is validated, replicated as a Raft configuration change (Raft thesis 4), and validated again when it is
 * applied, because another change may have come first. Only the leader knows which members lag, so promotions are
 * forwarded to it, as is every change that a managed cluster's quorum guard must check.
 *
 * The Raft core allows one pending change and turns a second one into an empty entry, so changes requested on this
 * member are serialized. A change displaced by another member's change times out and can be retried.
 */

import { hexId } from '../../../base/bytes.ts'
import { causeMessage, errorMessage } from '../../../base/error-message.ts'
import { SerialQueue } from '../../../base/serial-queue.ts'
import type { ConfChangeV1 } from '../../../consensus/raft/conf-state.ts'
import type { ProposeResult } from '../../../consensus/raft/ready.ts'
import {
  MemberChangeKind as Kind,
  LifecycleChangeRequest,
  type LifecycleChangeResponseInit,
} from '../../../generated/keelson/lifecycle.ts'
import { MemberChange } from '../../../generated/keelson/raft.ts'
import type { Clock, Timer } from '../../../platform/io/clock.ts'
import { podFromPeerUrl } from '../../../platform/kubernetes/stateful-set-pod.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { traceIds } from '../../../platform/telemetry/trace-ids.ts'
import type { Span, Tracer } from '../../../platform/telemetry/tracing.ts'
import { type Reason, RequestError, throwIfFailed } from '../../../rules/errors.ts'
import {
  checkAdd,
  checkPeerUrls,
  checkPromote,
  checkRemove,
  checkStrictReconfig,
  checkUpdate,
  isOnlyVoter,
  type PeerConnectivity,
  type Reconfiguration,
} from '../../../state/cluster/conf-changes.ts'
import { memberId } from '../../../state/cluster/ids.ts'
import type { Member, MemberRow, Membership } from '../../../state/cluster/membership.ts'
import type { Leadership } from './leadership.ts'
import { checkIntactStateAfter, checkQuorumAfter, type VotingMembers } from './voting-members.ts'

export interface MemberChangesOptions {
  readonly ownId: bigint
  readonly membership: Membership
  readonly connectivity: PeerConnectivity
  /** See `findVotingMembers`. */
  readonly findVoting: () => Promise<VotingMembers>
  readonly clock: Clock
  readonly logger: Logger
  readonly strict: boolean
  /** Returns the reason if the quorum guard blocks a change. If set, it replaces the strict check. */
  readonly guard?: ((change: Reconfiguration) => string | undefined) | undefined
  readonly learnersMax: number
  readonly requestTimeoutMs: number
  readonly newId: () => bigint
  readonly leadership: Pick<Leadership, 'isLeader' | 'waitForLeader' | 'stepDown' | 'callLeader'>
  /** True if a learner has enough of the log to become a voter. Called only on the leader. */
  readonly isCaughtUp: (id: bigint) => boolean
  readonly propose: (change: ConfChangeV1, span: Span | undefined) => ProposeResult
  readonly tracer?: Tracer | undefined
}

export type Change = Pick<LifecycleChangeRequest, 'kind'> & Partial<LifecycleChangeRequest>

export interface ChangeResult {
  /** The members after the change. */
  readonly members: readonly MemberRow[]
  /** The member that the change affected. */
  readonly memberId: bigint
}

interface PendingChange {
  /** The member being removed, or 0n. */
  readonly removes: bigint
  readonly finish: (failed: Reason | undefined) => void
  readonly timer: Timer
}

export class MemberChanges {
  readonly #options: MemberChangesOptions
  readonly #waiting = new Map<bigint, PendingChange>()
  readonly #queue = new SerialQueue()
  /** Learner promotion counts. Failures are grouped by error message. */
  readonly promotions = { succeeded: 0, failed: new Map<string, number>() }

  constructor(options: MemberChangesOptions) {
    this.#options = options
  }

  /** @throws RequestError. For `QuorumAtRisk`, the cause holds the guard's reason. */
  async execute(request: Change): Promise<ChangeResult> {
    const { leadership, ownId, guard, membership } = this.#options
    const change = LifecycleChangeRequest.create({
      ...request,
      peerUrls: (request.peerUrls ?? []).map((url) => url.trim()),
    })
    const { kind } = change
    // A leader that removes itself transfers leadership first, to avoid an election.
    if (kind === Kind.REMOVE && change.memberId === ownId) await leadership.stepDown()
    if (kind === Kind.PROMOTE && !(await leadership.waitForLeader())) throw new RequestError('NoLeader')
    const needsLeader = kind === Kind.PROMOTE || (guard !== undefined && kind !== Kind.UPDATE)
    if (needsLeader && !leadership.isLeader) return this.#forward(change)
    return this.#queue.run(async () => {
      // The membership digest is compared again when the change is applied.
      if (change.expected !== '' && change.expected !== membership.digest) throw new RequestError('MembersChanged')
      const changed = await this.#executeLocally(change)
      // A member that removes itself may learn of the removal from its peers instead of from its log.
      const members = membership.members().filter(({ id }) => kind !== Kind.REMOVE || id !== changed)
      return { members, memberId: changed }
    })
  }

  /** Adds a member through `execute` and also returns the new member. */
  async add(
    peerUrls: readonly string[],
    isLearner: boolean,
  ): Promise<{ member: Member; members: ChangeResult['members'] }> {
    const kind = isLearner ? Kind.ADD_LEARNER : Kind.ADD_VOTER
    const { members, memberId } = await this.execute({ kind, peerUrls })
    const member = members.find(({ id }) => id === memberId)
    // A lagging member may apply the addition and a later removal in the same batch.
    return { members, member: member ?? { id: memberId, name: '', peerUrls, clientUrls: [], isLearner } }
  }

  /**
   * Serves `execute` on the peer port. Errors lose their cause on the wire, so the guard's reason is sent in the
   * response.
   */
  async handlePeerRequest(request: Change): Promise<LifecycleChangeResponseInit> {
    try {
      return await this.execute(request)
    } catch (error) {
      if (!(error instanceof RequestError) || error.reason !== 'QuorumAtRisk') throw error
      return { held: causeMessage(error) }
    }
  }

  async #forward(change: Change): Promise<ChangeResult> {
    const { held, ...changed } = await this.#options.leadership.callLeader('memberChange', change)
    if (held !== '') throw new RequestError('QuorumAtRisk', { cause: new Error(held) })
    return changed
  }

  /** Resolves with the id of the affected member. */
  #executeLocally(change: LifecycleChangeRequest): Promise<bigint> {
    switch (change.kind) {
      case Kind.ADD_LEARNER:
      case Kind.ADD_VOTER:
        return this.#add(change)
      case Kind.PROMOTE:
        return this.#countPromotion(this.#promote(change))
      case Kind.REMOVE:
        return this.#remove(change)
      case Kind.UPDATE:
        return this.#update(change)
      default:
        throw new RequestError('NotCapable')
    }
  }

  async #add(change: LifecycleChangeRequest): Promise<bigint> {
    const { membership, clock, learnersMax, logger } = this.#options
    const peerUrls = change.peerUrls.toSorted()
    const isLearner = change.kind === Kind.ADD_LEARNER
    const id = memberId(peerUrls, String(Math.floor(clock.wallMs() / 1000)))
    const member: Member = { id, name: '', peerUrls, clientUrls: [], isLearner }
    throwIfFailed(checkPeerUrls(peerUrls) ?? checkAdd(membership, member, { learnersMax }))
    await this.#checkQuorumRisk({ kind: isLearner ? 'addLearner' : 'addVoter' })
    const span = await this.#propose(isLearner ? 'addLearnerNode' : 'addNode', member, change)
    logger.info('added member', { 'added-peer-id': hexId(id), 'added-peer-peer-urls': peerUrls, ...traceIds(span) })
    return id
  }

  async #remove(change: LifecycleChangeRequest): Promise<bigint> {
    const { membership, logger } = this.#options
    const id = change.memberId
    throwIfFailed(checkRemove(membership, id))
    if (isOnlyVoter(membership, id)) throwIfFailed('MemberNotEnoughStarted')
    await this.#checkQuorumRisk({ kind: 'remove', id })
    const span = await this.#propose('removeNode', this.#requireMember(id), change)
    logger.info('removed member', { 'removed-remote-peer-id': hexId(id), ...traceIds(span) })
    return id
  }

  async #update(change: LifecycleChangeRequest): Promise<bigint> {
    const { membership, logger } = this.#options
    const { memberId: id, peerUrls } = change
    // Validate the URLs, because once a majority is unreachable they cannot be corrected.
    throwIfFailed(checkUpdate(membership, { id, peerUrls }) ?? checkPeerUrls(peerUrls))
    const span = await this.#propose('updateNode', { ...this.#requireMember(id), peerUrls }, change)
    logger.info('updated member', { 'updated-remote-peer-id': hexId(id), 'peer-urls': peerUrls, ...traceIds(span) })
    return id
  }

  async #promote(change: LifecycleChangeRequest): Promise<bigint> {
    const { membership, isCaughtUp, logger } = this.#options
    const id = change.memberId
    throwIfFailed(checkPromote(membership, id))
    if (!isCaughtUp(id)) throw new RequestError('LearnerNotReady')
    await this.#checkQuorumRisk({ kind: 'promote', id })
    const span = await this.#propose('addNode', { ...this.#requireMember(id), isLearner: false }, change)
    logger.info('promote member', { 'promoted-member-id': hexId(id), ...traceIds(span) })
    return id
  }

  async #countPromotion(promotion: Promise<bigint>): Promise<bigint> {
    const { promotions } = this
    try {
      const id = await promotion
      promotions.succeeded++
      return id
    } catch (error) {
      const reason = errorMessage(error)
      promotions.failed.set(reason, (promotions.failed.get(reason) ?? 0) + 1)
      throw error
    }
  }

  /** Called when the change with this id is applied, or rejected at apply time. */
  onApplied(changeId: bigint, failed: Reason | undefined): void {
    const waiting = this.#waiting.get(changeId)
    if (waiting === undefined) return
    this.#waiting.delete(changeId)
    waiting.timer.cancel()
    waiting.finish(failed)
  }

  /** Called when a peer reports that `id` was removed. Completes any pending request for that removal. */
  onRemoved(id: bigint): void {
    for (const [changeId, { removes }] of this.#waiting) if (removes === id) this.onApplied(changeId, undefined)
  }

  stop(): void {
    for (const id of [...this.#waiting.keys()]) this.onApplied(id, 'Stopped')
  }

  #requireMember(id: bigint): Member {
    const member = this.#options.membership.member(id)
    if (member === undefined) throw new RequestError('MemberNotFound')
    return member
  }

  async #checkQuorumRisk(change: Reconfiguration): Promise<void> {
    const { membership, connectivity, findVoting, strict, guard } = this.#options
    if (!strict && guard === undefined) return
    const voting = await findVoting()
    const blockReason = guard?.(change) ?? this.#checkQuorumAfter(change, voting)
    // The strict check counts a new learner as a voter, so it would never let a cluster grow with one of three members
    // down.
    if (guard !== undefined && blockReason === undefined) return
    // An etcd member that cannot vote is down, so etcd's rules see such a member as disconnected.
    const alive: PeerConnectivity = {
      isConnected: (id) => voting.has(id),
      isStablyConnected: (id) => voting.has(id) && connectivity.isStablyConnected(id),
    }
    // If both checks fail, return the error that etcd clients know.
    if (strict) throwIfFailed(checkStrictReconfig(membership, change, alive))
    if (blockReason !== undefined)
      throw new RequestError(guard === undefined ? 'Unhealthy' : 'QuorumAtRisk', { cause: new Error(blockReason) })
  }

  /** A new voter is left to the strict check, which lets a single member grow. */
  #checkQuorumAfter(change: Reconfiguration, voting: VotingMembers): string | undefined {
    const { membership, connectivity } = this.#options
    const voters = membership.members().flatMap(({ id, isLearner }) => (isLearner ? [] : [id]))
    if (change.kind === 'promote') return checkQuorumAfter([...voters, change.id], voting)
    // As in etcd, a voter that is down may always go. One that was only slow to respond may be part of the quorum.
    if (change.kind !== 'remove' || !voters.includes(change.id) || !connectivity.isConnected(change.id))
      return undefined
    const staying = voters.filter((id) => id !== change.id)
    return checkQuorumAfter(staying, voting) ?? checkIntactStateAfter([change.id], staying, voting)
  }

  /** Resolves with the change's span once it is applied. */
  async #propose(
    type: ConfChangeV1['type'],
    member: Member,
    change: LifecycleChangeRequest,
  ): Promise<Span | undefined> {
    const { propose, newId, clock, requestTimeoutMs, leadership } = this.#options
    const { expected, volumeId, traceparent } = change
    const promote = change.kind === Kind.PROMOTE
    if (!(await leadership.waitForLeader())) throw new RequestError('DeadlineExceeded')
    const id = newId()
    const span = this.#startSpan(promote ? 'promote' : type, member, traceparent || undefined)
    const failed = await new Promise<Reason | undefined>((finish) => {
      const timer = clock.setTimer(requestTimeoutMs, () => this.onApplied(id, 'Timeout'))
      this.#waiting.set(id, { finish, timer, removes: type === 'removeNode' ? member.id : 0n })
      const context = MemberChange.encode({ volumeId, ...member, expected, promote })
      const proposed = propose({ id, type, nodeId: member.id, context }, span)
      if (!proposed.ok) this.onApplied(id, proposed.dropped === 'noLeader' ? 'NoLeader' : 'ProposalDropped')
    })
    span?.set('keelson.outcome', failed ?? 'applied')
    span?.end(failed === undefined ? undefined : new RequestError(failed))
    throwIfFailed(failed)
    return span
  }

  /** Membership changes are rare, so each one is traced. */
  #startSpan(type: string, { id, peerUrls }: Member, traceparent: string | undefined): Span | undefined {
    const pod = podFromPeerUrl(peerUrls[0] ?? '')
    const attributes = {
      'keelson.change.type': type,
      'keelson.member.id': hexId(id),
      ...(pod === undefined ? {} : { 'keelson.slot': pod.ordinal }),
    }
    return this.#options.tracer?.start('raft.conf_change', { always: true, traceparent, attributes })
  }
}
