/**
 * One member's time as leader (Raft paper figure 2, "Leaders"). It is created when an election is won and dropped when the member steps
 * down, so nothing in it is ever reset. It connects four parts, and decides what each event calls for:
 *
 *   proposals --> Intake --> log --> replicator --> followers --> ProgressTable --> commit index --> LeaderReads
 */
import { assert } from '../../base/assert.ts'
import type { ConfChangeSingle } from './conf-state.ts'
import type { Core } from './core.ts'
import { OfferSender } from './early/offer-sender.ts'
import { type Entry, type EntryMark, type Index, type MemberId, noData, noMember } from './entry.ts'
import { Intake, type Proposal } from './intake.ts'
import { draftMessage, type Message } from './message.ts'
import type { Progress } from './progress.ts'
import { ProgressTable } from './progress-table.ts'
import { LeaderReads } from './reads.ts'
import type { DropReason } from './ready.ts'
import { backUp, feed, fullWindow, nextEntries, oneAppend, type SendCount } from './replicator.ts'

export class Leadership {
  readonly role = 'leader'
  readonly progress: ProgressTable
  readonly intake: Intake
  readonly reads: LeaderReads
  /** Undefined if early commit is off. */
  readonly offers: OfferSender | undefined

  readonly #core: Core
  #ticks = 0
  /** The tick at which the leader next checks its quorum, and gives up a transfer. */
  #reviewTick: number
  #transferee: MemberId = noMember

  /**
   * Makes the winner of an election the leader. It appends a no-op entry at once, because it knows the commit index, and may commit
   * earlier entries, only once an entry of its own term commits (Raft paper 5.4.2 and 8).
   */
  static begin(core: Core): void {
    const { fast, log, term } = core
    assert(core.config.has(core.id), 'a leader is a member', core.id)
    const start = fast.recovery.recover()
    start.push({ term, index: log.lastIndex + start.length + 1, type: 'normal', data: noData })
    const leadership = new Leadership(core)
    core.become(leadership)
    fast.lead(leadership)
    leadership.#append(fast.starts.admit(start))
  }

  private constructor(core: Core) {
    this.#core = core
    this.#reviewTick = core.settings.electionTicks
    this.progress = new ProgressTable(core.id, core.config, core.log.lastIndex, core.settings.flow)
    this.intake = new Intake(core)
    this.reads = new LeaderReads(core)
    this.offers = core.settings.earlyCommit ? new OfferSender(core, this) : undefined
  }

  /** Ticks since the election. */
  get ticks(): number {
    return this.#ticks
  }

  /** The target of the transfer in progress, or 0n. */
  get transferee(): MemberId {
    return this.#transferee
  }

