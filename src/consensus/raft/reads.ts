/**
 * A leader's linearizable reads (Raft thesis 6.4). A read passes up to three waits, and skips each that does not apply:
 *
 *   1. for the term's first commit, before which the leader does not know what earlier leaders committed
 *   2. for a heartbeat round that confirms the leadership; see `ReadIndex`
 *   3. for the commit of the entries that had been offered when it arrived; see `HeldReads`
 *
 * The reads are dropped with the leadership, and their callers retry.
 */
import type { Core } from './core.ts'
import { HeldReads } from './early/held-reads.ts'
import { isPairQuorum } from './early-commit.ts'
import type { Index, MemberId, Term } from './entry.ts'
import { type Message, newMessage } from './message.ts'
import { isQuorumCheck, ReadIndex, type ReadRequest } from './read-index.ts'

export class LeaderReads {
  readonly rounds: ReadIndex
  readonly #core: Core
  readonly #held: HeldReads
  /** Undefined from the term's first commit on. */
  #beforeFirstCommit: ReadRequest[] | undefined = []

  constructor(core: Core) {
    this.#core = core
    this.rounds = new ReadIndex(core.id)
    this.#held = new HeldReads(core, (read, index) => this.#respond(read, index))
  }

  /** @param readerTerm the reader's term after the read began, or 0 if unknown */
  add(read: ReadRequest, readerTerm: Term = 0): void {
    const core = this.#core
    if (this.#beforeFirstCommit !== undefined) {
      this.#beforeFirstCommit.push(read)
      return
    }
    const index = core.leadership?.offers?.readIndex() ?? core.log.committed
    if (!this.#isAlone() && !this.#isConfirmedByReader(read.from, readerTerm)) this.rounds.add(read, index)
    else if (!this.#tryRespond(read, index)) {
      // Only the responses to a round can show that the followers' disks have stalled.
      this.#held.add({ from: read.from, context: read.context, index, round: this.rounds.requestRound() })
    }
  }

  /** A leader commits nothing before the first entry of its term, so its first commit ends the first wait. */
  onCommit(): void {
    const waiting = this.#beforeFirstCommit
    this.#beforeFirstCommit = undefined
    if (waiting !== undefined) for (const read of waiting) this.add(read)
    this.#held.release()
  }

  onHeartbeatResponse(response: Message): void {
    this.#held.onHeartbeatResponse(response)
    for (const read of this.rounds.acknowledge(response.from, response.context, this.#core.config.voters)) {
      if (!this.#tryRespond(read, read.index)) this.#held.add(read)
    }
    this.#held.release()
  }

  /** A leader that is now the only voter may never receive a response to its rounds. */
  onReconfigured(): void {
    if (this.#isAlone()) for (const read of this.rounds.takeWaiting()) this.add(read)
  }

  #isAlone(): boolean {
    const { id, config } = this.#core
    return config.electorate.length === 1 && config.isVoter(id)
  }

  /**
   * A heartbeat round proves that a quorum was still in the leader's term after the read began, so that no later leader
   * had committed anything by then. A request with the reader's term proves the same for the reader, and the leader is
   * in that term now. If these two are a quorum, the round would add nothing. No clock is involved.
   */
  #isConfirmedByReader(reader: MemberId, readerTerm: Term): boolean {
    const { id, term, config } = this.#core
    return readerTerm === term && reader !== id && isPairQuorum(config.voters, id, reader)
  }

  /** Responds to a confirmed read, unless it must wait for offered entries. */
  #tryRespond(read: ReadRequest, index: Index): boolean {
    const { committed } = this.#core.log
    if (index > committed && !isQuorumCheck(read.context)) return false
    this.#respond(read, Math.min(index, committed))
    return true
  }

  /** Tells the reader that it may serve the read once it has applied `index`. */
  #respond({ from, context }: ReadRequest, index: Index): void {
    const core = this.#core
    if (from === core.id) core.readStates.push({ index, context })
    else core.send(newMessage({ type: 'MsgReadIndexResp', to: from, index, context }))
  }
}
