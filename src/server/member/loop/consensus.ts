/**
 * The loop that connects the Raft core to the disk, the peers and the state machine.
 *
 * All input from one event loop iteration (proposals, messages, reads) becomes one step of the core, except that a
 * peer's messages are processed at once if no other input is waiting. The core's output then takes
 * three paths concurrently:
 *
 *   write      -> WAL     one fdatasync per batch; its replies are delivered once it is durable
 *   committed  -> apply   in order, synchronous while everything is in memory
 *   messages   -> peers   immediately, in parallel with the leader's disk write (Raft thesis 10.2.1)
 *
 * `StorageWork` handles the first two. This member's writes reach the core through `Proposer`, `GroupCommit`
 * decides when the leader appends them, and messages leave through `Outbox`.
 *
 * The member's condition governs the storage: the first path needs the permit `votes`, and the second `applies`.
 *
 * A disk failure stops the WAL permanently. Writes fail with `DiskFailed` and are not retried, because the state after
 * a failed fsync is unknown. Reads continue.
 *
 * Damage to the state only halts the second path. The log is intact, so the member remains a follower whose apply is slow.
 * Any other error in the loop is a bug and is fatal.
 */

import { defined } from '../../../base/assert.ts'
import { hexId } from '../../../base/bytes.ts'
import { lastOf } from '../../../base/last-of.ts'
import type { ConfChange } from '../../../consensus/raft/conf-state.ts'
import { totalDataBytes } from '../../../consensus/raft/entry.ts'
import type { RawNode } from '../../../consensus/raft/raw-node.ts'
import { quorumCheckSuffix } from '../../../consensus/raft/read-index.ts'
import type { ProposeResult, Ready, Role } from '../../../consensus/raft/ready.ts'
import type { Span } from '../../../platform/telemetry/tracing.ts'
import { type Call, type CommandRequest, toPromise } from '../../../protocols/api/calls/member-port.ts'
import { type Reason, RequestError } from '../../../rules/errors.ts'
import type { Caller } from '../../../state/auth/auth-store.ts'
import { isStateDamage } from '../../../storage/engine/damage.ts'
import type { EntrySpans, LogPosition } from '../tracing/entry-spans.ts'
import type { TracedMessage } from '../tracing/traced-message.ts'
import { CatchUpAppends } from './catch-up-appends.ts'
import { CommitTimes } from './commit-times.ts'
import type { ConsensusOptions } from './consensus-options.ts'
import { DeferredProposals } from './deferred-proposals.ts'
import { DiskStallDetector, stallThresholdTicks } from './disk-stall-detector.ts'
import { GroupCommit } from './group-commit.ts'
import { LeaderChanges } from './leader-changes.ts'
import { Outbox } from './outbox.ts'
import type { Finish } from './proposals.ts'
import { Proposer } from './proposer.ts'
import type { ReadOptions } from './reads.ts'
import { StorageWork } from './storage-work.ts'

/**
 * The most messages buffered before `start`, enough for the vote requests at bootstrap. Further messages are dropped,
 * and their senders resend them.
 */
const maxEarlyMessages = 16
/**
 * A halted member campaigns only after this many election timeouts without a leader. It may have the only complete log
 * among the running voters, and must then lead until another voter has caught up.
 */
const haltedCampaignTimeouts = 3

