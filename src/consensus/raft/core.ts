/**
 * The Raft state of one member: "State" in figure 2 of the Raft paper, plus this implementation's additions.
 *
 * The protocol rules are functions over this state, one topic per file:
 *
 *   step.ts        term checks, message dispatch, ticks
 *   roles.ts       role transitions                    election.ts    campaigns and votes
 *   leader.ts      responses, transfers, reports       proposals.ts   admission of proposals to the log
 *   replication.ts sending entries, flow control       reads.ts       linearizable reads
 *   follower.ts    appends, heartbeats, snapshots      membership.ts  the active configuration
 *   fast/          the fast path, reached through `Core.fast`
 *
 * `RawNode` is the public entry point. The owner also builds and truncates the `Log`.
 *
 * The core performs no I/O. A step changes this state and queues messages in two lists; see `send`.
 */
import { assert } from '../../base/assert.ts'
import { Configuration } from './configuration.ts'
import { type Index, type MemberId, noMember, type Term } from './entry.ts'
import { FastPath } from './fast/fast-path.ts'
import type { Log } from './log.ts'
import { draftMessage, type Message, type MessageDraft, meaningOfTerm, messageRules } from './message.ts'
import type { FlowLimits } from './progress.ts'
import type { ProgressTable } from './progress-table.ts'
import type { ReadIndex } from './read-index.ts'
import type { LogFields, LogLevel, RaftConfig, ReadState, Role, SoftState } from './ready.ts'
import type { HardState, ReadOldEntries, Snapshot } from './storage.ts'

/** The member's role, together with the state that exists only in that role. */
export type RoleState = FollowerState | CandidateState | LeaderState

export interface FollowerState {
  readonly role: 'follower'
  /** 0n until a message from this term's leader has been received. */
  leader: MemberId
}

export interface CandidateState {
  readonly role: 'preCandidate' | 'candidate'
  /** Whether each member's first response was a grant. */
  readonly votes: Map<MemberId, boolean>
}

export interface LeaderState {
  readonly role: 'leader'
  readonly progress: ProgressTable
  /** Ticks since this member became leader. */
  ticks: number
  heartbeatElapsed: number
  /** The target of the leadership transfer in progress, or 0n (Raft thesis 3.10). */
  transferee: MemberId
  /**
   * An upper bound on the index of any unapplied config change. Only one may be pending at a time (Raft thesis 4.1).
   */
  pendingConfIndex: number
  /** A lower-bound estimate of the payload bytes in the log's uncommitted tail. */
  uncommittedBytes: number
  readonly reads: ReadIndex
}

/** `RaftConfig` with defaults applied. */
export interface Settings {
  readonly electionTicks: number
  readonly heartbeatTicks: number
  readonly maxSizePerMessage: number
  readonly maxUnappliedBytes: number
  readonly flow: FlowLimits
  readonly maxUncommittedEntriesSize: number
  readonly checkQuorum: boolean
  readonly preVote: boolean
  readonly readsConfirmLeader: boolean
  readonly disableProposalForwarding: boolean
  readonly disableConfChangeValidation: boolean
  readonly stepDownOnRemoval: boolean
  readonly random: (n: number) => number
  readonly logEvent: RaftConfig['logEvent']
}

export class Core {
  readonly id: MemberId
  readonly settings: Settings
  readonly log: Log
  readonly fast: FastPath
  readonly readOldEntries: ReadOldEntries | undefined
  readonly findOldConflict: RaftConfig['findOldConflict']
  readonly getSnapshot: () => Snapshot | undefined

  /**
   * The current term, which never decreases. It is persisted before any message that depends on it is sent (Raft paper
   * figure 2).
   */
  term: Term
  /** The candidate that this member voted for in the current term. Persisted like the term. */
  vote: MemberId
  /** The configuration as of the last applied change or snapshot. */
  config: Configuration
  state: RoleState = { role: 'follower', leader: noMember }

  /** Ticks since the last message from the leader, the start of the election or, on a leader, the last quorum check. */
  electionElapsed = 0
  /**
   * Randomized between `electionTicks` and twice that on every role change, to make split votes rare (Raft paper 5.2).
   */
  electionTimeoutTicks: number

