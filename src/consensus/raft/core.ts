/**
 * What a member knows in every role, and the only place where its role, its term or its vote changes.
 *
 * `RawNode` is the public entry point, and `receive.ts` routes messages. The rules are divided by the part that a member plays:
 *
 *   follower.ts     accepts a leader's entries and snapshots       voter.ts        responds to candidates
 *   campaign.ts     tries to become leader                         leadership.ts   leads for one term
 *   early/          early commit and a follower's own reads        fast/           the fast path, reached through `Core.fast`
 *
 * The core performs no I/O. Each input changes this state and queues messages; see `send`.
 */
import { assert } from '../../base/assert.ts'
import type { Poll } from './campaign.ts'
import { Configuration } from './configuration.ts'
import { DirectReads } from './early/direct-reads.ts'
import { OfferReceiver } from './early/offer-receiver.ts'
import { ElectionTimer } from './election-timer.ts'
import { type Index, type MemberId, noMember, type Term } from './entry.ts'
import { FastPath } from './fast/fast-path.ts'
import type { Leadership } from './leadership.ts'
import type { Log } from './log.ts'
import { draftMessage, type Message, type MessageDraft, meaningOfTerm, messageRules } from './message.ts'
import type { LogFields, LogLevel, RaftConfig, ReadState, Role, SoftState } from './ready.ts'
import { type Settings, toSettings } from './settings.ts'
import type { HardState, ReadOldEntries, Snapshot } from './storage.ts'

/** The member's role, together with the state that exists only in that role. */
export type RoleState = FollowerState | Poll | Leadership

export interface FollowerState {
  readonly role: 'follower'
  /** 0n until a message from this term's leader has been received. */
  leader: MemberId
}

/** The roles that may follow each role (Raft paper figure 4, with the pre-vote of thesis 9.6). */
const nextRoles: Readonly<Record<Role, readonly Role[]>> = {
  follower: ['follower', 'preCandidate', 'candidate'],
  preCandidate: ['follower', 'preCandidate', 'candidate'],
  candidate: ['follower', 'preCandidate', 'candidate', 'leader'],
  leader: ['follower'],
}

export class Core {
  readonly id: MemberId
  readonly settings: Settings
  readonly log: Log
  readonly fast: FastPath
  readonly offerReceiver: OfferReceiver = new OfferReceiver(this)
  readonly directReads: DirectReads = new DirectReads(this)
  readonly timer: ElectionTimer
  readonly readOldEntries: ReadOldEntries | undefined
  readonly findOldConflict: RaftConfig['findOldConflict']
  readonly getSnapshot: () => Snapshot | undefined

  /** Messages that can be sent immediately. */
  messages: Message[] = []
  /** Messages that wait for the next write; see `LogWrite.replies`. */
  replies: Message[] = []
  readStates: ReadState[] = []
  /** True if storage has been unresponsive for a long time; see `RawNode.setStalled`. */
  stalled = false
  /** True if no further entry will be applied; see `RawNode.setHalted`. */
  halted = false

  #term: Term
  #vote: MemberId
  #config: Configuration
  #state: RoleState = { role: 'follower', leader: noMember }

  constructor(config: RaftConfig) {
    const { log, applied = 0 } = config
    this.settings = toSettings(config)
    this.id = config.id
    this.readOldEntries = config.readOldEntries
    this.findOldConflict = config.findOldConflict
    this.getSnapshot = config.getSnapshot ?? (() => log.snapshot)
    this.log = log
    // The stored commit index may be behind the state machine.
    log.commitTo(applied)
    log.onApplied(applied)
    this.#term = log.durableState.term
    this.#vote = log.durableState.vote
    this.#config = Configuration.from(config.confState ?? log.snapshot.confState)
    this.timer = new ElectionTimer(this.settings)
    this.fast = new FastPath(this, config.fastPath, config.slots ?? [])
  }

  /** Never decreases. Like the vote, it is durable before any promise that depends on it is sent (Raft paper figure 2). */
  get term(): Term {
    return this.#term
  }

  /** The candidate that this member voted for in the current term, or 0n. */
  get vote(): MemberId {
    return this.#vote
  }

  get state(): RoleState {
    return this.#state
  }

