import type { MemberCondition } from '../condition/member-condition.ts'
import type { Member } from '../member.ts'
import type { Repair } from '../repair/repair.ts'
import type { RunningTarget } from '../repair/running-target.ts'
import type { StatelessTarget } from '../repair/stateless-target.ts'

/** One state, from the attempt to open it until it is closed. */
export interface Generation {
  readonly condition: MemberCondition
  readonly closed: AbortController
  /** Undefined if the state does not open. */
  readonly member: Member | undefined
  readonly target: RunningTarget | StatelessTarget
  repair?: Repair | undefined
}
