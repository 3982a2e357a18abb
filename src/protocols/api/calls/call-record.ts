/**
 * The one record of a call from which `protocols/activity` derives client statistics, the audit log and the request log.
 *
 * The native gRPC host implements the record on the object that it has for each call anyway. The other hosts wrap their
 * services with `recorded.ts`.
 */

import type { CallOrigin, Client } from '../../../resources/clients.ts'
import type { Code } from '../../../rules/errors.ts'
import type { Call } from './member-port.ts'
import type { Failure } from './service.ts'

/** A client's connection: a socket, or an HTTP/2 session of grpc-js. */
export interface ClientSocket {
  readonly destroyed: boolean
  destroy(): void
  once(event: 'close', listener: () => void): unknown
}

/** `internal` is a change by the controller or by the member itself. */
export type Protocol = 'grpc' | 'http' | 'console' | 'internal'

export interface CallRecord extends CallOrigin, Pick<Call, 'span'> {
  readonly client: Client
  readonly socket: ClientSocket | undefined
  readonly protocol: Protocol
  /** The gRPC method, such as `/etcdserverpb.KV/Put`, or the path of an HTTP route that is not an RPC. */
  readonly path: string
  /** The request of a unary call. Undefined for a stream, and until the request has arrived. */
  readonly request: unknown
  readonly requestBytes: number
}

/** How a unary call finished. */
export interface CallOutcome {
  readonly code: Code
  /** Empty on success. */
  readonly statusText: string
  /** Undefined on failure. Of a chunked response, only the fields other than its list are certain to be present. */
  readonly response: unknown
  readonly responseBytes: number
  readonly tookMs: number
}

export interface CallRecorder {
  /** Called before a unary handler runs. A failure rejects the call. */
  admit(record: CallRecord): Failure | undefined
  /** Called once for each unary call, even if it was never admitted. */
  onFinished(record: CallRecord, outcome: CallOutcome): void
  openStream(record: CallRecord): StreamRecorder
}

export interface StreamRecorder {
  /** Called before the handler receives the message. A failure closes the stream. */
  admit(request: unknown, bytes: number): Failure | undefined
  /** `response` may be undefined if it was sent already encoded. */
  onResponse(response: unknown, bytes: number): void
  onFinished(code: Code, statusText: string): void
}
