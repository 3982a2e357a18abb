/**
 * The fast path's interface to the rest of the core. See src/consensus/raft/fast/README.md.
 *
 *   proposer --MsgFastProp--> all voters --MsgFastVote--> leader --commit--> proposer
 *
 * `Proposer`, `FastVoter` and `FastCommitter` exist only if the fast path is enabled. `Slots`,
 * `TermStartEntries` and `FastRecovery` protect the entries committed by votes, so every member runs them. They do
 * nothing if there are no slots and no marked entries.
 */
import type { Core } from '../core.ts'
import { isPairMajority } from '../early-commit.ts'
import type { Entry, Index, Slot } from '../entry.ts'
import type { Leadership } from '../leadership.ts'
import type { Message, MessageDraft } from '../message.ts'
import type { DropReason } from '../ready.ts'
import { FastCommitter } from './committer.ts'
import {
  type ClosedReason,
  checkFastPathOptions,
  type FastPathOptions,
  type FastStatus,
  newFastCounters,
} from './options.ts'
import { Proposer } from './proposer.ts'
import { FastRecovery } from './recovery.ts'
import { Slots } from './slots.ts'
import { TermStartEntries } from './term-start-entries.ts'
import { FastVoter } from './voter.ts'

export class FastPath {
  readonly slots: Slots
  readonly starts: TermStartEntries
  readonly recovery: FastRecovery
  readonly proposer: Proposer | undefined
  /** Set while this member is the leader. */
  committer: FastCommitter | undefined

  readonly #core: Core
  readonly #options: FastPathOptions | undefined
  readonly #counters = newFastCounters()

  constructor(core: Core, options: FastPathOptions | undefined, durable: readonly Slot[]) {
    this.#core = core
    this.#options = options
    this.slots = new Slots(core.log, durable)
    this.starts = new TermStartEntries(core.log)
    this.recovery = new FastRecovery(core, this.slots, this.#counters)
    if (options === undefined) return
    checkFastPathOptions(options)
    this.proposer = new Proposer(
      core,
      new FastVoter(core, this.slots, options, this.#counters),
      options,
      this.#counters,
    )
  }

  /** Called when the term or the role changes. */
  reset(): void {
    this.committer = undefined
    this.proposer?.reset()
    this.recovery.reset()
  }

  /** Called when this member becomes leader. */
  lead(leading: Leadership): void {
    if (this.#options === undefined) return
    this.committer = new FastCommitter(this.#core, leading, this.#options, this.#counters)
  }

  /**
   * True if early commit takes two hops, which slots cannot match. Members may disagree, which costs only latency: the
   * leader alone marks fast entries and makes offers.
   */
  isSlowerThanEarlyCommit(): boolean {
    const { settings, config } = this.#core
    return settings.earlyCommit && isPairMajority(config.voters)
  }

  /** Sets `Message.fast`. From a follower it means "fast path enabled", and from a leader "fast path open". */
  setFastFlag(message: MessageDraft): void {
    if (this.#options === undefined) return
    const { type } = message
    if (type === 'MsgAppResp' || type === 'MsgHeartbeatResp') message.fast = true
    else if (type === 'MsgApp' || type === 'MsgHeartbeat') message.fast = this.committer?.admission.isOpen ?? false
  }

  /** Fast proposals and votes count only in their own term. */
  isCurrent({ term }: Message): boolean {
    return term === this.#core.term
  }

  /** Handles a `MsgFastProp` or `MsgFastVote`. */
  step(message: Message): DropReason | undefined {
    const { state } = this.#core
    if (!this.isCurrent(message)) return undefined
    if (message.type === 'MsgFastVote') this.committer?.onVotes(message)
    else if (state.role !== 'leader') this.proposer?.onProposal(message.index, message.entries)
    else if (this.committer !== undefined) return this.committer.onProposal(message)
    else return state.propose(message.entries)
    return undefined
  }

  /** Prepares a follower's append after the entry at `anchor`, which its log contains. Returns the entries that may be appended. */
  beforeAppend(anchor: Index, entries: readonly Entry[]): readonly Entry[] {
    const admitted = this.starts.admit(entries)
    if (anchor < this.#core.log.lastIndex) {
      this.#counters.evidenceKept += this.slots.saveReplacedEntries(admitted)
    }
    return admitted
  }

  /** Called after a message from the leader has been processed. */
  afterLeaderMessage({ fast }: Message): void {
    if (this.proposer === undefined) return
    this.proposer.leaderIsOpen = fast
    this.proposer.settle()
  }

  status(): FastStatus {
    const reason = this.#closedReason()
    const lacking = this.committer?.admission.lacking ?? []
    return { open: reason === undefined, reason, lacking, slots: this.slots.size, counters: this.#counters }
  }

  #closedReason(): ClosedReason | undefined {
    if (this.proposer === undefined) return 'off'
    return this.committer === undefined ? this.proposer.closedReason : this.committer.admission.reason
  }
}
