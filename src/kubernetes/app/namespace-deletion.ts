/**
 * Lets the members exit at once when their namespace is deleted.
 *
 * Kubernetes deletes a namespace's pods first, including the controller's, while the StatefulSet still exists. Without a
 * controller, the members would assume a restart and wait for each other. If one of them outlives the next five seconds,
 * Kubernetes looks at the namespace again only after half of that pod's grace period, by default five minutes.
 */
import { type Clock, sleep } from '../../platform/io/clock.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import type { KubeClient } from '../controller/api/kube-client.ts'

/** An unavailable API server must not delay an ordinary shutdown for long. */
const checkTimeoutMs = 2_000
/** Well below the grace period of the controller's own pod. */
const waitMsMax = 10_000
const pollMs = 100

export interface NamespaceDeletionOptions {
  readonly kube: Pick<KubeClient, 'cached' | 'isNamespaceTerminating'>
  readonly clock: Clock
  readonly logger: Logger
  /** From this call on, every member's intent is `uninstall`. */
  readonly onDeletion: () => void
}

/** Call it when the controller stops. If the namespace is being deleted, it waits for the members' pods. */
export async function outliveDeletedMembers({
  kube,
  clock,
  logger,
  onDeletion,
}: NamespaceDeletionOptions): Promise<void> {
  try {
    if (!(await kube.isNamespaceTerminating(AbortSignal.timeout(checkTimeoutMs)))) return
  } catch (error) {
    logger.info('cannot tell whether the namespace is being deleted', { error })
    return
  }
  logger.info('the namespace is being deleted; telling the members to exit')
  onDeletion()
  const untilMs = clock.monotonicMs() + waitMsMax
  while (kube.cached().pods.length > 0 && clock.monotonicMs() < untilMs) await sleep(clock, pollMs)
}
