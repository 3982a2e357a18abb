/**
 * The leader's view of one follower, and the flow control for sending to it.
 *
 *   probe      the match index is unknown: one append at a time, the next after a response or a heartbeat
 *   replicate  the logs match up to `match`: appends are pipelined as far as the window allows
 *   snapshot   the needed entries are truncated: a snapshot is in flight, and appends wait for it
 *
 *            acknowledged                      window full: paused until an acknowledgement
 *   probe ----------------> replicate          or, for one append, until a heartbeat response
 *     ^  <---- rejected ----    |
 *     |                         | log truncated
 *     +-- arrived or failed -- snapshot
 *
 * The Raft paper does not cover flow control. Raft thesis 10.2.1 describes pipelining, and 3.5 how `next` backs off.
 */
import { assert } from '../../base/assert.ts'
import type { Index } from './entry.ts'
import { type InflightLimits, Inflights } from './inflights.ts'

/** The follower's replication state. While `paused`, no append is sent until a response arrives. */
export type ReplicationState =
  | { readonly at: 'probe'; paused: boolean }
  | { readonly at: 'replicate'; paused: boolean; readonly inflights: Inflights }
  | { readonly at: 'snapshot'; readonly pending: Index }

export class Progress {
  /** True if the follower has responded since the last quorum check (Raft thesis 6.2, CheckQuorum). */
  recentActive: boolean
  /** True for a non-voting member. The tracker sets it from the configuration. */
  isLearner: boolean

  readonly #limits: InflightLimits
  #state: ReplicationState = { at: 'probe', paused: false }
  #match: Index
  #next: Index
  // The highest commit index sent to the follower. It is lowered when the message that carried it may have been lost.
  #sentCommit: Index = 0

  constructor(options: {
    readonly match: Index
    readonly next: Index
    readonly limits: InflightLimits
    readonly isLearner: boolean
    readonly recentActive: boolean
  }) {
    assert(options.match < options.next, 'next is above match', options.match, options.next)
    this.#limits = options.limits
    this.#match = options.match
    this.#next = options.next
    this.isLearner = options.isLearner
    this.recentActive = options.recentActive
  }

  /** Last index up to which the member's log is known to equal the leader's: `matchIndex` of Raft paper figure 2. */
  get match(): Index {
    return this.#match
  }

  /**
   * The first index not yet sent: `nextIndex` of Raft paper figure 2. Entries between `match` and `next` are in flight.
   */
  get next(): Index {
    return this.#next
  }

  get state(): ReplicationState {
    return this.#state
  }

  /** True if no append may be sent now. */
  get paused(): boolean {
    return this.#state.at === 'snapshot' || this.#state.paused
  }

  /** Number of appends in flight. 0 unless replicating. */
  get inflightCount(): number {
    return this.#state.at === 'replicate' ? this.#state.inflights.count : 0
  }

  /** True if the window of in-flight appends is full. */
  get inflightFull(): boolean {
    return this.#state.at === 'replicate' && this.#state.inflights.full
  }

  /** Resets everything except `isLearner` at the start of a new term. */
  reset({ match, next }: { readonly match: Index; readonly next: Index }): void {
    assert(match < next, 'next is above match', match, next)
    this.#state = { at: 'probe', paused: false }
    this.#match = match
    this.#next = next
    this.#sentCommit = 0
    this.recentActive = false
  }

  /**
   * Switches to probing for the match index. In the snapshot state this implies that the snapshot was delivered, so
   * probing starts after it. Use `abortSnapshot` if it was not.
   */
  becomeProbe(): void {
    const arrived = this.#state.at === 'snapshot' ? this.#state.pending : 0
    this.#probeFrom(Math.max(this.#match, arrived) + 1)
  }

  /** The snapshot was not delivered, so probe from the previous match index. */
  abortSnapshot(): void {
    this.#probeFrom(this.#match + 1)
  }

