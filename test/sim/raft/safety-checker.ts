/**
 * Checks the safety properties of a whole group. Each event is checked against earlier observations in constant time,
 * without scanning a log.
 *
 * Log Matching is checked by induction. An entry is identified by index and term, and every member that holds it must
 * have the same content and the same preceding term. Two logs that agree at one index then agree at all earlier ones,
 * so the other properties need to check only one index.
 *
 * An entry committed by fast votes may be recovered under a later term. Marked entries therefore count as equal if
 * their logs have the same content up to them: see `#agree`.
 */
import { assert, defined } from '../../../src/base/assert.ts'
import { type ConfState, sameConfState } from '../../../src/consensus/raft/conf-state.ts'
import {
  type Entry,
  type EntryId,
  type Index,
  isConfChange,
  type MemberId,
  type Term,
} from '../../../src/consensus/raft/entry.ts'
import type { BasicStatus } from '../../../src/consensus/raft/ready.ts'
import type { LogMirror } from './log-mirror.ts'

export type Rule =
  | 'election safety'
  | 'log matching'
  | 'leader completeness'
  | 'state machine safety'
  | 'one config change at a time'
  | 'a leader commits config changes'
  | 'a quorum stores what is committed'
  | 'only offered entries are committed early'
  | 'a read index is committed'
  | 'commit never goes back'
  | 'reads are linearizable'
  | 'the fast path stays in bounds'
  | 'liveness'
  | 'queues drain'

/** A Raft safety property was violated. */
export class Violation extends Error {
  override readonly name = 'Violation'
  readonly rule: Rule

  constructor(rule: Rule, what: string) {
    super(`${rule}: ${what}`)
    this.rule = rule
  }
}

/** The part of a member that the checks use. */
export interface ObservedMember {
  readonly id: MemberId
  readonly mirror: LogMirror
}

interface Known {
  readonly entry: Entry
  readonly previousTerm: Term
  /** Digest of the log up to and including this entry. */
  readonly digest: number
}

export class SafetyChecker {
  // Keyed by term.
  readonly #leaders = new Map<Term, MemberId>()
  // Members that last reported being the leader, with their terms.
  readonly #leading = new Map<ObservedMember, Term>()
  // Indexed by log index, with one element per term in which an entry was written there.
  readonly #known: Known[][] = []
  // For each committed index: the entry's term, the term in which it was first committed, and the state digest after
  // it.
  readonly #terms: Term[] = [0]
  readonly #commitTerms: Term[] = [0]
  readonly #digests: number[] = [0]
  readonly #configs = new Map<Index, ConfState>()
  // The commit index at the start of each read, keyed by context.
  readonly #reads = new Map<string, Index>()

  /** The highest index that any member knows to be committed. */
  get commit(): Index {
    return this.#terms.length - 1
  }

  /** Number of terms that had a leader. */
  get terms(): number {
    return this.#leaders.size
  }

