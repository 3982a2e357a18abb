/**
 * The console's actions on a member. Such an action can take an hour, so its own timeout says little. Instead, the members
 * that it needs must respond before it starts, and keep responding while it runs.
 */
import { PeerCallError } from '../../consensus/peer/peer-client.ts'
import { getMemberDisplayName } from '../../operations/doctor/cluster-view.ts'
import { type Clock, sleep } from '../../platform/io/clock.ts'
import { Code } from '../../rules/errors.ts'
import type { MemberInfo } from '../api/calls/member-port.ts'
import { failure } from '../api/calls/service.ts'
import type { MemberCalls } from './member-calls.ts'

export interface ActionPorts {
  readonly calls: Pick<MemberCalls, 'report'>
  readonly clock: Clock
}

const probeMs = 1_000
const silenceMsMax = 10_000

async function responds({ calls }: ActionPorts, { id }: MemberInfo): Promise<boolean> {
  try {
    await calls.report(id, Number.MAX_SAFE_INTEGER)
    return true
  } catch (error) {
    if (error instanceof PeerCallError) return false
    throw error
  }
}

/** Resolves when `finished` aborts. */
async function rejectOnSilence(ports: ActionPorts, member: MemberInfo, finished: AbortSignal): Promise<void> {
  const { clock } = ports
  let heardMs = clock.monotonicMs()
  for (;;) {
    await sleep(clock, probeMs, finished)
    if (finished.aborted) return
    if (await responds(ports, member)) heardMs = clock.monotonicMs()
    else if (clock.monotonicMs() - heardMs >= silenceMsMax) {
      const silence = `has not responded for ${silenceMsMax / 1000} seconds`
      throw failure(
        Code.Unavailable,
        `keelson: member ${getMemberDisplayName(member)} ${silence}: check it under Cluster`,
      )
    }
  }
}

/** @throws Failure with the code `FailedPrecondition` if the action was not started, and `Unavailable` if its outcome is unknown */
export async function runMemberAction(
  ports: ActionPorts,
  needed: readonly MemberInfo[],
  act: () => Promise<void>,
): Promise<void> {
  for (const member of needed) {
    if (await responds(ports, member)) continue
    const problem = `member ${getMemberDisplayName(member)} does not respond`
    throw failure(Code.FailedPrecondition, `keelson: nothing was changed, because ${problem}: check it under Cluster`)
  }
  const finished = new AbortController()
  try {
    await Promise.race([act(), ...needed.map((member) => rejectOnSilence(ports, member, finished.signal))])
  } catch (error) {
    if (!(error instanceof PeerCallError)) throw error
    throw failure(Code.Unavailable, `keelson: cannot reach the member from here; try keelsonctl: ${error.message}`)
  } finally {
    finished.abort()
  }
}
