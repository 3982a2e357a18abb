/** The table that ends a rehearsal. */
import type { ProbeResult } from './probe.ts'

export interface Measurement extends ProbeResult {
  readonly name: string
  readonly durationMs: number
}

/** One row for each operation, with its longest run, and the well-behaved client's calls during all its runs. */
export function formatTable(measurements: readonly Measurement[], skipped: readonly string[]): string {
  const rows = [...new Set(measurements.map(({ name }) => name))].map((name) => {
    const runs = measurements.filter((each) => each.name === name)
    const latenciesMs = runs.flatMap((run) => run.latenciesMs).sort((a, b) => a - b)
    const p99Ms = latenciesMs[Math.ceil(0.99 * latenciesMs.length) - 1]
    const seconds = Math.max(...runs.map(({ durationMs }) => durationMs)) / 1000
    const failures = runs.reduce((sum, run) => sum + run.failures, 0)
    return [name, runs.length, seconds.toFixed(1), latenciesMs.length, p99Ms?.toFixed(0) ?? '-', failures]
  })
  const header = ['operation', 'runs', 'longest, s', 'calls', 'p99, ms', 'failures']
  return [header, ...rows, ...skipped.map((name) => [name, 'skipped'])]
    .map(([name, ...cells]) => String(name).padEnd(20) + cells.map((cell) => String(cell).padStart(12)).join(''))
    .join('\n')
}