  /** Members that believe they are the leader. There can be several until those of earlier terms step down. */
  get leaders(): ObservedMember[] {
    return [...this.#leading.keys()]
  }

  /** Records the log prefix that all initial members start with. */
  begin({ index, term, confState }: { index: Index; term: Term; confState: ConfState }): void {
    while (this.commit < index) {
      this.#terms.push(term)
      this.#commitTerms.push(term)
      this.#digests.push(0)
    }
    this.#configs.set(index, confState)
  }

  /** Checks Log Matching when `entry` is appended to the log of `member` (Raft paper 5.3). */
  onAppend(member: ObservedMember, entry: Entry): void {
    const previousTerm = member.mirror.term(entry.index - 1)
    if (previousTerm === undefined) throw new Violation('log matching', `${member.id} has a hole before ${entry.index}`)
    if (previousTerm > entry.term)
      throw new Violation('log matching', `the terms of ${member.id} fall at ${entry.index}`)
    this.#known[entry.index] ??= []
    const known = this.#known[entry.index] as Known[]
    const same = known.find((each) => each.entry.term === entry.term)
    if (same === undefined) {
      const before = this.#find({ index: entry.index - 1, term: previousTerm })?.digest ?? 0
      known.push({ entry, previousTerm, digest: digestOf(before, entry) })
    } else if (!this.#agree(entry.index - 1, same.previousTerm, previousTerm) || !sameEntry(same.entry, entry)) {
      const place = `index ${entry.index} term ${entry.term}`
      throw new Violation('log matching', `${member.id} and another member hold different entries at ${place}`)
    }
    member.mirror.put(entry)
  }

  /** Checks the status of `member` after its Ready was handled. `applied` is its state machine's applied index. */
  onStatus(member: ObservedMember, status: BasicStatus, applied: Index): void {
    if (status.role !== 'leader') this.#leading.delete(member)
    else if (this.#leading.get(member) !== status.term) this.#onLeader(member, status.term)
    if (status.role === 'leader') this.#checkConfChanges(member, status, applied)
    this.#onCommit(member, status)
  }

  /** Called when `member` stops or crashes. */
  onStop(member: ObservedMember): void {
    this.#leading.delete(member)
  }

  /**
   * Checks State Machine Safety when `member` applies `entry` (Raft paper 5.4.3). Returns the resulting state digest.
   */
  onApply(member: ObservedMember, entry: Entry): number {
    const { term, index } = entry
    if (index > this.commit) throw new Violation('state machine safety', `${member.id} applied uncommitted ${index}`)
    const known = this.#find(entry)
    if (
      known === undefined ||
      !this.#agree(index, term, this.#terms[index] as Term) ||
      !sameEntry(known.entry, entry)
    ) {
      const committed = `the committed one has term ${this.#terms[index]}`
      throw new Violation('state machine safety', `${member.id} applied ${index} with term ${term}; ${committed}`)
    }
    return this.#digests[index] as number
  }

  /** Checks the state digest of `member` after it reached `index` through entries or a snapshot. */
  checkState(member: ObservedMember, state: { readonly index: Index; readonly digest: number }): void {
    const { index, digest } = state
    if (index > this.commit)
      throw new Violation('state machine safety', `${member.id} is ahead of the commit: ${index}`)
    if (this.#digests[index] !== digest) {
      throw new Violation('state machine safety', `the state of ${member.id} differs at ${index}`)
    }
  }

  /** Checks the configuration of `member` after the config change at `index`. */
  checkConfig(member: ObservedMember, index: Index, confState: ConfState): void {
    const known = this.#configs.get(index)
    if (known === undefined) this.#configs.set(index, confState)
    else if (!sameConfState(known, confState)) {
      throw new Violation('state machine safety', `the configuration of ${member.id} differs behind ${index}`)
    }
  }

  /** The configuration after the last config change up to `index` that any member has applied. */
  configAt(index: Index): ConfState {
    const latest = Math.max(...[...this.#configs.keys()].filter((each) => each <= index))
    return defined(this.#configs.get(latest), 'the log begins with a configuration', index)
  }

  /** Records the start of a read and returns its context. */
  beginRead(): string {
    const context = `read-${this.#reads.size + 1}`
    this.#reads.set(context, this.commit)
    return context
  }

  /** Checks the read index that `member` was given for a read (Raft thesis 6.4). */
  onReadState(member: ObservedMember, context: string, index: Index): void {
    const committed = this.#reads.get(context)
    if (committed === undefined) throw new Violation('reads are linearizable', `no client requested ${context}`)
    if (index < committed) {
      const claim = `${member.id} serves ${context} at ${index}, but ${committed} was committed before it began`
      throw new Violation('reads are linearizable', claim)
    }
    // The read would hang if a later leader's log ended below this index.
    if (index > this.commit) throw new Violation('a read index is committed', `${member.id} waits for ${index}`)
  }

  /** Election Safety and Leader Completeness (Raft paper 5.2, 5.4). */
  #onLeader(member: ObservedMember, term: Term): void {
    const other = this.#leaders.get(term)
    if (other !== undefined) {
      // Even the same member must not win a term twice, because its first entries may already be anywhere.
      throw new Violation('election safety', `${member.id} leads term ${term}, which ${other} has led`)
    }
    this.#leaders.set(term, member.id)
    this.#leading.set(member, term)
    // Its votes may have been delayed, so it need not have entries that later terms committed meanwhile.
    let index = this.commit
    while ((this.#commitTerms[index] as Term) >= term) index--
    const last = { index, term: this.#terms[index] as Term }
    if (this.#lacks(member, last)) {
      throw new Violation('leader completeness', `${member.id} leads term ${term} without ${last.index}/${last.term}`)
    }
  }

  /** Raft thesis 4.1: a leader accepts a config change only after the previous one is applied. */
  #checkConfChanges(member: ObservedMember, { term }: BasicStatus, applied: Index): void {
    const { confChanges } = member.mirror
    const newest = confChanges.at(-1)
    const before = confChanges.at(-2)
    if (newest === undefined || before === undefined || member.mirror.term(newest) !== term) return
    if (before > applied) {
      const pending = `${before} is pending, applied is ${applied}`
      throw new Violation('one config change at a time', `${member.id} took ${newest} while ${pending}`)
    }
  }

  /** Raft paper 5.4: committed entries are never lost, and all members' commit indexes refer to the same log. */
  #onCommit(member: ObservedMember, { commit, term }: BasicStatus): void {
    const { mirror } = member
    const before = this.commit
    if (commit <= before) {
      if (this.#lacks(member, { index: commit, term: this.#terms[commit] as Term })) {
        const held = `${mirror.term(commit)}, committed is ${this.#terms[commit]}`
        throw new Violation('state machine safety', `${member.id} takes ${commit} for committed with term ${held}`)
      }
      return
    }
    if (this.#lacks(member, { index: before, term: this.#terms[before] as Term })) {
      throw new Violation('state machine safety', `${member.id} commits ${commit} on a log without ${before}`)
    }
    for (let index = before + 1; index <= commit; index++) this.#commitOne(member, index, term)
    for (const [leader, leads] of this.#leading) {
      const last = { index: commit, term: this.#terms[commit] as Term }
      if (leads > term && this.#lacks(leader, last)) {
        const claim = `${member.id} commits ${commit}/${last.term}, which ${leader.id} lacks, leader of term ${leads}`
        throw new Violation('leader completeness', claim)
      }
    }
  }

  #commitOne(member: ObservedMember, index: Index, commitTerm: Term): void {
    const term = member.mirror.term(index)
    if (term === undefined)
      throw new Violation('state machine safety', `${member.id} commits ${index} without having it`)
    const known = this.#find({ index, term })
    assert(known !== undefined, 'an entry is seen before it is committed', index, term)
    // A follower that applied a change first could remove itself and exit while the leader still needed its response.
    if (isConfChange(known.entry) && !this.hasLedSince(member, term)) {
      throw new Violation('a leader commits config changes', `${member.id} is the first to commit ${index}`)
    }
    this.#terms.push(term)
    this.#commitTerms.push(commitTerm)
    this.#digests.push(digestOf(this.#digests[index - 1] as number, known.entry))
  }

  /** False if the member can have committed an entry of term `since` only as a follower. */
  hasLedSince({ id }: ObservedMember, since: Term): boolean {
    return [...this.#leaders].some(([term, leader]) => leader === id && term >= since)
  }

  #lacks({ mirror }: ObservedMember, { index, term }: EntryId): boolean {
    return !mirror.beginsAfter(index) && !this.#agree(index, mirror.term(index) ?? -1, term)
  }

  /** True if the entries of two terms at `index`, and all before them, are equivalent to a state machine. */
  #agree(index: Index, term: Term, otherTerm: Term): boolean {
    if (term === otherTerm) return true
    const one = this.#find({ index, term })
    const other = this.#find({ index, term: otherTerm })
    return one?.entry.mark !== undefined && other?.entry.mark !== undefined && one.digest === other.digest
  }

  #find({ index, term }: EntryId): Known | undefined {
    return this.#known[index]?.find((each) => each.entry.term === term)
  }
}

/** The simulation's state machine: a running digest of all applied entries. */
export function digestOf(before: number, { index, term, data, mark }: Entry): number {
  let digest = (Math.imul(before ^ index, 0x9e37_79b1) ^ Math.imul(mark === undefined ? term : 0, 0x85eb_ca6b)) >>> 0
  for (let i = 0; i < data.length && i < 8; i++) digest = Math.imul(digest ^ (data[i] as number), 0x0100_0193) >>> 0
  return digest
}

function sameEntry(a: Entry, b: Entry): boolean {
  return (
    a === b ||
    (a.term === b.term && a.index === b.index && a.type === b.type && (a.data === b.data || a.data.equals(b.data)))
  )
}
