/** The dependencies and limits of a connection. */

import type { Blocked } from '../../api/calls/service.ts'
import type { Connection } from './connection.ts'
import type { FieldsListener } from './header-reader.ts'
import type { RequestHead } from './request-head.ts'
import type { ResponseMemory } from './response-memory.ts'
import type { Stream } from './stream.ts'

/** The destination of a connection's output. */
export interface Transport {
  /**
   * Takes ownership of the chunks. Returns false under backpressure, which lasts until `Connection.onTransportDrain`.
   * @param spent Buffers that may be freed once these chunks are written
   */
  write(chunks: readonly Buffer[], spent: readonly Buffer[]): boolean
  /** Pauses reading for this long. 0 pauses until the connection's next turn, and then calls `Connection.onTurn`. */
  pauseReading(ms: number): void
  /** Ends writing. The connection closes once everything is sent. */
  end(): void
}

export interface ConnectionLimits {
  /** Streams beyond this limit are rejected. */
  readonly maxConcurrentStreams: number
  /** Limits both a request's decoded fields, as HPACK counts them, and its encoded header block. */
  readonly headerListBytesMax: number
  /** The receive windows for each stream and for the whole connection. */
  readonly streamWindowBytes: number
  readonly connectionWindowBytes: number
  /** With more response bytes than this queued for a client, its requests with large responses are held back. */
  readonly waitingBytesMax: number
  /** The same limit while memory is not plentiful. */
  readonly waitingBytesMin: number
  /** Timeout for the initial SETTINGS, and for completing a header block. */
  readonly headersTimeoutMs: number
  /** An idle connection is pinged after this long, and must respond within `keepaliveTimeoutMs`. 0 disables pings. */
  readonly keepaliveTimeMs: number
  readonly keepaliveTimeoutMs: number
  /** The minimum interval between a client's pings. */
  readonly pingMinTimeMs: number
}

export interface ConnectionPorts {
  readonly transport: Transport
  nowMs(): number
  /** Schedules a callback for the next event loop iteration. */
  readonly soon: (next: () => void) => void
  readonly responseMemory: ResponseMemory
  /** True if other clients need the event loop too. */
  isShared(): boolean
  /** Called before a stalled transfer is aborted. */
  onStalled(blocked: Blocked): void
  /** Called when output is first buffered after a flush. The owner must call `Connection.flush` soon. */
  onDirty(connection: Connection): void
  /** Creates the stream that receives the rest of a new request. */
  openStream(connection: Connection, id: number, head: RequestHead): Stream
  /** Receives every header block, for debugging. */
  readonly onHeaderFields?: FieldsListener | undefined
}
