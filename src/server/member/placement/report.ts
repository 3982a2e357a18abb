/** The request and the response of the peer call `vitals`. Release 0.5 does not serve it. */
import { allConditions, type Condition } from '../condition/permits.ts'
import { array, boolean, integerFrom, jsonCodec, object, string } from '../history/json-codec.ts'
import type { SharedHistory, TransferRecord } from './transfer-history.ts'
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

const count = integerFrom(0)

export const vitalsReport = jsonCodec(
  'VitalsReport',
  object<VitalsReport>({
    vitals: object<Vitals>({
      syncMs: count,
      lastSyncMs: count,
      lagMs: count,
      cpuPercent: count,
      starvedPercent: count,
      distanceMs: count,
      linkDelayMs: count,
      connectedPeers: count,
    }),
    // A later release may have more conditions.
    condition: (value) => allConditions.find((known) => known === value) ?? 'halted',
    priority: count,
    isSlow: boolean,
    isOverloaded: boolean,
    suspectsDisk: boolean,
    transfers: array(object<TransferRecord>({ kind: string, version: count, count, ageMs: count })),
    chosenTerm: count,
  }),
)
