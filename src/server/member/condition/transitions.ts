/**
 * The state machine of a member's condition. Findings go in, and the new facts and the actions to take come out. It
 * performs no I/O.
 *
 * `StateFacts` describe one opened state, and a repair or a reopen resets them. `ProcessFacts` outlive both.
 * `way-out.test.ts` checks that every condition has a way out.
 */
import { assert } from '../../../base/assert.ts'
import { backOffMs } from '../../../base/back-off.ts'
import type { OutageStage } from '../../../protocols/api/calls/member-port.ts'
import type { KeySample } from '../../../state/mvcc/hash/key-sample.ts'
import { isReadError } from '../../../storage/engine/damage.ts'
import { UnexplainedFailure } from '../../../storage/engine/storage-error.ts'
import { allConditions, type Condition } from './permits.ts'

/** The delay between the checks of unreadable files. It also grows across relapses, until a quiet period has passed. */
const recheck = { firstMs: 2_000, maxMs: 16_000, quietMs: 60_000 }
/** Background jobs that fail more often than this have a lasting cause, such as a merge that does not fit on the disk. */
const unexplained = { reopensMax: 3, periodMs: 10 * 60_000 }

export interface Divergence {
  readonly reason: string
  /** The members that agree with each other. Empty if only the leader's log has shown the difference. */
  readonly majority: readonly bigint[]
}

/** The record of an outvoted member, with what a later comparison must cover. */
export interface Verdict extends Divergence {
  /** The member's commit index at the time. A stored verdict of release 0.5 lacks it. */
  readonly commit: number | undefined
  /** True if the difference may lie before the newest rows, so that no sample refutes it. */
  readonly needsFullHash: boolean
  /** True if an appeal has already missed the difference, as it does for users and leases. */
  readonly isFinal: boolean
}

export interface Dispute {
  readonly reason: string
  /** The voters that differ, and the sample that shows it. A reopened member needs them, because they may be unreachable by then. */
  readonly differences?: ReadonlyMap<bigint, string>
  readonly sample?: KeySample
}

export interface Damage {
  readonly message: string
  /** True for a read error. */
  readonly mayPass: boolean
}

export function toDamage(error: Error): Damage {
  return { message: error.message, mayPass: isReadError(error) }
}

export type Availability = 'available' | 'stalled' | 'cutOff' | 'isolated' | 'recovering'
export type SlowCause = 'disk' | 'link' | 'cpu'

export type Finding =
  /** The state is closed, and the same one or a peer's is about to be opened. */
  | { readonly kind: 'reopening'; readonly isSameState: boolean }
  | { readonly kind: 'opened'; readonly hasOtherHash: boolean }
  | { readonly kind: 'served' }
  /** The verdict of an earlier process, and its end by an appeal or a repair. */
  | { readonly kind: 'verdictFound'; readonly verdict: Verdict }
  | { readonly kind: 'verdictLifted'; readonly byAppeal: boolean }
  | { readonly kind: 'stateless' | 'damaged'; readonly damage: Damage }
  | { readonly kind: 'halted'; readonly damage: Damage; readonly isSoleVoter: boolean }
  /** A read error has passed, and all files are intact. */
  | { readonly kind: 'readable' }
  | { readonly kind: 'stillUnreadable'; readonly atMs: number }
  | { readonly kind: 'diskFailed'; readonly cause: Error; readonly isSoleVoter: boolean; readonly atMs: number }
  /** The results of a comparison of histories. */
  | { readonly kind: 'agreed' | 'inconclusive' }
  /** The start and the end of a wait before the member joins Raft. */
  | { readonly kind: 'abstained' | 'admitted' }
  | ({ readonly kind: 'disputed' } & Dispute)
  | { readonly kind: 'outvoted'; readonly divergence: Divergence }
  /** The result of a scrub's comparison. */
  | { readonly kind: 'hashCompared'; readonly differs: boolean }
  | { readonly kind: 'corruptAlarm'; readonly isActive: boolean }
  | ({ readonly kind: 'availability' } & Pick<Facts, 'availability' | 'hasServingPeer' | 'outageStage'>)
  /** Without a cause, the member is no longer slow. */
  | { readonly kind: 'slow'; readonly cause: SlowCause | undefined }