  get role(): Role {
    return this.state.role
  }

  /** Undefined unless this member is the leader. */
  get leadership(): Leadership | undefined {
    return this.#state.role === 'leader' ? this.#state : undefined
  }

  /**
   * The configuration as of the last applied change or snapshot. Unlike in the Raft paper, a change takes effect when it is applied, not
   * when it is appended. That is safe because a leader appends no change while another is pending, and a member does not campaign while it
   * knows its configuration to be outdated.
   */
  get config(): Configuration {
    return this.#config
  }

  /** The leader of the current term, or 0n if unknown. */
  get leader(): MemberId {
    if (this.state.role === 'leader') return this.id
    return this.state.role === 'follower' ? this.state.leader : noMember
  }

  softState(): SoftState {
    return { leader: this.leader, role: this.role }
  }

  hardState(): HardState {
    return { term: this.term, vote: this.vote, commit: this.log.committed }
  }

  /** True if this member can become leader: it is a voter, has no pending snapshot, and its storage is not stalled. */
  get promotable(): boolean {
    return this.config.isVoter(this.id) && !this.log.isInstallingSnapshot && !this.stalled
  }

  /** The only way to change the role or the term. Whatever the previous role had in progress is dropped with its state. */
  become(state: RoleState, term = this.#term): void {
    assert(nextRoles[this.role].includes(state.role), 'the role may follow the previous one', this.role, state.role)
    assert(term >= this.#term, 'the term never decreases', term, this.#term)
    if (term > this.#term) {
      this.#term = term
      this.#vote = noMember
      this.timer.onNewTerm()
    }
    const previousRole = this.role
    this.#state = state
    // A pre-vote leaves no trace, because the leader may turn out to be alive.
    if (state.role !== 'preCandidate') {
      this.timer.restart()
      this.fast.reset()
      this.offerReceiver.reset()
      this.directReads.reset()
    }
    if (this.leader !== noMember) this.timer.onLeaderSeen()
    const name = state.role === 'preCandidate' ? 'pre-candidate' : state.role
    // A member repeats its pre-vote while it waits for its peers, and follows nobody at each start and each election.
    // When a follower learns of a leader, the application logs that leader.
    const isRoutine = state.role === previousRole && state.role !== 'candidate'
    this.logEvent(
      isRoutine ? 'debug' : 'info',
      `became ${name}`,
      state.role === 'follower' ? { leader: state.leader } : {},
    )
  }

  /** @param leader the leader of `term`, or 0n if unknown */
  follow(leader: MemberId, term = this.#term): void {
    this.become({ role: 'follower', leader }, term)
  }

  configure(config: Configuration): void {
    this.#config = config
    const { voters, learners } = config.toConfState()
    // A member that joins has no voters until it receives the cluster's state.
    const level = voters.length === 0 ? 'debug' : 'info'
    this.logEvent(level, 'switched to configuration', learners.length === 0 ? { voters } : { voters, learners })
  }

  voteFor(candidate: MemberId): void {
    assert(this.#vote === noMember || this.#vote === candidate, 'a member has one vote per term', this.#vote, candidate)
    this.#vote = candidate
    this.timer.rewind()
  }

  /** Completes a message, and queues it as its row in `messageRules` says. A forwarded message keeps its sender. */
  send(message: MessageDraft): void {
    if (message.from === noMember) message.from = this.id
    const meaning = meaningOfTerm(message)
    if (meaning !== 'proposed' && meaning !== 'none') message.term = this.term
    this.fast.setFastFlag(message)
    const isPromise = messageRules[message.type].delivery === 'promise'
    assert(isPromise || message.to !== this.id, 'a member sends only promises to itself', message.type)
    const queue = isPromise ? this.replies : this.messages
    queue.push(message)
  }

  /** Promises `leader` that this log matches its own up to `index`. */
  acknowledge(leader: MemberId, index: Index): void {
    const response = draftMessage('MsgAppResp', leader)
    response.index = index
    this.send(response)
  }

  logEvent(level: LogLevel, message: string, fields: LogFields = {}): void {
    this.settings.logEvent?.(level, message, { id: this.id, term: this.term, ...fields })
  }
}
