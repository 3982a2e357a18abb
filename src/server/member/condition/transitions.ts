/**
 * The state machine of a member's condition. Findings go in, and the new facts and the actions to take come out. It
 * performs no I/O.
 *
 * The facts describe one opened state. A repair or a reopen starts with new facts, so the only damage that heals here is a
 * read error that has not halted the member. `way-out.test.ts` checks that every condition has a way out.
 */
import { assert } from '../../../base/assert.ts'
import type { OutageStage } from '../../../protocols/api/member-port.ts'
import { isReadError } from '../../../storage/engine/damage.ts'
import { UnexplainedFailure } from '../../../storage/engine/storage-error.ts'
import { allConditions, type Condition } from './permits.ts'

export interface Divergence {
  readonly reason: string
  /** The members that agree with each other. Empty if only the leader's log has shown the difference. */
  readonly majority: readonly bigint[]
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
  | { readonly kind: 'stateless' | 'damaged'; readonly damage: Damage }
  | { readonly kind: 'halted'; readonly damage: Damage; readonly isSoleVoter: boolean }
  /** A read error has passed, and all files are intact. */
  | { readonly kind: 'readable' }
  | { readonly kind: 'diskFailed'; readonly cause: Error; readonly isSoleVoter: boolean }
  /** The results of a comparison of histories. */
  | { readonly kind: 'agreed' | 'inconclusive' }
  /** The start and the end of a wait before the member joins Raft. */
  | { readonly kind: 'abstained' | 'admitted' }
  | { readonly kind: 'disputed'; readonly reason: string }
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

export interface Facts {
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

export const initialFacts: Facts = {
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
  assertTransition(stateTransitions, before.state, facts.state)
  // Work that was under way may still report. The loop must learn of its failures, but the verdict stands.
  if (before.history === 'outvoted') return { facts: { ...facts, history: 'outvoted' }, actions: [] }
  assertTransition(historyTransitions, before.history, facts.history)
  assert(facts.state !== 'stateless' || facts.history !== 'agreed', 'only an opened state is compared')
  return { facts, actions: actionsOf(before, facts, finding) }
}

function assertTransition<T extends string>(legal: Transitions<T>, from: T, to: T): void {
  assert(from === to || legal[from].includes(to), "a member's condition changes by a legal transition", from, to)
}

function changesOf(before: Facts, finding: Finding): Partial<Facts> {
  switch (finding.kind) {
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
    case 'diskFailed':
      return { hasDiskFailed: true }
    case 'inconclusive':
      // The absence of a voter changes no verdict.
      return before.history === 'uncompared' ? { history: 'unconfirmed' } : {}
    case 'abstained':
      return before.history === 'uncompared' ? { history: 'abstaining' } : {}
    case 'admitted':
      return { history: 'uncompared' }
    case 'agreed':
    case 'disputed':
    case 'outvoted':
      return { history: finding.kind }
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
    const kind = finding.cause instanceof UnexplainedFailure ? 'reopenOrExit' : 'exit'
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
    const reason = finding.kind === 'disputed' ? finding.reason : "this member's hash differs from a peer's"
    return [{ kind: 'keepState', reason }]
  }
  return isConfirmed(after) && !isConfirmed(before) ? [{ kind: 'releaseState' }] : []
}
