/**
 * Sends a follower's own fast proposals. The follower guesses the leader's next index and sends the proposal to all
 * voters at once. After a wrong guess it uses the classic path for a while, so that two busy members do not keep
 * colliding.
 */
import type { Core } from '../core.ts'
import { type Entry, type Index, noMember } from '../entry.ts'
import { draftMessage } from '../message.ts'
import { type ClosedReason, entryIdIfEligible, type FastCounters, type FastPathOptions } from './options.ts'
import type { FastVoter } from './voter.ts'

const maxCooldownTicks = 64

export class Proposer {
  /** Whether the leader last reported the fast path as open. */
  leaderIsOpen = false

  readonly #core: Core
  readonly #voter: FastVoter
  readonly #options: FastPathOptions
  readonly #counters: FastCounters
  /** This member's proposals whose slots the log has not reached yet, in ascending order. */
  readonly #pending = new Map<Index, Buffer>()
  /** The highest slot that any member is known to have proposed into in this term. */
  #highSlot: Index = 0
  #cooldownTicks = 1
  #cooldownTicksLeft = 0

  constructor(core: Core, voter: FastVoter, options: FastPathOptions, counters: FastCounters) {
    this.#core = core
    this.#voter = voter
    this.#options = options
    this.#counters = counters
  }

  get closedReason(): ClosedReason | undefined {
    const { id, leader, config } = this.#core
    if (leader === noMember) return 'noLeader'
    if (this.#core.fast.isSlowerThanEarlyCommit()) return 'earlyCommit'
    if (!this.leaderIsOpen) return 'leader'
    if (!config.isVoter(id)) return 'learner'
    return this.#cooldownTicksLeft > 0 ? 'cooling' : undefined
  }

  reset(): void {
    this.#counters.proposals.dropped += this.#pending.size
    this.#pending.clear()
    this.#highSlot = 0
    this.leaderIsOpen = false
  }

  tick(): void {
    if (this.#cooldownTicksLeft > 0) this.#cooldownTicksLeft--
  }

  /** Proposes all of `entries` into slots. Returns false if they must be forwarded to the leader instead. */
  tryPropose(entries: readonly Entry[]): boolean {
    const core = this.#core
    const first = Math.max(core.log.lastIndex, this.#highSlot) + 1
    if (!this.#mayPropose(first, entries)) {
      this.#counters.proposals.classic += entries.length
      return false
    }
    // Send to the leader first, because its append is also on the critical path. The leader is listed
    // separately because it may no longer be a voter.
    for (const to of new Set([core.leader, ...core.config.electorate])) {
      if (to === core.id) continue
      const message = draftMessage('MsgFastProp', to)
      message.index = first
      message.entries = entries
      core.send(message)
    }
    for (const [i, { data }] of entries.entries()) this.#pending.set(first + i, data)
    this.onProposal(first, entries)
    return true
  }

  /** Handles a proposal, from any member, of `entries` for the slots starting at `first`. */
  onProposal(first: Index, entries: readonly Entry[]): void {
    this.#highSlot = Math.max(this.#highSlot, first + entries.length - 1)
    this.#voter.vote(first, entries)
  }

  /** Resolves pending proposals by checking what the leader has placed in their slots. */
  settle(): void {
    if (this.#pending.size === 0) return
    const { log } = this.#core
    for (const [index, data] of this.#pending) {
      if (index > log.lastIndex) return
      this.#pending.delete(index)
      const entry = log.entry(index)
      if (entry?.data.equals(data)) this.#onWon(entry)
      else this.#onLost()
    }
  }

  #mayPropose(first: Index, entries: readonly Entry[]): boolean {
    return (
      this.closedReason === undefined &&
      !this.#core.settings.disableProposalForwarding &&
      this.#pending.size + entries.length <= this.#options.maxInflight &&
      this.#voter.mayVote(first + entries.length - 1) &&
      entries.every(({ data }) => entryIdIfEligible(this.#options, data) !== undefined)
    )
  }

  #onWon({ mark }: Entry): void {
    this.#counters.proposals[mark === 'fast' ? 'fast' : 'classic']++
    this.#cooldownTicks = Math.ceil(this.#cooldownTicks / 2)
  }

  #onLost(): void {
    this.#counters.proposals.lostSlot++
    // One entry from another member shifts all proposals in flight, which counts as a single collision.
    if (this.#cooldownTicksLeft > 0) return
    this.#cooldownTicks = Math.min(2 * this.#cooldownTicks, maxCooldownTicks)
    this.#cooldownTicksLeft = this.#cooldownTicks
  }
}
