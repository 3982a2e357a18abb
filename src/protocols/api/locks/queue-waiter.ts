import { type Reason, RequestError } from '../../../rules/errors.ts'
import { toUnavailableError } from '../../../state/mvcc/types/store-closed.ts'
import type { Call } from '../calls/member-port.ts'
import type { Timers } from '../calls/service.ts'

const retryMs = 200

/** After these errors, a write may still take effect. `Stopped` is also the error while a snapshot is installed. */
const uncertainReasons: readonly Reason[] = [
  'Timeout',
  'TimeoutDueToLeaderFail',
  'TimeoutDueToConnectionLost',
  'Stopped',
]
const transientReasons: readonly Reason[] = [
  ...uncertainReasons,
  'DeadlineExceeded',
  'DiskStalled',
  'LeaderChanged',
  'Overloaded',
  'ProposalDropped',
  'TooManyRequests',
]

export function hasUncertainOutcome(error: unknown): boolean {
  return hasReason(error, uncertainReasons)
}

function hasReason(error: unknown, reasons: readonly Reason[]): boolean {
  const known = error instanceof RequestError ? error : toUnavailableError(error)
  return known !== undefined && reasons.includes(known.reason)
}

/** Keeps one call of `Lock` or `Campaign` going through the faults of its member, until the call is aborted. */
export class QueueWaiter {
  readonly #timers: Timers
  #abortError: RequestError | undefined
  #abortStep: ((error: RequestError) => void) | undefined

  constructor(timers: Timers) {
    this.#timers = timers
  }

  abort(reason: 'Canceled' | 'Stopped'): void {
    this.#abortError ??= new RequestError(reason)
    this.#abortStep?.(this.#abortError)
  }

  /** Rejects as soon as the call is aborted, without waiting for the step. Only one step may run at a time. */
  run<T>(step: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.#abortError !== undefined) throw this.#abortError
      this.#abortStep = reject
      step().then(resolve, reject)
    })
  }

  /** Repeats the attempt after transient errors, until the call is aborted or its deadline has passed. */
  async retry<T>({ identity, deadlineMs = Number.POSITIVE_INFINITY }: Call, attempt: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        return await attempt()
      } catch (error) {
        // Without a token, an old auth revision means only that users or roles changed during a read.
        const isTransient =
          hasReason(error, transientReasons) || (identity !== undefined && hasReason(error, ['AuthOldRevision']))
        if (!isTransient || this.#timers.nowMs() >= deadlineMs) throw error
      }
      await this.run(() => new Promise<void>((resolve) => this.#timers.after(retryMs, resolve)))
    }
  }
}
