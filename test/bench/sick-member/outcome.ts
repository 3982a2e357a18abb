/** The record of one fault, its figures, and what Keelson promises about them. All times are Unix times. */
import { median } from '../figures.ts'
import type { Fault } from './faults.ts'

export interface Request {
  readonly kind: 'put' | 'get' | 'txn' | 'delete'
  readonly startMs: number
  readonly durationMs: number
  readonly error?: string
}

export interface Experience {
  readonly requests: readonly Request[]
  readonly lostLease: boolean
  readonly appliedTwice: number
  readonly watchGaps: number
  readonly silentWatches: readonly ('plain' | 'require-leader')[]
}

export const applications = ['endpoints', 'service'] as const
export type Application = (typeof applications)[number]

/** What `go/sickmember` prints. */
export interface Observations extends Readonly<Record<Application, Experience>> {
  readonly others: readonly Request[]
}

export interface Outcome extends Observations {
  readonly startMs: number
  readonly endMs: number
  /** Since when another member has led. Undefined if the sick one leads at the end. */
  readonly replacedMs: number | undefined
  /** When the Service dropped the sick member. */
  readonly dropsMs: readonly number[]
}

/** Latencies are taken from this long before the fault, and before its end. */
export const windowMs = 10_000
const detectionMs = 5000
const slowdownMax = 2

/** Splits the failed requests by whether they began in the time that detection may take. */
export function failuresOf(outcome: Outcome, application: Application): Record<'early' | 'late', Request[]> {
  const droppedMs = application === 'service' ? (outcome.dropsMs[0] ?? 0) : 0
  const limitMs = Math.max(outcome.startMs + detectionMs, droppedMs)
  const failed = outcome[application].requests.filter(({ error }) => error !== undefined)
  return {
    early: failed.filter(({ startMs }) => startMs < limitMs),
    late: failed.filter(({ startMs }) => startMs >= limitMs),
  }
}

/** The median of the puts in the window before `untilMs`. A failed put counts as infinitely slow. */
export function putMedianMs(requests: readonly Request[], untilMs: number): number {
  return median(
    requests
      .filter(({ kind, startMs }) => kind === 'put' && startMs >= untilMs - windowMs && startMs < untilMs)
      .map(({ durationMs, error }) => (error === undefined ? durationMs : Number.POSITIVE_INFINITY)),
  )
}

export function brokenPromises(fault: Omit<Fault, 'name' | 'title' | 'inject'>, outcome: Outcome): string[] {
  const broken: string[] = []
  for (const application of applications) {
    const { lostLease, appliedTwice, watchGaps, silentWatches } = outcome[application]
    if (appliedTwice > 0) broken.push(`${application}: ${appliedTwice} writes were applied twice`)
    if (watchGaps > 0) broken.push(`${application}: a watch missed or repeated an event`)
    if (lostLease) broken.push(`${application}: the lease was lost`)
    if (fault.kind === 'slowdown') continue
    for (const watch of silentWatches)
      if (watch !== 'plain' || !fault.hearsNoPeer) broken.push(`${application}: the ${watch} watch did not resume`)
    const [late] = failuresOf(outcome, application).late
    if (late !== undefined)
      broken.push(
        `${application}: a ${late.kind} failed ${late.startMs - outcome.startMs} ms after the fault: ${late.error}`,
      )
  }
  if (outcome.replacedMs === undefined) broken.push('the sick member leads')
  if (outcome.dropsMs.length > 1) broken.push(`the Service dropped the member ${outcome.dropsMs.length} times`)
  const isNormal = (requests: readonly Request[]): boolean =>
    putMedianMs(requests, outcome.endMs) <= slowdownMax * putMedianMs(requests, outcome.startMs)
  if (fault.kind === 'slowdown' && !isNormal(outcome.others)) broken.push('puts at the other members stay slow')
  if (fault.leavesService && !isNormal(outcome.service.requests)) broken.push('puts behind the Service stay slow')
  return broken
}