export class Consensus {
  readonly #options: ConsensusOptions
  readonly #node: RawNode
  readonly proposer: Proposer
  readonly deferred = new DeferredProposals()
  readonly catchUp = new CatchUpAppends()
  readonly disk: DiskStallDetector
  readonly #commitTimes: CommitTimes
  readonly #work: StorageWork
  readonly #outbox: Outbox
  readonly #groupCommit: GroupCommit
  #lastTickMs: number
  #scheduled = false
  /** True if `deferred` has proposals that wait for a group commit. Those that the core refused wait for an iteration. */
  #holdsForwarded = false
  readonly #respondedMs = new Map<bigint, number>()
  /** Messages received before `start`. */
  #early: TracedMessage[] | undefined = []
  #stopped = false
  /** With C-Raft, heartbeats bypass this loop, so a halted member campaigns like any other. */
  #leaderlessTicks = 0
  /** The `replicatedIndex` in the last heartbeat received. */
  #announcedIndex = 0
  /** The number of entries committed but not applied, as of the core's last step. */
  applyBacklog = 0
  /**
   * The highest index that followers may have applied ahead of this leader. Like `role`, it changes only when the core's
   * output is processed, so it is valid for as long as this member acts as the leader.
   */
  earlyCommitIndex = 0
  leader = 0n
  role: Role = 'follower'
  /** The number of heartbeats received. */
  heartbeats = 0
  /** Metric: leader changes observed. */
  readonly leaderChanges = new LeaderChanges()
  /** Metric: elections that this member started, excluding pre-votes. */
  elections = 0
  /** Metric: leader ticks, and thus heartbeats, that were more than one interval late. */
  lateHeartbeats = 0

