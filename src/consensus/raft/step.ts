/** The entry point for messages in every role: checks the term first (Raft paper 5.1), then dispatches by type. */
import { unreachable } from '../../base/assert.ts'
import { campaign, learnCommit, onPollResponse } from './campaign.ts'
import type { Core, LeaderState } from './core.ts'
import { type MemberId, noMember } from './entry.ts'
import { onAppend, onHeartbeat, onSnapshot } from './follower.ts'
import { onAppendResponse, onHeartbeatResponse, tickLeader, transferLeadership, tryCommit } from './leader.ts'
import { type Message, meaningOfTerm, newMessage, transferContext } from './message.ts'
import { forwardProposal, proposeEntries } from './proposals.ts'
import { requestRead } from './reads.ts'
import type { DropReason } from './ready.ts'
import { broadcastAppend } from './replication.ts'
import { onPollRequest } from './voter.ts'

/** Advances the logical clock by one tick. */
export function tick(core: Core): void {
  if (core.state.role === 'leader') {
    tickLeader(core, core.state)
    return
  }
  core.fast.proposer?.tick()
  core.timer.tick()
  if (!core.promotable || !core.timer.hasExpired) return
  core.timer.rewind()
  campaign(core)
}

/** Processes a message. Returns the reason if it carries a proposal that is dropped. */
export function step(core: Core, message: Message): DropReason | undefined {
  const { term, type, from } = message
  const meaning = meaningOfTerm(message)
  if (term === core.term || term === 0 || meaning === 'scope' || type === 'MsgVote' || type === 'MsgPreVote')
    return dispatch(core, message)
  if (term < core.term) return void onEarlierTerm(core, message)
  if (meaning !== 'proposed') core.follow(meaning === 'led' ? from : noMember, term)
  return dispatch(core, message)
}

/** Messages from an earlier term are ignored (Raft paper 5.1), with a few exceptions. */
function onEarlierTerm(core: Core, message: Message): void {
  const { type, from } = message
  switch (type) {
    case 'MsgApp':
    case 'MsgHeartbeat':
      // A member that advanced its term while partitioned cannot win, because voters with an active leader ignore its
      // requests. The term in this response makes the leader step down, and the member rejoins in the next election. A
      // learner cannot campaign at all, so it responds regardless of the settings.
      if (core.settings.checkQuorum || core.settings.preVote || !core.promotable) sendCurrentTerm(core, from)
      return
    case 'MsgPreVoteResp':
      // A pre-vote does not raise the voter's term, so even a current rejection can carry an earlier term. Its commit
      // index is still useful.
      learnCommit(core, message)
      return
    default:
      return
  }
}

/**
 * Sends this member's term to a stale leader, normally in an acknowledgement of index 0.
 *
 * If `to` has become leader again in the meantime, that acknowledgement would make `to` resend its log from the start.
 * That log may hold this member's recovered entries under their original term, which would look like a conflict here
 * and truncate acknowledged entries. So while this member has uncommitted recovered entries, it sends the term in a
 * rejection instead, which a current leader ignores.
 */
function sendCurrentTerm(core: Core, to: MemberId): void {
  core.send(newMessage({ type: 'MsgAppResp', to, reject: core.fast.starts.hasUncommitted() }))
}

function dispatch(core: Core, message: Message): DropReason | undefined {
  const { type } = message
  const { state } = core
  switch (type) {
    case 'MsgProp':
      if (state.role === 'leader') return onForwardedProposal(core, state, message)
      return forwardProposal(core, message.from, message.entries)

    case 'MsgFastProp':
    case 'MsgFastVote': {
      const dropped = core.fast.step(message)
      if (state.role === 'leader' && tryCommit(core, state)) broadcastAppend(core, state)
      return dropped
    }
    case 'MsgFastOffer':
      return core.fast.step(message)

    case 'MsgApp':
    case 'MsgHeartbeat':
    case 'MsgSnap':
      if (!followLeader(core, message)) return undefined
      if (type === 'MsgApp') onAppend(core, message)
      else if (type === 'MsgHeartbeat') onHeartbeat(core, message)
      else onSnapshot(core, message)
      core.fast.afterLeaderMessage(message)
      return undefined

    case 'MsgAppResp':
    case 'MsgHeartbeatResp': {
      if (state.role !== 'leader') return undefined
      const progress = state.progress.get(message.from)
      if (progress === undefined) return undefined
      core.fast.committer?.admission.onResponse(message)
      if (type === 'MsgAppResp') onAppendResponse(core, state, progress, message)
      else onHeartbeatResponse(core, state, progress, message)
      return undefined
    }

    case 'MsgVote':
    case 'MsgPreVote':
      onPollRequest(core, message)
      return undefined
    case 'MsgVoteResp':
    case 'MsgPreVoteResp':
      onPollResponse(core, message)
      return undefined

    case 'MsgReadIndex':
      if (state.role === 'leader') requestRead(core, state, message, message.logTerm)
      else if (core.leader !== noMember) forwardToLeader(core, message)
      return undefined
    case 'MsgReadIndexResp':
      if (state.role === 'follower') core.readStates.push({ index: message.index, context: message.context })
      return undefined

    case 'MsgTransferLeader':
      if (state.role === 'leader') transferLeadership(core, state, message.from)
      else if (core.leader !== noMember) forwardToLeader(core, message)
      return undefined
    case 'MsgTimeoutNow':
      // The leader is transferring leadership to this member (Raft thesis 3.10).
      if (state.role === 'follower') campaign(core, transferContext)
      return undefined

    default:
      return unreachable(type)
  }
}

function onForwardedProposal(core: Core, leading: LeaderState, { from, entries }: Message): DropReason | undefined {
  const dropped = proposeEntries(core, leading, entries)
  if (dropped === undefined) core.fast.offerSender?.onProposed(from, core.log.lastIndex)
  return dropped
}

/**
 * Accepts the sender as the leader of the current term (Raft paper 5.2). Returns false if this member was that term's
 * leader.
 */
function followLeader(core: Core, { from, type }: Message): boolean {
  const { state } = core
  switch (state.role) {
    case 'follower':
      core.timer.onLeaderSeen()
      state.leader = from
      return true
    case 'preCandidate':
    case 'candidate':
      core.follow(from)
      return true
    case 'leader':
      // Voters whose disks were rolled back have voted twice. Both leaders could keep a quorum, and serve different data.
      core.logEvent('error', 'stepping down because of a second leader in the same term', { from, type })
      core.follow(noMember)
      return false
    default:
      return unreachable(state)
  }
}

/** Forwards a request to the leader. The original sender is kept, so the response goes directly to it. */
function forwardToLeader(core: Core, { type, from, logTerm, context }: Message): void {
  core.send(newMessage({ type, to: core.leader, from, logTerm, context }))
}
