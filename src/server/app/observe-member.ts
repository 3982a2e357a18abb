/** Reads a running member for the console. Observing reads existing state, so it adds no cost to requests. */
import { hexId } from '../../base/bytes.ts'
import type { MemberInspection } from '../../protocols/console/member-calls.ts'
import type { Replication } from '../../protocols/console/messages.ts'
import { describeAlarm, type Observation } from '../../protocols/console/observation.ts'
import type { Host } from '../member/host.ts'
import type { Member } from '../member/member.ts'

/** @throws RequestError `Stopped` while no member runs */
export function inspectMember({ member, peers }: Host): MemberInspection {
  return {
    observation: observeMember(member, peers),
    followers: observeFollowers(member, peers),
    memoryLimitBytes: member.background.memory.budget.limits.processBytes,
    applyBacklog: member.consensus.applyBacklog,
    quotaRejections: member.quotas.recentRejections(),
  }
}

export function observeMember(member: Member, peers: Host['peers']): Observation {
  const { consensus, machine, maintenance } = member
  const { term, leader } = consensus.status()
  return {
    term,
    leaderId: leader === 0n ? undefined : hexId(leader),
    disk: member.isReadOnly() ? 'failed' : consensus.disk.isStalled ? 'stalled' : 'working',
    members: new Map(
      machine.membership
        .members()
        .map(({ id, name, isLearner, peerUrls }) => [hexId(id), { name, isLearner, peerUrls: peerUrls.join(', ') }]),
    ),
    alarms: maintenance.alarms().map(describeAlarm),
    peers: new Map([...(peers?.transport.peers() ?? [])].map((stats) => [hexId(stats.id), { ...stats }])),
  }
}

/** Returns a leader's view of each follower, keyed by hexadecimal ID. It is empty on other members. */
export function observeFollowers(member: Member, peers: Host['peers']): Record<string, Replication> {
  const { progress, commit } = member.consensus.fullStatus()
  const followers: Record<string, Replication> = {}
  for (const stats of peers?.transport.peers() ?? []) {
    const follower = progress.get(stats.id)
    if (follower === undefined) continue
    const { match, state, inflightFull, inflightBytes } = follower
    followers[hexId(stats.id)] = {
      // A new leader does not know a follower's log until the follower responds.
      lag: match === 0 && state === 'probe' ? null : Math.max(0, commit - match),
      state,
      connected: stats.active,
      inflightFull,
      inflightBytes,
      ...(stats.snapshotSendsInFlight > 0 && {
        snapshot: { sentBytes: stats.snapshotSentBytes, estimatedBytes: member.machine.store.state.index.rowBytes },
      }),
    }
  }
  return followers
}
