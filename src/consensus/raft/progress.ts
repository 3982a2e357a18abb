/**
 * What a leader knows about one member's log, and what it may send next (Raft thesis 3.5 and 10.2.2).
 *
 * Callers report events, and this class alone decides on the mode:
 *
 *   | mode      | the leader                                   | ends with                                        |
 *   |-----------|----------------------------------------------|--------------------------------------------------|
 *   | probe     | looks for the last shared entry, one append at a time | an acknowledgement, or a snapshot       |
 *   | replicate | streams entries as far as the window allows  | a rejection, lost messages, or a snapshot        |
 *   | snapshot  | waits until its snapshot has been installed  | an acknowledgement within the log, or a report   |
 */
import { assert } from '../../base/assert.ts'
import { type Entry, type Index, type MemberId, noEntries, totalDataBytes, totalEntryBytes } from './entry.ts'
import type { PeerStatus } from './ready.ts'
import { SendWindow, type WindowLimits } from './send-window.ts'

export interface FlowLimits extends WindowLimits {
  /** See `RaftConfig.maxProbeBytes`. */
  readonly probeBytesMax: number
}

export class Progress {
  readonly id: MemberId
  /** True if the member has responded since the last quorum check (Raft thesis 6.2). */
  recentActive = false

  readonly #limits: FlowLimits
  readonly #window: SendWindow
  #mode: PeerStatus['state'] = 'probe'
  #match: Index = 0
  #next: Index
  #awaitsResponse = false
  #snapshotIndex: Index = 0
  /** The commit index that the member has been told, as far as no message that carried it is thought to be lost. */
  #toldCommit: Index = 0

  /** @param next the leader's first guess at where the member's log ends, plus one */
  constructor(id: MemberId, next: Index, limits: FlowLimits) {
    assert(next > 0, 'a log starts at index 1', next)
    this.id = id
    this.#next = next
    this.#limits = limits
    this.#window = new SendWindow(limits)
  }

  /** `matchIndex` of Raft paper figure 2. */
  get match(): Index {
    return this.#match
  }

  /** `nextIndex` of Raft paper figure 2. */
  get next(): Index {
    return this.#next
  }

  get isProbing(): boolean {
    return this.#mode === 'probe'
  }

  get isReplicating(): boolean {
    return this.#mode === 'replicate'
  }

  /** True if no append may be sent now. */
  get isPaused(): boolean {
    return this.#awaitsResponse || this.#mode === 'snapshot'
  }

  /** False if an append must be empty. */
  get hasRoom(): boolean {
    return !this.#window.isFull
  }

  /** True if the member holds, or is being sent, committed entries that it does not know to be committed. */
  lacksCommit(commit: Index): boolean {
    return Math.min(commit, this.#next - 1) > this.#toldCommit
  }

  /** Called with the entries from `next` on. Returns those that the append may carry. */
  onAppend(entries: readonly Entry[], commit: Index): readonly Entry[] {
    assert(!this.isPaused, 'a paused member is sent no append', this.id, this.#mode)
    this.#toldCommit = commit
    if (this.isProbing) {
      this.#awaitsResponse = entries.length > 0
      // Every heartbeat response repeats the probe. Repeated large probes would saturate a slow link.
      return totalEntryBytes(entries) > this.#limits.probeBytesMax ? noEntries : entries
    }
    this.#next += entries.length
    if (entries.length > 0) this.#window.onSent(this.#next - 1, totalDataBytes(entries))
    this.#awaitsResponse = this.#window.isFull
    return entries
  }

  /** Returns the commit index that a heartbeat may carry. A heartbeat has no consistency check, so that is at most `match`. */
  onHeartbeat(commit: Index): Index {
    this.#toldCommit = Math.min(commit, this.#match)
    return this.#toldCommit
  }

  /** Allows one more append, because the response that the leader waits for may have been lost. */
  onHeartbeatResponse(): void {
    this.#awaitsResponse = false
  }

  /**
   * The member's log equals the leader's up to `index`. Returns false if that changes nothing.
   * @param firstIndex the first entry that the leader has in memory
   */
  onAcknowledged(index: Index, firstIndex: Index): boolean {
    // The response to a probe counts even if it repeats what is known, because it shows that the member is back.
    if (index < this.#match || (index === this.#match && !this.isProbing)) return false
    this.#match = index
    if (this.isProbing || (this.#mode === 'snapshot' && index + 1 >= firstIndex)) this.#enter('replicate', index + 1)
    else {
      this.#next = Math.max(this.#next, index + 1)
      this.#window.release(index)
      this.#awaitsResponse = false
    }
    return true
  }

  /**
   * The member lacks the entry at `index`, after which an append started. The logs share at most the entries up to `hint`.
   * Returns false for a late or repeated rejection.
   */
  onRejected(index: Index, hint: Index): boolean {
    if (this.#mode === 'replicate') {
      if (index <= this.#match) return false
      this.#goBack('probe', this.#match)
    } else {
      if (index !== this.#next - 1) return false
      this.#goBack(this.#mode, Math.min(index - 1, hint))
    }
    return true
  }

  /** The transport has lost messages. Streamed appends are probably among them. */
  onUnreachable(): void {
    if (this.#mode === 'replicate') this.#goBack('probe', this.#match)
  }

  onSnapshot(index: Index): void {
    this.#enter('snapshot', index + 1)
    this.#snapshotIndex = index
    this.#toldCommit = index
  }

  /** The transport's verdict on the snapshot. The member is still installing it or has just failed, so the probe waits for it. */
  onSnapshotReport(hasArrived: boolean): void {
    if (this.#mode !== 'snapshot') return
    this.#goBack('probe', hasArrived ? this.#snapshotIndex : this.#match)
    this.#awaitsResponse = true
  }

  /**
   * The member has received a state with last index `index`, which this leader did not ask to send. Probing continues after that
   * state, because the entries after `match` may be truncated. `match` waits for an acknowledgement.
   */
  onStateSent(index: Index): void {
    if (index > (this.isProbing ? this.#next - 1 : this.#match)) this.#goBack('probe', index)
  }

  status(learner: boolean): PeerStatus {
    return {
      match: this.#match,
      next: this.#next,
      state: this.#mode,
      learner,
      recentActive: this.recentActive,
      paused: this.isPaused,
      pendingSnapshot: this.#mode === 'snapshot' ? this.#snapshotIndex : 0,
      inflightMessages: this.#window.messages,
      inflightBytes: this.#window.bytes,
      inflightFull: this.#window.isFull,
    }
  }

  /** Takes everything that was sent after `index` as lost, but nothing that was acknowledged. */
  #goBack(mode: PeerStatus['state'], index: Index): void {
    const last = Math.max(index, this.#match)
    this.#enter(mode, last + 1)
    this.#toldCommit = Math.min(this.#toldCommit, last)
  }

  #enter(mode: PeerStatus['state'], next: Index): void {
    this.#mode = mode
    this.#next = next
    this.#awaitsResponse = false
    this.#window.release(Number.POSITIVE_INFINITY)
  }
}
