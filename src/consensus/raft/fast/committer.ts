/**
 * The leader's side of slots and votes, for one term. The leader appends and replicates a fast proposal like any other
 * and never waits for votes. Votes can only commit an entry earlier.
 */
import type { Core } from '../core.ts'
import type { Entry, Index, MemberId } from '../entry.ts'
import type { Leadership } from '../leadership.ts'
import type { Message } from '../message.ts'
import type { DropReason } from '../ready.ts'
import { FastPathAdmission } from './admission.ts'
import { entryIdIfEligible, type FastCounters, type FastPathOptions } from './options.ts'
import { isFastQuorum } from './quorum.ts'

interface Ballot {
  readonly id: string
  /** The voter's commit index, persisted together with its vote. */
  readonly commit: Index
}

export class FastCommitter {
  readonly admission: FastPathAdmission
  readonly #core: Core
  readonly #leading: Leadership
  readonly #options: FastPathOptions
  readonly #counters: FastCounters
  /** The proposal ids of this term's uncommitted fast entries. */
  readonly #ids = new Map<Index, string>()
  /** Votes by index and voter. They may arrive before their proposal. */
  readonly #ballots = new Map<Index, Map<MemberId, Ballot>>()

  constructor(core: Core, leading: Leadership, options: FastPathOptions, counters: FastCounters) {
    this.admission = new FastPathAdmission(core, leading, options, counters)
    this.#core = core
    this.#leading = leading
    this.#options = options
    this.#counters = counters
  }

  /**
   * Appends the proposals at the next free indexes. They become fast entries only if the proposer predicted these
   * indexes.
   */
  onProposal({ index, entries }: Message): DropReason | undefined {
    const core = this.#core
    this.admission.reviewIfOpen()
    const fits = this.admission.isOpen && index === core.log.lastIndex + 1 && this.#inWindow(index + entries.length - 1)
    const ids = entries.map((entry) => (fits ? this.#idOf(entry) : undefined))
    const isFast = ids.every((id) => id !== undefined)
    const dropped = this.#leading.propose(entries, isFast ? 'fast' : undefined)
    if (dropped !== undefined) return dropped
    if (isFast) for (const [i, id] of ids.entries()) this.#ids.set(index + i, id)
    else for (const _ of entries) this.admission.record(false)
    return undefined
  }

  onVotes({ from, votes, commit }: Message): void {
    for (const { index, id } of votes) {
      if (!this.#inWindow(index)) continue
      const ballots = this.#ballots.get(index) ?? new Map<MemberId, Ballot>()
      this.#ballots.set(index, ballots.set(from, { id, commit }))
    }
  }

  /**
   * Commits, in order, the fast entries that a fast quorum holds. Called after the classic commit rule.
   */
  tryCommit(): void {
    if (this.#ids.size === 0 && this.#ballots.size === 0) return
    const { log } = this.#core
    const classic = log.committed
    for (const [index, id] of this.#ids) {
      if (index > classic) {
        if (index !== log.committed + 1 || !this.isQuorum((voter) => this.#voterHolds(voter, index, id))) break
        log.commitTo(index)
        this.#counters.commits++
      }
      this.#ids.delete(index)
      this.admission.record(index > classic)
    }
    for (const index of this.#ballots.keys()) if (index <= log.committed) this.#ballots.delete(index)
  }

  isQuorum(holds: (voter: MemberId) => boolean): boolean {
    return isFastQuorum(this.#core.config.voters, holds)
  }

  /**
   * A vote counts only if the voter's commit index covers the latest config change. A future candidate then learns
   * from that index that the change is committed; see `lacksCommittedConfChange` in `recovery.ts`.
   */
  knowsConfiguration({ commit }: Ballot): boolean {
    return commit >= this.#leading.intake.lastChangeIndex
  }

  #voterHolds(voter: MemberId, index: Index, id: string): boolean {
    if ((this.#leading.progress.get(voter)?.match ?? 0) >= index) return true
    const ballot = this.#ballots.get(index)?.get(voter)
    return ballot?.id === id && this.knowsConfiguration(ballot)
  }

  #idOf({ type, data }: Entry): string | undefined {
    return type === 'normal' ? entryIdIfEligible(this.#options, data) : undefined
  }

  #inWindow(index: Index): boolean {
    const { committed } = this.#core.log
    return index > committed && index <= committed + this.#options.window
  }
}
