/** Per-peer counters: plain fields that are read when metrics are scraped. They are kept after the peer is removed. */

export interface PeerStats {
  readonly id: bigint
  /** False once the peer has been removed. */
  known: boolean
  /** True if both streams to the peer are open. */
  active: boolean
  sentBytes: number
  receivedBytes: number
  sendFailures: number
  receiveFailures: number
  /** Number of times the peer became inactive. */
  disconnects: number
  /** Messages dropped because the queue was full or they waited too long for a connection. */
  droppedMessages: number
  queuedMessages: number
  /** Bytes queued for the log stream and the control stream. */
  queuedLogBytes: number
  queuedControlBytes: number
  snapshotSendsInFlight: number
  snapshotReceivesInFlight: number
  /** Bytes of the current or most recent snapshot. */
  snapshotSentBytes: number
  snapshotReceivedBytes: number
  snapshotSendSuccesses: number
  snapshotSendFailures: number
  snapshotReceiveSuccesses: number
  snapshotReceiveFailures: number
}

export function newPeerStats(id: bigint): PeerStats {
  return {
    id,
    known: false,
    active: false,
    sentBytes: 0,
    receivedBytes: 0,
    sendFailures: 0,
    receiveFailures: 0,
    disconnects: 0,
    droppedMessages: 0,
    queuedMessages: 0,
    queuedLogBytes: 0,
    queuedControlBytes: 0,
    snapshotSendsInFlight: 0,
    snapshotReceivesInFlight: 0,
    snapshotSentBytes: 0,
    snapshotReceivedBytes: 0,
    snapshotSendSuccesses: 0,
    snapshotSendFailures: 0,
    snapshotReceiveSuccesses: 0,
    snapshotReceiveFailures: 0,
  }
}

/** The counters of all peers, created on first use. */
export class PeerStatsTable {
  readonly #stats = new Map<bigint, PeerStats>()
  /** Counters for connections and calls that did not identify their sender. */
  readonly unidentified = newPeerStats(0n)

  of(id: bigint): PeerStats {
    const known = this.#stats.get(id)
    if (known !== undefined) return known
    const stats = newPeerStats(id)
    this.#stats.set(id, stats)
    return stats
  }

  all(): Iterable<PeerStats> {
    return this.#stats.values()
  }
}
