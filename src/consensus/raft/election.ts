/**
 * Elections, for both candidates and voters (Raft paper 5.2 and 5.4.1; pre-vote: Raft thesis 9.6; leadership transfer:
 * thesis 3.10).
 */
import { unreachable } from '../../base/assert.ts'
import type { CandidateState, Core } from './core.ts'
import { isConfChange, noMember } from './entry.ts'
import { type Message, newMessage, transferContext } from './message.ts'
import { pollOutcome } from './quorum.ts'
import { broadcastAppend } from './replication.ts'
import { becomeCandidate, becomeFollower, becomeLeader, becomePreCandidate } from './roles.ts'

/**
 * A `transfer` campaign is requested by the leader. It skips the pre-vote, and voters respond even though they have a
 * leader.
 */
export type CampaignKind = 'preElection' | 'election' | 'transfer'

/** Starts an election if this member is eligible to become leader. */
export function startElection(core: Core, kind: CampaignKind): void {
  if (core.role === 'leader') return
  if (!core.promotable) {
    core.logEvent('warn', 'cannot campaign: not a voter, or waiting for a snapshot or for storage')
    return
  }
  // A committed but unapplied config change may have removed this voter or changed the quorum.
  if (hasUnappliedConfChange(core) && !mayCampaignInOldConfig(core)) {
    core.logEvent('warn', 'cannot campaign: a config change is not applied yet')
    return
  }
  campaign(core, kind)
}

function hasUnappliedConfChange({ log }: Core): boolean {
  return log.count(log.applied, log.committed, isConfChange) > 0
}

/**
 * A halted member would wait forever, and may have the only complete log. With one unapplied change in that log, it acts
 * like a member that has not learned of the commit: the quorums of consecutive configurations overlap (Raft thesis 4.1).
 * After two changes they need not, and two leaders could be elected.
 */
function mayCampaignInOldConfig({ halted, log }: Core): boolean {
  return halted && log.count(log.applied, log.lastIndex, isConfChange) <= 1
}

function campaign(core: Core, kind: CampaignKind): void {
  const pre = kind === 'preElection'
  if (pre) becomePreCandidate(core)
  else becomeCandidate(core)

  // A pre-vote is for the next term.
  const term = pre ? core.term + 1 : core.term
  const last = core.log.lastId
  for (const id of core.config.electorate) {
    if (id === core.id) {
      // The member's own vote counts when this message is delivered, after the vote is durable.
      core.send(newMessage({ type: pre ? 'MsgPreVoteResp' : 'MsgVoteResp', to: id, term }))
      continue
    }
    const request = newMessage({ type: pre ? 'MsgPreVote' : 'MsgVote', to: id, term })
    request.index = last.index
    request.logTerm = last.term
    if (kind === 'transfer') request.context = transferContext
    core.send(request)
  }
}

/**
 * True if a vote request should be ignored. This member received a message from a leader within the minimum election
 * timeout, so the candidate must be partitioned or removed (Raft paper 6, end; thesis 4.2.3).
 */
export function inLeaderLease(core: Core, message: Message): boolean {
  if (message.context === transferContext) return false
  const { checkQuorum, electionTicks } = core.settings
  return checkQuorum && core.leader !== noMember && core.electionElapsed < electionTicks
}

/**
 * Minimum ticks that a follower waits after learning that the leader has exited, because other members may learn it
 * slightly later.
 */
const minTicksAfterLeaderExit = 2

/**
 * Shortens the election timeout when the leader's process is known to have exited.
 *
 * The minimum election timeout exists to distinguish a dead leader from a slow one, so it can be skipped. The member
 * responds to candidates from now on, and campaigns after only the random part of its timeout, which still avoids split
 * votes. If the leader turns out to be alive, its next message resets the timer, and members that still reach it deny a
 * premature pre-vote. Without pre-vote, the full timeout applies.
 */
export function onLeaderGone(core: Core): void {
  const { preVote, electionTicks } = core.settings
  if (core.role !== 'follower' || core.leader === noMember || !preVote) return
  const skipped = Math.min(electionTicks, core.electionTimeoutTicks - minTicksAfterLeaderExit)
  core.electionElapsed = Math.max(core.electionElapsed, skipped)
  core.logEvent('info', 'the leader has exited', { leader: core.leader })
}

