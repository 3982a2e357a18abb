/** Log replication from the leader to its followers (Raft paper 5.3), with flow control. */
import { assert } from '../../base/assert.ts'
import type { Core, LeaderState } from './core.ts'
import { countFitting, type Entry, noEntries, type Term } from './entry.ts'
import { draftMessage, newMessage } from './message.ts'
import type { Progress } from './progress.ts'

/** Sends every follower the entries that it lacks, or at least the commit index. */
export function broadcastAppend(core: Core, leading: LeaderState): void {
  for (const peer of leading.progress.peers) sendAppend(core, peer)
}

/** Sends the followers as many of the entries that they lack as their windows allow. */
export function broadcastNextEntries(core: Core, leading: LeaderState): void {
  for (const peer of leading.progress.peers) {
    // A probe may have to be empty.
    if (peer.isProbing) sendAppend(core, peer)
    else while (sendNextEntries(core, peer)) {}
  }
}

/**
 * Like `sendAppend`, but skips the empty append if the follower can work out the commit index itself, from an early-
 * commit offer.
 */
export function sendCommit(core: Core, peer: Progress): void {
  serve(core, peer, !core.fast.offerSender?.derivesCommit(peer.id))
}

/**
 * Sends an append even if there are no entries. An empty append still carries the commit index and checks that the logs
 * match.
 */
export function sendAppend(core: Core, peer: Progress): void {
  serve(core, peer, true)
}

/** Sends an append only if there are entries. Returns true if a message was sent, in which case more may be pending. */
export function sendNextEntries(core: Core, peer: Progress): boolean {
  return serve(core, peer, false)
}

/** What a follower needs next: entries with the term of the entry before them, a snapshot, or nothing that can be sent now. */
type Supply = { readonly previousTerm: Term; readonly entries: readonly Entry[] } | 'snapshot' | undefined

function serve(core: Core, peer: Progress, evenIfEmpty: boolean): boolean {
  if (peer.isPaused) return false
  const supply = supplyFromMemory(core, peer) ?? supplyFromDisk(core, peer)
  if (supply === 'snapshot') return sendSnapshot(core, peer)
  if (supply === undefined || (supply.entries.length === 0 && !evenIfEmpty)) return false
  const append = draftMessage('MsgApp', peer.id)
  append.index = peer.next - 1
  append.logTerm = supply.previousTerm
  append.commit = core.log.committed
  append.entries = peer.onAppend(supply.entries, append.commit)
  core.send(append)
  return true
}

/**
 * With a full window, each heartbeat response still allows one empty append. If all appends in flight were lost, the leader
 * finds out when the empty one is rejected.
 */
function supplyFromMemory({ log, fast, settings }: Core, { next, hasRoom }: Progress): Supply {
  const previousTerm = log.term(next - 1)
  if (previousTerm === undefined) return undefined
  const entries = hasRoom ? log.read(next, log.lastIndex, settings.maxSizePerMessage) : noEntries
  return { previousTerm, entries: fast.starts.extendToEndOfStart(entries) }
}

/** A follower that has not responded lately is not worth a disk read or a snapshot. */
function supplyFromDisk({ log, readOldEntries, settings }: Core, { next, hasRoom, recentActive }: Progress): Supply {
  if (!recentActive) return undefined
  const old = readOldEntries?.(next) ?? 'compacted'
  if (old === 'unavailable') return undefined
  if (old === 'compacted') return 'snapshot'
  // The disk may hold later entries that this leader has overwritten in memory.
  const usable = hasRoom ? Math.min(old.entries.length, log.firstIndex - next) : 0
  const entries = old.entries.slice(0, countFitting(old.entries, settings.maxSizePerMessage, 0, usable))
  // An append must not end inside a leader's start, whose remainder may not have been read.
  return entries.at(-1)?.mark === 'recovered' ? 'snapshot' : { previousTerm: old.previousTerm, entries }
}

/** Raft paper 7. Returns false if no snapshot is available now. */
function sendSnapshot(core: Core, peer: Progress): boolean {
  const snapshot = core.getSnapshot()
  if (snapshot === undefined) return false
  assert(snapshot.index > 0, 'a truncated log has a snapshot', peer.id)
  core.logEvent('info', 'sending a snapshot', { to: peer.id, index: snapshot.index, match: peer.match })
  peer.onSnapshot(snapshot.index)
  core.send(newMessage({ type: 'MsgSnap', to: peer.id, snapshot }))
  return true
}

/** Sends a heartbeat to every follower (Raft paper 5.2). */
export function broadcastHeartbeat(core: Core, leading: LeaderState): void {
  const context = leading.reads.startRound()
  for (const peer of leading.progress.peers) {
    const heartbeat = draftMessage('MsgHeartbeat', peer.id)
    heartbeat.commit = peer.onHeartbeat(core.log.committed)
    heartbeat.context = context
    core.send(heartbeat)
  }
}