  constructor(options: ConsensusOptions) {
    this.#options = options
    this.#node = options.node
    this.#lastTickMs = options.nowMs()
    this.disk = new DiskStallDetector(stallThresholdTicks(options))
    this.#commitTimes = new CommitTimes(options)
    this.proposer = new Proposer(options, {
      state: this,
      commitTimes: this.#commitTimes,
      checkWritable: () => this.#checkWritable(),
      position: this.#position,
      schedule: () => this.#schedule(),
    })
    this.#outbox = new Outbox(options)
    this.#groupCommit = new GroupCommit(options, () => this.#schedule())
    this.#work = new StorageWork(options, {
      outbox: this.#outbox,
      disk: this.disk,
      resume: (step) =>
        this.#runOrFail(() => {
          step()
          this.#drain()
        }),
      updateCandidacy: () => this.#updateCandidacy(),
      onDiskFailure: (error) => this.onDiskFailure(error),
    })
  }

  get tracedEntries(): number {
    return this.#spans?.tracedCount ?? 0
  }

  get #isHalted(): boolean {
    return !this.#options.condition.permits.applies
  }

  /** True if a halted member has no memory for further entries. It drops them, like a member that is far behind. */
  get isLogFull(): boolean {
    return (
      this.#isHalted && this.#work.unappliedBytes >= (this.#options.unappliedBytesMax?.() ?? Number.POSITIVE_INFINITY)
    )
  }

  get isStopped(): boolean {
    return this.#stopped
  }

  /**
   * True if the cluster makes progress under another leader while this member's disk blocks committed entries. Requests
   * wait on this member, although other members can serve them.
   */
  get isBlockedByDisk(): boolean {
    return this.disk.isHeldBack && this.leader !== 0n && this.leader !== this.#options.memberId
  }

  get #spans(): EntrySpans | undefined {
    return this.#options.spans?.entries
  }

  readonly #position = (): LogPosition => {
    const { role, term, lastIndex } = this.#node.basicStatus()
    return { isLeader: role === 'leader', term, lastIndex }
  }

  get term(): number {
    return this.#node.term
  }

  status(): ReturnType<RawNode['basicStatus']> {
    return this.#node.basicStatus()
  }

  entry(index: number): ReturnType<RawNode['entry']> {
    return this.#node.entry(index)
  }

  /** Starts processing the log loaded at startup and the messages received since. */
  start(): void {
    const early = this.#early ?? []
    this.#early = undefined
    for (const message of early) this.step(message)
    this.#schedule()
  }

  /** Forgets the messages received before `start`, which may come from members with another history. */
  dropEarlyMessages(): void {
    this.#early?.splice(0)
  }

  /** See `Proposer.propose`. */
  propose(request: CommandRequest, finish: Finish, caller?: Caller, parent?: Span, call?: Call): void {
    this.proposer.propose(request, finish, caller, parent, call)
  }

  /** Fails those of the clients' waiting requests that have had no effect, and for which `findError` returns an error. */
  withdrawRequests(findError: (call: Call) => RequestError | undefined): void {
    this.proposer.withdraw(findError)
    this.#options.reads.withdraw(findError)
  }

  /** Asks for a read index that no read waits for. See `LinearizableReads.takeLatestIndex`. */
  probeQuorum(): void {
    if (this.#stopped || this.leader === 0n) return
    this.#node.readIndex(this.#options.reads.newContext() + quorumCheckSuffix)
    this.#schedule()
  }

  /** Calls `finish` once the local state includes everything committed at the time of the call. */
  linearize(finish: Finish, options?: ReadOptions): void {
    const reason = this.#checkReadable()
    if (reason !== undefined) {
      this.#options.soon(() => finish(new RequestError(reason), undefined))
      return
    }
    this.#options.reads.add(finish, this.#options.nowMs(), options)
    this.#schedule()
  }

  /**
   * Like `linearize`, for reads that etcd implements as Raft proposals. Without a quorum, they fail with the same
   * errors as writes.
   */
  linearizeWithWriteErrors(finish: Finish, { deadlineMs = Number.POSITIVE_INFINITY, span }: ReadOptions = {}): void {
    const { nowMs, requestTimeoutMs } = this.#options
    const sinceMs = nowMs()
    const hadLeader = this.leader !== 0n
    const onDone: Finish = (error) => {
      const wasAccepted = hadLeader || this.leader !== 0n
      finish(
        error?.reason === 'DeadlineExceeded' ? this.proposer.timeoutError({ sinceMs, wasAccepted }) : error,
        undefined,
      )
    }
    this.linearize(onDone, { deadlineMs: Math.min(deadlineMs, sinceMs + requestTimeoutMs), span })
  }

  /**
   * Resolves once a quorum has confirmed the leader and, unless `quorumOnly` is set, everything committed at that point
   * is applied here.
   * @throws RequestError
   */
  confirmLeader(options?: Pick<ReadOptions, 'quorumOnly'>): Promise<void> {
    return toPromise((finish) => this.linearize(finish, options))
  }

  /** Advances Raft's logical clock by one tick. */
  tick(): void {
    if (this.#stopped) return
    const { reads, nowMs } = this.#options
    this.#updateDiskStall()
    this.#node.tick()
    const now = nowMs()
    const sinceTickMs = now - this.#lastTickMs
    this.#lastTickMs = now
    if (this.role === 'leader') this.#reportLateHeartbeat(sinceTickMs)
    this.proposer.tick(now)
    this.#spans?.onTick()
    const context = reads.onTick(now)
    if (context !== undefined) this.#node.readIndex(context)
    this.#schedule()
  }

  /** Runbooks search for etcd's message, so it names the disk although heartbeats never wait for the disk here. */
  #reportLateHeartbeat(sinceTickMs: number): void {
    const { heartbeatIntervalMs, memberId, logger } = this.#options
    const expectedMs = 2 * heartbeatIntervalMs
    if (sinceTickMs <= expectedMs) return
    this.lateHeartbeats++
    for (const id of this.fullStatus().progress.keys()) {
      if (id === memberId) continue
      logger?.warn(
        'leader failed to send out heartbeat on time; took too long, leader is overloaded likely from slow disk',
        {
          to: hexId(id),
          'heartbeat-interval': `${heartbeatIntervalMs}ms`,
          'expected-duration': `${expectedMs}ms`,
          'exceeded-duration': `${(sinceTickMs - expectedMs).toFixed(3)}ms`,
        },
      )
    }
  }

  #updateDiskStall(): void {
    const { raftLog, applyProgress } = this.#options
    const { commit } = this.#node.basicStatus()
    this.disk.tick({ commit, durable: raftLog.durable, progress: applyProgress(), isHalted: this.#isHalted })
    this.#leaderlessTicks = this.role === 'leader' ? 0 : this.#leaderlessTicks + 1
    this.#updateCandidacy()
  }

  #updateCandidacy(): void {
    const { condition, electionTimeoutMs, heartbeatIntervalMs } = this.#options
    const isNeeded = this.#leaderlessTicks * heartbeatIntervalMs >= haltedCampaignTimeouts * electionTimeoutMs
    this.#node.setHalted(this.#isHalted)
    this.#node.setStalled(!condition.permits.votes || this.disk.isStalled || (this.#isHalted && !isNeeded))
  }

  /** Schedules a step after a caller, such as the multi-region code, passed input directly to the Raft core. */
  wake(): void {
    this.#schedule()
  }

  /** Advances the clock by `count` ticks without waiting. */
  skipTicks(count: number): void {
    if (this.#stopped) return
    for (let i = 0; i < count; i++) this.#node.tick()
    this.#schedule()
  }

  /**
   * Calls `input`, which steps the messages of one socket read, and processes them at once. If other input is
   * already waiting for the end of the event loop iteration, they join it instead.
   */
  receive(input: () => void): void {
    if (this.#scheduled || this.#early !== undefined) {
      input()
      return
    }
    this.#scheduled = true
    try {
      input()
    } finally {
      this.#scheduled = false
    }
    this.#runIteration()
  }

  step(message: TracedMessage): void {
    if (this.#stopped) return
    if (this.#early !== undefined) {
      if (this.#early.length < maxEarlyMessages) this.#early.push(message)
      return
    }
    // A follower receives copies of acknowledgements.
    if (message.type === 'MsgHeartbeatResp' || (message.type === 'MsgAppResp' && this.role === 'leader'))
      this.#respondedMs.set(message.from, this.#options.nowMs())
    if (this.isLogFull && message.entries.length > 0) return
    if (message.type === 'MsgApp' && !this.#isHalted && this.catchUp.hold(message)) return
    if (message.type === 'MsgProp' && this.role === 'leader') this.#onForwarded(message)
    else this.#stepMessage(message)
    this.#schedule()
  }

  /** Forwarded proposals join the next group commit. Large ones are stepped at once, after those that came earlier. */
  #onForwarded(message: TracedMessage): void {
    if (this.#groupCommit.shouldHold(this.#pendingBytes + totalDataBytes(message.entries))) {
      this.deferred.defer(message, this.term)
      this.#holdsForwarded = true
      return
    }
    if (this.#holdsForwarded) this.#stepDeferred()
    this.#stepMessage(message)
  }

  get #pendingBytes(): number {
    return this.#options.proposals.bytes + this.deferred.bytes
  }

  /**
   * True if the leader's snapshot should replace this member's state and log. Otherwise this member reports how far the
   * logs match, and the leader continues from there.
   */
  shouldInstallSnapshot(message: TracedMessage): boolean {
    if (this.#stopped || this.#early !== undefined) return false
    if (this.#node.needsSnapshot(message)) return true
    this.step(message)
    return false
  }

  #stepMessage(message: TracedMessage): void {
    const stepped = this.#node.step(message)
    if (stepped.ok) this.#onStepped(message)
    else if (stepped.dropped === 'transferring' || stepped.dropped === 'tooMuchUncommitted') {
      this.deferred.defer(message, this.term)
    }
  }

  #onStepped(message: TracedMessage): void {
    const { spans, onHeartbeatResponse } = this.#options
    if (message.type === 'MsgHeartbeatResp') onHeartbeatResponse?.(message)
    else if (message.type === 'MsgHeartbeat') {
      this.heartbeats++
      this.#announcedIndex = message.index
      this.#leaderlessTicks = 0
    } else if (message.type === 'MsgApp' && !this.#isHalted)
      this.catchUp.onStepped(message, this.#node.basicStatus().commit)
    else if (message.type === 'MsgProp') this.#commitTimes.onAccepted('commit')
    else if (message.type === 'MsgFastProp') {
      // The core ignores a fast proposal from another term.
      if (message.term !== this.term) return
      this.#commitTimes.onAccepted('fastCommit')
    }
    if (this.role === 'leader' && (message.type === 'MsgProp' || message.type === 'MsgFastProp')) {
      this.#outbox.onProposed(message.from, this.#node.basicStatus().lastIndex)
    }
    spans?.elections.onStepped(message)
    spans?.entries.onStepped(message, this.#position)
  }

  campaign(): void {
    this.#options.spans?.elections.setElectionReason('alone')
    this.#node.campaign()
    this.#schedule()
  }

  /** @param span the change's span, if it is traced */
  proposeConfChange(change: ConfChange, span?: Span): ProposeResult {
    if (this.#stopped || this.#options.condition.checkProposal() !== undefined)
      return { ok: false, dropped: 'noLeader' }
    const proposed = this.#node.proposeConfChange(change)
    if (span !== undefined && proposed.ok) {
      const { isLeader, term, lastIndex } = this.#position()
      if (isLeader) {
        span.set('keelson.raft.index', lastIndex)
        this.#spans?.traceEntry({ index: lastIndex, term, cause: span })
      }
    }
    this.#schedule()
    return proposed
  }

  transferLeader(to: bigint): void {
    this.#node.transferLeader(to)
    this.#schedule()
  }

  reportSnapshot(id: bigint, ok: boolean): void {
    if (this.#stopped) return
    this.#node.reportSnapshot(id, ok)
    this.#schedule()
  }

  reportStateSent(id: bigint, index: number): void {
    if (!this.#stopped) this.#node.reportStateSent(id, index)
  }

  resumeReplication(): void {
    if (this.#stopped) return
    this.#node.resumeReplication()
    this.#schedule()
  }

  reportUnreachable(id: bigint): void {
    if (this.#stopped) return
    this.#node.reportUnreachable(id)
    this.#schedule()
  }

  reportGone(id: bigint): void {
    if (this.#stopped) return
    if (id === this.leader) this.#options.spans?.elections.setElectionReason('leader_gone')
    this.#node.reportGone(id)
    this.#schedule()
  }

  /** Returns the status with each peer's replication progress. `progress` is empty except on the leader. */
  fullStatus(): ReturnType<RawNode['status']> {
    return this.#node.status()
  }

  /** The highest index that this member has applied and all members have stored. Followers learn it from heartbeats. */
  get replicatedIndex(): number {
    if (this.role === 'leader') return this.#node.replicatedIndex
    return Math.min(this.#announcedIndex, this.#node.basicStatus().applied)
  }

  /** The time since the member last responded to this one as its leader. */
  silentMs(id: bigint): number {
    return this.#options.nowMs() - (this.#respondedMs.get(id) ?? Number.NEGATIVE_INFINITY)
  }

  earlyCommitStatus(): ReturnType<RawNode['earlyCommitStatus']> {
    return this.#node.earlyCommitStatus()
  }

  fastStatus(): ReturnType<RawNode['fastStatus']> {
    return this.#node.fastStatus()
  }

  /** Stops accepting work, and resolves once no disk write or apply is in flight. */
  async stop(): Promise<void> {
    this.#stopped = true
    const stopped = new RequestError('Stopped')
    for (const waiting of this.#options.proposals.takeAll()) waiting.finish(stopped, undefined)
    this.#options.reads.failAll('Stopped')
    this.#spans?.onStop()
    this.#outbox.reset()
    this.#groupCommit.cancel()
    await this.#work.settled()
  }

  #checkReadable(): Reason | undefined {
    if (this.#stopped) return 'Stopped'
    // Before `start`, no timer runs to time a read out. Probes would hang, and waiting peer calls would reach the
    // concurrency limit, so that the initial members could no longer query each other.
    if (this.#early !== undefined) return 'NoLeader'
    return this.#options.condition.check('applies')?.reason
  }

  #checkWritable(): RequestError | undefined {
    return this.#stopped ? new RequestError('Stopped') : this.#options.condition.checkProposal()
  }

  #schedule(): void {
    if (this.#scheduled) return
    this.#scheduled = true
    this.#options.soon(this.#runIteration)
  }

  readonly #runIteration = (): void => {
    this.#scheduled = false
    if (this.#stopped) return
    this.#runOrFail(() => {
      for (let held = this.catchUp.take(); held !== undefined; held = this.catchUp.take()) this.#stepMessage(held)
      this.#submitProposals()
      this.#requestReadIndex()
      this.#drain()
    })
  }

  #submitProposals(): void {
    const hasProposals = this.proposer.hasUnsubmitted || !this.deferred.isEmpty
    if (hasProposals && this.#groupCommit.shouldHold(this.#pendingBytes)) return
    if (!this.deferred.isEmpty) this.#stepDeferred()
    this.proposer.submitToCore()
    this.#groupCommit.onSubmitted()
  }

  #runOrFail(step: () => void): void {
    try {
      step()
    } catch (error) {
      this.#options.onFatal(error)
    }
  }

  #stepDeferred(): void {
    const { role, term } = this.#node.basicStatus()
    const deferred = this.deferred.take(term)
    this.#holdsForwarded = false
    if (role === 'leader') for (const message of deferred) this.#stepMessage(message)
  }

  /** Without a leader, reads wait until their timeout. */
  #requestReadIndex(): void {
    if (this.leader === 0n) return
    const context = this.#options.reads.nextRound(this.#options.nowMs())
    if (context !== undefined) this.#node.readIndex(context)
  }

  #drain(): void {
    while (this.#node.hasReady()) {
      const ready = this.#node.ready()
      if (ready.softState !== undefined) this.#onSoftState(ready.softState)
      this.earlyCommitIndex = this.#node.earlyCommitIndex
      for (const state of ready.readStates) this.#options.reads.onReadState(state)
      this.#dispatch(ready)
    }
    const { commit, applied } = this.#node.basicStatus()
    this.applyBacklog = commit - applied
    this.#groupCommit.onCommitted(commit)
    this.catchUp.onApplied(applied)
    if (this.catchUp.canTake || (this.leader !== 0n && this.#options.reads.needsRound)) this.#schedule()
    this.#options.reads.release(applied)
  }

  #onSoftState({ leader, role }: { leader: bigint; role: Role }): void {
    if (role !== this.role) {
      // A single-member cluster wins its election in one step, so the candidate role is never observed.
      if (role === 'candidate' || (role === 'leader' && this.role !== 'candidate')) this.elections++
      this.#commitTimes.clear()
    }
    this.role = role
    if (leader !== this.leader) {
      this.#outbox.reset()
      if (leader !== 0n) this.leaderChanges.record(this.#options.nowMs())
      if (this.leader !== 0n) {
        this.proposer.onLeaderLost()
        this.#options.reads.onLeaderLost()
      }
      this.leader = leader
      if (leader !== 0n) this.#schedule()
    }
    const { term } = this.#node
    this.#options.spans?.elections.onRole({ leader, role, term })
    this.#options.onLeader({ leader, role, term })
  }

  /** Sends before it applies, so that a follower whose client waits for a commit notice applies in parallel. */
  #dispatch({ messages, write, committed }: Ready): void {
    const lastCommitted = lastOf(committed)
    if (write !== undefined) this.#work.append(write)
    if (lastCommitted !== undefined) {
      this.#commitTimes.onCommitted(lastCommitted.index)
      this.#spans?.onCommitted(committed)
    }
    if (messages.length > 0) {
      const toPeers = messages.map((message) =>
        message.type === 'MsgHeartbeat' ? { ...message, index: this.#node.replicatedIndex } : message,
      )
      this.#outbox.send(this.#spans === undefined ? toPeers : this.#spans.onSend(toPeers))
    }
    if (lastCommitted === undefined) return
    if (messages.length > 0) this.#options.flush?.()
    this.#work.apply(committed)
  }

  /** Rejects all writes from now on. Also called when the engine's disk fails, or damage halts the member. */
  onDiskFailure(cause: unknown): void {
    const { condition, reads, onDiskFailure } = this.#options
    const error = cause instanceof Error ? cause : new Error('the disk failed', { cause })
    if (condition.is('diskFailed') || (condition.isHalted && isStateDamage(error))) return
    onDiskFailure(error)
    const { reason } = defined(condition.checkProposal(), 'the condition reflects a failure of the storage')
    if (condition.isHalted) reads.failAll('StateDamaged')
    this.proposer.failAll(new RequestError(reason, { cause: error }))
  }
}
