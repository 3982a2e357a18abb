/**
 * Submits this member's writes to the Raft core. It rejects writes when a queue is full, batches those from one event
 * loop iteration, resends those that may be lost, and fails timed-out writes with etcd's errors.
 */

import type { RawNode } from '../../../consensus/raft/raw-node.ts'
import type { DropReason, Role } from '../../../consensus/raft/ready.ts'
import type { CommandHeader } from '../../../generated/keelson/raft.ts'
import type { Span } from '../../../platform/telemetry/tracing.ts'
import type { Call, CommandRequest } from '../../../protocols/api/calls/member-port.ts'
import { RequestError } from '../../../rules/errors.ts'
import type { Caller } from '../../../state/auth/auth-store.ts'
import { limits } from '../limits.ts'
import type { EntrySpans, LogPosition } from '../tracing/entry-spans.ts'
import { etcdEncodedSize } from './command-prefix.ts'
import type { CommitTimes } from './commit-times.ts'
import type { ConsensusOptions } from './consensus-options.ts'
import { type Finish, mayTakeEffect, type Proposal, prepareResend } from './proposals.ts'
import { ResendBudget } from './resend-budget.ts'

/** Maximum size of a message that forwards proposals. The same as for the core's appends. */
const forwardBytes = 1024 * 1024
/** The longest timeout of a call with `awaitsOutcome`. */
const outcomeTimeoutMs = 60_000

export interface ProposerLoop {
  readonly state: {
    readonly leader: bigint
    readonly role: Role
    readonly applyBacklog: number
    readonly isBlockedByDisk: boolean
  }
  /** Returns an error if the member currently accepts no writes. */
  readonly checkWritable: () => RequestError | undefined
  readonly commitTimes: CommitTimes
  readonly position: () => LogPosition
  /** Schedules an iteration of the loop. */
  readonly schedule: () => void
}

export class Proposer {
  readonly #options: ConsensusOptions
  readonly #loop: ProposerLoop
  readonly #node: RawNode
  /** Proposals that the Raft core has not accepted yet. */
  #proposed: Proposal[] = []
  /** On the monotonic clock. */
  #leaderLostMs = Number.NEGATIVE_INFINITY
  #blockedByDiskMs = Number.NEGATIVE_INFINITY
  /** True from the loss of a leader until proposals are submitted again. */
  #wasLeaderLost = false
  readonly #resendBudget: ResendBudget
  /** Metrics: proposals that failed locally, were resent, or were rejected because a queue was full. */
  failed = 0
  retries = 0
  readonly refused = { proposals: 0, applyBacklog: 0, forwarded: 0 }

  constructor(options: ConsensusOptions, loop: ProposerLoop) {
    this.#options = options
    this.#loop = loop
    this.#node = options.node
    this.#resendBudget = new ResendBudget(options.electionTimeoutMs)
  }

