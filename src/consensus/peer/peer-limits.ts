/** All queue bounds and timeouts of the peer transport, and what happens when each is exceeded. */
const MiB = 1024 * 1024

export const peerLimitsDefault = {
  /** Maximum size of a received frame. Must fit the largest possible log entry and one batch of appends. */
  frameBytesMax: 64 * MiB,
  /** Bounds of each stream's send queue. Messages that do not fit are dropped, and Raft retransmits them. */
  controlQueueMessages: 4096,
  controlQueueBytes: 4 * MiB,
  logQueueMessages: 4096,
  logQueueBytes: 64 * MiB,
  /**
   * Maximum bytes written to the socket but not yet accepted by the kernel. Further data stays in the queue, where it
   * counts against the queue's bound. Must be at least the socket's high-water mark, because below that Node.js emits
   * no `drain`.
   */
  socketBytes: MiB,
  /** Messages that wait longer than this for a connection are dropped. About one election timeout. */
  staleMs: 1000,
  /**
   * The interval between pings on each stream. A ping measures the round-trip time and shows that the peer is alive.
   */
  probeMs: 1000,
  /** A stream that receives no data for this long is closed. */
  silenceMs: 5000,
  /** Timeout for the TCP connection, TLS and the peer handshake together. */
  connectMs: 2000,
  /** Minimum and maximum delay between connection attempts. The delay doubles each time, with up to 50% jitter. */
  backOffMinMs: 40,
  backOffMaxMs: 1000,
  /** Maximum size of a call's request or response body. */
  callBytesMax: 16 * MiB,
  /**
   * Budget for the bodies of all calls being received or handled. Once it is exhausted, only small calls are accepted.
   * The limit is needed because non-members can send calls too.
   */
  callsBytesMax: 64 * MiB,
  /** Maximum number of incoming calls handled concurrently. Further calls are rejected. */
  callsInFlight: 1024,
  /** Maximum size of a snapshot chunk or of the snapshot's metadata. */
  chunkBytesMax: 16 * MiB,
  /**
   * A snapshot transfer that makes no progress for this long is aborted. The shorter `silenceMs` applies once a new
   * transfer could start: the sender has reconnected to the receiver, or the receiver has been offered another
   * snapshot. The cluster may need the receiver for its quorum, so the stalled transfer must not delay the new one.
   */
  snapshotSilenceMs: 30_000,
  /** Maximum number of concurrent outgoing snapshots, with at most one per member, as in etcd. */
  snapshotSendsInFlight: 16,
  /**
   * Maximum number of peers that have connected but are not in the known membership. This member opens streams to them
   * so that it can respond while its own member list is out of date.
   */
  unknownPeers: 16,
}

export type PeerLimits = Readonly<typeof peerLimitsDefault>
