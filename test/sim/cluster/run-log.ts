/** A human-readable log of a run, and the first rule that was violated. */
import { createHash } from 'node:crypto'
import type { Scheduler } from './platform/scheduler.ts'

export interface Violation {
  /** Identical for every violation of this rule, because shrinking compares it. */
  readonly rule: string
  readonly detail: string
  /** True if the violation is an exception. */
  readonly thrown?: true
}

export class RunLog {
  readonly lines: string[] = []
  /** Event counts, by name. */
  readonly eventCounts: Record<string, number> = {}
  /** If true, calls, messages and the members' log output are recorded too. */
  readonly verbose: boolean
  violation: Violation | undefined
  /** If set, `fail` ignores all other rules. Unexpected exceptions still count. */
  onlyRule: string | undefined
  readonly #scheduler: Scheduler
  readonly #digest = createHash('sha256')

  constructor(scheduler: Scheduler, verbose: boolean) {
    this.#scheduler = scheduler
    this.verbose = verbose
  }

  note(line: string): void {
    if (this.violation === undefined)
      this.lines.push(`${(this.#scheduler.nowMs / 1000).toFixed(4).padStart(9)} s  ${line}`)
  }

  trace(line: () => string): void {
    if (this.verbose) this.note(`    ${line()}`)
  }

  count(name: string): void {
    this.eventCounts[name] = (this.eventCounts[name] ?? 0) + 1
  }

  /** Records a violation and stops the run. */
  fail(rule: string, detail: string): void {
    if (rule !== (this.onlyRule ?? rule)) return
    this.violation ??= { rule, detail }
    this.#scheduler.stop()
  }

  failWith(rule: string, error: unknown, prefix = ''): void {
    this.violation ??= { rule, detail: `${prefix}${error instanceof Error ? error.stack : error}`, thrown: true }
    this.#scheduler.stop()
  }

  onResponse(bytes: Buffer): void {
    this.#digest.update(bytes)
  }

  /** A digest of all client responses, the task count and the time. Identical runs have the same fingerprint. */
  fingerprint(): string {
    return this.#digest.copy().update(`${this.#scheduler.tasksRun} ${this.#scheduler.nowMs}`).digest('hex').slice(0, 16)
  }
}

/** Formats a message on one line, omitting empty fields. */
export function brief(message: unknown): string {
  return JSON.stringify(message, (_, value) => {
    if (!value || value.length === 0) return undefined
    if (value.type === 'Buffer') return Buffer.from(value.data.slice(0, 60)).toString('latin1')
    return typeof value === 'bigint' ? value.toString(16) : value
  })
}
