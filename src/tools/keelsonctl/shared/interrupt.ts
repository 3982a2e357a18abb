/** Handles Ctrl-C and SIGTERM for commands that must clean up before exiting. */

export type StopSignal = 'SIGINT' | 'SIGTERM'

export class Interrupt implements Disposable {
  readonly #controller = new AbortController()
  #received: StopSignal | undefined

  /** @param options.once lets a second signal kill the process, in case the cleanup hangs */
  constructor({ once = false } = {}) {
    if (once) this.signal.addEventListener('abort', () => this[Symbol.dispose]())
    process.on('SIGINT', this.#onSignal)
    process.on('SIGTERM', this.#onSignal)
  }

  /** Aborts on the first signal. */
  get signal(): AbortSignal {
    return this.#controller.signal
  }

  /** The first signal received. */
  get receivedSignal(): StopSignal | undefined {
    return this.#received
  }

  /** The shell's exit code for a process killed by that signal, such as 130 for Ctrl-C. */
  get exitCode(): number {
    return this.#received === 'SIGTERM' ? 128 + 15 : 128 + 2
  }

  /** Restores the default signal handling. */
  [Symbol.dispose](): void {
    process.off('SIGINT', this.#onSignal)
    process.off('SIGTERM', this.#onSignal)
  }

  readonly #onSignal = (name: StopSignal): void => {
    this.#received ??= name
    this.#controller.abort(new Error('context canceled'))
  }
}
