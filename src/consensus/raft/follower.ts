/** A follower's dealings with its leader: it responds to the leader's messages, and passes requests on. */
import { BrokenInvariant } from '../../base/assert.ts'
import { acceptAppend, acceptSnapshot } from './accept.ts'
import type { Core } from './core.ts'
import { type Entry, type MemberId, noMember } from './entry.ts'
import { draftMessage, type Message, newMessage } from './message.ts'
import type { DropReason } from './ready.ts'

/** The leader holds an acknowledgement for entries that this member's log does not contain: the disk has lost them. */
export class LogRolledBack extends BrokenInvariant {
  constructor(acknowledged: number, lastIndex: number) {
    super(
      `this member acknowledged the log up to index ${acknowledged}, but its log ends at index ${lastIndex}. ` +
        'The data directory is an older copy (a restored disk or VM snapshot), or the disk has lost synced writes. ' +
        'Put the current directory back, or remove this member from the cluster and add it again with an empty data directory',
    )
  }
}

/** Handles an append, a heartbeat or a snapshot of the current term, whose sender is therefore its leader (Raft paper 5.2). */
export function onLeaderMessage(core: Core, message: Message): void {
  const { type, from } = message
  const { state } = core
  if (state.role === 'leader') {
    // Voters whose disks were rolled back have voted twice. Both leaders could keep a quorum, and serve different data.
    core.logEvent('error', 'stepping down because of a second leader in the same term', { from, type })
    core.follow(noMember)
    return
  }
  if (state.role === 'follower') state.leader = from
  else core.follow(from)
  core.timer.onLeaderSeen()
  if (type === 'MsgApp') respondToAppend(core, message)
  else if (type === 'MsgHeartbeat') respondToHeartbeat(core, message)
  else if (message.snapshot === undefined) core.logEvent('error', 'ignored a MsgSnap without a snapshot', { from })
  else core.acknowledge(from, acceptSnapshot(core, message.snapshot))
  core.fast.afterLeaderMessage(message)
}

function respondToAppend(core: Core, append: Message): void {
  const { from, logTerm, index } = append
  const shared = acceptAppend(core, append)
  if (shared !== undefined) {
    if (core.settings.earlyCommit) for (const listener of append.listeners) core.acknowledge(listener, shared)
    core.acknowledge(from, shared)
    return
  }
  const hint = core.log.lastPossiblyShared({ term: logTerm, index: Math.min(index, core.log.lastIndex) })
  core.logEvent('debug', 'rejected an append', { leader: from, index, hint: hint.index })
  core.send(
    newMessage({ type: 'MsgAppResp', to: from, index, reject: true, rejectHint: hint.index, logTerm: hint.term }),
  )
}

/** A heartbeat's commit index never exceeds what this member has acknowledged. */
function respondToHeartbeat(core: Core, { from, commit, context }: Message): void {
  const committable = core.fast.starts.committable(commit)
  if (committable > core.log.lastIndex) throw new LogRolledBack(committable, core.log.lastIndex)
  core.log.commitTo(committable)
  const response = draftMessage('MsgHeartbeatResp', from)
  response.context = context
  // See `early/held-reads.ts`.
  if (context !== '' && core.settings.earlyCommit) response.stored = core.log.durable
  core.send(response)
}

/**
 * Sends this member's term to the leader of an earlier term, which then steps down. A member that advanced its term while partitioned
 * could not rejoin otherwise, because voters with a working leader ignore its requests, and a learner cannot campaign at all.
 *
 * The term normally travels in an acknowledgement of index 0. If the receiver has become leader again in the meantime, that makes it resend
 * its log from the start. That log may hold this member's recovered entries under their original term, which would look like a conflict
 * here and truncate acknowledged entries. So a member with uncommitted recovered entries sends a rejection, which a current leader ignores.
 */
export function onStaleLeader(core: Core, { from }: Message): void {
  const { checkQuorum, preVote } = core.settings
  const canDeposeByCampaign = core.promotable && !checkQuorum && !preVote
  if (canDeposeByCampaign) return
  core.send(newMessage({ type: 'MsgAppResp', to: from, reject: core.fast.starts.hasUncommitted() }))
}

/** Passes a request on to the leader, if there is one. The sender is kept, so that the response goes directly to it. */
export function forward(core: Core, { type, from, logTerm, context }: Message): void {
  if (core.leader !== noMember) core.send(newMessage({ type, to: core.leader, from, logTerm, context }))
}

export function forwardProposal(core: Core, from: MemberId, entries: readonly Entry[]): DropReason | undefined {
  if (core.leader === noMember) return 'noLeader'
  if (core.settings.disableProposalForwarding) return 'forwardingOff'
  core.send(newMessage({ type: 'MsgProp', to: core.leader, from, entries }))
  return undefined
}
