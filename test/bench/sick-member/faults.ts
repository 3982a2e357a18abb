/** The faults of one member. After an outage it cannot serve, and after a slowdown it can. */
import type { FaultyCluster, Member } from './faulty-cluster.ts'

export type Role = 'leader' | 'follower'

export interface Fault {
  readonly name: string
  readonly title: string
  readonly kind: 'outage' | 'slowdown'
  /** Defaults to both. */
  readonly roles?: readonly Role[]
  /** Whether clients behind a Service must get their normal latency back. */
  readonly leavesService?: true
  /** The member has no evidence that another one serves, so it must keep its plain watches. */
  readonly hearsNoPeer?: true
  inject(cluster: FaultyCluster, sick: Member, leader: Member): void
}

const cut = Number.POSITIVE_INFINITY
const hungMs = 3_600_000

function syncs(delayMs: number): Fault['inject'] {
  return (cluster, sick) => cluster.delaySyncs(sick, delayMs)
}

function links(outMs: number, inMs: number, peers: 'both' | 'leader' = 'both'): Fault['inject'] {
  return (cluster, sick, leader) => {
    cluster.linkDelayMs = (from, to) => {
      if (peers === 'leader' && from !== leader && to !== leader) return 0
      if (from === sick) return outMs
      return to === sick ? inMs : 0
    }
  }
}

export const faults: readonly Fault[] = [
  { name: 'hung-disk', title: 'hung disk', kind: 'outage', inject: syncs(hungMs) },
  {
    name: 'cut-from-leader',
    title: 'cut off from the leader',
    kind: 'outage',
    roles: ['follower'],
    inject: links(cut, cut, 'leader'),
  },
  {
    name: 'cut-from-both',
    title: 'cut off from both peers',
    kind: 'outage',
    hearsNoPeer: true,
    inject: links(cut, cut),
  },
  { name: 'only-sends', title: 'only sends', kind: 'outage', hearsNoPeer: true, inject: links(0, cut) },
  { name: 'only-receives', title: 'only receives', kind: 'outage', inject: links(cut, 0) },
  { name: 'syncs-500ms', title: 'syncs of 0.5 s', kind: 'slowdown', leavesService: true, inject: syncs(500) },
  { name: 'syncs-1500ms', title: 'syncs of 1.5 s', kind: 'slowdown', leavesService: true, inject: syncs(1500) },
  { name: 'links-100ms', title: 'links gain 100 ms each way', kind: 'slowdown', inject: links(100, 100) },
  {
    name: 'stopped-80',
    title: 'stopped 80% of the time',
    kind: 'slowdown',
    inject: (cluster, sick) => cluster.throttle(sick, 0.8),
  },
]
