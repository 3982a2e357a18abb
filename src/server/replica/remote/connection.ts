/** The network connection to one member of the remote cluster. A simulation can replace it. */
import type { MethodDefinition, RequestInitOf, ResponseOf } from '../../../generated/runtime/service.ts'
import type { BackupState } from '../../member/start/import-backup.ts'

/** Errors are a `RequestError` or an `RpcError` from the remote member, or `NotSent`. No call is retried. */
export interface Connection {
  /** False once the connection has been lost or closed. */
  readonly isReady: boolean
  call<M extends MethodDefinition>(method: M, request: RequestInitOf<M>, timeoutMs: number): Promise<ResponseOf<M>>
  /** Opens a bidirectional stream, which fails if the remote member loses its leader. */
  openStream<M extends MethodDefinition>(method: M): Promise<Stream<M>>
  /** Downloads and verifies a snapshot. Disposing of the result deletes it. */
  readSnapshot(options: SnapshotOptions): Promise<BackupState>
  /** Cancels streams. Calls in flight finish. */
  close(): void
}

/** Disposal cancels the stream, which makes a pending read fail. */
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
  /** @throws NotSent if the endpoint is unreachable */
  connect(endpoint: string): Promise<Connection>
  /** Returns the endpoint's `/metrics` page. */
  readMetrics(endpoint: string): Promise<string>
}
