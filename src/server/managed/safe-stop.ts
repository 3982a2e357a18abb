/**
 * Delays shutdown after the termination signal: the member finds out why it is being terminated and keeps voting until
 * it is safe to stop.
 *
 * Kubernetes does not tell a pod why it is deleted and gives no advance notice. Only the current `spec.replicas`
 * distinguishes a restart from a scale-down. Mistaking a restart for a removal is the most costly error here, so a
 * member never removes itself unless the controller has responded with `decommission`, or has stated that the member's
 * data is deleted with the pod.
 */
import { type Clock, sleep } from '../../platform/io/clock.ts'
import type { Logger } from '../../platform/telemetry/log.ts'

/** The reasons for which a pod is terminated. */
export const intents = ['uninstall', 'hibernate', 'restart', 'decommission'] as const
export type Intent = (typeof intents)[number]

export interface SafeStopOptions {
  readonly clock: Clock
  readonly logger: Logger
  /** Time between SIGTERM and SIGKILL. */
  readonly graceMs: number
  /** How long a restart waits for a permit. */
  readonly leaveTimeoutMs: number
  readonly electionTimeoutMs: number
  /** Resolves within a few seconds. The result is undefined if the controller does not respond. */
  readonly queryIntent: () => Promise<Intent | undefined>
  /**
   * Resolves within a few seconds to the reason that this member must keep running, or to undefined if it may stop or
   * there is no leader.
   */
  readonly requestRestartPermit: () => Promise<string | undefined>
  /** True if this member is a running voter, and the controller has stated that its data is deleted with the pod. */
  readonly mustLeave: () => boolean
  /** True if this member is a running voter that knows no leader. */
  readonly lacksLeader: () => boolean
  /** True if this member has applied its own removal or was notified of it. */
  readonly isRemoved: () => boolean
  /** Requests this member's removal, subject to the quorum guard. */
  readonly removeSelf: () => Promise<void>
  /** Called with the reason for delaying shutdown whenever that reason changes. */
  readonly onWait: (why: string) => void
}

const pollIntervalMs = 1_000
/**
 * For how many election timeouts a member waits for a leader. A terminating leader transfers its leadership just when the
 * pods that were deleted with it ask for their permits.
 */
const leaderWaitTimeouts = 3
/** If the controller does not respond for this long, the member queries the leader instead. */
const controllerTimeoutMs = 5_000
/**
 * If the controller stops responding after `decommission`, the member requests its own removal this long before the
 * grace period expires.
 */
const removeSelfBeforeMs = 120_000
/**
 * If the controller does not respond and the leader grants no permit, or a member that must leave cannot be removed, the
 * member stops this long before the grace period expires.
 */
const giveUpBeforeMs = 30_000

/** Resolves when the process may exit. */
export async function waitUntilSafeToStop(options: SafeStopOptions): Promise<'stop' | 'removed'> {
  const { clock, logger, graceMs, leaveTimeoutMs } = options
  const sinceMs = clock.monotonicMs()
  let lastIntent: Intent | undefined
  let lastResponseMs = sinceMs
  let restartSinceMs: number | undefined
  let loggedWhy = ''
  const reportWait = (why: string): void => {
    if (why === loggedWhy) return
    loggedWhy = why
    logger.info('delaying shutdown', { why })
    options.onWait(why)
  }
  const leaderTimeoutMs = leaderWaitTimeouts * options.electionTimeoutMs
  let leaderlessSinceMs: number | undefined
  const requestPermit = async (): Promise<string | undefined> => {
    const nowMs = clock.monotonicMs()
    leaderlessSinceMs = options.lacksLeader() ? (leaderlessSinceMs ?? nowMs) : undefined
    const awaitsLeader = leaderlessSinceMs !== undefined && nowMs - leaderlessSinceMs < leaderTimeoutMs
    const rejection = awaitsLeader ? 'no leader is known' : await options.requestRestartPermit()
    if (rejection !== undefined || !options.mustLeave()) return rejection
    // A voter that stops now would return empty, and so make a passing loss of the leader permanent.
    if (options.lacksLeader()) return 'the data is deleted with the pod, and no leader can remove this member'
    // The permit assumes that the member returns with its data: one of two voters always gets it.
    await options.removeSelf()
    return 'the data is deleted with the pod, so this member must first leave the cluster'
  }
  let isLeaving = false
  for (;;) {
    if (options.isRemoved()) return 'removed'
    const intent = await options.queryIntent()
    const now = clock.monotonicMs()
    if (intent !== undefined) {
      if (intent !== lastIntent) logger.info('received pod termination intent', { intent })
      lastIntent = intent
      lastResponseMs = now
    }
    if (intent === 'uninstall' || intent === 'hibernate') return 'stop'
    if (intent === 'restart') {
      restartSinceMs ??= now
      // The flag stays set, so that an election does not shorten the wait. Without any leader, the usual timeout applies.
      isLeaving ||= options.mustLeave() && !options.lacksLeader()
      const deadlineMs = Math.max(restartSinceMs + leaveTimeoutMs, isLeaving ? sinceMs + graceMs - giveUpBeforeMs : 0)
      const rejection = await requestPermit()
      if (rejection === undefined || now >= deadlineMs) return 'stop'
      reportWait(`no permit yet: ${rejection}`)
    } else {
      restartSinceMs = undefined
    }
    if (intent === 'decommission') reportWait('waiting until this member is removed from the cluster')
    if (intent === undefined && now - lastResponseMs >= controllerTimeoutMs) {
      if (lastIntent === 'decommission') {
        reportWait('the controller is not responding; this member is waiting to be removed')
        if (now - sinceMs >= graceMs - removeSelfBeforeMs) await options.removeSelf()
      } else {
        const rejection = await requestPermit()
        if (rejection === undefined || now - sinceMs >= graceMs - giveUpBeforeMs) return 'stop'
        reportWait(`the controller is not responding, and there is no permit yet: ${rejection}`)
      }
    }
    await sleep(clock, pollIntervalMs)
  }
}
