/**
 * The Raft storage that a region uses in the global group. It is also the state machine of the local group: it changes
 * only through committed entries of the local log, so it is identical on every member of the region.
 */
import { assert } from '../../../base/assert.ts'
import { decodeConfChange } from '../../../consensus/raft/conf-change-codec.ts'
import { type ConfState, emptyConfState, toConfChangeV2 } from '../../../consensus/raft/conf-state.ts'
import { type Entry, type Index, isConfChange, type MemberId, noData, noMember } from '../../../consensus/raft/entry.ts'
import { MemoryStorage } from '../../../consensus/raft/memory-storage.ts'
import { draftMessage, type Message } from '../../../consensus/raft/message.ts'
import type { HardState } from '../../../consensus/raft/storage.ts'
import { GlobalWrite } from '../../../generated/keelson/regions.ts'
import { peerCodec } from '../../member/peers/peer-codec.ts'
import type { RegionId } from './ports.ts'

/** The leader of the global group: the leading region, and the member that leads that region. */
export interface Lead {
  readonly leadingRegion: RegionId
  readonly leader: MemberId
}

export const noLead: Lead = { leadingRegion: noMember, leader: noMember }

/** @param write the fields of a `MsgStorageAppend` */
export function encodeWrite(write: Partial<Message>, { leadingRegion, leader }: Lead, decided: Index = 0): Buffer {
  const message = Object.assign(draftMessage('MsgApp', noMember), write, {
    type: 'MsgApp',
    to: noMember,
    from: noMember,
  } as const)
  const content = peerCodec.encode(message)
  return GlobalWrite.encode({ content, vote: write.vote, base: write.snapshot?.index, decided, leadingRegion, leader })
}

/** Returns the entries, slots, snapshot and commit index of a write. */
export function decodeWrite(write: Buffer): Message {
  const { content } = GlobalWrite.decode(write)
  return peerCodec.decode(content, 0, content.length)
}

/** Returns the index of the snapshot in a write, or 0. The entries up to it are committed, but are not in the write. */
export function readBaseIndex(write: Buffer): Index {
  return GlobalWrite.decode(write).base
}

export class GlobalStore extends MemoryStorage {
  /** The configuration as of the commit index. */
  confState: ConfState = emptyConfState
  /** The global leader according to the last write. */
  lead = noLead
  /** Everything up to this index is committed. After an early commit it is ahead of the hard state. */
  decided: Index = 0

  override initialState(): ReturnType<MemoryStorage['initialState']> {
    return { ...super.initialState(), confState: this.confState }
  }

  get hardState(): HardState {
    return super.initialState().hardState
  }

  apply(write: Buffer): void {
    const { content, vote, leadingRegion, leader, decided } = GlobalWrite.decode(write)
    const { snapshot, entries, slots, term, commit } = peerCodec.decode(content, 0, content.length)
    this.lead = { leadingRegion, leader }
    if (snapshot !== undefined && this.applySnapshot(snapshot)) this.confState = snapshot.confState
    this.append(entries)
    this.putSlots(slots)
    this.decided = Math.max(this.decided, decided, commit)
    if (term === 0) return
    const before = this.hardState
    assert(term >= before.term, "a region's term never decreases", term, before.term)
    assert(commit >= before.commit, "a region's commit index never decreases", commit, before.commit)
    this.setHardState({ term, vote, commit })
    for (const entry of this.between(Math.max(before.commit, snapshot?.index ?? 0), commit)) {
      if (isConfChange(entry)) this.confState = applyRegionChange(this.confState, entry)
    }
  }

  /** Entries after `after`, up to and including `last`. */
  between(after: Index, last: Index): readonly Entry[] {
    const entries = this.entries({ from: after + 1, to: last + 1, bytesMax: Number.POSITIVE_INFINITY })
    assert(
      typeof entries !== 'string',
      'a member holds the entries that its region has truncated',
      after,
      this.firstIndex(),
    )
    return entries
  }

  /** Returns a single write that rebuilds this store from empty, without the committed entries. */
  save(): Buffer {
    const { hardState, confState } = this
    const { commit } = hardState
    if (commit > this.snapshot().index) this.createSnapshot({ index: commit, confState, data: noData })
    const entries = this.between(commit, this.lastIndex())
    return encodeWrite(
      { ...hardState, snapshot: this.snapshot(), entries, slots: this.slots() },
      this.lead,
      this.decided,
    )
  }
}

/** Regions change one at a time, so the configuration is never joint. */
function applyRegionChange(before: ConfState, entry: Entry): ConfState {
  const [change, ...more] = toConfChangeV2(decodeConfChange(entry)).changes
  assert(change !== undefined && more.length === 0, 'regions change one at a time', entry.index)
  const list = (ids: readonly RegionId[], joins: boolean): RegionId[] =>
    [...ids.filter((id) => id !== change.nodeId), ...(joins ? [change.nodeId] : [])].sort((a, b) => (a < b ? -1 : 1))
  return {
    ...before,
    voters: list(before.voters, change.type === 'addNode'),
    learners: list(before.learners, change.type === 'addLearnerNode'),
  }
}
