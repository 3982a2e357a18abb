/** Keeps a task of the leader running across failed connections. */
import { BrokenInvariant } from '../../base/assert.ts'
import { backOffMs } from '../../base/back-off.ts'
import { abortable } from '../../client/background.ts'
import { type Clock, sleep } from '../../platform/io/clock.ts'

const firstRetryMs = 20
const longestRetryMs = 1_000
/** An attempt that lasted this long counts as a success, and resets the backoff. */
const stableMs = 5_000

/**
 * Repeats `attempt` with backoff until the signal aborts.
 * @throws BrokenInvariant, because a bug must stop the member
 */
export async function supervise(
  clock: Clock,
  signal: AbortSignal,
  attempt: () => Promise<unknown>,
  onFailure: (error: unknown) => void,
): Promise<void> {
  for (let retries = 0; !signal.aborted; retries++) {
    const startMs = clock.monotonicMs()
    try {
      await abortable(attempt(), signal)
    } catch (error) {
      if (error instanceof BrokenInvariant) throw error
      if (!signal.aborted) onFailure(error)
    }
    if (clock.monotonicMs() - startMs > stableMs) retries = 0
    await sleep(clock, backOffMs(retries, firstRetryMs, longestRetryMs), signal)
  }
}
