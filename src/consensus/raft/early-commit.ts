/**
 * Early commit. With two or three voting regions, the leader and any one follower form a majority. A follower that
 * stores an entry of the leader's term, and knows that the leader has stored it, therefore knows that it is committed,
 * one round trip before the leader could report it.
 *
 * An append that allows this conclusion is called *decisive*, and sending one is called *offering* its entries.
 *
 * Invariants:
 * 1. The leader sends a decisive append only after its own write is durable.
 * 2. The follower records the commit in the same write that stores the entries, so it counts only if they are stored.
 * 3. A client may now see a write before the leader knows that it is committed. The leader therefore responds to a read
 *    only after it has committed everything that it had offered when the read arrived. Those appends were sent before
 *    the read's heartbeats, so the wait is short.
 * 4. Nothing is offered until the start of the leader's term and its latest configuration change are applied, so the
 *    majority is computed from the current voters.
 *
 * The Raft cores are unaware of this and commit as usual.
 */

import { takeWhile } from '../../base/take-while.ts'
import type { ConfState } from './conf-state.ts'
import { type Index, isConfChange, type MemberId } from './entry.ts'
import type { Message } from './message.ts'
import { majoritySize } from './quorum/majority.ts'
import type { RawNode } from './raw-node.ts'
import type { ReadState } from './ready.ts'

/** The leader's side, for one term. */
export class EarlyCommitLeader {
  readonly term: number
  /** Other regions may have applied entries up to this index. */
  lastIndex: Index = 0
  readonly #node: RawNode
  readonly #store: { readonly confState: ConfState }
  /** The start of the term, or the last configuration change. Nothing is offered until it is applied. */
  #barrier: Index
  readonly #sent = new Map<MemberId, { readonly last: Index; commit: Index }>()
  /** For each read context, the value of `lastIndex` when the read arrived. */
  readonly #reads = new Map<string, Index>()
  readonly #heldResponses: { readonly index: Index; readonly respond: (index: Index) => void }[] = []

  constructor(leader: RawNode, store: { readonly confState: ConfState }) {
    this.#node = leader
    this.#store = store
    this.term = leader.term
    this.#barrier = leader.basicStatus().lastIndex
  }

  /** Must be called before the appends that carry the write's entries are offered. */
  onWrite({ entries }: Message): void {
    this.#barrier = Math.max(this.#barrier, entries.findLast(isConfChange)?.index ?? 0)
  }

  /** Returns true if the message must be sent as a decisive append, once all writes so far are durable. */
  tryOffer({ type, term, from, to, index, entries, commit }: Message): boolean {
    if (type !== 'MsgApp' || term !== this.term || entries.length === 0 || !this.areMajority(from, to)) return false
    const last = index + entries.length
    this.lastIndex = Math.max(this.lastIndex, last)
    this.#sent.set(to, { last, commit })
    return true
  }

  areMajority(leader: MemberId, follower: MemberId): boolean {
    const { voters } = this.#store.confState
    const isSettled = this.#node.basicStatus().applied >= this.#barrier
    return isSettled && majoritySize(voters.length) === 2 && voters.includes(leader) && voters.includes(follower)
  }

  /**
   * Returns true if the append can be skipped: it carries only a commit index, and the receiver can derive that index
   * itself. An append that repeats the commit index is a probe, and is not skipped.
   */
  trySkip({ type, to, index, entries, commit }: Message): boolean {
    const sent = this.#sent.get(to)
    if (type !== 'MsgApp' || entries.length > 0 || index !== sent?.last) return false
    if (commit <= sent.commit || commit > sent.last) return false
    sent.commit = commit
    return true
  }

  onRead(context: string): void {
    this.#reads.set(context, this.lastIndex)
  }

  /**
   * Delays the response to a read that the core has confirmed. If the term ends first, `respond` is never called and
   * the reader retries.
   */
  holdReadResponse({ index, context }: ReadState, respond: (index: Index) => void): void {
    this.#heldResponses.push({ index: Math.max(index, this.#reads.get(context) ?? this.lastIndex), respond })
    this.#reads.delete(context)
  }

  releaseReadResponses(): void {
    const { commit } = this.#node.basicStatus()
    for (const { index, respond } of takeWhile(this.#heldResponses, (held) => held.index <= commit)) respond(index)
  }
}

/** The follower's side. */
export class EarlyCommitFollower {
  #term = 0
  #lastIndex: Index = 0

  onDecisive({ term, index, entries }: Message): void {
    this.#term = term
    this.#lastIndex = index + entries.length
  }

  /** Returns the index that is committed once the write that these responses wait for is durable. */
  decidedBy(responses: readonly Message[], currentTerm: number): Index {
    const ack = responses.findLast(({ type, reject }) => type === 'MsgAppResp' && !reject)
    return ack?.term === currentTerm && this.#term === currentTerm ? Math.min(ack.index, this.#lastIndex) : 0
  }
}