  /**
   * The follower has received a state with last index `index`, which this leader did not ask to send. Probing continues
   * after that state, because the entries after `match` may be truncated. `match` waits for an acknowledgement.
   */
  skipTo(index: Index): void {
    const probed = this.#state.at === 'probe' ? this.#next - 1 : this.#match
    if (index > probed) this.#probeFrom(index + 1)
  }

  /** Switches to pipelined replication, starting after `match`. */
  becomeReplicate(): void {
    this.#state = { at: 'replicate', paused: false, inflights: new Inflights(this.#limits) }
    this.#next = this.#match + 1
  }

  /** Records that a snapshot with last index `pending` has been sent. */
  becomeSnapshot(pending: Index): void {
    this.#state = { at: 'snapshot', pending }
    this.#next = pending + 1
    this.#sentCommit = pending
  }

  /**
   * Records an append of `count` entries and `bytes` payload bytes, starting at `next`. Not allowed in the snapshot
   * state.
   */
  sentEntries(count: number, bytes: number): void {
    const state = this.#state
    assert(state.at !== 'snapshot', 'no append is sent while a snapshot is in flight', this.#next)
    if (state.at === 'probe') {
      // An append without entries carries only the commit index and does not pause the probe.
      if (count > 0) state.paused = true
      return
    }
    if (count > 0) {
      this.#next += count
      state.inflights.add(this.#next - 1, bytes)
    }
    // With a full window, the next append is a probe that is sent after a heartbeat response (see `resume`).
    state.paused = state.inflights.full
  }

  /**
   * True if sending `commit` may advance the follower's commit index. A follower can commit only entries before `next`,
   * so a commit index beyond `next - 1` is of no use to that follower.
   */
  canBumpCommit(commit: Index): boolean {
    return commit > this.#sentCommit && this.#sentCommit < this.#next - 1
  }

  /** Records that a message carrying `commit` has been sent. */
  sentCommit(commit: Index): void {
    this.#sentCommit = commit
  }

  /**
   * Records that the follower's log matches up to `index`. Returns false for a stale response, which changes nothing.
   */
  acknowledge(index: Index): boolean {
    if (index <= this.#match) return false
    this.#match = index
    this.#next = Math.max(this.#next, index + 1)
    this.resume()
    return true
  }

  /**
   * Handles the rejection of an append that followed index `rejected`. The logs match at most up to `hint` (Raft thesis
   * 3.5: back off by more than one entry). A replicating follower returns to probing. Responses may be delayed or
   * duplicated: a stale one changes nothing and returns false.
   */
  reject({ rejected, hint }: { readonly rejected: Index; readonly hint: Index }): boolean {
    if (this.#state.at === 'replicate') {
      if (rejected <= this.#match) return false
      this.becomeProbe()
      return true
    }
    // Only one index is probed at a time, so a response for any other index is stale.
    if (rejected !== this.#next - 1) return false
    this.#backOff(Math.max(Math.min(rejected, hint + 1), this.#match + 1))
    this.resume()
    return true
  }

  /** Frees the window up to and including `index`. No effect unless replicating. */
  freeInflights(index: Index): void {
    if (this.#state.at === 'replicate') this.#state.inflights.freeUpTo(index)
  }

  /** Allows one more append, even if the last probe is outstanding or the window is full. */
  resume(): void {
    if (this.#state.at !== 'snapshot') this.#state.paused = false
  }

  /**
   * Stops appends until the follower responds again, because a probe is outstanding or the follower may still be
   * installing a snapshot.
   */
  pause(): void {
    if (this.#state.at !== 'snapshot') this.#state.paused = true
  }

  #probeFrom(next: Index): void {
    this.#state = { at: 'probe', paused: false }
    this.#backOff(next)
  }

  /** Messages from `next` on may have been lost, together with the commit index that they carried. */
  #backOff(next: Index): void {
    this.#next = next
    this.#sentCommit = Math.min(this.#sentCommit, next - 1)
  }
}
