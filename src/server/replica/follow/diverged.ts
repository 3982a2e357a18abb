import type { LeaderContext } from '../leader-context.ts'
import { remotePollIntervalMs } from '../progress.ts'
import { runUntilFailure } from '../tasks.ts'
import { copyAuthForever } from './copy-auth.ts'
import { liftAbortedFences } from './fence.ts'

/**
 * The leader's work on a diverged replica. Users are still copied, because the replica checks permissions for the
 * requests that it proxies. Fences are still lifted, because an aborted promotion may have left one.
 */
export async function runWhileDiverged(context: LeaderContext, signal: AbortSignal): Promise<never> {
  const source = await context.remote.member()
  const liftFences = async (scope: AbortSignal): Promise<never> => {
    for (;;) {
      await liftAbortedFences(context, source)
      context.progress.onContact(await source.readRevision())
      context.onHealthy()
      await context.local.sleep(remotePollIntervalMs, scope)
    }
  }
  return runUntilFailure(signal, [liftFences, (scope) => copyAuthForever(context, source, scope)])
}
