import type { LeaderContext } from '../leader-context.ts'
import { remotePollIntervalMs } from '../progress.ts'
import { runUntilFailure } from '../tasks.ts'
import { copyAuthForever } from './copy-auth.ts'
import { liftAbortedFences } from './fence.ts'

/**
 * The leader's work on a diverged replica. It still needs current users, because it checks the permissions for the
 * requests that it proxies, and an aborted promotion may have left a fence.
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
