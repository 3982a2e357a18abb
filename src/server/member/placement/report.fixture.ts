/** The figures of an idle, healthy member of three. */
import type { VitalsReport } from './report.ts'
import type { IsQuorum, RoundSamples, Vitals } from './vitals.ts'

export const isQuorum: IsQuorum = (ids) => ids.length >= 2

/** The round trips to members 2, 3 and so on. */
export function links(...ms: number[]): Pick<RoundSamples, 'roundTripsMs'> {
  return { roundTripsMs: new Map(ms.map((each, at) => [BigInt(at + 2), each])) }
}

export const idleSamples: RoundSamples = { elapsedMs: 1_000, cpuMs: 0, timerDelaysMs: [0], syncsMs: [], ...links(0, 0) }

export const idleVitals: Vitals = {
  syncMs: 0,
  lastSyncMs: 0,
  lagMs: 0,
  cpuPercent: 0,
  starvedPercent: 0,
  distanceMs: 0,
  linkDelayMs: 0,
  connectedPeers: 2,
}

export const idleReport: VitalsReport = {
  vitals: idleVitals,
  condition: 'healthy',
  priority: 1,
  isSlow: false,
  isOverloaded: false,
  suspectsDisk: false,
  transfers: [],
  chosenTerm: 0,
}