export type Action =
  | { readonly kind: 'reportDamage' }
  /** Record the damage, so that a restart remembers it, or remove that record. */
  | { readonly kind: 'markDamaged'; readonly damage: Damage }
  | { readonly kind: 'clearDamage' }
  /** Record that the state may hold the only copy of some writes, or that it does not after all. */
  | { readonly kind: 'keepState'; readonly reason: string }
  | { readonly kind: 'releaseState' }
  /** Record the verdict, and stop until an operator decides. */
  | { readonly kind: 'quarantine'; readonly divergence: Divergence }
  /** Resume on the same state once its files can be read, or once the disk accepts writes. */
  | { readonly kind: 'waitForFiles' }
  | { readonly kind: 'waitForDisk' }
  /** Exit unless the disk accepts writes now, because the cause may have been a read error. */
  | { readonly kind: 'reopenOrExit'; readonly cause: Error }
  | { readonly kind: 'exit'; readonly cause: Error }

interface StateFacts {
  readonly state: 'intact' | 'damaged' | 'halted' | 'haltedAlone' | 'stateless'
  /** Undefined while the state is intact. */
  readonly damage: Damage | undefined
  readonly history: 'uncompared' | 'abstaining' | 'unconfirmed' | 'agreed' | 'disputed' | 'outvoted'
  readonly hasOtherHash: boolean
  readonly hasCorruptAlarm: boolean
  readonly hasDiskFailed: boolean
  readonly availability: Availability
  /** True if this member cannot serve, and has evidence that another member does. */
  readonly hasServingPeer: boolean
  readonly outageStage: OutageStage
  readonly slowCause: SlowCause | undefined
}

interface ProcessFacts {
  /** The verdict of an earlier process, until it is lifted. */
  readonly verdict: Verdict | undefined
  /** True from a successful appeal until a running majority has agreed with this member. */
  readonly isAppealUnconfirmed: boolean
  /** Ends with an agreement, or when the state is replaced. */
  readonly dispute: Dispute | undefined
  readonly hasServed: boolean
  /** The monotonic times of the recent failures of background jobs. */
  readonly unexplainedMs: readonly number[]
  readonly rechecks: { readonly count: number; readonly lastMs: number }
}

export interface Facts extends StateFacts, ProcessFacts {}

const initialStateFacts: StateFacts = {
  state: 'intact',
  damage: undefined,
  history: 'uncompared',
  hasOtherHash: false,
  hasCorruptAlarm: false,
  hasDiskFailed: false,
  availability: 'available',
  hasServingPeer: false,
  outageStage: 'brief',
  slowCause: undefined,
}

export const initialFacts: Facts = {
  ...initialStateFacts,
  verdict: undefined,
  isAppealUnconfirmed: false,
  dispute: undefined,
  hasServed: false,
  unexplainedMs: [],
  rechecks: { count: 0, lastMs: 0 },
}

type Transitions<T extends string> = Readonly<Record<T, readonly T[]>>

const stateTransitions: Transitions<Facts['state']> = {
  intact: ['damaged', 'halted', 'haltedAlone', 'stateless'],
  damaged: ['intact', 'halted', 'haltedAlone'],
  halted: [],
  haltedAlone: [],
  stateless: [],
}

const historyTransitions: Transitions<Facts['history']> = {
  abstaining: ['uncompared', 'outvoted'],
  uncompared: ['abstaining', 'unconfirmed', 'agreed', 'disputed', 'outvoted'],
  unconfirmed: ['agreed', 'disputed', 'outvoted'],
  agreed: ['disputed', 'outvoted'],
  disputed: ['agreed', 'outvoted'],
  outvoted: [],
}

