/** Configuration, counters and status of the fast path. */
import type { MemberId } from '../entry.ts'

/** The limits only bound work and memory. Safety does not depend on them, so they may differ between members. */
export interface FastPathOptions {
  /** Number of slots above the commit index that this member may propose into or vote for. */
  readonly window: number
  /** Larger proposals take the classic path. */
  readonly maxEntryBytes: number
  /** Maximum number of this member's fast proposals that the leader has not appended yet. */
  readonly maxInflight: number
  /** The leader closes the fast path if it has more uncommitted entries than this. */
  readonly maxPending: number
  /**
   * Returns the id that identifies a proposal in votes, or undefined if the data must take the classic path. Two fast
   * proposals with the same id must have the same bytes. Data with an id may be committed twice, and in a later term
   * than it was proposed in.
   */
  readonly idOf: (data: Buffer) => string | undefined
  /**
   * True if the round trip to member `id` is so short that saving it is not worth the cost of fast votes. If unset, no
   * member is near.
   */
  readonly isNear?: ((id: MemberId) => boolean) | undefined
}

/** Returns the id of `data`, or undefined if it is not eligible for the fast path. */
export function entryIdIfEligible({ maxEntryBytes, idOf }: FastPathOptions, data: Buffer): string | undefined {
  return data.length > 0 && data.length <= maxEntryBytes ? idOf(data) : undefined
}

/** False if no proposal is small enough for a slot. A proposal's id alone exceeds one byte. */
export function admitsSlots({ maxEntryBytes }: Pick<FastPathOptions, 'maxEntryBytes'>): boolean {
  return maxEntryBytes > 1
}

/** The maximums limit a full window of entries to 16 MiB, because it must fit in one message after an election. */
export const fastPathLimits = {
  window: { default: 64, max: 256 },
  maxEntryBytes: { default: 16 * 1024, max: 64 * 1024 },
  maxInflight: { default: 16, max: 256 },
  maxPending: { default: 8, max: 256 },
} as const

export type FastPathLimits = Pick<FastPathOptions, keyof typeof fastPathLimits>

/** @throws RangeError naming the invalid limit */
export function checkFastPathOptions(options: FastPathOptions): void {
  for (const [name, { max }] of Object.entries(fastPathLimits)) {
    const value = options[name as keyof typeof fastPathLimits]
    if (Number.isInteger(value) && value >= 1 && value <= max) continue
    throw new RangeError(`wrong raft config: fastPath.${name} must be an integer from 1 to ${max}, got ${value}`)
  }
}

/**
 * Why a leader keeps the fast path closed.
 *
 * - `starting`: the leader's first entry is not committed yet.
 * - `members`: a member has the fast path disabled or has not responded in this term.
 * - `earlyCommit`: the group has two or three voters, for which early commit is faster.
 * - `noSlots`: the options admit no slots.
 * - `quorum`: too few voters are responding.
 * - `near`: a majority is close to the leader.
 * - `contention`: recent proposals were mostly not committed by votes.
 */
export type GateReason =
  | 'starting'
  | 'transfer'
  | 'confChange'
  | 'members'
  | 'earlyCommit'
  | 'noSlots'
  | 'quorum'
  | 'near'
  | 'load'
  | 'contention'

/**
 * `leader`: the leader has closed the fast path, and its own status gives the reason. `cooling`: this member is backing
 * off, because the leader recently gave its slot to another proposal.
 */
export type ClosedReason = GateReason | 'off' | 'noLeader' | 'leader' | 'learner' | 'cooling'

/** Counters since this member started. */
export interface FastCounters {
  /**
   * Proposals made by this member as a follower. `fast`: the proposal got its slot.
   * `dropped`: the term ended before the outcome was known.
   */
  readonly proposals: Record<'fast' | 'classic' | 'lostSlot' | 'dropped', number>
  readonly votes: Record<'cast' | 'repeated' | 'occupied' | 'notReady', number>
  /** Entries that this member committed by votes as leader. */
  commits: number
  readonly closed: Record<GateReason, number>
  readonly recovered: Record<'decided' | 'voted', number>
  /** Fast entries that moved from a truncated log into slots. */
  evidenceKept: number
}

export function newFastCounters(): FastCounters {
  return {
    proposals: { fast: 0, classic: 0, lostSlot: 0, dropped: 0 },
    votes: { cast: 0, repeated: 0, occupied: 0, notReady: 0 },
    commits: 0,
    closed: {
      starting: 0,
      transfer: 0,
      confChange: 0,
      members: 0,
      earlyCommit: 0,
      noSlots: 0,
      quorum: 0,
      near: 0,
      load: 0,
      contention: 0,
    },
    recovered: { decided: 0, voted: 0 },
    evidenceKept: 0,
  }
}

export interface FastStatus {
  readonly open: boolean
  /** Undefined while open. */
  readonly reason: ClosedReason | undefined
  /** Members that report the fast path as disabled. Known only to a leader that has it enabled. */
  readonly lacking: readonly MemberId[]
  /** Number of slots in use. */
  readonly slots: number
  /** The live counters, not a copy. */
  readonly counters: Readonly<FastCounters>
}
