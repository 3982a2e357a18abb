/**
 * Represents storage work as messages, so that it can complete asynchronously while other work continues (Raft thesis
 * 10.2.1: the leader writes to its disk in parallel with replication).
 */
import type { Core } from './core.ts'
import { appendThread, applyThread, type Entry, type Slot } from './entry.ts'
import { draftMessage, type Message } from './message.ts'
import type { HardState, Snapshot } from './storage.ts'

/** The state that one write persists. */
export interface StorageWrite {
  readonly entries: readonly Entry[]
  readonly slots: readonly Slot[]
  readonly hardState: HardState | undefined
  readonly snapshot: Snapshot | undefined
}

/**
 * Builds the write request, with all messages that wait for it attached. Returns undefined if there is nothing to write
 * and no message is waiting. An empty write is still ordered after the earlier writes, so its responses are not sent
 * too early.
 */
export function storageAppend(core: Core, write: StorageWrite): Message | undefined {
  const { entries, hardState, snapshot } = write
  const waiting = core.messagesAfterAppend
  if (entries.length === 0 && hardState === undefined && snapshot === undefined && waiting.length === 0) {
    return undefined
  }
  // The waiting messages go before `response`, because stepping `response` removes the new entries from the unstable
  // log, and the leader's own acknowledgement still looks up their terms.
  const response = storageAppendResponse(core, write)
  const message = draftMessage('MsgStorageAppend', appendThread)
  message.from = core.id
  message.entries = entries
  message.slots = write.slots
  if (hardState !== undefined) {
    message.term = hardState.term
    message.vote = hardState.vote
    message.commit = hardState.commit
  }
  message.snapshot = snapshot
  message.responses = response === undefined ? waiting : [...waiting, response]
  return message
}

/**
 * Builds the message that notifies this member that everything passed to storage so far is durable. Returns undefined
 * if nothing is unstable.
 *
 * The message names the last log entry and the term in which the write was requested. The term prevents an ABA problem.
 * Suppose one leader's entries are being written, a second leader replaces them, and the first leader returns and
 * restores them. The first write's acknowledgement would match the log again, while the second write is still pending,
 * and its entries could then be read from storage. Every new leader has a new term, so acknowledgements from an earlier
 * term are ignored.
 *
 * For the same reason the message is attached to *every* write while any entry is unstable. A term change always causes
 * a write, because the new term must be stored. That write's message replaces the ignored acknowledgement.
 */
export function storageAppendResponse(core: Core, { snapshot }: StorageWrite): Message | undefined {
  const unstable = !core.log.unstable.isEmpty
  if (!unstable && snapshot === undefined) return undefined
  const message = draftMessage('MsgStorageAppendResp', core.id)
  message.from = appendThread
  message.term = core.term
  message.snapshot = snapshot
  if (unstable) {
    message.index = core.log.lastIndex
    message.logTerm = core.log.knownTerm(message.index)
  }
  return message
}

/** Builds the request to apply `entries`. It has no term, because committed entries are valid in any term. */
export function storageApply(core: Core, entries: readonly Entry[]): Message {
  const message = draftMessage('MsgStorageApply', applyThread)
  message.from = core.id
  message.entries = entries
  message.responses = [storageApplyResponse(core, entries)]
  return message
}

/** Builds the message that notifies this member that `entries` are applied. */
export function storageApplyResponse(core: Core, entries: readonly Entry[]): Message {
  const message = draftMessage('MsgStorageApplyResp', core.id)
  message.from = applyThread
  message.entries = entries
  return message
}