  get #spans(): EntrySpans | undefined {
    return this.#options.spans?.entries
  }

  /**
   * Replicates one command and calls `finish` with the applied result.
   * @param caller the caller, or undefined if no identity is required
   * @param parent the request's span, if it is traced
   * @param call the client's call, for `withdraw`
   */
  propose(request: CommandRequest, finish: Finish, caller?: Caller, parent?: Span, call?: Call): void {
    const { proposals, nowMs } = this.#options
    const skipsQueue = this.skipsQueue(call)
    const reason = skipsQueue ? this.#loop.checkWritable() : this.#checkAdmission()
    if (reason !== undefined) {
      this.#options.soon(() => finish(reason, undefined))
      return
    }
    const data = proposals.encode(request, toCommandHeader(caller))
    // A low limit must not keep a member from publishing itself, and so from serving.
    if (this.#isTooLarge(data, caller) && request.case !== 'clusterMemberAttrSet') {
      this.#options.soon(() => finish(new RequestError('RequestTooLarge'), undefined))
      return
    }
    const proposal = proposals.wait(data, nowMs(), finish)
    proposal.call = call
    if (parent !== undefined) this.#spans?.onProposed(proposal, parent)
    if (skipsQueue) this.#trySubmit([proposal])
    else this.#proposed.push(proposal)
    this.#loop.schedule()
  }

  /** True for a cleanup at a stalled member. Other clients wait for its effect, and no client needs its result. */
  skipsQueue(call: Call | undefined): boolean {
    return call?.isCleanup === true && this.#loop.state.isBlockedByDisk
  }

  /** True if `propose` would reject this command because of its size. */
  isTooLarge(request: CommandRequest, caller: Caller | undefined): boolean {
    return this.#isTooLarge(this.#options.proposals.encode(request, toCommandHeader(caller)), caller)
  }

  #isTooLarge(data: Buffer, caller: Caller | undefined): boolean {
    return etcdEncodedSize(data, caller !== undefined) > this.#options.maxRequestBytes
  }

  /**
   * Replicates a decision based on this leader's local knowledge, in the current term or not at all. A paused or
   * partitioned leader may have been deposed long ago, and its successors must not apply its decision.
   */
  proposeInTerm(request: CommandRequest, finish: Finish, caller?: Caller): void {
    const { proposals, nowMs, soon } = this.#options
    const { role, term } = this.#node.basicStatus()
    const reason = this.#checkAdmission() ?? (role === 'leader' ? undefined : new RequestError('NotLeader'))
    if (reason !== undefined) {
      soon(() => finish(reason, undefined))
      return
    }
    const data = proposals.encode(request, toCommandHeader(caller), true)
    const proposed = [proposals.wait(data, nowMs(), finish, true)]
    const result = this.#node.propose(proposals.stampForTerm(proposed, term))
    if (result.ok) this.#observeAccepted(proposed)
    else soon(() => this.#onDropped(proposed, result.dropped))
    this.#loop.schedule()
  }

  get hasUnsubmitted(): boolean {
    return this.#proposed.length > 0
  }

  /**
   * Without a leader, proposals wait until their timeout. They also wait while the disk blocks this member: the cluster
   * would apply them, but their clients would get a timeout.
   */
  submitToCore(): void {
    if (this.#loop.state.leader === 0n || this.#loop.state.isBlockedByDisk) return
    if (this.#wasLeaderLost) this.#resendAfterLeaderLoss()
    if (this.#proposed.length === 0) return
    const batch =
      this.#loop.state.role === 'leader' ? this.#proposed : this.#proposed.slice(0, forwardBatchSize(this.#proposed))
    this.#proposed = batch.length === this.#proposed.length ? [] : this.#proposed.slice(batch.length)
    // The remainder is sent in a separate message. If the core dropped the batch, wait for the next tick: an immediate
    // retry would spin.
    if (this.#trySubmit(batch) && this.#proposed.length > 0) this.#loop.schedule()
  }

  /** Returns false if the core drops the batch. */
  #trySubmit(batch: readonly Proposal[]): boolean {
    const { proposals } = this.#options
    const proposed = proposals.stampForTerm(batch, this.#node.term)
    if (proposed.length === 0) return true
    const result = this.#node.propose(proposed, { classic: batch.some(({ hasEarlierCopies }) => hasEarlierCopies) })
    if (result.ok) {
      this.#observeAccepted(batch)
      this.#spans?.onAccepted(batch, proposed.length, this.#loop.position)
      return true
    }
    // During a leadership transfer, keep the proposals for the next leader or the next tick.
    if (result.dropped === 'noLeader' || result.dropped === 'transferring')
      this.#proposed = [...proposals.markNotAccepted(batch), ...this.#proposed]
    else this.#onDropped(batch, result.dropped)
    return false
  }

  /**
   * If a lost leader returns in the same term, the connection to it was broken, and the proposals in flight were
   * probably lost. In a multi-region cluster, a change of region leader has this effect. For earlier terms, see
   * `onTermApplied`.
   */
  #resendAfterLeaderLoss(): void {
    const { proposals, nowMs } = this.#options
    this.#wasLeaderLost = false
    this.#resendBudget.postpone(nowMs())
    const lost = [...proposals.resendable(Number.POSITIVE_INFINITY)].filter(({ term }) => term === this.#node.term)
    this.#retry(lost.map(prepareResend))
  }

  #observeAccepted(accepted: readonly Proposal[]): void {
    const { observe, nowMs } = this.#options
    const [oldest] = accepted
    if (observe === undefined || oldest === undefined) return
    observe.onWork('queue', (nowMs() - oldest.sinceMs) / 1000)
    this.#loop.commitTimes.onAccepted('commit')
  }

  /** A proposal whose earlier copy may still take effect cannot be reported as failed, so it stays pending. */
  #onDropped(dropped: readonly Proposal[], reason: DropReason): void {
    const { proposals } = this.#options
    const errorName = reason === 'tooMuchUncommitted' ? 'TooManyRequests' : 'ProposalDropped'
    for (const proposal of proposals.markNotAccepted(dropped)) {
      if (proposal.hasEarlierCopies) this.#proposed.push(proposal)
      else if (proposals.take(proposal.data)) this.#fail(proposal.finish, new RequestError(errorName))
    }
  }

  tick(nowMs: number): void {
    const { proposals, requestTimeoutMs, electionTimeoutMs } = this.#options
    if (this.#loop.state.isBlockedByDisk) this.#blockedByDiskMs = nowMs
    for (const proposal of proposals.takeOlder(nowMs - requestTimeoutMs, (each) => this.#awaitsDisk(each, nowMs))) {
      const error = this.timeoutError({ sinceMs: proposal.sinceMs, wasAccepted: mayTakeEffect(proposal) })
      this.#fail(proposal.finish, error)
    }
    // A leader's accepted proposals are in its log, but a follower's may have been lost with a connection.
    if (this.#loop.state.role === 'leader' || this.#loop.state.leader === 0n) return
    this.#retry(this.#resendBudget.select(proposals.resendable(nowMs - electionTimeoutMs), nowMs).map(prepareResend))
  }

  #awaitsDisk(proposal: Proposal, nowMs: number): boolean {
    if (proposal.call?.awaitsOutcome !== true || !mayTakeEffect(proposal)) return false
    return nowMs < Math.min(this.#blockedByDiskMs + this.#options.requestTimeoutMs, proposal.sinceMs + outcomeTimeoutMs)
  }

  /** Called after the first entry of `term` is applied. */
  onTermApplied(term: number): void {
    this.#retry(this.#options.proposals.lostBeforeTerm(term))
  }

  /** Called after a cluster version without proposal ids is applied. */
  onProposalIdsDisabled(): void {
    this.#retry(this.#options.proposals.endEpoch())
  }

  #retry(lost: readonly Proposal[]): void {
    if (lost.length === 0) return
    const { proposals, nowMs } = this.#options
    this.#resendBudget.postpone(nowMs())
    for (const proposal of lost) {
      if (!proposal.bound) {
        this.retries++
        this.#proposed.push(proposal)
      } else if (proposals.take(proposal.data)) this.#fail(proposal.finish, new RequestError('LeaderChanged'))
    }
    this.#loop.schedule()
  }

  onLeaderLost(): void {
    this.#leaderLostMs = this.#options.nowMs()
    this.#wasLeaderLost = true
  }

  /** Fails clients' writes of which no copy can take effect, so that they are safe to send to another member. */
  withdraw(findError: (call: Call) => RequestError | undefined): void {
    this.#proposed = this.#proposed.filter(({ ended }) => !ended)
    for (const proposal of this.#proposed.filter((each) => !mayTakeEffect(each))) {
      const error = proposal.call && findError(proposal.call)
      if (error !== undefined && this.#options.proposals.take(proposal.data)) this.#fail(proposal.finish, error)
    }
  }

  /** Fails all pending proposals, although some may still take effect. */
  failAll(error: RequestError): void {
    for (const proposal of this.#options.proposals.takeAll()) this.#fail(proposal.finish, error)
  }

  #checkAdmission(): RequestError | undefined {
    const rejection = this.#loop.checkWritable()
    if (rejection !== undefined) return rejection
    const full = this.#fullQueue()
    if (full === undefined) return undefined
    this.refused[full]++
    return new RequestError('TooManyRequests')
  }

  #fullQueue(): keyof Proposer['refused'] | undefined {
    const { proposals } = this.#options
    if (this.#loop.state.applyBacklog > limits.applyBacklog.bound) return 'applyBacklog'
    if (proposals.count >= limits.proposals.bound) return 'proposals'
    return this.#loop.state.role !== 'leader' && proposals.bytes > limits.forwarded.bound ? 'forwarded' : undefined
  }

  /**
   * Chooses etcd's error for a proposal that timed out. There are three cases: no leader accepted it; the leader
   * changed around that time, so it may be lost; or it simply took too long.
   */
  timeoutError({ sinceMs, wasAccepted }: { readonly sinceMs: number; readonly wasAccepted: boolean }): RequestError {
    if (!wasAccepted) return new RequestError(this.#loop.state.isBlockedByDisk ? 'DiskStalled' : 'DeadlineExceeded')
    if (this.#loop.state.leader === 0n) return new RequestError('Timeout')
    const leaderLostAfterMs = this.#leaderLostMs - sinceMs
    const isNearLeaderLoss =
      leaderLostAfterMs > -2 * this.#options.electionTimeoutMs && leaderLostAfterMs < this.#options.requestTimeoutMs
    return new RequestError(isNearLeaderLoss ? 'TimeoutDueToLeaderFail' : 'Timeout')
  }

  #fail(finish: Finish, error: RequestError): void {
    this.failed++
    finish(error, undefined)
  }
}

/** Returns how many proposals to forward in one message: as many as fit in an append, and at least one. */
function forwardBatchSize(proposed: readonly Proposal[]): number {
  let bytes = 0
  for (let i = 0; i < proposed.length; i++) {
    bytes += proposed[i]?.data.length ?? 0
    if (bytes > forwardBytes) return Math.max(1, i)
  }
  return proposed.length
}

function toCommandHeader(caller: Caller | undefined): CommandHeader | undefined {
  return caller === undefined ? undefined : { username: caller.username, authRevision: caller.revision }
}