/** The worst is first. `healthy` is listed only on its own. */
export function conditionsOf(facts: Facts): readonly [Condition, ...Condition[]] {
  const holding = new Set<string>([facts.state, facts.history, facts.availability])
  if (facts.slowCause !== undefined) holding.add('slow')
  if (facts.hasDiskFailed) holding.add('diskFailed')
  if (facts.hasOtherHash || facts.hasCorruptAlarm) holding.add('suspect')
  const [worst = 'healthy', ...others] = allConditions.filter((condition) => holding.has(condition))
  return [worst, ...others]
}

/** @throws BrokenInvariant if the finding is impossible in this condition */
export function step(before: Facts, finding: Finding): { readonly facts: Facts; readonly actions: readonly Action[] } {
  const facts = { ...before, ...changesOf(before, finding) }
  if (finding.kind === 'reopening') return { facts, actions: [] }
  assertTransition(stateTransitions, before.state, facts.state)
  // Work that was under way may still report. The loop must learn of its failures, but the verdict stands.
  if (before.history === 'outvoted') return { facts: { ...facts, history: 'outvoted' }, actions: [] }
  assertTransition(historyTransitions, before.history, facts.history)
  assert(facts.state !== 'stateless' || facts.history !== 'agreed', 'only an opened state is compared')
  const isAppealUnconfirmed = facts.isAppealUnconfirmed && !isConfirmed(facts)
  return { facts: { ...facts, isAppealUnconfirmed }, actions: actionsOf(before, facts, finding) }
}

function assertTransition<T extends string>(legal: Transitions<T>, from: T, to: T): void {
  assert(from === to || legal[from].includes(to), "a member's condition changes by a legal transition", from, to)
}

function changesOf(before: Facts, finding: Finding): Partial<Facts> {
  switch (finding.kind) {
    case 'reopening':
      return { ...initialStateFacts, dispute: finding.isSameState ? before.dispute : undefined }
    case 'opened': {
      // A process whose clients are connected keeps serving them during the comparison, as after a leader change.
      const undisputed = before.hasServed ? 'unconfirmed' : 'uncompared'
      return { history: before.dispute === undefined ? undisputed : 'disputed', hasOtherHash: finding.hasOtherHash }
    }
    case 'served':
      return { hasServed: true }
    case 'verdictFound':
      return { verdict: finding.verdict }
    case 'verdictLifted':
      return { verdict: undefined, isAppealUnconfirmed: finding.byAppeal }
    case 'stateless':
      return { state: 'stateless', damage: finding.damage }
    case 'damaged':
      return {
        state: before.state === 'intact' ? 'damaged' : before.state,
        damage: worseOf(before.damage, finding.damage),
      }
    case 'halted':
      return { state: finding.isSoleVoter ? 'haltedAlone' : 'halted', damage: worseOf(before.damage, finding.damage) }
    case 'readable':
      assert(before.damage?.mayPass === true, 'only a read error passes', before.damage?.message)
      return { state: 'intact', damage: undefined }
    case 'stillUnreadable': {
      const { count, lastMs } = before.rechecks
      return { rechecks: { count: finding.atMs - lastMs > recheck.quietMs ? 1 : count + 1, lastMs: finding.atMs } }
    }
    case 'diskFailed': {
      if (before.hasDiskFailed || !(finding.cause instanceof UnexplainedFailure)) return { hasDiskFailed: true }
      const recent = before.unexplainedMs.filter((ms) => finding.atMs - ms < unexplained.periodMs)
      return { hasDiskFailed: true, unexplainedMs: [...recent, finding.atMs] }
    }
    case 'inconclusive':
      // The absence of a voter changes no verdict.
      return before.history === 'uncompared' ? { history: 'unconfirmed' } : {}
    case 'abstained':
      return before.history === 'uncompared' ? { history: 'abstaining' } : {}
    case 'admitted':
      return { history: 'uncompared' }
    case 'agreed':
      return { history: 'agreed', dispute: undefined }
    case 'disputed':
      return { history: 'disputed', dispute: finding }
    case 'outvoted':
      return { history: 'outvoted' }
    case 'hashCompared':
      return { hasOtherHash: finding.differs }
    case 'corruptAlarm':
      return { hasCorruptAlarm: finding.isActive }
    case 'availability':
      return {
        availability: finding.availability,
        hasServingPeer: finding.hasServingPeer,
        outageStage: finding.outageStage,
      }
    case 'slow':
      return { slowCause: finding.cause }
  }
}

