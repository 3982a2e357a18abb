/**
 * A member's view of itself and its peers at one moment. Observing reads existing state, so it adds no cost to
 * requests.
 */
import { hexId } from '../../base/bytes.ts'
import type { PeerStats } from '../../consensus/peer/peer-stats.ts'
import { AlarmType } from '../../generated/etcdserverpb/maintenance.ts'
import type { Host } from '../../server/member/host.ts'
import type { Member } from '../../server/member/member.ts'
import type { Alarm } from '../api/member-port.ts'
import type { Replication } from './messages.ts'

type PeerCounters = Pick<
  PeerStats,
  'active' | 'disconnects' | `snapshot${'Send' | 'Receive'}${'Successes' | 'Failures'}`
>

/** Members and peers are keyed by their hexadecimal ID. */
export interface Observation {
  readonly term: number
  readonly leaderId: string | undefined
  readonly disk: 'working' | 'stalled' | 'failed'
  readonly members: ReadonlyMap<
    string,
    { readonly name: string; readonly isLearner: boolean; readonly peerUrls: string }
  >
  readonly alarms: readonly { readonly memberId: string; readonly alarm: 'NOSPACE' | 'CORRUPT' }[]
  readonly peers: ReadonlyMap<string, PeerCounters>
}

export function observeMember(member: Member, peers: Host['peers']): Observation {
  const { consensus, machine, maintenance } = member
  const { term, leader } = consensus.status()
  return {
    term,
    leaderId: leader === 0n ? undefined : hexId(leader),
    disk: consensus.failure !== undefined ? 'failed' : consensus.disk.isStalled ? 'stalled' : 'working',
    members: new Map(
      machine.membership
        .members()
        .map(({ id, name, isLearner, peerUrls }) => [hexId(id), { name, isLearner, peerUrls: peerUrls.join(', ') }]),
    ),
    alarms: maintenance.alarms().map(describeAlarm),
    peers: new Map([...(peers?.transport.peers() ?? [])].map((stats) => [hexId(stats.id), { ...stats }])),
  }
}

export function describeAlarm({ memberId, alarm }: Alarm): Observation['alarms'][number] {
  return { memberId: hexId(memberId), alarm: alarm === AlarmType.NOSPACE ? 'NOSPACE' : 'CORRUPT' }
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
