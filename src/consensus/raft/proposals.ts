/**
 * Handles proposals: each is dropped with a reason, appended by the leader, or forwarded to the leader (Raft paper 5.3,
 * 8).
 */
import { MalformedConfChange, tryDecodeConfChange } from './conf-change-codec.ts'
import { toConfChangeV2 } from './conf-state.ts'
import type { Core, LeaderState } from './core.ts'
import { type Entry, type EntryMark, type Index, type MemberId, noData, noMember, totalDataBytes } from './entry.ts'
import { newMessage } from './message.ts'
import type { DropReason } from './ready.ts'
import { broadcastAppend } from './replication.ts'

/** Appends the leader's own proposals as one batch, with one append to each follower. */
export function proposeData(core: Core, leading: LeaderState, data: readonly Buffer[]): DropReason | undefined {
  let bytes = 0
  for (const each of data) bytes += each.length
  const dropped = checkCanPropose(core, leading) ?? increaseUncommittedSize(core, leading, bytes)
  if (dropped !== undefined) return dropped

  const { term } = core
  const first = core.log.lastIndex + 1
  const entries: Entry[] = new Array(data.length)
  for (let i = 0; i < data.length; i++) {
    entries[i] = { term, index: first + i, type: 'normal', data: data[i] as Buffer }
  }
  replicate(core, leading, entries)
  return undefined
}

/** Appends proposals that were forwarded or may change the configuration, and assigns their terms and indexes. */
export function proposeEntries(
  core: Core,
  leading: LeaderState,
  proposed: readonly Entry[],
  mark?: EntryMark,
): DropReason | undefined {
  const rejection = checkCanPropose(core, leading)
  if (rejection !== undefined) return rejection

  const { term } = core
  const first = core.log.lastIndex + 1
  let { pendingConfIndex } = leading
  const entries = proposed.map(({ type, data }, i): Entry => {
    const index = first + i
    if (type === 'normal') return mark === undefined ? { term, index, type, data } : { term, index, type, data, mark }
    const reason = checkConfChange(core, { type, data }, pendingConfIndex)
    if (reason === undefined) {
      pendingConfIndex = index
      return { term, index, type, data }
    }
    // Replace the change with an empty entry, from which the proposer learns that it was rejected.
    core.logEvent('info', 'ignored a config change', { reason })
    return { term, index, type: 'normal', data: noData }
  })
  const dropped = increaseUncommittedSize(core, leading, totalDataBytes(entries))
  if (dropped !== undefined) return dropped
  leading.pendingConfIndex = pendingConfIndex
  replicate(core, leading, entries)
  return undefined
}

function checkCanPropose(core: Core, leading: LeaderState): DropReason | undefined {
  if (!core.config.has(core.id)) return 'removed'
  // The log must stop growing so that the transferee can catch up (Raft thesis 3.10).
  return leading.transferee === noMember ? undefined : 'transferring'
}

/**
 * Enforces the limit on uncommitted bytes. The first proposal is accepted regardless of size. A proposal without data
 * is always accepted, so that a leader's no-op entry and the exit from a joint configuration are never dropped.
 */
function increaseUncommittedSize(core: Core, leading: LeaderState, bytes: number): DropReason | undefined {
  const total = leading.uncommittedBytes + bytes
  if (leading.uncommittedBytes > 0 && bytes > 0 && total > core.settings.maxUncommittedEntriesSize) {
    return 'tooMuchUncommitted'
  }
  leading.uncommittedBytes = total
  return undefined
}

/** Releases the uncommitted-bytes budget of entries that have been applied. */
export function reduceUncommittedSize(leading: LeaderState, bytes: number): void {
  // Entries from earlier terms were never counted, so `bytes` may exceed the total.
  leading.uncommittedBytes = Math.max(0, leading.uncommittedBytes - bytes)
}

/**
 * Returns the reason to reject a config change, or undefined if it may be appended. A change is allowed only once the
 * previous one is applied (Raft thesis 4.1, 4.3). It will therefore be applied to the current configuration and can be
 * validated now. An invalid change found at apply time would stop every member.
 */
function checkConfChange(
  core: Core,
  proposal: Pick<Entry, 'type' | 'data'>,
  pendingConfIndex: Index,
): string | undefined {
  const change = tryDecodeConfChange(proposal)
  if (change instanceof MalformedConfChange) return change.message
  if (core.settings.disableConfChangeValidation) return undefined
  if (pendingConfIndex > core.log.applied) return `another change may be pending at index ${pendingConfIndex}`
  if (toConfChangeV2(change).changes.length === 0 && !core.config.isJoint) return 'a change needs a step'
  const next = core.config.after(change)
  return typeof next === 'string' ? next : undefined
}

function replicate(core: Core, leading: LeaderState, entries: readonly Entry[]): void {
  core.log.append(entries)
  // The leader counts towards the quorum only when its own acknowledgement arrives, after the entries are durable.
  core.acknowledge(core.id, core.log.lastIndex)
  broadcastAppend(core, leading)
}

/** Forwards a proposal from a non-leader to the leader. */
export function forwardProposal(core: Core, from: MemberId, entries: readonly Entry[]): DropReason | undefined {
  if (core.leader === noMember) return 'noLeader'
  if (core.settings.disableProposalForwarding) return 'forwardingOff'
  core.send(newMessage({ type: 'MsgProp', to: core.leader, from, entries }))
  return undefined
}
