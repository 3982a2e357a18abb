/**
 * Handles the calls in flight when their link is left, or when the leader changes. A call that is safe to repeat is
 * interrupted, so that its owner sends it again. Any other call is given up only if no response can be expected, and not
 * before half of its timeout has passed.
 */
import { Silence } from './health.ts'
import type { InFlight, Link } from './link.ts'
import { Survey, type SurveyOptions } from './probe.ts'

/** How long a member has to complete its calls after a leader change. */
const settleMs = 500
/** How long one verdict on the member of a draining link is valid. */
const roundMs = 2000

/** Interrupts the calls that can continue on another link. */
export function moveCalls(link: Link): void {
  for (const call of [...link.calls]) {
    if (call.recovery === 'repeat' || call.recovery === 'resume') call.interrupt(`leaving ${link.endpoint}`)
  }
}

/**
 * Waits for the calls that remain on a link that was left, and gives them up if their member is silent or leaderless.
 * The probes are not linearizable, because a member that is merely behind still completes its calls.
 * @param spare another connection to the same member, on which probes do not queue behind the calls
 */
export async function drainCalls(link: Link, spare: Link, options: Omit<SurveyOptions, 'linearizable'>): Promise<void> {
  while (link.isBusy && !options.signal.aborted && !spare.isClosed) {
    using survey = new Survey({ ...options, linearizable: false })
    const silence = new Silence(survey, link)
    survey.add(spare)
    while ((await survey.next()) && link.isBusy && survey.elapsedMs < roundMs) {
      const { state, hasLostLeader } = survey.read(spare)
      const isSilent = state === 'pending' && silence.isTooLong
      const isLeaderless = state === 'unhealthy' && hasLostLeader
      for (const call of [...link.calls]) {
        if (call.recovery === 'none' || performance.now() < call.patientUntilMs) continue
        if (isSilent) call.interrupt(`${link.endpoint} does not respond`)
        else if (isLeaderless && call.recovery !== 'download') call.interrupt(`${link.endpoint} has lost its leader`)
      }
    }
  }
}

/**
 * Interrupts the calls that are in flight now and do not finish soon. etcd loses the requests that a follower has
 * forwarded to a failed leader, and reports that only after seven seconds.
 */
export function expireForwardedCalls(link: Link): void {
  const expire = (call: InFlight, delayMs: number): void => {
    setTimeout(() => {
      if (link.calls.has(call)) call.interrupt(`the leader of ${link.endpoint} changed before it responded`)
    }, delayMs).unref()
  }
  for (const call of link.calls) {
    if (call.recovery === 'repeat') expire(call, settleMs)
    if (call.recovery === 'write') expire(call, Math.max(settleMs, call.patientUntilMs - performance.now()))
  }
}
