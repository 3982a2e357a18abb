/**
 * Decides what is known about a member that the observer could not query. The observer's own failure shows little: it
 * may be behind a port-forward or a load balancer, or lack a certificate or a permission. So the verdict comes from the
 * peer connections of the members that did respond.
 */
import { type ClusterView, findReportedLeader, isResponding, type MemberView } from './cluster-view.ts'

export type Presence =
  /** The member responded to the observer, or to a peer on the observer's behalf. */
  | 'responding'
  /** A responding member is connected to it. */
  | 'connected'
  /** Its process is running, but it is stalled, is stopping or has no state, so it may not vote. */
  | 'unresponsive'
  /** No responding member is connected to it. It is down, or on the other side of a partition. */
  | 'disconnected'
  /** No responding member reports its connections. */
  | 'unknown'

export function getPresence(view: MemberView, members: readonly MemberView[]): Presence {
  if (isResponding(view)) return 'responding'
  if (view.isUnresponsive === true || view.reason === 'Stopped') return 'unresponsive'
  const links = members.flatMap((peer) => peer.links?.get(view.member.id) ?? [])
  if (links.includes(true)) return 'connected'
  return links.length > 0 || hasNeverStarted(view) ? 'disconnected' : 'unknown'
}

export interface VoterCount {
  readonly total: number
  readonly up: number
  /** Voters that are known neither to be up nor to be disconnected. */
  readonly unverified: number
}

/** Counts the voters among `group`, which is all of `members` or one region. */
export function countVoters(group: readonly MemberView[], members: readonly MemberView[]): VoterCount {
  const presences = group.filter(({ member }) => !member.isLearner).map((view) => getPresence(view, members))
  const count = (...wanted: Presence[]): number => presences.filter((each) => wanted.includes(each)).length
  return { total: presences.length, up: count('responding', 'connected'), unverified: count('unresponsive', 'unknown') }
}

/** True if the leader confirms that the member is disconnected. Advice to remove a member needs this evidence. */
export function isCutOffFromLeader(view: MemberView, cluster: ClusterView): boolean {
  if (getPresence(view, cluster.members) !== 'disconnected') return false
  const id = findReportedLeader(cluster)
  const leader = cluster.members.find(({ member, status }) => member.id === id && status?.leader === id)
  return leader !== undefined && (hasNeverStarted(view) || leader.links?.has(view.member.id) === true)
}

export function hasNeverStarted({ member }: MemberView): boolean {
  return member.name === '' && member.clientUrls.length === 0
}
