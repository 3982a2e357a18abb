/** Waits for a cluster that the client may never have reached, without hiding settings that cannot work. */

import { ClusterService } from '../generated/etcdserverpb/cluster.ts'
import { nodeTimerMsMax, realClock } from '../platform/io/clock.ts'
import { hasReason, RequestError } from '../rules/errors.ts'
import { must, type OptionRules } from './arguments.ts'
import { AbortScope, createReporter, outlastOutage } from './background.ts'
import { isTransient } from './errors.ts'
import { explainUnavailable } from './outages.ts'
import type { Transport } from './transport.ts'

export interface WaitOptions {
  /** How long to wait. By default, and with 0, there is no limit. */
  readonly timeoutMs?: number | undefined
  /** Stops waiting with the signal's reason. */
  readonly signal?: AbortSignal | undefined
  /** Called after each failed attempt. By default, a client that has never reached the cluster emits one warning. */
  readonly onError?: ((error: Error) => void) | undefined
}

export const waitRules: OptionRules<WaitOptions> = {
  timeoutMs: must.number,
  signal: must.signal,
  onError: must.function,
}

/**
 * Returns a function that reports an attempt that will be repeated. Wrong settings look like an outage, so without a
 * handler it warns once if no call of the client has ever succeeded.
 */
export function createRetryReporter(
  transport: Transport,
  subject: string,
  { onError }: Pick<WaitOptions, 'onError'>,
): (error: unknown) => void {
  const report = createReporter(subject, { onError })
  let hasWarned = false
  return (error) => {
    if (onError !== undefined) return report(isTransient(error) ? explainUnavailable(error) : error)
    if (hasWarned || transport.hasSucceeded) return
    hasWarned = true
    const advice = 'The client keeps trying. If the cluster is running, check the endpoints and the TLS options'
    report(new Error(`${explainUnavailable(error).message}. ${advice}`))
  }
}

export async function waitUntilReady(transport: Transport, options: WaitOptions): Promise<void> {
  const { timeoutMs = 0 } = options
  const report = createRetryReporter(transport, 'waitUntilReady', options)
  using scope = new AbortScope(options.signal, transport.closed)
  const { signal } = scope
  let lastError: unknown = new Error(`no response from ${transport.endpoints.join(', ')}`)
  const giveUp = (): void => {
    const cause = explainUnavailable(lastError)
    scope.abort(new RequestError('DeadlineExceeded', { cause, detail: cause.message }))
  }
  const timer = timeoutMs === 0 ? undefined : realClock.setTimer(Math.min(timeoutMs, nodeTimerMsMax), giveUp)
  try {
    await outlastOutage(signal, async () => {
      // Without retries in the transport, the error names the cause instead of the deadline.
      const callOptions = { signal, requireLeader: true, triesMax: 1, timeoutMs: transport.callMsMax }
      try {
        await transport.call(ClusterService.methods.memberList, { linearizable: true }, callOptions)
      } catch (error) {
        // Members check permissions last, and the program may not need this one.
        if (hasReason(error, 'PermissionDenied')) return
        lastError = error
        if (isTransient(error) && !signal.aborted) report(error)
        throw error
      }
    })
  } catch (error) {
    throw transport.explain(error, ClusterService.methods.memberList, {}, options)
  } finally {
    timer?.cancel()
  }
}
