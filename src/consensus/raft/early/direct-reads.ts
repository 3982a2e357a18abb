/**
 * A follower's linearizable reads in one round trip, with any number of voters. See README.md for the proof.
 *
 * The follower asks the leader for its read index, and at the same time asks the other voters whether they are still in
 * its term. That is the leader's heartbeat round, run by the reader.
 *
 * The index may be offered and not yet committed, and the follower's voters may be outdated. Both are settled once the
 * follower has applied the index, which the read needs anyway.
 *
 * That can take long, if a disk stalls or the follower reaches only the leader. The read is then repeated as an ordinary
 * one. The ticks only choose between two safe ways.
 */
import type { Core } from '../core.ts'
import { isPairQuorum } from '../early-commit.ts'
import { type Index, type MemberId, noMember } from '../entry.ts'
import { draftMessage, type Message, newMessage } from '../message.ts'
import { isQuorum } from '../quorum.ts'
import { isQuorumCheck } from '../read-index.ts'

/** At least one full tick passes before a read is repeated. */
const fallbackTicks = 2

interface DirectRead {
  /** The members that were in this member's term after the read began. */
  readonly confirmedBy: MemberId[]
  /** Undefined until the leader has responded. */
  index: Index | undefined
  ticks: number
}

export class DirectReads {
  /** Metric: rounds of reads that this member has confirmed itself. */
  confirmed = 0
  readonly #core: Core
  /** Keyed by context. */
  readonly #reads = new Map<string, DirectRead>()
  /** While positive, reads go through the leader at once, because the last one had to. */
  #pauseTicks = 0

  constructor(core: Core) {
    this.#core = core
  }

  /** Called when the term or the role changes. The callers retry. */
  reset(): void {
    this.#reads.clear()
    this.#pauseTicks = 0
  }

  /** Called on a member that knows its leader. Returns false if the leader must confirm the read. */
  tryBegin(context: string): boolean {
    const { id, leader, config, settings } = this.#core
    const retried = this.#reads.get(context)
    if (retried !== undefined) {
      // With a long heartbeat interval, the caller retries before the fallback is due, and the retry takes its place.
      retried.ticks = Math.max(retried.ticks, fallbackTicks)
      return false
    }
    if (!settings.earlyCommit || leader === id || this.#pauseTicks > 0 || isQuorumCheck(context)) return false
    this.#reads.set(context, { confirmedBy: [id], index: undefined, ticks: 0 })
    this.#request(leader, context, true)
    if (isPairQuorum(config.voters, leader, id)) return true
    for (const voter of config.electorate) if (voter !== id && voter !== leader) this.#request(voter, context, true)
    return true
  }

  /** Responds to another member's direct read. Returns false if the request must be handled as an ordinary read. */
  tryRespond(request: Message): boolean {
    const core = this.#core
    if (!request.fast || !core.settings.earlyCommit || !this.isInReadersTerm(core, request)) return false
    const offers = core.leadership?.offers
    // A new leader does not know yet what earlier leaders have committed.
    if (offers !== undefined && !this.knowsReadIndex(core)) return false
    const response = draftMessage('MsgReadIndexResp', request.from)
    response.context = request.context
    response.index = offers?.readIndex() ?? 0
    response.fast = true
    core.send(response)
    return true
  }

  /** Handles a response of the current term, to a direct or an ordinary read. */
  onResponse({ from, index, context, fast }: Message): void {
    const read = this.#reads.get(context)
    if (!fast) {
      if (read !== undefined && read.ticks >= fallbackTicks) this.#pauseTicks = this.#core.settings.electionTicks
      this.#finish(context, index)
    } else if (read !== undefined) {
      read.confirmedBy.push(from)
      // Only the leader sends an index.
      if (index > 0) read.index ??= index
      this.#review(read, context)
    }
  }

  onApplied(): void {
    if (this.#reads.size > 0) for (const [context, read] of this.#reads) this.#review(read, context)
  }

  tick(): void {
    const { leader, settings } = this.#core
    if (this.#pauseTicks > 0) this.#pauseTicks--
    for (const [context, read] of this.#reads) {
      if (++read.ticks > fallbackTicks + settings.electionTicks) this.#reads.delete(context)
      else if (read.ticks === fallbackTicks && leader !== noMember) {
        this.#request(leader, context, false)
      }
    }
  }

  #request(to: MemberId, context: string, fast: boolean): void {
    const core = this.#core
    core.send(newMessage({ type: 'MsgReadIndex', to, logTerm: core.term, context, fast }))
  }

  #review({ index, confirmedBy }: DirectRead, context: string): void {
    const core = this.#core
    if (index === undefined || !this.hasApplied(core, index) || !this.isConfirmed(core, confirmedBy)) return
    this.confirmed++
    this.#finish(context, index)
  }

  #finish(context: string, index: Index): void {
    this.#reads.delete(context)
    this.#core.readStates.push({ index, context })
  }

  // Each of the following rules is a method, so that the simulation can break it.

  isInReadersTerm({ term }: Core, request: Message): boolean {
    return request.logTerm === term
  }

  knowsReadIndex({ leadership }: Core): boolean {
    return leadership?.offers?.view.isSettled() === true
  }

  hasApplied({ log }: Core, index: Index): boolean {
    return log.applied >= index
  }

  isConfirmed({ config }: Core, confirmedBy: readonly MemberId[]): boolean {
    return isQuorum(config.voters, (voter) => confirmedBy.includes(voter))
  }
}
