/**
 * Checks that members keep the promises they make to peers. A forgotten vote or acknowledgement loses a client's write
 * only after several more coincidences, but this check catches it at the next restart.
 */
import type { Message } from '../../../../src/consensus/raft/message.ts'
import type { BasicStatus } from '../../../../src/consensus/raft/ready.ts'
import type { LogSlot } from '../../../../src/storage/wal/entry.ts'
import type { RunLog } from '../run-log.ts'

export class RaftPromises {
  readonly #runLog: RunLog
  /** Keyed by term. */
  readonly #leaders = new Map<number, string>()
  /** Each member's last vote and highest acknowledgement. */
  readonly #votes = new Map<string, Message>()
  readonly #acknowledged = new Map<string, Message>()
  /** The term of each member's last fast vote, by index. */
  readonly #fastVotes = new Map<string, Map<number, number>>()

  constructor(runLog: RunLog) {
    this.#runLog = runLog
  }

  onSend(name: string, message: Message): void {
    if (message.reject) return
    if (message.type === 'MsgApp') this.#onLeading(name, message.term)
    else if (message.type === 'MsgFastVote') this.#onFastVote(name, message)
    else if (message.type === 'MsgFastOffer') this.#runLog.count('offers')
    else if (message.type === 'MsgVoteResp') this.#onVote(name, message)
    else if (message.type === 'MsgAppResp') {
      const { term = 0, index = 0 } = this.#acknowledged.get(name) ?? {}
      if (message.term > term || (message.term === term && message.index > index)) this.#acknowledged.set(name, message)
    }
  }

  onStart(name: string, { term, vote, lastIndex }: BasicStatus): void {
    const voted = this.#votes.get(name)
    if (voted !== undefined && (term < voted.term || (term === voted.term && vote !== voted.to))) {
      this.#runLog.fail(
        'a vote survives a crash',
        `${name} voted in term ${voted.term}, and starts in term ${term} without that vote`,
      )
    }
    const acknowledged = this.#acknowledged.get(name)
    if (acknowledged !== undefined && term < acknowledged.term) {
      this.#runLog.fail(
        'the term never goes back',
        `${name} was in term ${acknowledged.term}, and starts in term ${term}`,
      )
    }
    if (acknowledged !== undefined && term <= acknowledged.term && lastIndex < acknowledged.index) {
      const detail = `${name} acknowledged index ${acknowledged.index} in term ${acknowledged.term}, and starts with a log up to ${lastIndex}`
      this.#runLog.fail('acknowledged entries stay in the log', detail)
    }
  }

  /** Checks that a starting member has a slot for each of its fast votes above its commit index. */
  checkSlots(name: string, { commit }: BasicStatus, slots: readonly LogSlot[]): void {
    for (const [index, term] of this.#fastVotes.get(name) ?? []) {
      if (index <= commit) continue
      if (slots.some((slot) => slot.index === index && slot.term >= term)) this.#runLog.count('slots kept')
      else this.#runLog.fail('fast votes stay in their slots', `${name} starts without its vote at index ${index}`)
    }
  }

  /** True if the member has acknowledged the log up to this position and no later term has had a leader. */
  hasNewestLog(name: string, { term, index }: Pick<Message, 'term' | 'index'>): boolean {
    const acknowledged = this.#acknowledged.get(name)
    return acknowledged?.term === term && acknowledged.index >= index && Math.max(...this.#leaders.keys()) === term
  }

  /** True if a later term has had a leader, even one that has since crashed. */
  hasLeaderAfter(term: number): boolean {
    return Math.max(...this.#leaders.keys()) > term
  }

  #onFastVote(name: string, { term, votes }: Message): void {
    const terms = this.#fastVotes.get(name) ?? new Map<number, number>()
    for (const { index } of votes) terms.set(index, term)
    this.#fastVotes.set(name, terms)
    this.#runLog.count('fast votes')
  }

  #onVote(name: string, message: Message): void {
    const before = this.#votes.get(name)
    if (before?.term === message.term && before.to !== message.to) {
      this.#runLog.fail('one vote a term', `${name} votes twice in term ${message.term}`)
    }
    this.#votes.set(name, message)
  }

  #onLeading(name: string, term: number): void {
    const known = this.#leaders.get(term)
    if (known === name) return
    if (known !== undefined) this.#runLog.fail('one leader a term', `${known} and ${name} lead term ${term}`)
    this.#leaders.set(term, name)
    this.#runLog.note(`${name} leads term ${term}`)
    this.#runLog.count('leaders')
  }
}
