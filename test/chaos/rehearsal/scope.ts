/** Owns the processes and background tasks of one rehearsal, and ends it at the first violation. */
import { setMaxListeners } from 'node:events'
import { setTimeout as pause } from 'node:timers/promises'

const pollMs = 200
/** How long an interrupted step may take to register what it was just creating. */
const interruptedStepMs = 2_000

export class Scope implements AsyncDisposable {
  readonly #ended = new AbortController()
  readonly #cleanups: (() => unknown)[] = []
  /** Aborts with the first violation, or on disposal. */
  readonly signal = this.#ended.signal
  readonly deadlineMs: number
  /** What `until` is waiting for, with the last error of each condition. */
  readonly #waits = new Set<{ readonly what: string; error?: unknown }>()
  #work: Promise<unknown> | undefined

  constructor(deadlineMs: number) {
    this.deadlineMs = deadlineMs
    setMaxListeners(0, this.signal)
  }

  fail(violation: unknown): void {
    this.#ended.abort(violation)
  }

  /** Cleanups run in reverse order, including those that an interrupted step adds during the disposal. */
  defer(cleanup: () => unknown): void {
    this.#cleanups.push(cleanup)
  }

  use<T extends AsyncDisposable>(resource: T): T {
    this.defer(() => resource[Symbol.asyncDispose]())
    return resource
  }

  /** Calls `task` in the background until the rehearsal ends, with a pause after each call. An error is a violation. */
  repeat(pauseMs: number, task: () => unknown): void {
    const loop = async (): Promise<never> => {
      for (; ; await this.pause(pauseMs)) await task()
    }
    loop().catch((error: unknown) => this.fail(error))
  }

  pause(ms: number): Promise<void> {
    return pause(ms, undefined, { signal: this.signal })
  }

  /** Retries until `attempt` returns something other than false or undefined. Only the enclosing `step` limits it. */
  async until<T>(what: string, attempt: () => Promise<T | false | undefined> | T | false | undefined): Promise<T> {
    const wait: { readonly what: string; error?: unknown } = { what }
    this.#waits.add(wait)
    try {
      for (; ; await this.pause(pollMs)) {
        try {
          const result = await attempt()
          if (result !== false && result !== undefined) return result
        } catch (error) {
          wait.error = error
        }
      }
    } finally {
      this.#waits.delete(wait)
    }
  }

  /** Runs `work` under the deadline. Rejects at once if a background task finds a violation. */
  async step<T>(name: string, work: () => Promise<T>, deadlineMs = this.deadlineMs): Promise<T> {
    this.signal.throwIfAborted()
    const finished = new AbortController()
    const timer = setTimeout(() => this.fail(this.#describeTimeout(name, deadlineMs)), deadlineMs)
    try {
      return await new Promise<T>((resolve, reject) => {
        this.signal.addEventListener('abort', () => reject(this.signal.reason), { signal: finished.signal })
        // Steps can be nested.
        this.#work = Promise.all([work().then(resolve, reject), this.#work])
      })
    } finally {
      clearTimeout(timer)
      finished.abort()
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.fail(new Error('the rehearsal has ended'))
    await Promise.race([this.#work, pause(interruptedStepMs)])
    for (let cleanup = this.#cleanups.pop(); cleanup !== undefined; cleanup = this.#cleanups.pop()) {
      try {
        await cleanup()
      } catch (error) {
        process.stderr.write(`cannot clean up: ${error}\n`)
      }
    }
  }

  #describeTimeout(name: string, deadlineMs: number): Error {
    const waits = [...this.#waits].map(({ what, error }) => `\n  waiting until ${what}${error ? ` (${error})` : ''}`)
    return new Error(`${name} did not finish within ${deadlineMs / 1000} s${waits.join('')}`)
  }
}
