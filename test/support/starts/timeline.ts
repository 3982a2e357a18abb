/** Runs a step of a start in simulated time, and records what an operator would see: the log, the outcome and when each happens. */
import { setImmediate } from 'node:timers/promises'
import { errorMessage } from '../../../src/base/error-message.ts'
import { createLoggerTo } from '../../../src/platform/telemetry/log.ts'
import { exitCodeForError } from '../../../src/server/member/directory/startup-error.ts'
import { withDeadline } from '../deadline.ts'
import { SimulatedClock } from '../simulated/clock.ts'

export interface RunOptions {
  /** True once the step waits only for timers. */
  readonly isIdle: () => boolean
  /** The member stops after this time. */
  readonly limitMs: number
}

export class Timeline {
  readonly clock = new SimulatedClock()
  readonly logger = createLoggerTo(
    { write: (line) => this.#onLog(line), close: () => undefined },
    { level: 'debug', format: 'json' },
  )
  readonly #stop = new AbortController()
  readonly signal = this.#stop.signal
  readonly #lines: string[] = []
  readonly #debugMessages = new Set<string>()

  /** Returns the lines up to the step's result or error. A debug message appears only once, and without its fields. */
  async run(step: Promise<string>, { isIdle, limitMs }: RunOptions): Promise<string[]> {
    let hasEnded = false
    const ended = step
      .catch((error: unknown) => `exit ${exitCodeForError(error)}: ${errorMessage(error)}`)
      .then((outcome) => this.record(outcome))
    const advance = async (): Promise<void> => {
      for (await setImmediate(); !hasEnded; await setImmediate()) {
        const { nextTimerMs } = this.clock
        if (nextTimerMs === undefined || !isIdle()) continue
        if (this.signal.aborted || this.clock.monotonicMs() + nextTimerMs <= limitMs) this.clock.advance(nextTimerMs)
        else {
          this.#lines.push('still waits')
          this.#stop.abort()
        }
      }
    }
    await withDeadline('the step ends', Promise.race([ended, advance()])).finally(() => {
      hasEnded = true
    })
    return [...this.#lines]
  }

  record(text: string): void {
    if (!this.signal.aborted) this.#lines.push(`${this.clock.monotonicMs()} ms: ${text}`)
  }

  #onLog(line: string): void {
    const { level, msg, ts, caller, stacktrace, error, ...fields } = JSON.parse(line)
    if (level !== 'debug') this.record(`${level}: ${msg} ${JSON.stringify(fields)}`.replace(/ \{\}$/, ''))
    else if (!this.#debugMessages.has(msg)) {
      this.#debugMessages.add(msg)
      this.record(`debug: ${msg}`)
    }
  }
}
