/** Runs one seed, including its recovery phase. */
import { type BrokenRule, whileBroken } from '../../support/raft/broken-rules.ts'
import { emptyRunStats, type RunStats } from './run-stats.ts'
import { Simulation } from './simulation.ts'

/** Number of steps with faults, not counting recovery. */
export const defaultSteps = 2_000

export interface Failure {
  readonly seed: number
  readonly step: number
  /** The error and its stack trace. */
  readonly what: string
}

export interface RunOptions {
  readonly steps: number
  readonly broken: BrokenRule | undefined
  /** Receives a line for every event, prefixed with its step. */
  readonly trace?: ((line: string) => void) | undefined
}

export interface SeedRun {
  readonly failure: Failure | undefined
  /** Event counts, up to the failure if there was one. */
  readonly stats: RunStats
}

export function runSeed(seed: number, { steps, broken, trace }: RunOptions): SeedRun {
  let simulation: Simulation | undefined
  const traceStep = trace && ((line: string) => trace(`${String(simulation?.now ?? 0).padStart(5)}  ${line}`))
  try {
    whileBroken(broken, () => {
      simulation = new Simulation({ seed, lyingDisks: broken === 'skip-fsync', ...(traceStep && { trace: traceStep }) })
      simulation.run(steps)
    })
    return { failure: undefined, stats: simulation?.stats ?? emptyRunStats() }
  } catch (error) {
    // Any exception is a finding: either a violated invariant of the group or a failed assertion in a member.
    const what = error instanceof Error ? (error.stack ?? error.message) : String(error)
    const failure = { seed, step: simulation?.now ?? 0, what }
    return { failure, stats: simulation?.stats ?? emptyRunStats() }
  }
}

/** Returns the last `count` lines of a run's trace, which show what led to a failure. */
export function lastLines(seed: number, options: RunOptions, count: number): string[] {
  const lines: string[] = []
  const trace = (line: string): void => {
    lines.push(line)
    if (lines.length > 2 * count) lines.splice(0, count)
  }
  runSeed(seed, { ...options, trace })
  return lines.slice(-count)
}
