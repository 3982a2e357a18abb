/** The leader's handling of ticks, responses and transport reports (Raft paper figure 2, "Leaders"). */
import { assert } from '../../base/assert.ts'
import type { Core, LeaderState } from './core.ts'
import { type EntryId, type Index, type MemberId, noMember } from './entry.ts'
import { type Message, newMessage } from './message.ts'
import type { Progress } from './progress.ts'
import { releasePostponedReads, respondToRead } from './reads.ts'
import { broadcastHeartbeat, sendAppend, sendCommit, sendNextEntries } from './replication.ts'

export function tickLeader(core: Core, leading: LeaderState): void {
  leading.ticks++
  if (leading.ticks >= leading.reviewTick) {
    leading.reviewTick = leading.ticks + core.settings.electionTicks
    if (core.settings.checkQuorum && !checkQuorum(core, leading)) return
    // Abort a transfer that has not completed within an election timeout, so that proposals are accepted again (thesis
    // 3.10).
    leading.transferee = noMember
  }
  if (leading.ticks % core.settings.heartbeatTicks === 0) {
    core.fast.committer?.admission.review()
    broadcastHeartbeat(core, leading)
  }
}

/**
 * A leader that cannot reach a quorum may already be deposed, so it steps down and lets clients try elsewhere (Raft
 * thesis 6.2).
 */
function checkQuorum(core: Core, leading: LeaderState): boolean {
  if (leading.progress.checkQuorum()) return true
  core.logEvent('warn', 'stepping down: no quorum is active')
  core.follow(noMember)
  return false
}

/** Commits the entries that a quorum holds. Returns true if the commit index advanced (Raft paper 5.3, 5.4.2). */
export function tryCommit(core: Core, leading: LeaderState): boolean {
  const { log, fast, term } = core
  // Only an entry of this term is committed by counting, and the earlier ones with it (Raft paper figure 8).
  const byMajority = log.tryCommit({ term, index: fast.starts.committable(leading.progress.quorumIndex) })
  const byVotes = fast.committer?.tryCommit() ?? false
  if (!byMajority && !byVotes) return false
  releasePostponedReads(core, leading)
  fast.offerSender?.releaseReadResponses()
  return true
}

/** Handles the acknowledgement or rejection of an append. */
export function onAppendResponse(core: Core, leading: LeaderState, progress: Progress, message: Message): void {
  progress.recentActive = true
  if (message.reject) onAppendRejected(core, progress, message)
  else onAppendAcknowledged(core, leading, progress, message)
}

/**
 * The logs do not match at the append's previous entry. The follower's hint is the highest index at which they may
 * still match, and the leader uses its own log to lower that index further; see `Log.lastPossiblyShared`.
 */
function onAppendRejected(core: Core, progress: Progress, { from, index, logTerm, rejectHint }: Message): void {
  const followerHas = { term: logTerm, index: rejectHint }
  const hint = logTerm > 0 ? findConflict(core, followerHas) : rejectHint
  const wasProbing = progress.isProbing
  if (!progress.onRejected(index, hint)) return
  // See `assertKeepsSharedEntries` for the reason.
  assert(
    !wasProbing || progress.next > Math.min(rejectHint, index - 1) || !core.log.matches(followerHas),
    'a leader never probes below the last entry that it shares with a follower',
    progress.next,
    rejectHint,
  )
  core.logEvent('debug', 'decreased the next index', { member: from, rejected: index, next: progress.next })
  sendAppend(core, progress)
}

/** Continues the search on disk if it reaches the start of the log in memory. */
function findConflict({ log, findOldConflict }: Core, followerHas: EntryId): Index {
  const { index } = log.lastPossiblyShared(followerHas)
  return index < log.firstIndex - 1 ? (findOldConflict?.({ term: followerHas.term, index }) ?? index) : index
}

function onAppendAcknowledged(core: Core, leading: LeaderState, progress: Progress, { from, index }: Message): void {
  // The follower has committed entries that this leader never had, so it must not count toward a quorum. It finds the
  // difference itself once this log is longer than its own: see `divergence.ts`.
  if (index > core.log.lastIndex) {
    core.logEvent('debug', 'ignored an acknowledgement beyond the end of the log', { member: from, index })
    return
  }
  if (!progress.onAcknowledged(index, core.log.firstIndex)) return
  if (tryCommit(core, leading)) for (const peer of leading.progress.peers) sendCommit(core, peer)
  // Otherwise only this follower may lack the commit index. Send it now instead of with the next heartbeat.
  else if (from !== core.id && progress.lacksCommit(core.log.committed)) sendCommit(core, progress)
  if (from === core.id) {
    core.fast.offerSender?.onStored(progress.match)
    return
  }

  // The window has free capacity again, possibly for several messages.
  while (sendNextEntries(core, progress)) {}
  if (from === leading.transferee && progress.match === core.log.lastIndex) sendTimeoutNow(core, leading)
}

/** Handles a heartbeat response. A follower that is behind or being probed gets one append, even if it was paused. */
export function onHeartbeatResponse(core: Core, leading: LeaderState, progress: Progress, message: Message): void {
  progress.recentActive = true
  progress.onHeartbeatResponse()
  if (progress.match < core.log.lastIndex || progress.isProbing) sendAppend(core, progress)
  for (const read of leading.reads.acknowledge(message.from, message.context, core.config.voters)) {
    respondToRead(core, read, read.index)
  }
}

/**
 * Transfers leadership to `to`: the leader stops accepting proposals and brings `to` up to date, and `to` then
 * campaigns immediately (Raft thesis 3.10). The transfer is aborted after an election timeout; see `tickLeader`.
 */
export function transferLeadership(core: Core, leading: LeaderState, to: MemberId): void {
  const progress = leading.progress.get(to)
  if (progress === undefined || !core.config.isVoter(to) || to === leading.transferee) return
  // A new request cancels the previous transfer, even if its target is the leader itself.
  leading.transferee = noMember
  if (to === core.id) return
  core.logEvent('info', 'transferring leadership', { to })
  leading.reviewTick = leading.ticks + core.settings.electionTicks
  leading.transferee = to
  if (progress.match === core.log.lastIndex) sendTimeoutNow(core, leading)
  else sendAppend(core, progress)
}

function sendTimeoutNow(core: Core, leading: LeaderState): void {
  assert(leading.transferee !== noMember, 'a transfer has a target')
  core.send(newMessage({ type: 'MsgTimeoutNow', to: leading.transferee }))
}