  tick(): void {
    const core = this.#core
    if (++this.#ticks >= this.#reviewTick) {
      // A leader that cannot reach a quorum may already be deposed, so it lets its clients try elsewhere (Raft thesis 6.2).
      if (core.settings.checkQuorum && !this.progress.checkQuorum()) {
        core.logEvent('warn', 'stepping down: no quorum is active')
        core.follow(noMember)
        return
      }
      this.#beginPeriod(noMember)
    }
    if (this.#ticks % core.settings.heartbeatTicks !== 0) return
    core.fast.committer?.admission.review()
    this.sendHeartbeats()
    // A target ignores the request while it cannot campaign, as when it has not yet applied its own promotion.
    const target = this.progress.get(this.#transferee)
    if (target !== undefined) this.#completeTransfer(target)
  }

  /** Also starts a round for the reads that need one. */
  sendHeartbeats(): void {
    const core = this.#core
    const context = this.reads.rounds.startRound()
    for (const peer of this.progress.peers) {
      const heartbeat = draftMessage('MsgHeartbeat', peer.id)
      heartbeat.commit = peer.onHeartbeat(core.log.committed)
      heartbeat.context = context
      core.send(heartbeat)
    }
  }

  /** Appends this member's own commands as one batch, with one append to each follower. */
  proposeCommands(commands: readonly Buffer[]): DropReason | undefined {
    return this.#refusal() ?? this.#append(this.intake.takeCommands(commands))
  }

  propose(proposals: readonly Proposal[], mark?: EntryMark): DropReason | undefined {
    return this.#refusal() ?? this.#append(this.intake.take(proposals, mark))
  }

  /** Handles the response to an append or a heartbeat, which may be this member's own. */
  onResponse(response: Message): void {
    const core = this.#core
    const member = this.progress.get(response.from)
    if (member === undefined) return
    member.recentActive = true
    core.fast.committer?.admission.onResponse(response)
    if (response.type === 'MsgHeartbeatResp') {
      member.onHeartbeatResponse()
      if (member.isProbing || !this.#isCaughtUp(member)) feed(core, member, oneAppend)
      this.reads.onHeartbeatResponse(response)
    } else if (response.reject) backUp(core, member, response)
    else this.#onStored(member, response.index)
  }

  /** Commits and announces what has become safe without an acknowledgement. Returns false if there is nothing. */
  reviewCommit(): boolean {
    const hasAdvanced = this.#advanceCommit()
    if (hasAdvanced) this.#feedAll(oneAppend)
    return hasAdvanced
  }

  /** Continues with the followers that were waiting for the disk. A probe may have to be empty. */
  resume(): void {
    for (const peer of this.progress.peers) feed(this.#core, peer, peer.isProbing ? oneAppend : fullWindow)
  }

  /** Called when the core has switched to the configuration that `steps` produce. */
  onReconfigured(steps: readonly ConfChangeSingle[]): void {
    const core = this.#core
    const { config } = core
    this.progress.reconfigure(config, steps, core.log.lastIndex)
    if (!config.isVoter(core.id)) {
      // Raft thesis 4.2.2.
      core.follow(noMember)
      return
    }
    // With fewer voters, more entries may be committed. Otherwise probe new members now instead of at the next heartbeat.
    if (!this.reviewCommit()) this.#feedAll(nextEntries)
    this.reads.onReconfigured()
    if (!config.isVoter(this.#transferee)) this.#transferee = noMember
  }

  onApplied(entries: readonly Entry[]): void {
    const core = this.#core
    this.intake.onApplied(entries)
    if (!core.config.autoLeave || this.intake.hasPendingChange) return
    // Raft thesis 4.3. If a transfer drops this proposal, the next leader or the next applied entry repeats it.
    const dropped = this.propose([{ type: 'confChangeV2', data: noData }])
    core.logEvent('info', 'leaving the joint configuration', { dropped: dropped ?? '' })
  }

  /**
   * Stops accepting proposals until `to` has the whole log, and then tells it to campaign (Raft thesis 3.10), again with each heartbeat.
   * The attempt lasts for one election timeout. A request for another target replaces it, and one for the leader itself cancels it.
   */
  transferTo(to: MemberId): void {
    const core = this.#core
    const target = this.progress.get(to)
    if (target === undefined || !core.config.isVoter(to) || to === this.#transferee) return
    if (to === core.id) {
      this.#transferee = noMember
      return
    }
    core.logEvent('info', 'transferring leadership', { to })
    this.#beginPeriod(to)
    if (!this.#completeTransfer(target)) feed(core, target, oneAppend)
  }

  #beginPeriod(transferee: MemberId): void {
    this.#transferee = transferee
    this.#reviewTick = this.#ticks + this.#core.settings.electionTicks
  }

  /** Returns false unless `member` is the target of a transfer, and ready for it. */
  #completeTransfer(member: Progress): boolean {
    const isReady = member.id === this.#transferee && this.#isCaughtUp(member)
    if (isReady) this.#core.send(draftMessage('MsgTimeoutNow', member.id))
    return isReady
  }

  #refusal(): DropReason | undefined {
    return this.#transferee === noMember ? undefined : 'transferring'
  }

  /** @param entries undefined if the intake has refused them */
  #append(entries: readonly Entry[] | undefined): DropReason | undefined {
    if (entries === undefined) return 'tooMuchUncommitted'
    const core = this.#core
    core.log.append(entries)
    core.acknowledge(core.id, core.log.lastIndex)
    this.#feedAll(oneAppend)
    return undefined
  }

  #onStored(member: Progress, index: Index): void {
    const core = this.#core
    const { log } = core
    // The follower has committed entries that this leader never had, so it must not count toward a quorum. It finds the
    // difference itself once this log is longer than its own: see `divergence.ts`.
    if (index > log.lastIndex) {
      core.logEvent('debug', 'ignored an acknowledgement beyond the end of the log', { member: member.id, index })
      return
    }
    if (!member.onAcknowledged(index, log.firstIndex)) return
    const isNews = this.#advanceCommit()
    for (const peer of this.progress.peers) {
      // An older commit is news only to the sender, which would otherwise wait for the next heartbeat.
      if (!isNews && !(peer === member && peer.lacksCommit(log.committed))) continue
      // A follower that can derive the commit index from an offer needs no empty append.
      feed(core, peer, this.offers?.derivesCommit(peer.id) ? nextEntries : oneAppend)
    }
    if (member.id === core.id) this.offers?.onStored(member.match)
    else {
      feed(core, member, fullWindow)
      this.#completeTransfer(member)
    }
  }

  #advanceCommit(): boolean {
    const { log, fast, term } = this.#core
    const before = log.committed
    // Only an entry of this term is committed by counting, and the earlier ones with it (Raft paper 5.4.2, figure 8).
    log.tryCommit({ term, index: fast.starts.committable(this.progress.quorumIndex) })
    fast.committer?.tryCommit()
    if (log.committed === before) return false
    this.reads.onCommit()
    return true
  }

  #feedAll(count: SendCount): void {
    for (const peer of this.progress.peers) feed(this.#core, peer, count)
  }

  #isCaughtUp({ match }: Progress): boolean {
    return match === this.#core.log.lastIndex
  }
}
