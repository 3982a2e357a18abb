/** Options shared by all gRPC host implementations. */
import type { Resources } from '../../resources/resources.ts'
import type { CallRecorder } from '../api/calls/call-record.ts'
import type { HostedService, Log, Observer, Timers } from '../api/calls/service.ts'
import type { FieldsListener } from './http2/header-reader.ts'

/** A gRPC message may exceed `maxRequestBytes` by this much, to allow for overhead. */
export const receiveOverheadBytes = 512 * 1024

export interface GrpcHostOptions {
  readonly services: readonly HostedService[]
  /** The member's. A host without a member creates its own. */
  readonly resources?: Resources | undefined
  readonly timers: Timers
  readonly observer: Observer
  readonly log: Log
  /** The size limit of a replicated request. A message may be {@link receiveOverheadBytes} larger. */
  readonly maxRequestBytes: number
  /** The maximum number of concurrent calls per connection. */
  readonly maxConcurrentStreams: number
  /**
   * A connection that is idle for this long is pinged, and must respond within `keepaliveTimeoutMs`. 0 disables pings.
   */
  readonly keepaliveTimeMs: number
  readonly keepaliveTimeoutMs: number
  /** Clients that ping more often than this are disconnected. */
  readonly keepaliveMinTimeMs?: number
  /** Receives the record of each call. A proxy has none. */
  readonly recorder?: CallRecorder | undefined
  /** Receives all header fields that clients send. Only the native host supports it. */
  readonly onHeaderFields?: FieldsListener | undefined
}
