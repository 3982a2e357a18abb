/** The callbacks that the transport needs from its member. */
import type { DirectoryRules } from './directory-claim.ts'
import type { Handshake } from './handshake.ts'

/** Encodes and decodes messages, which are opaque to the transport. */
export interface MessageCodec<M> {
  /** The approximate size of the encoded message. Called for every message. */
  size(message: M): number
  /** Returns a new Buffer, which the transport owns and frees. Its first `headroom` bytes are reserved for the transport. */
  encode(message: M, headroom: number): Buffer
  /**
   * Decodes the bytes from `start` to `end` (exclusive). The result may hold views of them.
   * @throws DecodeError
   */
  decode(buffer: Buffer, start: number, end: number): M
}

export interface PeerRpc {
  /** `anyone` also admits non-members, such as a member that is joining. For them, the handler's `from` is 0n. */
  readonly from: 'members' | 'anyone'
  /**
   * Requires every caller to prove that it knows the cluster secret, if there is one. Members-only calls always require
   * this.
   */
  readonly requiresClusterSecret?: boolean
  /**
   * A thrown `RequestError` reaches the caller as a `RequestError`.
   * @param signal aborts when the caller disconnects
   * @param hasCertificate true if the peer port has verified the caller's certificate
   * @param hasProof true if the call has passed the check of the cluster secret
   */
  handle(from: bigint, body: Buffer, signal: AbortSignal, hasCertificate?: boolean, hasProof?: boolean): Promise<Buffer>
}

export interface PeerHandlers<M> {
  /** Delivers the messages from one socket read, in stream order. `from` is the peer that owns the stream. */
  onMessages(from: bigint, messages: readonly M[]): void
  /** Messages on the log stream to `id` were dropped or may have been lost. */
  onUnreachable(id: bigint): void
  /** The connection to `id` broke and all its addresses refuse connections, so its process has exited. */
  onGone?(id: bigint): void
  /** Absent in a process that runs no member. */
  readonly directories?: DirectoryRules
  /** Supplies `Handshake.isEmpty`. */
  isEmpty?(): boolean
  /** `from` has opened a stream, whose messages follow. */
  onStream?(from: bigint, sender: Pick<Handshake, 'isEmpty' | 'directory'>): void
  /** Called when a peer has accepted an outgoing stream, before any message is sent on it. */
  onReached?(id: bigint): void
  /** A peer reported that this member has been removed from the cluster. */
  onRemoved(): void
  /**
   * Receives a snapshot. It is complete and may be installed only once the iteration has finished without an error.
   * When the promise resolves, the sender is notified that the snapshot is installed.
   */
  onSnapshot(from: bigint, meta: Buffer, chunks: AsyncIterable<Buffer>): Promise<void>
  isRemoved(id: bigint): boolean
  /** The response bodies of `GET /members` and `GET /version`: a JSON string, or a value to serialize as JSON. */
  members(): unknown
  versions(): unknown
  readonly rpc: Readonly<Record<string, PeerRpc>>
  onRoundTrip?(id: bigint, seconds: number): void
  onSnapshotSent?(to: bigint, seconds: number, ok: boolean): void
  onSnapshotReceived?(from: bigint, seconds: number, ok: boolean): void
}
