import type { Outage } from '../../../protocols/api/calls/member-port.ts'
import { type Reason, RequestError } from '../../../rules/errors.ts'
import { type Condition, errorOf, findDenial, type Permits, permitsOf } from './permits.ts'
import { type Action, conditionsOf, type Facts, type Finding, initialFacts, seeksHelp, step } from './transitions.ts'

/**
 * Holds the condition of a member on one opened state. It exists before the member: the components report their
 * findings to it and read its permits, and the supervisor performs its actions.
 */
export class MemberCondition {
  #facts: Facts
  #conditions: ReturnType<typeof conditionsOf>
  #permits: Permits
  readonly #listeners: ((actions: readonly Action[]) => void)[] = []

  constructor(facts = initialFacts) {
    this.#facts = facts
    this.#conditions = conditionsOf(facts)
    this.#permits = permitsOf(this.#conditions)
  }

  /** Returns the condition for the next attempt to open a state. A closed member's late findings do not reach it. */
  reopen(isSameState: boolean): MemberCondition {
    return new MemberCondition(step(this.#facts, { kind: 'reopening', isSameState }).facts)
  }

  get facts(): Facts {
    return this.#facts
  }

  /** The worst condition that holds. */
  get current(): Condition {
    return this.#conditions[0]
  }

  /** The worst condition of the member's data. Repairs go by it. */
  get ofData(): Condition {
    return conditionsOf({ ...this.#facts, availability: 'available', slowCause: undefined })[0]
  }

  get outage(): Outage | undefined {
    const { availability, hasServingPeer, outageStage: stage } = this.#facts
    if (availability === 'available' || availability === 'recovering') return undefined
    return { reason: availability === 'stalled' ? 'DiskStalled' : 'CutOff', hasServingPeer, stage }
  }

  get permits(): Permits {
    return this.#permits
  }

  get needsRepair(): boolean {
    return this.#facts.state !== 'intact'
  }

  get seeksHelp(): boolean {
    return seeksHelp(this.#facts)
  }

  /** True if damage has stopped the apply, possibly in the middle of an entry. */
  get isHalted(): boolean {
    return this.#facts.state === 'halted' || this.#facts.state === 'haltedAlone'
  }

  /** True if the member admits calls, and its loop accepts proposals. */
  get isWritable(): boolean {
    return this.#permits.reads && this.checkProposal() === undefined
  }

  /** True if damage fails the readiness check. Every member may have some, so damage alone does not. */
  isUnfit(hasHealthierPeer: boolean): boolean {
    return this.needsRepair && (hasHealthierPeer || !this.#permits.serves)
  }

  /** Returns an error unless the member can both store and apply a proposal. */
  checkProposal(): RequestError | undefined {
    const { applies, votes } = this.#permits
    return applies && votes ? undefined : this.check(applies ? 'votes' : 'applies')
  }

  /** The errors for the member's status. A CORRUPT alarm is listed there with the other alarms. */
  get errors(): Reason[] {
    const errors = this.#conditions.flatMap((condition) => errorOf(condition) ?? [])
    return [...new Set<Reason>(this.#facts.hasOtherHash ? [...errors, 'HistoryDiffers'] : errors)]
  }

  is(condition: Condition): boolean {
    return this.#conditions.includes(condition)
  }

  /** Returns the error for a request that needs the permit, or undefined if the member has it. */
  check(permit: keyof Permits): RequestError | undefined {
    const denial = this.#permits[permit] ? undefined : findDenial(this.#conditions, permit)
    return denial && new RequestError(errorOf(denial) ?? 'HistoryUnconfirmed')
  }

  /** The listener is called inside each `report` that changes the facts. */
  listen(listener: (actions: readonly Action[]) => void): void {
    this.#listeners.push(listener)
  }

  report(finding: Finding): void {
    const before = this.#facts
    const { facts, actions } = step(before, finding)
    if ((Object.keys(facts) as (keyof Facts)[]).every((name) => facts[name] === before[name])) return
    this.#facts = facts
    this.#conditions = conditionsOf(facts)
    this.#permits = permitsOf(this.#conditions)
    for (const listener of this.#listeners) listener(actions)
  }
}
