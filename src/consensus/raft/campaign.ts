/**
 * A member's attempt to become leader (Raft paper 5.2). It consists of one or two polls for the same term:
 *
 *   pre-vote   Could this member win? Nothing is stored, so a member that cannot does not disrupt the group (Raft thesis 9.6).
 *   vote       The term starts, and each voter stores its choice.
 *
 * A member that withdraws from either poll becomes a follower without a leader, and tries again when its timer expires.
 */
import type { Core } from './core.ts'
import { isConfChange, type MemberId, noMember } from './entry.ts'
import { Leadership } from './leadership.ts'
import { type Message, newMessage, transferContext } from './message.ts'
import { pollOutcome } from './quorum.ts'

const messageTypes = {
  preCandidate: { request: 'MsgPreVote', response: 'MsgPreVoteResp' },
  candidate: { request: 'MsgVote', response: 'MsgVoteResp' },
} as const

/** The state of a member while it waits for the responses to one poll. */
export interface Poll {
  readonly role: keyof typeof messageTypes
  /** Whether each voter's first response was a grant. */
  readonly responses: Map<MemberId, boolean>
}

/**
 * Starts a campaign, unless this member is the leader or is not fit to be.
 * @param context `transferContext` if the leader has asked for it (Raft thesis 3.10). A pre-vote could then not tell anything.
 */
export function campaign(core: Core, context = ''): void {
  if (core.role === 'leader') return
  const obstacle = findObstacle(core)
  if (obstacle !== undefined) core.logEvent('warn', `cannot campaign: ${obstacle}`)
  else openPoll(core, core.settings.preVote && context !== transferContext ? 'preCandidate' : 'candidate', context)
}

/**
 * A configuration takes effect when it is applied, so a committed change that is not yet applied may have removed this voter or changed
 * the quorum. The member waits for it.
 *
 * A halted member would wait forever, and may have the only complete log. With one unapplied change in that log, it acts like a member
 * that has not learned of the commit: the quorums of consecutive configurations overlap (Raft thesis 4.1). After two changes they need
 * not, and two leaders could be elected.
 */
function findObstacle(core: Core): string | undefined {
  const { log, halted } = core
  if (!core.promotable) return 'not a voter, or waiting for a snapshot or for storage'
  if (!isConfigOutdated(core) || (halted && log.count(log.applied, log.lastIndex, isConfChange) <= 1)) return undefined
  return 'a config change is not applied yet'
}

function isConfigOutdated({ log }: Core): boolean {
  return log.count(log.applied, log.committed, isConfChange) > 0
}

function openPoll(core: Core, role: Poll['role'], context: string): void {
  const term = core.term + 1
  core.become({ role, responses: new Map() }, role === 'candidate' ? term : core.term)
  if (role === 'candidate') core.voteFor(core.id)
  const { request, response } = messageTypes[role]
  const { term: logTerm, index } = core.log.lastId
  for (const to of core.config.electorate) {
    // This member's own vote is counted like any other, when its response arrives after the write.
    const fields = to === core.id ? { type: response } : { type: request, logTerm, index, context }
    core.send(newMessage({ ...fields, to, term }))
  }
}

/** Handles a response to a vote or pre-vote request. */
export function onPollResponse(core: Core, response: Message): void {
  learnCommit(core, response)
  const poll = core.state
  if (!('responses' in poll) || messageTypes[poll.role].response !== response.type) return
  const outcome = count(core, poll, response)
  if (outcome === 'open') return
  // A pre-vote's responses may carry a later term, which has not started.
  if (outcome === 'lost' || !mayUseWin(core, poll)) core.follow(noMember)
  else if (poll.role === 'preCandidate') openPoll(core, 'candidate', '')
  else Leadership.begin(core)
}

function count(core: Core, { responses }: Poll, response: Message): ReturnType<typeof pollOutcome> {
  const { recovery, starts } = core.fast
  const { from, reject, commit } = response
  if (recovery.lacksCommittedConfChange(response)) {
    core.log.commitTo(starts.committable(commit))
    return 'lost'
  }
  if (!reject) recovery.onGrant(response)
  if (!responses.has(from)) responses.set(from, !reject)
  const outcome = pollOutcome(core.config.voters, responses)
  core.logEvent('debug', 'counted a vote', { from, granted: !reject, outcome })
  return outcome
}

function mayUseWin(core: Core, { role }: Poll): boolean {
  // A halted member campaigns with an unapplied change, which may remove it once it applies again.
  if (!core.config.has(core.id)) return false
  // The other voters alone can grant a pre-vote, even while this member's storage is stalled.
  if (role === 'preCandidate') return !core.stalled
  // Fast votes must be counted in the configuration in which they were cast.
  return !(core.halted && core.fast.recovery.hasSlots && isConfigOutdated(core))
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
  // The newly committed entries may be an obstacle to the campaign.
  if (core.role !== 'follower') core.follow(noMember)
}