  /** Number of terms entered since the last message from a leader. Each such term is a failed election. */
  leaderlessTerms = 0

  /** Messages that can be sent immediately. */
  messages: Message[] = []
  /** Messages that wait for the next write; see `LogWrite.replies`. */
  replies: Message[] = []
  readStates: ReadState[] = []
  /** True if storage has been unresponsive for a long time; see `RawNode.setStalled`. */
  stalled = false
  /** True if no further entry will be applied; see `RawNode.setHalted`. */
  halted = false

  constructor(config: RaftConfig) {
    const { log, applied = 0 } = config
    this.settings = checkedSettings(config)
    this.id = config.id
    this.readOldEntries = config.readOldEntries
    this.findOldConflict = config.findOldConflict
    this.getSnapshot = config.getSnapshot ?? (() => log.snapshot)
    this.log = log
    // The stored commit index may be behind the state machine.
    log.commitTo(applied)
    log.onApplied(applied)
    this.term = log.durableState.term
    this.vote = log.durableState.vote
    this.config = Configuration.from(config.confState ?? log.snapshot.confState)
    this.electionTimeoutTicks = config.electionTicks
    this.fast = new FastPath(this, config.fastPath, config.slots ?? [])
  }

  get role(): Role {
    return this.state.role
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

  /**
   * Ticks without a leader after which this member campaigns. The timeout doubles with each failed election, because
   * votes wait for disk writes: with slow disks, each new candidate would otherwise preempt the previous one just
   * before its votes arrive, forever. The timeout doubles only with pre-vote. Without pre-vote, a partitioned member
   * also fails one election after another, and a longer timeout would only delay its recovery.
   */
  get campaignTimeoutTicks(): number {
    const doubled = this.settings.preVote ? this.leaderlessTerms - 1 : 0
    return this.electionTimeoutTicks * Math.min(2 ** Math.max(0, doubled), maxElectionBackoffFactor)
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

/**
 * Enough for 1,000 appends per second over a 100 ms link, while bounding the memory that one slow follower can tie up.
 */
const defaultInflightMessages = 256

/** Enough for disks that need three default election timeouts to persist a vote. */
const maxElectionBackoffFactor = 8

function checkedSettings(config: RaftConfig): Settings {
  const sizeMax = config.maxSizePerMessage ?? Number.POSITIVE_INFINITY
  check(config.id > 0n && config.id < 1n << 64n, 'id must be above 0 and fit in 64 bits')
  check(config.heartbeatTicks > 0, 'heartbeatTicks must be above 0')
  check(config.electionTicks > config.heartbeatTicks, 'electionTicks must be above heartbeatTicks')
  check((config.maxInflightMessages ?? 1) > 0, 'maxInflightMessages must be above 0')
  check((config.maxInflightBytes || sizeMax) >= sizeMax, 'maxInflightBytes must not be below maxSizePerMessage')
  return {
    electionTicks: config.electionTicks,
    heartbeatTicks: config.heartbeatTicks,
    maxSizePerMessage: sizeMax,
    maxUnappliedBytes: Math.max(1, config.maxCommittedSizePerReady || sizeMax),
    flow: {
      messagesMax: config.maxInflightMessages ?? defaultInflightMessages,
      bytesMax: config.maxInflightBytes || Number.POSITIVE_INFINITY,
      probeBytesMax: config.maxProbeBytes ?? 4096,
    },
    maxUncommittedEntriesSize: config.maxUncommittedEntriesSize || Number.POSITIVE_INFINITY,
    checkQuorum: config.checkQuorum ?? true,
    preVote: config.preVote ?? true,
    readsConfirmLeader: config.readsConfirmLeader ?? false,
    disableProposalForwarding: config.disableProposalForwarding ?? false,
    disableConfChangeValidation: config.disableConfChangeValidation ?? false,
    stepDownOnRemoval: config.stepDownOnRemoval ?? true,
    random: config.random,
    logEvent: config.logEvent,
  }
}

function check(condition: boolean, rule: string): void {
  if (!condition) throw new RangeError(`wrong raft config: ${rule}`)
}
