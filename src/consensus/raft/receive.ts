/** Delivers a message to its handler, after the term check that the message's row in `messageRules` calls for (Raft paper 5.1). */
import { campaign, learnCommit, onPollResponse } from './campaign.ts'
import type { Core } from './core.ts'
import { noMember } from './entry.ts'
import { forward, forwardProposal, onLeaderMessage, onStaleLeader } from './follower.ts'
import { type Message, type MessageType, meaningOfTerm, transferContext } from './message.ts'
import type { DropReason } from './ready.ts'
import { onPollRequest } from './voter.ts'

/** Returns a reason if the message carries a proposal that is dropped. */
// biome-ignore lint/suspicious/noConfusingVoidType: most handlers have no proposal to drop
type Handler = (core: Core, message: Message) => DropReason | void

type Route =
  /** The handler compares the terms itself. */
  | { readonly anyTerm: Handler }
  /** A message of an earlier term is dropped, unless the route has a use for it. */
  | { readonly current: Handler; readonly earlier?: Handler }

const routes: Readonly<Record<MessageType, Route>> = {
  MsgApp: { current: onLeaderMessage, earlier: onStaleLeader },
  MsgHeartbeat: { current: onLeaderMessage, earlier: onStaleLeader },
  MsgSnap: { current: onLeaderMessage },
  MsgAppResp: { current: onAppendResponse },
  MsgHeartbeatResp: { current: (core, response) => core.leadership?.onResponse(response) },
  MsgVote: { anyTerm: onPollRequest },
  MsgPreVote: { anyTerm: onPollRequest },
  MsgVoteResp: { current: onPollResponse },
  // A pre-vote does not raise the voter's term, so even a fresh rejection can carry an earlier term.
  MsgPreVoteResp: { current: onPollResponse, earlier: learnCommit },
  MsgProp: { current: onProposal },
  MsgFastProp: { anyTerm: onFastInput },
  MsgFastVote: { anyTerm: onFastInput },
  MsgFastOffer: { anyTerm: (core, offer) => core.offerReceiver.onOffer(offer) },
  MsgReadIndex: { current: onRead },
  MsgReadIndexResp: { current: onReadResponse },
  MsgTransferLeader: { current: onTransferRequest },
  MsgTimeoutNow: { current: onTransfer },
}

export function receive(core: Core, message: Message): DropReason | undefined {
  return selectHandler(core, message)?.(core, message) ?? undefined
}

/** Adopts the message's term if it is a later one that has started. */
function selectHandler(core: Core, message: Message): Handler | undefined {
  const { type, term, from } = message
  const route = routes[type]
  if ('anyTerm' in route) return route.anyTerm
  if (term > core.term) {
    const meaning = meaningOfTerm(message)
    if (meaning !== 'proposed') core.follow(meaning === 'led' ? from : noMember, term)
  }
  return term === 0 || term >= core.term ? route.current : route.earlier
}

function onAppendResponse(core: Core, response: Message): void {
  if (core.leadership === undefined) core.offerReceiver.onCopy(response)
  else core.leadership.onResponse(response)
}

function onProposal(core: Core, { from, entries }: Message): DropReason | undefined {
  if (core.leadership === undefined) return forwardProposal(core, from, entries)
  core.leadership.offers?.onProposed(from, core.log.lastIndex + entries.length)
  return core.leadership.propose(entries)
}

function onFastInput(core: Core, message: Message): DropReason | undefined {
  const { type, from, entries } = message
  // With early commit, a proposal that loses its slot still takes only three hops.
  if (type === 'MsgFastProp') core.leadership?.offers?.onProposed(from, core.log.lastIndex + entries.length)
  const dropped = core.fast.step(message)
  core.leadership?.reviewCommit()
  return dropped
}

function onRead(core: Core, read: Message): void {
  if (core.directReads.tryRespond(read)) return
  if (core.leadership === undefined) forward(core, read)
  else core.leadership.reads.add(read, read.logTerm)
}

function onReadResponse(core: Core, response: Message): void {
  if (core.role === 'follower') core.directReads.onResponse(response)
}

function onTransferRequest(core: Core, request: Message): void {
  if (core.leadership === undefined) forward(core, request)
  else core.leadership.transferTo(request.from)
}

function onTransfer(core: Core): void {
  if (core.role === 'follower') campaign(core, transferContext)
}
