/** Formats simulation outcomes as text. */
import type { Outcome } from '../run.ts'

export function formatRunLog({ plan, runLog, violation, simulatedSeconds }: Outcome): string {
  const end =
    violation === undefined
      ? 'passed'
      : `BROKEN: ${violation.rule}, at ${simulatedSeconds.toFixed(4)} s\n  ${violation.detail}`
  return [`seed ${plan.seed}: ${JSON.stringify(plan.profile)}`, ...runLog, end].join('\n')
}

/** Formats the run's event log and the command that reproduces it. */
export function formatRunReport(outcome: Outcome, mutant?: string): string {
  const { seed, faults } = outcome.plan
  const only = faults.map(({ number }) => number).join(',') || 'none'
  const flags = `--seed ${seed} --only ${only}${mutant === undefined ? '' : ` --mutant ${mutant}`}`
  return `${formatRunLog(outcome)}\nfingerprint ${outcome.fingerprint}\nagain: npm run sim -- --whole ${flags}`
}

export class Totals {
  readonly eventCounts: Record<string, number> = {}
  #runs = 0
  #simulated = 0
  #processor = 0

  add({ eventCounts, simulatedSeconds, processorSeconds }: Omit<Outcome, 'plan'>): void {
    this.#runs++
    this.#simulated += simulatedSeconds
    this.#processor += processorSeconds
    for (const [name, count] of Object.entries(eventCounts))
      this.eventCounts[name] = (this.eventCounts[name] ?? 0) + count
  }

  get extent(): string {
    return `${this.#runs} seeds, ${Math.round(this.#simulated)} simulated seconds in ${Math.round(this.#processor)} s of processor time`
  }

  toString(): string {
    const counts = Object.entries(this.eventCounts).map(([name, count]) => `${name} ${count}`)
    const { requests, faults } = this.eventCounts
    const rate = (count = 0): number => Math.round(count / this.#processor)
    const rates = `${rate(this.#simulated)} simulated seconds, ${rate(requests)} requests, ${rate(faults)} faults`
    return `${this.extent}\nin each second: ${rates}\n${counts.sort().join(', ')}`
  }
}
