import type { Result } from '../support/results.ts'

export function formatMinutes(seconds: number): string {
  const whole = Math.floor(seconds)
  return `${Math.floor(whole / 60)}:${String(whole % 60).padStart(2, '0')}`
}

/** Adds up the time that each stage of a run has taken. */
export class StageTimes {
  readonly #seconds = new Map<string, number>()

  add(stage: string, seconds: number): void {
    this.#seconds.set(stage, (this.#seconds.get(stage) ?? 0) + seconds)
  }

  /** Stages share one queue of test files. Each gets the share of the queue's time that its files have of all files' durations. */
  divide(queueSeconds: number, results: readonly Result[]): void {
    const durations = results.flatMap(({ fileSeconds = {} }) => Object.entries(fileSeconds))
    const total = durations.reduce((sum, [, seconds]) => sum + seconds, 0)
    for (const [stage, seconds] of durations) this.add(stage, (queueSeconds * seconds) / total)
  }

  describe(): string {
    const lines = [...this.#seconds].map(
      ([stage, seconds]) => `${stage.padEnd(17)}${formatMinutes(seconds).padStart(6)}`,
    )
    return lines.join('\n')
  }
}
