import { listenToSignals } from '../../platform/process/stop-signals.ts'

export type ShutdownReason =
  | { readonly kind: 'signal'; readonly signal: 'terminated' | 'interrupt' }
  | { readonly kind: 'fatal'; readonly error: unknown }
  | { readonly kind: 'removed' }
  | { readonly kind: 'restart'; readonly why: string }

/** Delivers this process's shutdown requests one at a time. */
export class ShutdownSignals {
  #next: (reason: ShutdownReason) => void = () => undefined
  /** Resolves with the first request after the last call to `take`. */
  #pending = this.#wait()
  #wasSignaled = false

  constructor() {
    process.on('uncaughtException', (error) => this.add({ kind: 'fatal', error }))
    process.on('unhandledRejection', (error) => this.add({ kind: 'fatal', error }))
    listenToSignals((signal) => this.add({ kind: 'signal', signal: signal === 'SIGTERM' ? 'terminated' : 'interrupt' }))
  }

  add(reason: ShutdownReason): void {
    if (reason.kind === 'signal') this.#wasSignaled = true
    this.#next(reason)
  }

  /** True once a signal has arrived, even if `take` skips it because another request was pending. */
  get wasSignaled(): boolean {
    return this.#wasSignaled
  }

  get pending(): Promise<ShutdownReason> {
    return this.#pending
  }

  async take(): Promise<ShutdownReason> {
    const reason = await this.#pending
    this.#pending = this.#wait()
    return reason
  }

  #wait(): Promise<ShutdownReason> {
    return new Promise((resolve) => {
      this.#next = resolve
    })
  }
}
