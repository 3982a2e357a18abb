/**
 * The state machine of a member's condition. Findings go in, and the new facts and the actions to take come out. It
 * performs no I/O.
 *
 * The facts describe one opened state. Damage therefore never heals here: a repair opens a new state, with new facts.
 */
import { assert } from '../../../base/assert.ts'
import { isReadError } from '../../../storage/engine/damage.ts'
import { allConditions, type Condition } from './permits.ts'

export interface Divergence {
  readonly reason: string
  /** The members that agree with each other. Empty if only the leader's log has shown the difference. */
  readonly majority: readonly bigint[]
}

export type Finding =
  | { readonly kind: 'stateless' | 'damaged'; readonly damage: string }
  | { readonly kind: 'halted'; readonly damage: string; readonly isSoleVoter: boolean }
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

export type Action =
  | { readonly kind: 'reportDamage' }
  /** Record the damage, so that a restart remembers it. */
  | { readonly kind: 'markDamaged' }
  /** Record that the state may hold the only copy of some writes, or that it does not after all. */
  | { readonly kind: 'keepState'; readonly reason: string }
  | { readonly kind: 'releaseState' }
  /** Record the verdict, and stop until an operator decides. */
  | { readonly kind: 'quarantine'; readonly divergence: Divergence }
  /** Open the same state again once its files can be read, or once the disk accepts writes. */
  | { readonly kind: 'waitForFiles' }
  | { readonly kind: 'waitForDisk' }
  | { readonly kind: 'exit'; readonly cause: Error }

export interface Facts {
  readonly state: 'intact' | 'damaged' | 'halted' | 'haltedAlone' | 'stateless'
  /** The damage that was found, or '' while the state is intact. */
  readonly damage: string
  readonly history: 'uncompared' | 'abstaining' | 'unconfirmed' | 'agreed' | 'disputed' | 'outvoted'
  readonly hasOtherHash: boolean
  readonly hasCorruptAlarm: boolean
  readonly hasDiskFailed: boolean
}

export const initialFacts: Facts = {
  state: 'intact',
  damage: '',
  history: 'uncompared',
  hasOtherHash: false,
  hasCorruptAlarm: false,
  hasDiskFailed: false,
}

type Transitions<T extends string> = Readonly<Record<T, readonly T[]>>

const stateTransitions: Transitions<Facts['state']> = {
  intact: ['damaged', 'halted', 'haltedAlone', 'stateless'],
  damaged: ['halted', 'haltedAlone'],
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
  const holding = new Set<string>([facts.state, facts.history])
  if (facts.hasDiskFailed) holding.add('diskFailed')
  if (facts.hasOtherHash || facts.hasCorruptAlarm) holding.add('suspect')
  const [worst = 'healthy', ...others] = allConditions.filter((condition) => holding.has(condition))
  return [worst, ...others]
}

/** @throws BrokenInvariant if the finding is impossible in this condition */
export function step(before: Facts, finding: Finding): { readonly facts: Facts; readonly actions: readonly Action[] } {
  // Work that was under way may still report, but only an operator ends this condition.
  if (before.history === 'outvoted') return { facts: before, actions: [] }
  const facts = { ...before, ...changesOf(before, finding) }
  assertTransition(stateTransitions, before.state, facts.state)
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
      return before.state === 'intact' ? { state: 'damaged', damage: finding.damage } : {}
    case 'halted':
      // A read error may pass, so it must not hide lasting damage.
      return {
        state: finding.isSoleVoter ? 'haltedAlone' : 'halted',
        damage: before.damage === '' || isReadError(before.damage) ? finding.damage : before.damage,
      }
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
  }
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
    return [finding.isSoleVoter ? { kind: 'waitForDisk' } : { kind: 'exit', cause: finding.cause }]
  }
  if (after.state !== before.state) {
    const actions: Action[] = before.state === 'intact' ? [{ kind: 'reportDamage' }] : []
    // A state that does not open is left exactly as it was found.
    if (after.state !== 'stateless') actions.push({ kind: 'markDamaged' })
    // A member that still serves stays open, because its state might not open a second time.
    if (after.state === 'stateless' || after.state === 'halted') actions.push({ kind: 'waitForFiles' })
    return actions
  }
  if (mayDiffer(after) && (!mayDiffer(before) || after.hasOtherHash !== before.hasOtherHash)) {
    const reason = finding.kind === 'disputed' ? finding.reason : "this member's hash differs from a peer's"
    return [{ kind: 'keepState', reason }]
  }
  return isConfirmed(after) && !isConfirmed(before) ? [{ kind: 'releaseState' }] : []
}
