/** The checks of `keelsonctl snapshot save`, for a snapshot that the console downloads. */
import { BrokenInvariant } from '../../base/assert.ts'
import { errorMessage } from '../../base/error-message.ts'
import { describeUnconfirmedMember } from '../../rules/snapshot-doubt.ts'
import { describeLostSource, hasReplicaState } from '../../state/cluster/replica-status.ts'
import { type Call, toPromise } from '../api/calls/member-port.ts'
import type { MemberPorts } from './member-calls.ts'

/** Returns a clause that says why this member may lack acknowledged writes, or undefined if it has them all. */
export async function findSnapshotDoubt(
  host: MemberPorts['host'],
  memberName: string,
  call: Call,
): Promise<string | undefined> {
  try {
    await toPromise((finish) => host.linearize(call, finish, 'cluster'))
    const { replica } = host.member
    if (replica === undefined || !hasReplicaState(replica.status())) return undefined
    return describeLostSource(await replica.request({ case: 'status', value: { verify: false, countClients: false } }))
  } catch (error) {
    if (error instanceof BrokenInvariant) throw error
    return describeUnconfirmedMember(memberName, errorMessage(error))
  }
}
