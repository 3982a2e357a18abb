/** What happened in a run, for a person to read, and the first rule that was broken. */
import { createHash } from 'node:crypto'
import type { Scheduler } from './platform/scheduler.ts'

export interface Violation {
  /** The same words whenever this rule is broken: shrinking compares them. */
  readonly rule: string
  readonly detail: string
  /** The detail is an error. */
  readonly thrown?: true
}

export class Story {
  readonly lines: string[] = []
  /** How often things happened, by name. */
  readonly census: Record<string, number> = {}
  /** Whether calls, messages and the members' logs are told too. */
  readonly verbose: boolean
  violation: Violation | undefined
  readonly #scheduler: Scheduler
  readonly #digest = createHash('sha256')

  constructor(scheduler: Scheduler, verbose: boolean) {
    this.#scheduler = scheduler
    this.verbose = verbose
  }

  tell(line: string): void {
    if (this.violation === undefined)
      this.lines.push(`${(this.#scheduler.nowMs / 1000).toFixed(4).padStart(9)} s  ${line}`)
  }

  trace(line: () => string): void {
    if (this.verbose) this.tell(`    ${line()}`)
  }

  count(name: string): void {
    this.census[name] = (this.census[name] ?? 0) + 1
  }

  /** Ends the run. */
  fail(rule: string, detail: string): void {
    this.violation ??= { rule, detail }
    this.#scheduler.stop()
  }

  failWith(rule: string, error: unknown, prefix = ''): void {
    this.violation ??= { rule, detail: `${prefix}${error instanceof Error ? error.stack : error}`, thrown: true }
    this.#scheduler.stop()
  }

  onAnswer(bytes: Buffer): void {
    this.#digest.update(bytes)
  }

  /** Of every answer to a client, the number of tasks and the time: equal for equal runs. */
  fingerprint(): string {
    return this.#digest.copy().update(`${this.#scheduler.tasksRun} ${this.#scheduler.nowMs}`).digest('hex').slice(0, 16)
  }
}

/** A message on one line, without its empty fields. */
export function brief(message: unknown): string {
  return JSON.stringify(message, (_, value) => {
    if (!value || value.length === 0) return undefined
    if (value.type === 'Buffer') return Buffer.from(value.data.slice(0, 60)).toString('latin1')
    return typeof value === 'bigint' ? value.toString(16) : value
  })
}
