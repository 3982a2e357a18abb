/** Runs a seed with repair on and off, and judges the pair. */

import { describeSchedule, drawSchedule, passingFaultsOf, type Schedule } from '../../../support/fault-schedule.ts'
import type { Patch } from '../../../support/patch.ts'
import type { Violation } from '../run-log.ts'
import { Simulator } from '../runner/simulator.ts'
import { findHarm, pauseAllowanceMs } from './compare.ts'
import type { RecoveryOutcome, RecoveryRequest } from './run.ts'

export type RecoverySimulator = Simulator<RecoveryRequest, RecoveryOutcome>

export interface Verdict {
  readonly schedule: Schedule
  readonly on: RecoveryOutcome
  readonly off: RecoveryOutcome
  readonly violation: Violation | undefined
}

/** One run with repair off may be lucky, for example in who wins an election. Harm must show against this many. */
const baselineTimings = 4
/** A worker's memory grows with each run. */
const seedsPerWorker = 25

export function openRecoverySimulator(patches: readonly Patch[] = []): Promise<RecoverySimulator> {
  return Simulator.openWorker(new URL('worker.ts', import.meta.url), patches)
}

export async function checkSeed(
  simulator: RecoverySimulator,
  request: Omit<RecoveryRequest, 'autoRepair' | 'timing'>,
): Promise<Verdict> {
  if (request.seed % seedsPerWorker === 0) simulator.restart()
  const schedule = drawSchedule(request.seed)
  const on = await simulator.run({ ...request, autoRepair: true })
  for (let timing = 0; ; timing++) {
    const off = await simulator.run({ ...request, autoRepair: false, timing })
    const own = findOwnViolation(schedule, on, 'on') ?? findOwnViolation(schedule, off, 'off')
    const violation = own ?? findHarm(on, off, pauseAllowanceMs(schedule.profile))
    if (violation === own || timing === baselineTimings - 1) return { schedule, on, off, violation }
  }
}

function findOwnViolation(
  { forgets }: Schedule,
  { violation, lost }: RecoveryOutcome,
  mode: string,
): Violation | undefined {
  if (violation !== undefined) return { ...violation, detail: `with repair ${mode}: ${violation.detail}` }
  if (forgets || lost.length === 0) return undefined
  return { rule: 'no write is lost unless a disk forgets it', detail: `with repair ${mode}: ${lost.join(' ')}` }
}

export function formatHeadline({ schedule, violation }: Verdict): string {
  const result = violation === undefined ? 'passed' : `breaks "${violation.rule}": ${violation.detail}`
  return `seed ${schedule.seed} (${describeSchedule(schedule)}; then ${passingFaultsOf(schedule.seed).join(' and ')}) ${result}\n  again: npm run sim -- recovery --seed ${schedule.seed}`
}

export function formatVerdict(verdict: Verdict): string {
  return [
    'With repair off:',
    ...verdict.off.runLog,
    'With repair on:',
    ...verdict.on.runLog,
    formatHeadline(verdict),
  ].join('\n')
}
