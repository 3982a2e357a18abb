/**
 * The public interface of one Raft member. Inputs are method calls, and the resulting work is returned as a `Ready`.
 *
 *   node.tick(), node.step(message), node.propose(data) ...
 *   while (node.hasReady()) {
 *     const { messages, write, committed } = node.ready()
 *     ... send; store, then node.onDurable(write); apply, then node.onApplied(committed) ...
 *   }
 *
 * No method blocks, reads a clock or has its own source of randomness. The same sequence of calls always gives the same
 * results.
 */

import { assert } from '../../base/assert.ts'
import { lastOf } from '../../base/last-of.ts'
import { locate } from './accept.ts'
import { campaign } from './campaign.ts'
import { encodeConfChange } from './conf-change-codec.ts'
import { type ConfChange, type ConfState, toConfChangeV2 } from './conf-state.ts'
import { Core } from './core.ts'
import { type Entry, type Index, type MemberId, noMember } from './entry.ts'
import type { FastStatus } from './fast/options.ts'
import { forwardProposal } from './follower.ts'
import { type Message, messageRules, newMessage, noMessages } from './message.ts'
import type { Progress } from './progress.ts'
import type {
  BasicStatus,
  DropReason,
  EarlyCommitStatus,
  ProposeResult,
  RaftConfig,
  ReadState,
  Ready,
  SoftState,
  Status,
  StepResult,
} from './ready.ts'
import { receive } from './receive.ts'
import type { HardState, LogWrite } from './storage.ts'

export class RawNode {
  protected readonly core: Core
  // The state as of the last Ready. The next Ready reports only changes.
  #softState: SoftState
  #hardState: HardState

  /** @throws RangeError if `config` is invalid */
  constructor(config: RaftConfig) {
    const core = new Core(config)
    core.configure(core.config)
    core.follow(noMember)
    this.core = core
    this.#softState = core.softState()
    this.#hardState = core.hardState()
  }

  /** Advances the logical clock by one tick. Election and heartbeat timeouts are counted in ticks. */
  tick(): void {
    const { core } = this
    if (core.leadership !== undefined) {
      core.leadership.tick()
      return
    }
    core.fast.proposer?.tick()
    core.directReads.tick()
    core.timer.tick()
    if (!core.promotable || !core.timer.hasExpired) return
    core.timer.rewind()
    campaign(core)
  }

  /** Campaigns immediately instead of waiting for the election timeout. No effect on a leader or a non-voter. */
  campaign(): void {
    campaign(this.core)
  }

  /**
   * Proposes `data`, one entry per Buffer, all or none. A follower sends the proposal to the leader. The log takes
   * ownership of the Buffers.
   * @param options `classic` bypasses the fast path; use it when resending a proposal
   */
  propose(data: Buffer | readonly Buffer[], options?: { readonly classic?: boolean }): ProposeResult {
    const { core } = this
    const batch = Buffer.isBuffer(data) ? [data] : data
    if (batch.length === 0) return accepted
    if (core.leadership !== undefined) return toResult(core.leadership.proposeCommands(batch))
    const entries = batch.map((each): Entry => ({ term: 0, index: 0, type: 'normal', data: each }))
    if (!options?.classic && core.fast.proposer?.tryPropose(entries)) return accepted
    return toResult(forwardProposal(core, core.id, entries))
  }

  /**
   * Proposes a config change. If another change is pending, an empty entry is appended instead, which the proposer sees
   * when it is applied.
   */
  proposeConfChange(change: ConfChange): ProposeResult {
    const { core } = this
    const entries: Entry[] = [{ term: 0, index: 0, ...encodeConfChange(change) }]
    return toResult(core.leadership ? core.leadership.propose(entries) : forwardProposal(core, core.id, entries))
  }

  /**
   * Must be called when the entry with `change` is applied, unless the application rejects the change.
   * @returns the new configuration, to be stored in the next snapshot
   */
  applyConfChange(change: ConfChange): ConfState {
    const { core } = this
    const config = core.config.after(change)
    assert(typeof config !== 'string', 'a leader appends only valid config changes', config)
    core.configure(config)
    core.leadership?.onReconfigured(toConfChangeV2(change).changes)
    return config.toConfState()
  }