/** A read error must not hide lasting damage. */
function worseOf(known: Damage | undefined, found: Damage): Damage {
  return known === undefined || (known.mayPass && !found.mayPass) ? found : known
}

/** True while the same state may become usable again. One that is not open may also be mounted late. */
export function awaitsFiles({ state, damage, history, hasDiskFailed }: Facts): boolean {
  return (state === 'stateless' || damage?.mayPass === true) && history !== 'outvoted' && !hasDiskFailed
}

/** The delay after the finding `stillUnreadable`. */
export function recheckDelayMs({ rechecks }: Facts): number {
  return backOffMs(rechecks.count - 1, recheck.firstMs, recheck.maxMs)
}

/** The record for the action `quarantine`. A member that fails its appeal keeps the earlier one. */
export function toVerdict(
  facts: Facts,
  divergence: Divergence,
  raft: { readonly commit: number | undefined; readonly isRunning: boolean },
): Verdict {
  if (facts.verdict !== undefined) return facts.verdict
  // A running member catches up before it compares, so its newest rows and entries may be the majority's.
  const hasJoinedMajority = raft.isRunning && divergence.majority.length > 0
  return {
    ...divergence,
    commit: raft.commit,
    needsFullHash: hasJoinedMajority || facts.hasOtherHash,
    isFinal: hasJoinedMajority && facts.isAppealUnconfirmed,
  }
}

/** True if the member needs its peers: for a new state, or to take over its leadership. */
export function seeksHelp({ state, history, hasOtherHash, hasCorruptAlarm, hasDiskFailed }: Facts): boolean {
  return (state !== 'intact' || hasOtherHash || hasCorruptAlarm) && history !== 'outvoted' && !hasDiskFailed
}

/** True if the state may hold the only copy of some writes. */
export function mayDiffer({ history, hasOtherHash, hasCorruptAlarm }: Facts): boolean {
  return history === 'disputed' || hasOtherHash || hasCorruptAlarm
}

function isConfirmed(facts: Facts): boolean {
  return facts.history === 'agreed' && !mayDiffer(facts)
}

function actionsOf(before: Facts, after: Facts, finding: Finding): Action[] {
  if (finding.kind === 'outvoted') return [{ kind: 'quarantine', divergence: finding.divergence }]
  if (finding.kind === 'diskFailed') {
    // A voter that can store neither a vote nor an entry exits, so that it cannot block an election.
    const mayPass = finding.cause instanceof UnexplainedFailure && after.unexplainedMs.length <= unexplained.reopensMax
    const kind = mayPass ? 'reopenOrExit' : 'exit'
    return [finding.isSoleVoter ? { kind: 'waitForDisk' } : { kind, cause: finding.cause }]
  }
  if (after.state !== before.state || after.damage !== before.damage) {
    const { damage } = after
    if (damage === undefined) return [{ kind: 'clearDamage' }]
    const actions: Action[] = damage === before.damage ? [] : [{ kind: 'reportDamage' }]
    // A state that does not open is left exactly as it was found.
    if (after.state !== 'stateless') actions.push({ kind: 'markDamaged', damage })
    if (awaitsFiles(after) && !awaitsFiles(before)) actions.push({ kind: 'waitForFiles' })
    return actions
  }
  if (mayDiffer(after) && (!mayDiffer(before) || after.hasOtherHash !== before.hasOtherHash)) {
    const reason = after.dispute?.reason ?? "this member's hash differs from a peer's"
    return [{ kind: 'keepState', reason }]
  }
  return isConfirmed(after) && !isConfirmed(before) ? [{ kind: 'releaseState' }] : []
}
