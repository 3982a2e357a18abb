/** Records one span for each election that this member starts, from the pre-vote until a leader is known. */
import type { Message } from '../../../consensus/raft/message.ts'
import type { Role } from '../../../consensus/raft/ready.ts'
import type { Span, Tracer } from '../../../platform/telemetry/tracing.ts'

/** `alone` means that this member is the only voter. */
export type ElectionReason = 'timeout' | 'transfer' | 'leader_gone' | 'alone'

export class ElectionSpans {
  readonly #tracer: Pick<Tracer, 'start'>
  #reason: ElectionReason = 'timeout'
  #election: Span | undefined
  /** Votes from other members in this election, excluding the candidate's own. */
  #votes = 0

  constructor(tracer: Pick<Tracer, 'start'>) {
    this.#tracer = tracer
  }

  /** Sets the reason for the next election, if one starts before a leader is known. */
  setElectionReason(reason: ElectionReason): void {
    this.#reason = reason
  }

  onStepped({ type, reject }: Message): void {
    if (type === 'MsgTimeoutNow') this.setElectionReason('transfer')
    if (type === 'MsgVoteResp' && !reject) this.#votes++
  }

  onRole({ leader, role, term }: { readonly leader: bigint; readonly role: Role; readonly term: number }): void {
    const isCampaigning = role === 'preCandidate' || role === 'candidate'
    // A single-member cluster wins its election in one step, so the candidate role is never observed.
    if (isCampaigning || (role === 'leader' && this.#election === undefined && this.#reason === 'alone')) {
      this.#election ??= this.#begin()
    }
    if (isCampaigning) return
    if (this.#election !== undefined) this.#end(this.#election, { won: role === 'leader', term })
    if (leader !== 0n) this.#reason = 'timeout'
  }

  #begin(): Span | undefined {
    this.#votes = 0
    return this.#tracer.start('raft.election', { always: true, attributes: { 'keelson.reason': this.#reason } })
  }

  #end(election: Span, { won, term }: { readonly won: boolean; readonly term: number }): void {
    this.#election = undefined
    election.set('keelson.raft.term', term)
    election.set('keelson.won', won)
    election.set('keelson.votes', this.#votes + 1)
    election.end()
  }
}
