import { remotePollIntervalMs } from '../../../operations/follower/state-poller.ts'
import type { LeaderContext } from '../leader-context.ts'
import { liftAbortedFences } from './fence.ts'

/**
 * The leader's work on a diverged replica. Nothing is copied, not even users, because the source may have been wiped or
 * replaced. Fences are still lifted, because an aborted promotion may have left one.
 */
export async function runWhileDiverged(context: LeaderContext, signal: AbortSignal): Promise<never> {
  const source = await context.remote.member()
  for (;;) {
    await liftAbortedFences(context, source)
    context.progress.onContact(await source.readRevision())
    context.onHealthy()
    await context.local.sleep(remotePollIntervalMs, signal)
  }
}
