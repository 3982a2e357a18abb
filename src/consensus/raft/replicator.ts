/**
 * Brings one follower's log up to the leader's (Raft paper 5.3 and 7). `Progress` knows where the follower stands and whether it may be
 * sent anything. This file finds what to send: entries from memory, entries from the disk, or a snapshot.
 */
import { assert } from '../../base/assert.ts'
import type { Core } from './core.ts'
import { countFitting, type Entry, type EntryId, type Index, noEntries, type Term } from './entry.ts'
import { draftMessage, type Message, type MessageDraft, newMessage } from './message.ts'
import type { Progress } from './progress.ts'

/** How many messages an occasion calls for. The first `min` appends are sent even without entries. */
export interface SendCount {
  readonly min: number
  readonly max: number
}

/** An empty append still carries the commit index, and checks that the logs match. */
export const oneAppend: SendCount = { min: 1, max: 1 }
export const nextEntries: SendCount = { min: 0, max: 1 }
export const fullWindow: SendCount = { min: 0, max: Number.POSITIVE_INFINITY }

/** Sends fewer messages than `min` only if the follower is paused, or if its entries cannot be had now. */
export function feed(core: Core, peer: Progress, { min, max }: SendCount): void {
  for (let sent = 0; sent < max && !peer.isPaused; sent++) {
    const supply = supplyFromMemory(core, peer) ?? supplyFromDisk(core, peer)
    if (supply === undefined || (supply !== 'snapshot' && supply.entries.length === 0 && sent >= min)) return
    const message = supply === 'snapshot' ? snapshotFor(core, peer) : appendFor(core, peer, supply)
    if (message === undefined) return
    core.send(message)
  }
}

/**
 * Moves a follower back after it has rejected an append, and probes there. Its hint is the last entry at which the logs may still match,
 * and the leader's own log may lower that further; see `Log.lastPossiblyShared`.
 */
export function backUp(core: Core, peer: Progress, { index, logTerm, rejectHint }: Message): void {
  const hint = { term: logTerm, index: rejectHint }
  const wasProbing = peer.isProbing
  if (!peer.onRejected(index, logTerm > 0 ? lastPossiblyShared(core, hint) : rejectHint)) return
  // See `assertKeepsSharedEntries` for the reason.
  assert(
    !wasProbing || peer.next > Math.min(rejectHint, index - 1) || !core.log.matches(hint),
    'a leader never probes below the last entry that it shares with a follower',
    peer.next,
    rejectHint,
  )
  core.logEvent('debug', 'decreased the next index', { member: peer.id, rejected: index, next: peer.next })
  feed(core, peer, oneAppend)
}

/** Continues the search on disk if it reaches the start of the log in memory. */
function lastPossiblyShared({ log, findOldConflict }: Core, hint: EntryId): Index {
  const { index } = log.lastPossiblyShared(hint)
  return index < log.firstIndex - 1 ? (findOldConflict?.({ term: hint.term, index }) ?? index) : index
}

/** The entries that a follower needs next, with the term of the entry before them. */
interface Supply {
  readonly previousTerm: Term
  readonly entries: readonly Entry[]
}

/**
 * With a full window, each heartbeat response still allows one empty append. If all appends in flight were lost, the leader
 * finds out when the empty one is rejected.
 */
function supplyFromMemory({ log, fast, settings }: Core, { next, hasRoom }: Progress): Supply | undefined {
  const previousTerm = log.term(next - 1)
  if (previousTerm === undefined) return undefined
  const entries = hasRoom ? log.read(next, log.lastIndex, settings.maxSizePerMessage) : noEntries
  return { previousTerm, entries: fast.starts.extendToEndOfStart(entries) }
}

/** Undefined while the disk is read. A follower that has not responded lately is not worth a disk read or a snapshot. */
function supplyFromDisk(
  { log, readOldEntries, settings }: Core,
  { next, hasRoom, recentActive }: Progress,
): Supply | 'snapshot' | undefined {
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

function appendFor({ log, leadership }: Core, peer: Progress, { previousTerm, entries }: Supply): MessageDraft {
  const append = draftMessage('MsgApp', peer.id)
  append.index = peer.next - 1
  append.logTerm = previousTerm
  append.commit = log.committed
  append.entries = peer.onAppend(entries, log.committed)
  const offers = leadership?.offers
  if (offers !== undefined && append.entries.length > 0 && append.index + append.entries.length > log.committed) {
    append.listeners = offers.listenersOf(peer.id, append.index)
  }
  return append
}

/** Undefined if no snapshot is available now. */
function snapshotFor(core: Core, peer: Progress): MessageDraft | undefined {
  const snapshot = core.getSnapshot()
  if (snapshot === undefined) return undefined
  assert(snapshot.index > 0, 'a truncated log has a snapshot', peer.id)
  core.logEvent('info', 'sending a snapshot', { to: peer.id, index: snapshot.index, match: peer.match })
  peer.onSnapshot(snapshot.index)
  return newMessage({ type: 'MsgSnap', to: peer.id, snapshot })
}
