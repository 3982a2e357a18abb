/**
 * Early commit between regions; see `consensus/raft/early-commit.ts` for the rules.
 *
 * The leader holds an append back until its own write is durable, and marks it as *decisive*. The mark tells the
 * follower that the leader has stored the entries, so no separate offer message is needed. The follower records the
 * commit in the same write that stores the entries, which saves it a second round in its local group. The Raft cores
 * are unaware of this and commit as usual.
 */

import { takeWhile } from '../../../base/take-while.ts'
import { voterSets } from '../../../consensus/raft/configuration.ts'
import { EarlyCommitLeader } from '../../../consensus/raft/early-commit.ts'
import { type Index, isConfChange } from '../../../consensus/raft/entry.ts'
import type { Message } from '../../../consensus/raft/message.ts'
import type { RawNode } from '../../../consensus/raft/raw-node.ts'
import { isQuorumCheck } from '../../../consensus/raft/read-index.ts'
import type { ReadState } from '../../../consensus/raft/ready.ts'
import type { LogWrite } from '../../../consensus/raft/storage.ts'
import type { GlobalStore } from './global-store.ts'
import type { RegionId } from './ports.ts'

/** The leader's side, for one term. */
export class RegionEarlyCommitLeader extends EarlyCommitLeader {
  readonly term: number
  /** The index of the term's start or of the last configuration change. No append is decisive until it is applied. */
  #barrier: Index
  readonly #sent = new Map<RegionId, { readonly last: Index; commit: Index }>()
  /** For each read context, the value of `lastIndex` when the read arrived. */
  readonly #reads = new Map<string, Index>()
  readonly #heldResponses: { readonly index: Index; readonly respond: (index: Index) => void }[] = []

  constructor(leader: RawNode, store: GlobalStore) {
    super({
      voters: () => voterSets(store.confState),
      committed: () => leader.basicStatus().commit,
      isSettled: () => leader.basicStatus().applied >= this.#barrier,
    })
    this.term = leader.term
    this.#barrier = leader.basicStatus().lastIndex
  }

  /** Call it for each storage write, before `tryOffer` sees the appends with the same entries. */
  onWrite({ entries }: LogWrite): void {
    this.#barrier = Math.max(this.#barrier, entries.findLast(isConfChange)?.index ?? 0)
  }

  /** Returns true if the message must be sent as a decisive append, once all writes so far are durable. */
  tryOffer({ type, term, from, to, index, entries, commit }: Message): boolean {
    if (type !== 'MsgApp' || term !== this.term || entries.length === 0) return false
    if (!this.isSettled() || !this.areMajority(from, to)) return false
    const last = index + entries.length
    this.onOffered(last)
    this.#sent.set(to, { last, commit })
    return true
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
   * Delays the response to a read that the core has confirmed, until the entries offered before it are committed. An
   * offered entry can still be lost, and a reader would then wait for an index that the next leader's log may not reach.
   * If the term ends first, `respond` is never called and the reader retries.
   */
  holdReadResponse({ index, context }: ReadState, respond: (index: Index) => void): void {
    if (isQuorumCheck(context)) respond(index)
    else this.#heldResponses.push({ index: Math.max(index, this.#reads.get(context) ?? this.lastIndex), respond })
    this.#reads.delete(context)
  }

  releaseReadResponses(): void {
    if (this.#heldResponses.length === 0) return
    const committed = this.view.committed()
    for (const { index, respond } of takeWhile(this.#heldResponses, (held) => held.index <= committed)) respond(index)
  }
}

/** The follower's side. */
export class RegionEarlyCommitFollower {
  #term = 0
  #lastIndex: Index = 0

  onDecisive({ term, index, entries }: Message): void {
    this.#term = term
    this.#lastIndex = index + entries.length
  }

  /**
   * Returns the index that a storage write commits by becoming durable, or 0. `replies` are sent after that write.
   */
  decidedBy(replies: readonly Message[], currentTerm: number): Index {
    const ack = replies.findLast(({ type, reject }) => type === 'MsgAppResp' && !reject)
    return ack?.term === currentTerm && this.#term === currentTerm ? Math.min(ack.index, this.#lastIndex) : 0
  }
}