  /** Processes a message from another member, or a reply to this member from one of its own writes. */
  step(message: Message): StepResult {
    if (messageRules[message.type].isResponse && !this.core.config.has(message.from)) return unknownPeer
    return toResult(receive(this.core, message))
  }

  /**
   * True if the `MsgSnap` must replace this member's state and log. Used by a server that installs snapshots outside
   * the core. A snapshot that is not needed must still be stepped, so that the core updates its commit index and
   * reports its position to the leader.
   */
  needsSnapshot({ term, snapshot }: Message): boolean {
    return snapshot !== undefined && term >= this.core.term && locate(this.core.log, snapshot) === 'missing'
  }

  /** True if `ready` would return any work. */
  hasReady(): boolean {
    const { messages, readStates, log, leadership, settings } = this.core
    return (
      messages.length > 0 ||
      readStates.length > 0 ||
      this.#needsWrite() ||
      log.canDeliver(settings.maxUnappliedBytes) ||
      this.#softStateChanged() ||
      leadership?.reads.rounds.wantsRound === true
    )
  }

  /** Returns all pending work. Each piece of work is returned only once. */
  ready(): Ready {
    const { core } = this
    // One heartbeat round serves all reads since the last Ready.
    if (core.leadership?.reads.rounds.wantsRound) core.leadership.sendHeartbeats()
    const softState = this.#softStateChanged() ? core.softState() : undefined
    this.#softState = softState ?? this.#softState
    return {
      softState,
      readStates: core.readStates.length === 0 ? noReadStates : core.readStates.splice(0),
      messages: core.messages.length === 0 ? noMessages : core.messages.splice(0),
      write: this.#needsWrite() ? this.#takeWrite() : undefined,
      committed: core.log.deliver(core.settings.maxUnappliedBytes),
    }
  }

  /** Reports that `write` and all earlier writes are durable, and that the state machine has loaded its snapshot, if it has one. */
  onDurable(write: LogWrite): void {
    const { core } = this
    core.log.onDurable(write, core.term)
    if (write.snapshot !== undefined) {
      core.log.onApplied(write.snapshot.index)
      core.directReads.onApplied()
    }
    core.offerReceiver.tryCommit()
  }

  /** Reports that the `committed` entries of one Ready are applied. */
  onApplied(entries: readonly Entry[]): void {
    const { core } = this
    const last = lastOf(entries)
    if (last === undefined) return
    core.log.onApplied(last.index, entries)
    core.leadership?.onApplied(entries)
    core.directReads.onApplied()
  }

  /**
   * Requests the index that a read starting now must wait for. The result arrives as a `ReadState`. It may never
   * arrive, for example after a lost message or a leader change, so retry. A context may be used again only for the
   * same reads, because the result may be that of its first request.
   */
  readIndex(context: string): ProposeResult {
    if (this.core.leader === noMember) return toResult('noLeader')
    if (this.core.directReads.tryBegin(context)) return accepted
    const { id, term, settings } = this.core
    const logTerm = settings.readsConfirmLeader ? term : 0
    return toResult(receive(this.core, newMessage({ type: 'MsgReadIndex', to: noMember, from: id, logTerm, context })))
  }

  /** Asks the leader to transfer leadership to `to`. `BasicStatus.leadTransferee` and `leader` show the outcome. */
  transferLeader(to: MemberId): void {
    receive(this.core, newMessage({ type: 'MsgTransferLeader', to: noMember, from: to }))
  }

  /**
   * Marks this member's storage as stalled or recovered. A stalled member neither campaigns nor accepts a leadership
   * transfer: it could not persist the new term now, and that term would depose the current leader once the storage
   * recovers.
   *
   * An existing candidate continues, and its requests are sent once its vote is durable. Otherwise no leader could be
   * elected when all members have slow storage. An existing leader also continues; see `transferLeader`.
   */
  setStalled(stalled: boolean): void {
    this.core.stalled = stalled
  }

  /** Reports that no further entry will be applied, so that a campaign does not wait for a config change if that is safe. */
  setHalted(halted: boolean): void {
    this.core.halted = halted
  }

  /**
   * Reports that the process of member `id` has definitely exited. If it was the leader, the election timeout is
   * shortened.
   */
  reportGone(id: MemberId): void {
    const { core } = this
    if (core.role !== 'follower' || core.leader !== id || id === noMember) return
    core.timer.onLeaderExited()
    core.logEvent('info', 'the leader has exited', { leader: id })
  }

