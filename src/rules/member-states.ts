/**
 * What each state of a member means to an operator. The member logs these texts, `doctor` prints them, and
 * docs/reference/member-states.md is generated from them. `conditionTable` in the server decides what each state permits.
 */

export interface MemberStateText {
  /** Why a member is in this state. */
  readonly meaning: string
  /** What the member still does for its clients. */
  readonly effect: string
  /** Absent if the state needs no operator. */
  readonly runbook?: string
}

const servesAll = 'it serves all requests'
const servesLocally = 'it serves its status, snapshots and serializable reads'

const differentData = 'docs/runbooks.md#members-have-different-data'
const damagedFiles = 'docs/runbooks.md#damaged-files'
const sickMember = 'docs/runbooks.md#sick-member'

export const memberStates = {
  healthy: { meaning: 'a majority has the same timeline as the member', effect: servesAll },
  unconfirmed: {
    meaning: 'no voter has a different timeline, but too few voters could be compared',
    effect: servesAll,
    runbook: 'docs/runbooks.md#member-down',
  },
  recovering: {
    meaning: 'the member was stalled, cut off or isolated a moment ago',
    effect: `${servesAll}, but is not ready yet`,
  },
  slow: {
    meaning: "the member's disk, links or CPU are much slower than those of a healthy majority",
    effect: `${servesAll}, but may ask its clients to reconnect`,
    runbook: sickMember,
  },
  isolated: {
    meaning: 'the member reaches no leader, and cannot tell whether its silent peers have a quorum',
    effect: servesLocally,
    runbook: sickMember,
  },
  cutOff: {
    meaning: 'the member reaches no leader, and knows that another member serves',
    effect: servesLocally,
    runbook: sickMember,
  },
  stalled: {
    meaning: "the member's disk does not respond, and the other members commit without it",
    effect: 'it serves its status, snapshots, serializable reads and lease renewals',
    runbook: 'docs/runbooks.md#stalled-disk',
  },
  uncompared: {
    meaning: "the member has just started, and has not yet compared its data with its peers' data",
    effect: 'it serves only its status, the member list and snapshots',
  },
  suspect: {
    meaning: "the hash of the member's data differs from a peer's hash, or the member has a CORRUPT alarm",
    effect: `${servesAll} that no alarm blocks`,
    runbook: differentData,
  },
  damaged: {
    meaning: "a part of the member's stored data is unreadable",
    effect: 'it votes, and serves what it can verify',
    runbook: damagedFiles,
  },
  disputed: {
    meaning: 'a voter has a different timeline, and neither timeline is known to have a majority',
    effect: 'it serves its status, snapshots, watches and serializable reads',
    runbook: differentData,
  },
  diskFailed: {
    meaning: "a write to the member's disk has failed",
    effect: 'it exits, unless it is the only voter, which keeps leading and serves reads',
    runbook: 'docs/runbooks.md#full-or-failing-disk',
  },
  haltedAlone: {
    meaning: 'damage keeps the only voter from loading its keys or applying its log',
    effect: 'it serves only its status and serializable reads',
    runbook: 'docs/runbooks.md#my-data-is-damaged',
  },
  halted: {
    meaning: 'damage keeps the member from loading its keys or applying its log',
    effect: 'it votes, but serves only its status',
    runbook: damagedFiles,
  },
  abstaining: {
    meaning: 'the member stays out of Raft until it finds a majority with its own timeline',
    effect: 'it serves only probes',
    runbook: differentData,
  },
  stateless: {
    meaning: "the member's stored data does not open at all",
    effect: "it does not vote, and serves only probes and the repair's metrics, on --listen-metrics-urls",
    runbook: damagedFiles,
  },
  outvoted: {
    meaning: 'a majority has a different timeline, which may be the older one',
    effect: 'it keeps its data, and exits or, on Kubernetes, waits for an operator',
    runbook: differentData,
  },
} as const satisfies Record<string, MemberStateText>

export type MemberState = keyof typeof memberStates

/** Returns undefined for a state that only a later release has. */
export function findMemberState(name: string): MemberStateText | undefined {
  return Object.hasOwn(memberStates, name) ? memberStates[name as MemberState] : undefined
}
