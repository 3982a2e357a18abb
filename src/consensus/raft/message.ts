/**
 * The messages between members.
 *
 * All message types share one flat shape, so the wire codec needs only one message and V8 sees a single hidden class.
 * Unused fields hold their zero value.
 */
import { type Entry, type Index, type MemberId, noEntries, noMember, noSlots, type Slot, type Term } from './entry.ts'
import type { Snapshot } from './storage.ts'

/**
 * What the term in a message says.
 *
 * - `reached`: the sender is in that term. A receiver with a lower term adopts it (Raft paper 5.1).
 * - `led`: the same, and the sender is the term's leader.
 * - `proposed`: the term has not started, so nobody adopts it (Raft thesis 9.6).
 * - `scope`: the message counts only in that term, and nobody adopts it.
 * - `none`: the message is valid in any term, and carries 0.
 */
export type TermMeaning = 'reached' | 'led' | 'proposed' | 'scope' | 'none'

interface MessageRule {
  readonly term: TermMeaning
  /**
   * `promise`: the message is sent once everything that this member has written so far is durable, because the receiver relies on it
   * after a crash (Raft thesis 3.8). A member's own vote and log count towards a quorum under the same rule, so it sends those responses
   * to itself (thesis 10.2.1). Rejections wait too, because they are rare and may depend on a vote that is not yet durable.
   */
  readonly delivery: 'immediate' | 'promise'
  /** A response is accepted only from a member of the configuration. */
  readonly isResponse: boolean
}

const request = (term: TermMeaning, delivery: MessageRule['delivery']): MessageRule => ({
  term,
  delivery,
  isResponse: false,
})
const response = (term: TermMeaning, delivery: MessageRule['delivery']): MessageRule => ({
  term,
  delivery,
  isResponse: true,
})

/** One row for each message type. The names are those of earlier releases and of etcd's scenario files. */
export const messageRules = {
  /** AppendEntries (Raft paper 5.3). */
  MsgApp: request('led', 'immediate'),
  MsgAppResp: response('reached', 'promise'),
  /** An AppendEntries without entries and without a consistency check (paper 5.2). */
  MsgHeartbeat: request('led', 'immediate'),
  MsgHeartbeatResp: response('reached', 'immediate'),
  /** InstallSnapshot (paper 7). Its response is `MsgAppResp`. */
  MsgSnap: request('led', 'immediate'),
  /**
   * RequestVote (paper 5.2 and 5.4.1). Voters rely on the term and the last entry that it names. If it did not wait for them, a candidate
   * could crash, lose both, campaign again in the same term, and win with votes that were granted to its longer log.
   */
  MsgVote: request('reached', 'promise'),
  MsgVoteResp: response('reached', 'promise'),
  MsgPreVote: request('proposed', 'immediate'),
  /** A rejection carries the voter's own term; see `meaningOfTerm`. */
  MsgPreVoteResp: response('proposed', 'promise'),
  /** A proposal on its way to the leader. Its entries have no term and no index. */
  MsgProp: request('none', 'immediate'),
  /** A follower's proposal to all voters, for the slots from `index`; see `fast/`. */
  MsgFastProp: request('scope', 'immediate'),
  MsgFastVote: response('scope', 'promise'),
  /** The leader has stored its log up to `index` or `stored`; see `early/offer-sender.ts`. */
  MsgFastOffer: request('scope', 'immediate'),
  /** Raft thesis 6.4. */
  MsgReadIndex: request('none', 'immediate'),
  MsgReadIndexResp: response('reached', 'immediate'),
  /** Asks the leader to transfer leadership to the member in `from` (thesis 3.10). */
  MsgTransferLeader: request('reached', 'immediate'),
  /** Tells the target of a transfer to campaign. */
  MsgTimeoutNow: request('reached', 'immediate'),
} as const satisfies Record<string, MessageRule>

export type MessageType = keyof typeof messageRules

export function meaningOfTerm({ type, reject }: Message): TermMeaning {
  const { term } = messageRules[type]
  return reject && term === 'proposed' ? 'reached' : term
}

export interface Message {
  readonly type: MessageType
  readonly to: MemberId
  readonly from: MemberId
  /**
   * The sender's term. In a pre-vote it is the term of the prospective election. It is 0 in `MsgProp` and
   * `MsgReadIndex`.
   */
  readonly term: Term
  /**
   * The term of the entry at `index`: the previous entry in `MsgApp`, or the candidate's last entry in `MsgVote`. In
   * `MsgReadIndex`: the reader's term after the read began, or 0.
   */
  readonly logTerm: Term
  /**
   * `MsgApp`: the entry before `entries`. `MsgAppResp`: the last matching entry, or the rejected `index`.
   * `MsgHeartbeat`: ignored by the core. The member sends `RawNode.replicatedIndex` in it.
   */
  readonly index: Index
  readonly entries: readonly Entry[]
  /** In a counted `MsgFastOffer`: the index of the leader's latest configuration change. */
  readonly commit: Index
  /** In a counted `MsgFastOffer`, and in the response to a heartbeat for reads: how far the sender's log is durable, or 0. */
  readonly stored: Index
  /** `MsgApp` only: the members that are sent a copy of the acknowledgement. */
  readonly listeners: readonly MemberId[]
  readonly snapshot: Snapshot | undefined
  readonly reject: boolean
  /**
   * In a rejection of `MsgApp`: the highest index at which the logs may match, with its term in `logTerm`. See
   * `Log.lastPossiblyShared`.
   */
  readonly rejectHint: Index
  /** Echoed in the response to a heartbeat or a read. In `MsgVote` it marks a leadership transfer. */
  readonly context: string
  /**
   * In appends and heartbeats: the fast path is open. In their responses: the sender has the fast path enabled.
   * In a read and its response: the reader confirms the leader itself; see `early/direct-reads.ts`.
   */
  readonly fast: boolean
  /** `MsgFastVote` only. */
  readonly votes: readonly FastVote[]
  /** In a granted `MsgVoteResp`: the voter's slots, for recovery. */
  readonly slots: readonly Slot[]
}

/** States that the sender has durably stored proposal `id` in the slot at `index`. */
export interface FastVote {
  readonly index: Index
  readonly id: string
}

const noVotes: readonly FastVote[] = Object.freeze([])
export const noListeners: readonly MemberId[] = Object.freeze([])

/** A shared, frozen empty list. */
export const noMessages: readonly Message[] = Object.freeze([])

/** A mutable message under construction. */
export type MessageDraft = { -readonly [Field in keyof Message]: Message[Field] }

/** Creates a message with only a type and a target. Hot paths set the other fields by assignment. */
export function draftMessage(type: MessageType, to: MemberId): MessageDraft {
  return {
    type,
    to,
    from: noMember,
    term: 0,
    logTerm: 0,
    index: 0,
    entries: noEntries,
    commit: 0,
    stored: 0,
    listeners: noListeners,
    snapshot: undefined,
    reject: false,
    rejectHint: 0,
    context: '',
    fast: false,
    votes: noVotes,
    slots: noSlots,
  }
}

/** Creates a message from `fields`, with all other fields zero. */
export function newMessage(fields: Partial<Message> & Pick<Message, 'type' | 'to'>): MessageDraft {
  return Object.assign(draftMessage(fields.type, fields.to), fields)
}

/** The `MsgVote` context of a leadership transfer. Voters respond to it even if they have an active leader. */
export const transferContext = 'transfer'
