/**
 * How a member responds to a candidate, whatever the request's term (Raft paper 5.2 and 5.4.1). Learners respond too: a promoted learner
 * may not know of its promotion yet, and its vote may be needed for a majority.
 */
import type { Core } from './core.ts'
import { noMember } from './entry.ts'
import { type Message, newMessage, transferContext } from './message.ts'

/**
 * - `ignore`: send nothing, and keep the current term.
 * - `outdated`: tell the candidate this member's later term.
 * - `deny`, `grant`: adopt the term of a real election, and respond.
 */
type Decision = 'ignore' | 'outdated' | 'deny' | 'grant'

function decide(core: Core, { type, from, term, logTerm, index, context }: Message): Decision {
  if (term < core.term) {
    // Without a response to its pre-vote, a candidate with a lower term but a longer log might retry forever. And a candidate asks only
    // the voters in its configuration, so a voter that is not in it yet never learns its term, but may be the only one that can win.
    const needsTerm = type === 'MsgPreVote' || (core.role === 'candidate' && !core.config.isVoter(from))
    return needsTerm ? 'outdated' : 'ignore'
  }
  if (term > core.term) {
    const trustsLeader = core.settings.checkQuorum && core.leader !== noMember && core.timer.isRecent
    if (trustsLeader && context !== transferContext) return 'ignore'
  } else if (core.vote !== from && (core.vote !== noMember || core.leader !== noMember)) {
    // This term has its candidate or its leader. A repeated request gets the same response as the first.
    return 'deny'
  }
  return core.log.isAheadOf({ term: logTerm, index }) ? 'deny' : 'grant'
}

/** Handles a `MsgVote` or `MsgPreVote` of any term. */
export function onPollRequest(core: Core, request: Message): void {
  const decision = decide(core, request)
  if (decision === 'ignore') return
  const { type, from, term, logTerm, index } = request
  const isBinding = type === 'MsgVote'
  if (isBinding && term > core.term) core.follow(noMember, term)

  const reject = decision !== 'grant'
  const response = newMessage({ type: isBinding ? 'MsgVoteResp' : 'MsgPreVoteResp', to: from, term, reject })
  if (decision === 'grant' && isBinding) {
    core.voteFor(from)
    core.fast.recovery.addHints(response, { term: logTerm, index })
  }
  if (decision === 'deny') {
    core.logEvent('info', 'rejected a vote request', { candidate: from, lastTerm: logTerm, lastIndex: index })
    // See `learnCommit`.
    if (!core.config.isVoter(core.id)) {
      response.index = core.log.committed
      response.logTerm = core.log.knownTerm(core.log.committed)
    }
  }
  core.send(response)
}
