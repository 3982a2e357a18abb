/** Explains in one sentence whether a member is behind, and why. */
import type { ClusterMember, Sample } from '../../messages.ts'
import { formatCount, formatMs, formatSize } from './units.ts'

/** Members are polled at slightly different times, so a busy follower always appears to be a few entries behind. */
export const normalLag = 100
const slowMs = 100
const recentSamples = 6

/** The committed entries that a member has not applied, as reported by the leader if the member does not respond. */
export function findLag({ status, replication }: ClusterMember): number | undefined {
  return status?.lag ?? replication?.lag ?? undefined
}

/** The highest latency of the last half minute, if the member responds. */
export function findRecentPeak(
  { samples, status }: ClusterMember,
  field: keyof Sample & `${string}P99Ms`,
): number | undefined {
  const values = samples
    .slice(-recentSamples)
    .filter(({ atMs }) => atMs > (status?.startedMs ?? Infinity))
    .flatMap((sample) => sample[field] ?? [])
  return values.length === 0 ? undefined : Math.max(...values)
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
    if (role === 'leader') return { tone: 'good', text: 'This member is the leader.' }
    if (!all.some((other) => other.role === 'leader' && other.status))
      return warn('No leader responds, so this member may be further behind than shown.')
    return { tone: 'good', text: 'This member is keeping up with the leader.' }
  }
  if (status !== undefined && status.applyBacklog > lag / 2) {
    return warn(
      `This member has received ${formatCount(status.applyBacklog)} entries that it has not applied. Check its CPU and disk.`,
    )
  }
  const diskMs = findRecentPeak(member, 'diskP99Ms') ?? 0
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
