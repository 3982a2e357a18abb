/** Decides whether a run with repair on did worse than the same schedule with repair off. */
import type { Profile } from '../plan.ts'
import type { Violation } from '../run-log.ts'

export interface Observation {
  /** In the order of the acknowledgements. */
  readonly acknowledged: readonly (readonly [key: string, atMs: number])[]
  readonly lost: readonly string[]
  /** Pauses are compared up to this time. */
  readonly observedUntilMs: number
}

export const rules = {
  loss: 'repair loses no write',
  outage: 'repair causes no lasting outage',
  pause: 'repair does not pause writes',
}

/** Writes rotate over the members, so this much time can pass between acknowledgements while one of five accepts them. */
const steadyGapMs = 1_500

/** The time for a swap, or for a leader change with two split votes. C-Raft's election timeout is twice as long. */
export function pauseAllowanceMs({ regions }: Pick<Profile, 'regions'>): number {
  return regions === undefined ? 6_000 : 12_000
}

export function findHarm(on: Observation, off: Observation, allowanceMs: number): Violation | undefined {
  // If both runs lose writes, only those that both have acknowledged can be compared.
  const survivors = new Set(off.acknowledged.map(([key]) => key).filter((key) => !off.lost.includes(key)))
  const lost = on.lost.filter((key) => off.lost.length === 0 || survivors.has(key))
  if (lost.length > 0)
    return {
      rule: rules.loss,
      detail: `${lost.length} acknowledged writes are lost only with repair on, from ${lost[0]}`,
    }
  // A cluster that serves without some of its writes is no standard for availability.
  if (off.lost.length > on.lost.length) return undefined
  // Comparing the longest pauses would let a power cut hide a shorter pause at another time.
  const steady = listGaps(off).filter(([fromMs, toMs]) => toMs - fromMs <= steadyGapMs)
  for (const [fromMs, toMs] of listGaps(on)) {
    const extraMs = steady.reduce(
      (sum, [from, to]) => sum + Math.max(0, Math.min(to, toMs) - Math.max(from, fromMs)),
      0,
    )
    if (extraMs <= allowanceMs) continue
    return {
      rule: on.acknowledged.some(([, atMs]) => atMs > fromMs) ? rules.pause : rules.outage,
      detail: `no write from ${seconds(fromMs)} to ${seconds(toMs)}, whereas writes succeed for ${seconds(extraMs)} of that time with repair off`,
    }
  }
  return undefined
}

function listGaps({ acknowledged, observedUntilMs }: Observation): [fromMs: number, toMs: number][] {
  const times = acknowledged.map(([, atMs]) => atMs).filter((atMs) => atMs < observedUntilMs)
  return times.map((atMs, i) => [atMs, times[i + 1] ?? observedUntilMs])
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`
}
