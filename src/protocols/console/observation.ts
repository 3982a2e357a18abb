/** A member's view of itself and its peers at one moment. */
import { hexId } from '../../base/bytes.ts'
import type { PeerStats } from '../../consensus/peer/peer-stats.ts'
import { AlarmType } from '../../generated/etcdserverpb/maintenance.ts'
import type { Alarm } from '../api/calls/member-port.ts'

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

export function describeAlarm({ memberId, alarm }: Alarm): Observation['alarms'][number] {
  return { memberId: hexId(memberId), alarm: alarm === AlarmType.NOSPACE ? 'NOSPACE' : 'CORRUPT' }
}
