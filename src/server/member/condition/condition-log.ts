import type { Logger } from '../../../platform/telemetry/log.ts'
import { type MemberStateText, memberStates } from '../../../rules/member-states.ts'
import type { Condition } from './permits.ts'

/** Every start passes through these, so a change between two of them is logged only at the debug level. */
const routine: ReadonlySet<Condition> = new Set(['uncompared', 'unconfirmed', 'healthy'])

/** Logs each change of a member's worst condition, with its meaning and its runbook. */
export class ConditionLog {
  readonly #logger: Pick<Logger, 'debug' | 'info'>
  #previous: Condition = 'uncompared'

  constructor(logger: Pick<Logger, 'debug' | 'info'>) {
    this.#logger = logger
  }

  observe(condition: Condition): void {
    const previous = this.#previous
    if (condition === previous) return
    this.#previous = condition
    const text: MemberStateText = memberStates[condition]
    const level = routine.has(previous) && routine.has(condition) ? 'debug' : 'info'
    this.#logger[level]("this member's condition has changed", { condition, previous, ...text })
  }
}
