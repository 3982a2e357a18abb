/** The request and the response of the peer call `vitals`. */
import type { RequestOf } from '../../../consensus/peer/calls.ts'
import { type Condition, parseCondition } from '../condition/permits.ts'
import type { SharedHistory } from './transfer-history.ts'
import type { Vitals } from './vitals.ts'

export interface VitalsReport extends SharedHistory {
  readonly vitals: Vitals
  readonly condition: Condition
  readonly priority: number
  /** The sender's verdicts, whether or not it reacts to them. */
  readonly isSlow: boolean
  readonly isOverloaded: boolean
  /** Asks an idle receiver to time its own disk, for comparison. */
  readonly suspectsDisk: boolean
}

export function parseReport(report: RequestOf<'vitals'>): VitalsReport {
  return { ...report, condition: parseCondition(report.condition) }
}