/**
 * Handles a `MsgVote` of the current term, or a `MsgPreVote` of the current or a later term. Learners vote too: a
 * promoted learner may not know of its promotion yet, and its vote may be needed for a majority.
 */
export function onVoteRequest(core: Core, message: Message): void {
  const { type, from, term, logTerm, index } = message
  const response = type === 'MsgVote' ? 'MsgVoteResp' : 'MsgPreVoteResp'
  // One vote per term, first come, first served (Raft paper 5.2). A repeated request gets the same response.
  const canVote =
    core.vote === from ||
    (core.vote === noMember && core.leader === noMember) ||
    (type === 'MsgPreVote' && term > core.term)
  if (canVote && !core.log.isAheadOf({ term: logTerm, index })) {
    // Respond with the request's term, because a pre-vote is for a term that has not started yet.
    const grant = newMessage({ type: response, to: from, term })
    if (type === 'MsgVote') {
      core.electionElapsed = 0
      core.vote = from
      core.fast.recovery.addHints(grant, { term: logTerm, index })
    }
    core.send(grant)
    return
  }
  core.logEvent('info', 'rejected a vote request', { candidate: from, lastTerm: logTerm, lastIndex: index })
  const rejection = newMessage({ type: response, to: from, term: core.term, reject: true })
  if (!core.config.isVoter(core.id)) {
    rejection.index = core.log.committed
    rejection.logTerm = core.log.knownTerm(core.log.committed)
  }
  core.send(rejection)
}

/**
 * Advances the commit index from a vote rejection. A member that is no longer a voter includes its commit index in the
 * rejection, because the candidate is using an old configuration and might otherwise never learn the new one.
 *
 * Config changes take effect when they are applied, and a leader that removed itself and stepped down may be the only
 * member that knows that the change is committed. For example, with voters 1 and 2, member 2 is removed and applies the
 * change, but 1 never learns of the commit. Member 1 then needs the vote of 2, which has the longer log and cannot
 * campaign itself. An entry committed on 2 is also committed on 1 if 1's log contains it.
 */
export function learnCommit(core: Core, { reject, index, logTerm }: Message): void {
  if (!reject || core.role === 'leader' || !core.log.tryCommit({ term: logTerm, index })) return
  // As in `startElection`: the newly committed entries may remove this voter or change the quorum.
  if (core.role !== 'follower') becomeFollower(core, core.term, noMember)
}

/** Handles a response to this member's vote or pre-vote request. */
export function onVoteResponse(core: Core, { votes }: CandidateState, message: Message): void {
  if (core.fast.recovery.lacksCommittedConfChange(message)) {
    core.log.commitTo(core.fast.starts.committable(message.commit))
    becomeFollower(core, core.term, noMember)
    return
  }
  if (!message.reject) core.fast.recovery.onGrant(message)
  if (!votes.has(message.from)) votes.set(message.from, !message.reject)
  const { electorate, voters } = core.config
  const granted = electorate.filter((id) => votes.get(id) === true).length
  const rejected = electorate.filter((id) => votes.get(id) === false).length
  const verdict = pollOutcome(voters, votes)
  core.logEvent('info', 'counted votes', { granted, rejected })
  switch (verdict) {
    case 'open':
      return
    case 'won':
      if (core.role === 'preCandidate') {
        // The other voters alone can grant a pre-vote, even while this member's storage is stalled.
        if (core.stalled) becomeFollower(core, core.term, noMember)
        else campaign(core, 'election')
        return
      }
      // Fast votes must be counted in the configuration in which they were cast.
      if (core.halted && core.fast.recovery.hasSlots && hasUnappliedConfChange(core)) {
        becomeFollower(core, core.term, noMember)
        return
      }
      broadcastAppend(core, becomeLeader(core))
      return
    case 'lost':
      // Pre-vote responses may carry a later term, which this member must not adopt here.
      becomeFollower(core, core.term, noMember)
      return
    default:
      unreachable(verdict)
  }
}
