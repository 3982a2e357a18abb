/**
 * Keeps a member's recent events in memory. Events are the differences between periodic observations, so Raft and the
 * state machine need no hooks. An election or disconnection between two observations is still detected, because it
 * increments the term or a counter. An alarm or a membership change that is undone between two observations is missed.
 */
import type { EventKind, MemberEvent } from './messages.ts'
import type { Observation } from './observation.ts'

export const eventsKept = 50

type Change = Omit<MemberEvent, 'atMs'> & { readonly kind: EventKind }

export class EventLog {
  readonly #wallMs: () => number
  #last: Observation | undefined
  #events: readonly MemberEvent[] = []

  constructor(wallMs: () => number) {
    this.#wallMs = wallMs
  }

  /** Oldest first. */
  get events(): readonly MemberEvent[] {
    return this.#events
  }

  record(now: Observation): void {
    const started: Change[] = this.#last === undefined ? [{ kind: 'start', text: 'The member started' }] : []
    const before = this.#last ?? { ...now, term: 0, leaderId: undefined, disk: 'working', alarms: [], peers: new Map() }
    const changes = [
      ...started,
      ...compareCluster(before, now),
      ...compareMembers(before, now),
      ...comparePeers(before, now),
    ]
    this.#last = now
    const atMs = this.#wallMs()
    this.#events = [...this.#events, ...changes.map((change) => ({ ...change, atMs }))].slice(-eventsKept)
  }
}

function findName({ members }: Observation, id: string): string {
  return members.get(id)?.name || id
}

function* compareCluster(before: Observation, now: Observation): Generator<Change> {
  if (now.leaderId !== undefined && (now.leaderId !== before.leaderId || now.term !== before.term)) {
    yield { kind: 'election', text: `${findName(now, now.leaderId)} is the leader in term ${now.term}` }
  } else if (now.leaderId === undefined && before.leaderId !== undefined) {
    yield { kind: 'election', text: `Lost the leader ${findName(before, before.leaderId)}` }
  }
  if (now.disk !== before.disk) {
    yield { kind: 'disk', text: now.disk === 'working' ? 'The disk recovered' : `The disk ${now.disk}` }
  }
  for (const [verb, from, to] of [
    ['raised', before, now],
    ['disarmed', now, before],
  ] as const) {
    for (const { memberId, alarm } of to.alarms) {
      if (from.alarms.some((other) => other.memberId === memberId && other.alarm === alarm)) continue
      yield { kind: 'alarm', text: `${alarm} was ${verb} for ${findName(to, memberId)}` }
    }
  }
}

function* compareMembers(before: Observation, now: Observation): Generator<Change> {
  const kind = 'membership'
  for (const [id, { isLearner, peerUrls }] of now.members) {
    const earlier = before.members.get(id)
    const name = findName(now, id)
    if (earlier === undefined)
      yield { kind, text: `${name} was added as a ${isLearner ? 'learner' : 'voter'} at ${peerUrls}` }
    else if (earlier.peerUrls !== peerUrls) yield { kind, text: `${name} moved to ${peerUrls}` }
    if (earlier?.isLearner && !isLearner) yield { kind, text: `${name} was promoted to a voter` }
  }
  for (const id of before.members.keys()) {
    if (!now.members.has(id)) yield { kind, text: `${findName(before, id)} was removed` }
  }
}

const snapshotTexts = [
  ['snapshotSendSuccesses', 'Sent a snapshot to'],
  ['snapshotSendFailures', 'Failed to send a snapshot to'],
  ['snapshotReceiveSuccesses', 'Installed a snapshot from'],
  ['snapshotReceiveFailures', 'Failed to receive a snapshot from'],
] as const

function* comparePeers(before: Observation, now: Observation): Generator<Change> {
  for (const [peerId, peer] of now.peers) {
    if (!now.members.has(peerId)) continue
    const earlier = before.peers.get(peerId)
    const name = findName(now, peerId)
    const dropped = peer.disconnects > (earlier?.disconnects ?? 0)
    if (dropped) yield { kind: 'network', peerId, text: `Lost the connection to ${name}` }
    if (peer.active && peer.disconnects > 0 && (dropped || !earlier?.active)) {
      yield { kind: 'network', peerId, text: `Reconnected to ${name}` }
    }
    for (const [counter, text] of snapshotTexts) {
      if (peer[counter] > (earlier?.[counter] ?? 0)) yield { kind: 'snapshot', peerId, text: `${text} ${name}` }
    }
  }
}
