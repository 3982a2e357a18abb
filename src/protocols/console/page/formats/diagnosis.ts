/** Explains whether a member is behind or slow, and why. */
import type { ClusterMember } from '../../messages.ts'
import { formatCount, formatMs, formatSize } from './units.ts'

/** Members are polled at slightly different times, so a busy follower always appears to be a few entries behind. */
export const normalLag = 100
export const slowMs = 100

/**
 * The committed entries that a member has not applied. For a member that does not respond, this is the leader's count,
 * and only if that is large: on an idle cluster, the count of a dead member stays 0.
 */
export function findLag({ status, replication }: ClusterMember): number | undefined {
  const counted = replication?.lag ?? 0
  return status?.lag ?? (counted > normalLag ? counted : undefined)
}

/** A member that does not respond is not known to lead or to follow. */
export function describeRole({ role, status }: ClusterMember): ClusterMember['role'] | 'unreachable' {
  return status === undefined ? 'unreachable' : role
}

/** Names the likely cause if the member was slow in the last minute. */
function describeSlowness({ status }: ClusterMember): string {
  const { diskP99Ms, peerP99Ms } = status?.recent ?? {}
  if (diskP99Ms && diskP99Ms > slowMs) return ` Its disk is slow: syncing the WAL takes ${formatMs(diskP99Ms)}.`
  if (!peerP99Ms || peerP99Ms <= slowMs) return ''
  return ` Round trips to its peers take ${formatMs(peerP99Ms)}: check the network, and the CPU at both ends.`
}

export function diagnose(
  member: ClusterMember,
  all: readonly ClusterMember[],
): { tone: 'good' | 'warn' | 'bad'; text: string } {
  const { status, replication, role } = member
  const warn = (text: string) => ({ tone: 'warn', text }) as const
  if (replication?.snapshot)
    return warn(
      'The leader is sending this member a snapshot, because its log no longer has the entries that the member needs.',
    )
  if (replication?.connected === false)
    return {
      tone: 'bad',
      text: 'The leader cannot reach this member. Check its process, and the network to its peer URL.',
    }
  const lag = findLag(member) ?? 0
  if (lag <= normalLag) {
    if (status === undefined) return { tone: 'bad', text: `This member does not respond: ${member.trouble}` }
    const slowness = describeSlowness(member)
    const tone = slowness === '' ? 'good' : 'warn'
    if (role === 'leader') return { tone, text: `This member is the leader.${slowness}` }
    if (!all.some((other) => other.role === 'leader' && other.status))
      return warn('No leader responds, so this member may be further behind than shown.')
    return { tone, text: `This member is keeping up with the leader.${slowness}` }
  }
  if (status !== undefined && status.applyBacklog > lag / 2) {
    return warn(
      `This member has received ${formatCount(status.applyBacklog)} entries that it has not applied. Check its CPU and disk.`,
    )
  }
  const diskMs = status?.recent?.diskP99Ms ?? 0
  if (diskMs > slowMs) return warn(`This member's disk is slow: syncing the WAL recently took ${formatMs(diskMs)}.`)
  const inflight = replication?.inflightBytes
    ? ` The leader is waiting for it to acknowledge ${formatSize(replication.inflightBytes)}.`
    : ''
  const cause =
    status === undefined
      ? 'It does not respond, so check its process and the network.'
      : 'Its disk is not slow, so check the network from the leader.'
  return warn(`Entries reach this member late.${inflight} ${cause}`)
}
