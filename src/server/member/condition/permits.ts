/** The conditions that a member can be in, and what each permits. Every "may this member ...?" is decided here. */
import type { Reason } from '../../../rules/errors.ts'
import type { MemberState } from '../../../rules/member-states.ts'

export interface Permits {
  /** Votes, campaigns, and appends to its log. Once Raft runs, the loop drops that work without it, so only a reopen may restore it. */
  readonly votes: boolean
  /** Applies committed entries. An entry may be left half applied, so only a reopen restores it. */
  readonly applies: boolean
  /** Keeps the leadership. Without this permit, a member leads only while no voter in a better condition can. */
  readonly leads: boolean
  /** Serves serializable reads, watches and backups. Every member with an open port serves its status. */
  readonly reads: boolean
  /** Serves writes and linearizable reads, as far as its disk and its links allow. */
  readonly serves: boolean
  /** Keeps its clients' connections. Without this permit, a member is not ready, and may ask them to reconnect. */
  readonly keepsClients: boolean
  /** As the leader, expires leases, compacts, and exchanges data with another cluster. */
  readonly maintains: boolean
  /** Sends a snapshot to a member that is behind. That member first compares its own state with the sender's. */
  readonly sendsSnapshot: boolean
  /** As the leader, supplies the state for a repair. */
  readonly repairs: boolean
}

interface Row extends Permits {
  /** False if the state is known to be damaged, so that it cannot become the source of a repair. */
  readonly intact: boolean
  /** The error of a request that this condition does not permit. The member's status shows it too. */
  readonly error?: Reason
}

const Y = true
const _ = false

/**
 * The worst condition is first. A member can be in several, and may then do only what all of them permit.
 * `memberStates` says what each condition means.
 *
 * `uncompared` and `unconfirmed` send snapshots, because a leader may have no quorum, and so no comparison, until a
 * follower catches up. The five between them say nothing about the data, so they restrict neither Raft nor a repair.
 */
// biome-ignore format: one row per condition
export const conditionTable = {
  outvoted:    { votes: _, applies: _, leads: _, reads: _, serves: _, keepsClients: _, maintains: _, sendsSnapshot: _, repairs: _, intact: Y, error: 'HistoryDiffers' },
  stateless:   { votes: _, applies: _, leads: _, reads: _, serves: _, keepsClients: _, maintains: _, sendsSnapshot: _, repairs: _, intact: _, error: 'StateDamaged' },
  abstaining:  { votes: _, applies: Y, leads: _, reads: _, serves: _, keepsClients: _, maintains: _, sendsSnapshot: _, repairs: _, intact: Y, error: 'HistoryDiffers' },
  halted:      { votes: Y, applies: _, leads: _, reads: _, serves: _, keepsClients: _, maintains: _, sendsSnapshot: _, repairs: _, intact: _, error: 'StateDamaged' },
  haltedAlone: { votes: Y, applies: _, leads: Y, reads: Y, serves: _, keepsClients: Y, maintains: _, sendsSnapshot: _, repairs: _, intact: _, error: 'StateDamaged' },
  diskFailed:  { votes: _, applies: Y, leads: _, reads: Y, serves: Y, keepsClients: Y, maintains: Y, sendsSnapshot: _, repairs: _, intact: Y, error: 'DiskFailed' },
  disputed:    { votes: Y, applies: Y, leads: Y, reads: Y, serves: _, keepsClients: Y, maintains: _, sendsSnapshot: _, repairs: _, intact: Y, error: 'HistoryDiffers' },
  damaged:     { votes: Y, applies: Y, leads: _, reads: Y, serves: Y, keepsClients: Y, maintains: Y, sendsSnapshot: _, repairs: _, intact: _, error: 'StateDamaged' },
  suspect:     { votes: Y, applies: Y, leads: _, reads: Y, serves: Y, keepsClients: Y, maintains: Y, sendsSnapshot: _, repairs: _, intact: Y },
  uncompared:  { votes: Y, applies: Y, leads: Y, reads: _, serves: _, keepsClients: _, maintains: Y, sendsSnapshot: Y, repairs: _, intact: Y },
  stalled:     { votes: Y, applies: Y, leads: _, reads: Y, serves: Y, keepsClients: _, maintains: Y, sendsSnapshot: Y, repairs: Y, intact: Y, error: 'DiskStalled' },
  cutOff:      { votes: Y, applies: Y, leads: _, reads: Y, serves: Y, keepsClients: _, maintains: Y, sendsSnapshot: Y, repairs: Y, intact: Y, error: 'CutOff' },
  isolated:    { votes: Y, applies: Y, leads: _, reads: Y, serves: Y, keepsClients: _, maintains: Y, sendsSnapshot: Y, repairs: Y, intact: Y },
  slow:        { votes: Y, applies: Y, leads: _, reads: Y, serves: Y, keepsClients: _, maintains: Y, sendsSnapshot: Y, repairs: Y, intact: Y },
  recovering:  { votes: Y, applies: Y, leads: Y, reads: Y, serves: Y, keepsClients: _, maintains: Y, sendsSnapshot: Y, repairs: Y, intact: Y },
  unconfirmed: { votes: Y, applies: Y, leads: Y, reads: Y, serves: Y, keepsClients: Y, maintains: Y, sendsSnapshot: Y, repairs: _, intact: Y },
  healthy:     { votes: Y, applies: Y, leads: Y, reads: Y, serves: Y, keepsClients: Y, maintains: Y, sendsSnapshot: Y, repairs: Y, intact: Y },
} as const satisfies Record<MemberState, Row>

export type Condition = keyof typeof conditionTable

/** The worst is first. */
export const allConditions = Object.keys(conditionTable) as readonly Condition[]

/** Reads the condition that a peer reports. A later release may have more conditions, which count as halted. */
export function parseCondition(name: string): Condition {
  return allConditions.find((known) => known === name) ?? 'halted'
}

/** 0 for `healthy`, and higher for a worse condition. */
export function severityOf(condition: Condition): number {
  return allConditions.length - 1 - allConditions.indexOf(condition)
}

export function isBetter(condition: Condition, than: Condition): boolean {
  return allConditions.indexOf(condition) > allConditions.indexOf(than)
}

export function errorOf(condition: Condition): Reason | undefined {
  const row: Row = conditionTable[condition]
  return row.error
}

/** Returns the worst of `conditions` that withholds the permit. */
export function findDenial(conditions: readonly Condition[], permit: keyof Permits): Condition | undefined {
  return conditions.find((condition) => !conditionTable[condition][permit])
}

export function permitsOf(conditions: readonly Condition[]): Permits {
  const has = (permit: keyof Permits): boolean => findDenial(conditions, permit) === undefined
  return {
    votes: has('votes'),
    applies: has('applies'),
    leads: has('leads'),
    reads: has('reads'),
    serves: has('serves'),
    keepsClients: has('keepsClients'),
    maintains: has('maintains'),
    sendsSnapshot: has('sendsSnapshot'),
    repairs: has('repairs'),
  }
}
