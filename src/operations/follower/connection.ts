/** The network connection to one member of the remote cluster. A simulation can replace it. */

import type { MethodDefinition, RequestInitOf, ResponseOf } from '../../generated/runtime/service.ts'
import type { BackupState } from '../../state/etcd-database/open-snapshot.ts'

/** Errors are a `RequestError` or an `RpcError` from the remote member, or `NotSent`. No call is retried. */
export interface Connection {
  /** False once the connection has been lost or closed. */
  readonly isReady: boolean
  /** Includes the bytes of messages that are not complete yet. */
  readonly bytesReceived: number
  call<M extends MethodDefinition>(method: M, request: RequestInitOf<M>, options: CallOptions): Promise<ResponseOf<M>>
  /** Opens a bidirectional stream, which fails if the remote member loses its leader. */
  openStream<M extends MethodDefinition>(method: M): Promise<Stream<M>>
  /** Downloads and verifies a snapshot. Disposing of the result deletes it. */
  readSnapshot(options: SnapshotOptions): Promise<BackupState>
  /**
   * From now on, closes the connection if its member stalls while another connection reaches a quorum.
   * @param alternatives returns the URLs of the cluster's other members
   */
  monitor(alternatives: () => readonly string[]): void
  /** Cancels streams. Calls in flight finish. */
  close(): void
}

/** The HTTP/2 window for snapshots and backlogs. It is as large as the one that etcd's client grows on a long link. */
export const bulkWindowBytes = 16 * 1024 * 1024

export interface CallOptions {
  readonly timeoutMs: number
  /** Marks a transaction as a read, which fails at once when its member is given up. */
  readonly idempotent?: boolean | undefined
}

/** Receives a response only when `read` asks for it. Disposal cancels the stream, which makes a pending read fail. */
export interface Stream<M extends MethodDefinition> extends Disposable {
  write(request: RequestInitOf<M>): void
  /** Returns the next response. Throws if the stream has ended. */
  read(): Promise<ResponseOf<M>>
}

export interface SnapshotOptions {
  readonly signal?: AbortSignal
  readonly onProgress?: (bytes: number, totalBytes: number) => void
}

export interface Network {
  /**
   * @param responseBytesMax a larger response fails its call with `ResourceExhausted`. Unlimited by default.
   * Only the connections that download snapshots and backlogs set it, and they also get `bulkWindowBytes`.
   * Their watches may deliver fragments without having requested them.
   * @throws NotSent if the endpoint is unreachable
   */
  connect(endpoint: string, responseBytesMax?: number): Promise<Connection>
  /** Returns the endpoint's `/metrics` page. */
  readMetrics(endpoint: string): Promise<string>
}
