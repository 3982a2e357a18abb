/** All queue bounds and timeouts of the peer transport, and what happens when each is exceeded. */
const MiB = 1024 * 1024

export interface PeerLimits {
  /** Maximum size of a received frame. Must fit the largest possible log entry and one batch of appends. */
  readonly frameBytesMax: number
  /** Bounds of each stream's send queue. Messages that do not fit are dropped, and Raft retransmits them. */
  readonly controlQueueMessages: number
  readonly controlQueueBytes: number
  readonly logQueueMessages: number
  readonly logQueueBytes: number
  /**
   * Maximum bytes written to the socket but not yet accepted by the kernel. Further data stays in the queue, where it
   * counts against the queue's bound. Must be at least the socket's high-water mark, because below that Node.js emits
   * no `drain`.
   */
  readonly socketBytes: number
  /** Messages that wait longer than this for a connection are dropped. About one election timeout. */
  readonly staleMs: number
  /**
   * The interval between pings on each stream. A ping measures the round-trip time and shows that the peer is alive.
   */
  readonly probeMs: number
  /** A stream that receives no data for this long is closed. */
  readonly silenceMs: number
  /** Timeout for the TCP connection, TLS and the peer handshake together. */
  readonly connectMs: number
  /** Minimum and maximum delay between connection attempts. The delay doubles each time, with up to 50% jitter. */
  readonly backOffMinMs: number
  readonly backOffMaxMs: number
  /** Maximum size of a call's request or response body. */
  readonly callBytesMax: number
  /**
   * Budget for the bodies of all calls being received or handled. Once it is exhausted, only small calls are accepted.
   * The limit is needed because non-members can send calls too.
   */
  readonly callsBytesMax: number
  /** Maximum number of incoming calls handled concurrently. Further calls are rejected. */
  readonly callsInFlight: number
  /** Maximum size of a snapshot chunk or of the snapshot's metadata. */
  readonly pieceBytesMax: number
  /**
   * A snapshot transfer that makes no progress for this long is aborted. The shorter `silenceMs` applies once a new
   * transfer could start: the sender has reconnected to the receiver, or the receiver has been offered another
   * snapshot. The cluster may need the receiver for its quorum, so the stalled transfer must not delay the new one.
   */
  readonly snapshotSilenceMs: number
  /** Maximum number of concurrent outgoing snapshots, with at most one per member, as in etcd. */
  readonly snapshotSendsInFlight: number
  /**
   * Maximum number of peers that have connected but are not in the known membership. This member opens streams to them
   * so that it can respond while its own member list is out of date.
   */
  readonly unknownPeers: number
}

export const peerLimitsDefault: PeerLimits = {
  frameBytesMax: 64 * MiB,
  controlQueueMessages: 4096,
  controlQueueBytes: 4 * MiB,
  logQueueMessages: 4096,
  logQueueBytes: 64 * MiB,
  socketBytes: MiB,
  staleMs: 1000,
  probeMs: 1000,
  silenceMs: 5000,
  connectMs: 2000,
  backOffMinMs: 40,
  backOffMaxMs: 1000,
  callBytesMax: 16 * MiB,
  callsBytesMax: 64 * MiB,
  callsInFlight: 1024,
  pieceBytesMax: 16 * MiB,
  snapshotSilenceMs: 30_000,
  snapshotSendsInFlight: 16,
  unknownPeers: 16,
}
