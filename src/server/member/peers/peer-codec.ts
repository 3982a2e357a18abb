/**
 * Encodes Raft messages for the peer transport (`proto/keelson/peer.proto`).
 *
 * The wire format differs from the core's types only in that message types, entry types and entry marks are numbers.
 * Decoded entries are views into the received buffer, so the log, the WAL and the state machine share one copy.
 */
import { unreachable } from '../../../base/assert.ts'
import { type Entry, type EntryType, noEntries, totalDataBytes } from '../../../consensus/raft/entry.ts'
import { draftMessage, type Message, type MessageDraft, type MessageType } from '../../../consensus/raft/message.ts'
import {
  RaftMessage,
  type RaftMessageInit,
  type Entry as WireEntry,
  EntryMark as WireEntryMark,
  EntryType as WireEntryType,
  MessageType as WireMessageType,
} from '../../../generated/keelson/peer.ts'
import { DecodeError } from '../../../generated/runtime/codec.ts'
import type { TracedMessage } from '../tracing/traced-message.ts'

export const peerCodec = {
  /** Counts only entry and slot data, because nothing else makes a message large. */
  size({ entries, slots }: TracedMessage): number {
    return slots.reduce((bytes, { data }) => bytes + data.length, totalDataBytes(entries))
  },

  /** The first `headroom` bytes of the result are reserved for the caller. */
  encode(message: TracedMessage, headroom = 0): Buffer {
    return RaftMessage.encode(toWire(message), headroom)
  },

  /** @throws DecodeError if the bytes are not a message, or its type is unknown to this version */
  decode(buffer: Buffer, start: number, end: number): TracedMessage {
    const wire = RaftMessage.decode(buffer, start, end)
    const type = messageTypes[wire.type]
    if (type === undefined) throw new DecodeError(`unknown Raft message type ${wire.type}`)
    const message: MessageDraft & { traces?: TracedMessage['traces'] } = draftMessage(type, wire.to)
    message.from = wire.from
    message.term = wire.term
    message.logTerm = wire.logTerm
    message.index = wire.index
    message.entries = wire.entries.length === 0 ? noEntries : wire.entries.map(fromWireEntry)
    message.commit = wire.commit
    message.stored = wire.stored
    if (wire.listeners.length > 0) message.listeners = wire.listeners
    message.reject = wire.reject
    message.rejectHint = wire.rejectHint
    message.context = wire.context
    message.snapshot = fromWireSnapshot(wire)
    message.fast = wire.fast
    if (wire.votes.length > 0) message.votes = wire.votes
    if (wire.slots.length > 0) message.slots = wire.slots
    if (wire.traces.length > 0) message.traces = wire.traces
    return message
  },
}

function toWire(message: TracedMessage): RaftMessageInit {
  const { entries, snapshot, traces, votes, slots, listeners } = message
  return {
    type: wireTypes[message.type],
    to: message.to,
    from: message.from,
    term: message.term,
    logTerm: message.logTerm,
    index: message.index,
    entries: entries.length === 0 ? undefined : entries.map(wireEntry),
    commit: message.commit,
    stored: message.stored,
    listeners: listeners.length === 0 ? undefined : listeners,
    reject: message.reject,
    rejectHint: message.rejectHint,
    context: message.context,
    snapshot:
      snapshot === undefined
        ? undefined
        : { index: snapshot.index, term: snapshot.term, confState: snapshot.confState, data: snapshot.data },
    traces,
    fast: message.fast,
    votes: votes.length === 0 ? undefined : votes,
    slots: slots.length === 0 ? undefined : slots,
  }
}

const wireMarks = { fast: WireEntryMark.FAST, recovered: WireEntryMark.RECOVERED } as const

function wireEntry({ term, index, type, data, mark }: Entry): WireEntry {
  return {
    term,
    index,
    type: wireEntryType(type),
    data,
    mark: mark === undefined ? WireEntryMark.UNMARKED : wireMarks[mark],
  }
}

function fromWireEntry({ term, index, type, data, mark }: WireEntry): Entry {
  if (mark === WireEntryMark.UNMARKED) return { term, index, type: entryType(type), data }
  if (type !== WireEntryType.NORMAL || (mark !== WireEntryMark.FAST && mark !== WireEntryMark.RECOVERED)) {
    throw new DecodeError(`invalid mark ${mark} for a log entry of type ${type}`)
  }
  return { term, index, type: 'normal', data, mark: mark === WireEntryMark.FAST ? 'fast' : 'recovered' }
}

function wireEntryType(type: EntryType): WireEntryType {
  switch (type) {
    case 'normal':
      return WireEntryType.NORMAL
    case 'confChange':
      return WireEntryType.CONF_CHANGE
    case 'confChangeV2':
      return WireEntryType.CONF_CHANGE_V2
    default:
      return unreachable(type)
  }
}

/** @throws DecodeError for an unknown type, because an entry that cannot be applied must not enter the log */
function entryType(type: WireEntryType): EntryType {
  switch (type) {
    case WireEntryType.NORMAL:
      return 'normal'
    case WireEntryType.CONF_CHANGE:
      return 'confChange'
    case WireEntryType.CONF_CHANGE_V2:
      return 'confChangeV2'
    default:
      throw new DecodeError(`unknown log entry type ${String(type)}`)
  }
}

function fromWireSnapshot({ snapshot }: RaftMessage): Message['snapshot'] {
  if (snapshot === undefined) return undefined
  const { index, term, confState, data } = snapshot
  if (confState === undefined) throw new DecodeError('received a snapshot without a configuration')
  return { index, term, confState, data }
}

const wireTypes: Readonly<Record<MessageType, WireMessageType>> = {
  MsgApp: WireMessageType.APP,
  MsgAppResp: WireMessageType.APP_RESP,
  MsgHeartbeat: WireMessageType.HEARTBEAT,
  MsgHeartbeatResp: WireMessageType.HEARTBEAT_RESP,
  MsgVote: WireMessageType.VOTE,
  MsgVoteResp: WireMessageType.VOTE_RESP,
  MsgPreVote: WireMessageType.PRE_VOTE,
  MsgPreVoteResp: WireMessageType.PRE_VOTE_RESP,
  MsgSnap: WireMessageType.SNAP,
  MsgProp: WireMessageType.PROP,
  MsgFastProp: WireMessageType.FAST_PROP,
  MsgFastVote: WireMessageType.FAST_VOTE,
  MsgFastOffer: WireMessageType.FAST_OFFER,
  MsgReadIndex: WireMessageType.READ_INDEX,
  MsgReadIndexResp: WireMessageType.READ_INDEX_RESP,
  MsgTransferLeader: WireMessageType.TRANSFER_LEADER,
  MsgTimeoutNow: WireMessageType.TIMEOUT_NOW,
}

const messageTypes: readonly (MessageType | undefined)[] = inverse(wireTypes)

function inverse(numbers: Readonly<Record<MessageType, WireMessageType>>): (MessageType | undefined)[] {
  const types: (MessageType | undefined)[] = []
  for (const [type, number] of Object.entries(numbers) as [MessageType, WireMessageType][]) {
    types[number] = type
  }
  return types
}