  /** Reports that messages to `id` are being lost. */
  reportUnreachable(id: MemberId): void {
    this.#progressOf(id)?.onUnreachable()
  }

  /**
   * Reports whether the snapshot for `id` was delivered. Without a report, the leader waits for the follower's own
   * response.
   */
  reportSnapshot(id: MemberId, ok: boolean): void {
    this.#progressOf(id)?.onSnapshotReport(ok)
  }

  /** Reports that `id` has received the state at `index`, although the core did not ask to send a snapshot. */
  reportStateSent(id: MemberId, index: Index): void {
    const progress = this.#progressOf(id)
    if (progress === undefined) return
    const { committed } = this.core.log
    assert(index <= committed, 'a state contains only committed entries', index, committed)
    progress.onStateSent(index)
  }

  #progressOf(id: MemberId): Progress | undefined {
    return this.core.leadership?.progress.get(id)
  }

  /** Reports that `RaftConfig.readOldEntries` has finished a read. */
  resumeReplication(): void {
    this.core.leadership?.resume()
  }

  /** The current term. Read for every client response, so it avoids the allocation of `basicStatus`. */
  get term(): number {
    return this.core.term
  }

  /** The highest index that followers may have committed ahead of this leader, or 0; see `early-commit.ts`. */
  get earlyCommitIndex(): Index {
    return this.core.leadership?.offers?.lastIndex ?? 0
  }

  /** Returns an entry of the log, durable or not. Undefined if it is compacted or beyond the end. */
  entry(index: Index): Entry | undefined {
    return this.core.log.entry(index)
  }

  basicStatus(): BasicStatus {
    const { id, term, vote, log, leader, role, leadership } = this.core
    return {
      id,
      term,
      vote,
      commit: log.committed,
      applied: log.applied,
      lastIndex: log.lastIndex,
      leader,
      role,
      leadTransferee: leadership?.transferee ?? noMember,
    }
  }

  earlyCommitStatus(): EarlyCommitStatus {
    const { offerReceiver, directReads } = this.core
    return { commits: offerReceiver.commits, directReads: directReads.confirmed }
  }

  fastStatus(): FastStatus {
    return this.core.fast.status()
  }

  status(): Status {
    const { config, leadership, log } = this.core
    return {
      ...this.basicStatus(),
      lastTerm: log.lastId.term,
      uncommittedBytes: leadership?.intake.pendingBytes ?? 0,
      applyingBytes: log.deliveredBytes,
      config: config.toConfState(),
      progress: leadership?.progress.status() ?? new Map(),
    }
  }

  /** The highest index that this node has applied and all members have stored. 0 unless this node is the leader. */
  get replicatedIndex(): number {
    const { leadership, log } = this.core
    return Math.min(log.applied, leadership?.progress.commonIndex ?? 0)
  }

  /** A reply alone also needs a write, because it must not overtake the earlier ones. A new slot always comes with a reply. */
  #needsWrite(): boolean {
    return this.core.replies.length > 0 || this.core.log.hasUnwritten || this.#hardStateChanged()
  }

  #takeWrite(): LogWrite {
    const { core } = this
    const hardState = this.#hardStateChanged() ? core.hardState() : undefined
    this.#hardState = hardState ?? this.#hardState
    const { snapshot, entries, last } = core.log.takeUnwritten()
    const slots = core.fast.slots.takeUnwritten()
    return { snapshot, entries, slots, hardState, replies: core.replies.splice(0), term: core.term, last }
  }

  #softStateChanged(): boolean {
    return this.core.leader !== this.#softState.leader || this.core.role !== this.#softState.role
  }

  #hardStateChanged(): boolean {
    const { term, vote, log } = this.core
    const before = this.#hardState
    return log.committed !== before.commit || term !== before.term || vote !== before.vote
  }
}

const noReadStates: readonly ReadState[] = Object.freeze([])
const accepted: { readonly ok: true } = Object.freeze({ ok: true })
const unknownPeer: StepResult = Object.freeze({ ok: false, dropped: 'unknownPeer' })

function toResult(dropped: DropReason | undefined): ProposeResult {
  return dropped === undefined ? accepted : { ok: false, dropped }
}
