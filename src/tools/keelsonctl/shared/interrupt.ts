/** Handles Ctrl-C and SIGTERM for commands that must clean up before exiting. */
import { constants } from 'node:os'

export type StopSignal = 'SIGINT' | 'SIGTERM' | 'SIGHUP'

interface InterruptOptions {
  /** Lets a second signal kill the process, in case the cleanup hangs. */
  readonly once?: boolean
  /** Also handles SIGHUP, which otherwise kills the process. */
  readonly handlesHangUp?: boolean
}

export class Interrupt implements Disposable {
  /** Called for every signal, and not only for the first. */
  onSignal: ((name: StopSignal) => void) | undefined
  readonly #controller = new AbortController()
  readonly #names: readonly StopSignal[]
  #received: StopSignal | undefined

  constructor({ once = false, handlesHangUp = false }: InterruptOptions = {}) {
    if (once) this.signal.addEventListener('abort', () => this[Symbol.dispose]())
    this.#names = handlesHangUp ? ['SIGINT', 'SIGTERM', 'SIGHUP'] : ['SIGINT', 'SIGTERM']
    for (const name of this.#names) process.on(name, this.#receive)
  }

  /** Aborts on the first signal. */
  get signal(): AbortSignal {
    return this.#controller.signal
  }

  /** The shell's exit code for a process killed by that signal, such as 130 for Ctrl-C. */
  get exitCode(): number {
    return 128 + constants.signals[this.#received ?? 'SIGINT']
  }

  /** Restores the default signal handling. */
  [Symbol.dispose](): void {
    for (const name of this.#names) process.off(name, this.#receive)
  }

  readonly #receive = (name: StopSignal): void => {
    this.#received ??= name
    this.#controller.abort(new Error('context canceled'))
    this.onSignal?.(name)
  }
}
