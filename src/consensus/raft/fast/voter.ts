/**
 * Casts a follower's fast votes. The follower keeps the first proposal that it receives for a slot, and notifies the
 * leader once the slot is durable.
 */
import type { Core } from '../core.ts'
import { type Entry, type Index, noMember, type Slot } from '../entry.ts'
import { draftMessage, type FastVote } from '../message.ts'
import { entryIdIfEligible, type FastCounters, type FastPathOptions } from './options.ts'
import type { Slots } from './slots.ts'

export class FastVoter {
  readonly #core: Core
  readonly #slots: Slots
  readonly #options: FastPathOptions
  readonly #counters: FastCounters

  constructor(core: Core, slots: Slots, options: FastPathOptions, counters: FastCounters) {
    this.#core = core
    this.#slots = slots
    this.#options = options
    this.#counters = counters
  }

  /** Votes for `entries` in the slots starting at `first`, where allowed. */
  vote(first: Index, entries: readonly Entry[]): void {
    const core = this.#core
    const votes: FastVote[] = []
    for (const [i, { type, data }] of entries.entries()) {
      const index = first + i
      const id = type === 'normal' && this.mayVote(index) ? entryIdIfEligible(this.#options, data) : undefined
      const result = id === undefined ? 'notReady' : this.#fill(index, data)
      this.#counters.votes[result]++
      if (id !== undefined && result !== 'occupied') votes.push({ index, id })
    }
    if (votes.length === 0) return
    const message = draftMessage('MsgFastVote', core.leader)
    message.votes = votes
    message.commit = core.log.committed
    core.send(message)
  }

  mayVote(index: Index): boolean {
    const { log, leader, promotable } = this.#core
    const inWindow = index > log.lastIndex && index <= log.committed + this.#options.window
    return inWindow && leader !== noMember && promotable && this.hasTermStartEntries()
  }

  /**
   * True if the log contains the entries that start the current leader's term. The log then holds everything that
   * earlier terms committed, so a new vote beyond the log cannot overwrite an old vote that recovery still needs.
   */
  hasTermStartEntries(): boolean {
    return this.#core.log.lastId.term === this.#core.term
  }

  /** A member votes at most once per term and slot. */
  earlierVote(index: Index): Slot | undefined {
    const slot = this.#slots.get(index)
    return slot?.term === this.#core.term ? slot : undefined
  }

  #fill(index: Index, data: Buffer): 'cast' | 'repeated' | 'occupied' {
    const earlier = this.earlierVote(index)
    if (earlier !== undefined) return earlier.data.equals(data) ? 'repeated' : 'occupied'
    this.#slots.put({ index, term: this.#core.term, decided: false, data })
    return 'cast'
  }
}
