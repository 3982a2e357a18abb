/**
 * A follower's handling of the leader's messages (Raft paper figure 2, AppendEntries, and figure 13, InstallSnapshot).
 */
import { assert, BrokenInvariant } from '../../base/assert.ts'
import { Configuration } from './configuration.ts'
import type { Core } from './core.ts'
import { checkCommittedPrefix } from './divergence.ts'
import { type Entry, type EntryId, type MemberId, noMember } from './entry.ts'
import { draftMessage, type Message, newMessage } from './message.ts'
import type { DropReason } from './ready.ts'
import type { Snapshot } from './storage.ts'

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
  if (type === 'MsgApp') onAppend(core, message)
  else if (type === 'MsgHeartbeat') onHeartbeat(core, message)
  else onSnapshot(core, message)
  core.fast.afterLeaderMessage(message)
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

/** Handles `MsgApp`: new entries, or a probe for the point where the logs match. */
function onAppend(core: Core, { from, term, logTerm, index, entries, commit }: Message): void {
  assert(term === core.term, 'appends from other terms are filtered out earlier', term, core.term)
  const { log } = core
  if (index <= log.committed) checkCommittedPrefix(log, { term: logTerm, index }, entries)
  // The append is stale. The committed entries already match the leader's log.
  if (index < log.committed) {
    core.acknowledge(from, log.committed)
    return
  }
  // The leader's copy of the last committed entry may have another term, if it was recovered from the fast path.
  const previous = { term: index === log.committed ? log.knownTerm(index) : logTerm, index }
  if (log.matches(previous)) {
    if (index < log.lastIndex) assertKeepsSharedEntries(core, entries)
    const admitted = core.fast.beforeAppend(previous, entries)
    const lastNew = index + admitted.length
    log.append(log.missing(admitted))
    // Commit only as far as this append has verified, because the rest of the log may still diverge (figure 2, rule 5).
    log.commitTo(core.fast.starts.committable(Math.min(commit, lastNew)))
    core.acknowledge(from, lastNew)
    return
  }
  const hint = log.lastPossiblyShared({ term: logTerm, index: Math.min(index, log.lastIndex) })
  core.logEvent('debug', 'rejected an append', { leader: from, index, hint: hint.index })
  core.send(
    newMessage({ type: 'MsgAppResp', to: from, index, reject: true, rejectHint: hint.index, logTerm: hint.term }),
  )
}

/**
 * A leader never probes below the last entry that it shares with a follower. The fast path relies on this, because an
 * earlier entry may have a different term in each log (see "One entry with two terms" in docs/internals/fast-path.md).
 * Such an entry would look like a conflict, and the follower would truncate entries that it has acknowledged.
 *
 * The follower knows that an entry is shared if it has the leader's term or is part of the append.
 */
function assertKeepsSharedEntries({ log, term }: Core, entries: readonly Entry[]): void {
  const [conflict] = log.missing(entries)
  if (conflict === undefined || conflict.index > log.lastIndex) return
  const sharesLater =
    log.lastId.term === term || entries.some((each) => each.index > conflict.index && log.matches(each))
  assert(!sharesLater, 'a leader never probes below the last entry that it shares with a follower', conflict.index)
}

/** Handles a heartbeat. The leader never sends a commit index beyond this follower's match index. */
function onHeartbeat(core: Core, { from, commit, context }: Message): void {
  const committable = core.fast.starts.committable(commit)
  if (committable > core.log.lastIndex) throw new LogRolledBack(committable, core.log.lastIndex)
  core.log.commitTo(committable)
  const response = draftMessage('MsgHeartbeatResp', from)
  response.context = context
  core.send(response)
}

/**
 * Handles `MsgSnap`, which the leader sends when it has truncated the entries that this member needs (Raft paper 7).
 */
function onSnapshot(core: Core, { from, snapshot }: Message): void {
  if (snapshot === undefined) {
    core.logEvent('error', 'ignored a MsgSnap without a snapshot', { from })
    return
  }
  const { log } = core
  const restored = tryRestore(core, snapshot)
  core.logEvent('info', restored ? 'restored a snapshot' : 'ignored a snapshot that is not needed', {
    index: snapshot.index,
  })
  core.acknowledge(from, restored ? log.lastIndex : log.committed)
}

/**
 * True if `snapshot` must be installed. It is not needed if the log contains its last entry: the log is then committed
 * up to that entry, and the later entries, which may have been acknowledged, are kept (figure 13, rule 6).
 */
export function needsSnapshot({ log }: Core, snapshot: EntryId): boolean {
  return snapshot.index > log.committed && !log.matches(snapshot)
}

function tryRestore(core: Core, snapshot: Snapshot): boolean {
  const { log } = core
  if (snapshot.index <= log.committed) return false
  const config = Configuration.from(snapshot.confState)
  if (!config.has(core.id)) {
    core.logEvent('warn', 'ignored a snapshot whose configuration does not include this member', {
      index: snapshot.index,
    })
    return false
  }
  if (!needsSnapshot(core, snapshot)) {
    log.commitTo(snapshot.index)
    return false
  }
  log.replaceWith(snapshot)
  core.configure(config)
  return true
}
