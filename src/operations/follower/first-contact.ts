/**
 * Retries the first requests to a remote cluster while that cluster may only be slow.
 *
 * A wrong setting must make the process exit with a clear error. A refused connection, a bad certificate or a rejected
 * user therefore fails at once. A timeout can mean a busy cluster or a wrong address, so it is retried, but not forever.
 */
import { backOffMs } from '../../base/back-off.ts'
import { codeOf, DialError } from '../../client/errors.ts'
import { type Clock, sleep } from '../../platform/io/clock.ts'
import { Code, hasReason } from '../../rules/errors.ts'

/** Counted from the first failure. */
const retryMsMax = 120_000

export interface FirstContactOptions {
  readonly clock: Pick<Clock, 'monotonicMs' | 'setTimer'>
  /** For this long, the cluster may not be listening yet, so a failure to connect is retried too. */
  readonly startupMs?: number
  /** Called with each failure that is retried. */
  readonly onRetry: (error: unknown) => void
  readonly signal?: AbortSignal
}

/** @throws the error of the last attempt, or the signal's reason */
export async function retryWhileSlow<T>(
  attempt: (failures: number) => Promise<T>,
  { clock, startupMs = 0, onRetry, signal }: FirstContactOptions,
): Promise<T> {
  let firstFailureMs: number | undefined
  for (let failures = 0; ; failures++) {
    signal?.throwIfAborted()
    try {
      return await attempt(failures)
    } catch (error) {
      firstFailureMs ??= clock.monotonicMs()
      const cannotConnect = error instanceof Error && error.cause instanceof DialError
      const limitMs = mayBeSlow(error) ? Math.max(retryMsMax, startupMs) : cannotConnect ? startupMs : 0
      if (clock.monotonicMs() - firstFailureMs >= limitMs) throw error
      onRetry(error)
    }
    await sleep(clock, backOffMs(failures, 250, 5000), signal)
  }
}

/** True if the error or one of its causes is a timeout, an overload or a missing leader. */
function mayBeSlow(error: unknown): boolean {
  if (!(error instanceof Error)) return false
  if (error instanceof AggregateError) return error.errors.some(mayBeSlow)
  if (error.cause instanceof DialError) return error.cause.mayBeSlow
  const code = codeOf(error)
  if (code === undefined) return mayBeSlow(error.cause)
  return code === Code.DeadlineExceeded || code === Code.Unavailable || hasReason(error, 'TooManyRequests')
}
