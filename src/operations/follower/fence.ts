/** Recognizes the fence with which a promoted replica stops the writes of its former source. */
import { ClusterService } from '../../generated/etcdserverpb/cluster.ts'
import { AlarmType } from '../../generated/etcdserverpb/maintenance.ts'
import type { RemoteMember } from './remote-member.ts'

/** A fence is a CORRUPT alarm with a random member ID. A real CORRUPT alarm names a member, or none. */
export function isFence(
  { alarm, memberId }: { readonly alarm: number; readonly memberId: bigint },
  isMember: (id: bigint) => boolean,
): boolean {
  return alarm === AlarmType.CORRUPT && memberId !== 0n && !isMember(memberId)
}

/** The API does not list removed members, so the CORRUPT alarm of a removed member also counts as a fence. */
export async function isRemoteFenced(source: RemoteMember): Promise<boolean> {
  const alarms = await source.listAlarms()
  if (alarms.length === 0) return false
  const { members } = await source.call(ClusterService.methods.memberList, {})
  return alarms.some((alarm) => isFence(alarm, (id) => members.some((member) => member.id === id)))
}
