/**
 * Lets the handler of an HTTP request see the unsent responses of the HTTP/2 connection that carries the request. An
 * HTTP/1 connection has no backlog, because it serves one request at a time.
 */
import type { Duplex } from 'node:stream'

export interface ResponseBacklog {
  /** True if so many responses are waiting to be sent to this client that a large response must wait. */
  readonly isBehind: boolean
  /** Calls `next` once the client has caught up. If the client disconnects, `next` is never called. */
  whenDrained(next: () => void): void
  /** Counts bytes that the handler holds for this response, until they are written or the request is over. */
  reserve(bytes: number): void
}

const backlogs = new WeakMap<Duplex, ResponseBacklog>()

/** @param stream the in-process stream that carries one request */
export function setBacklog(stream: Duplex, backlog: ResponseBacklog): void {
  backlogs.set(stream, backlog)
}

export function findBacklog(stream: Duplex): ResponseBacklog | undefined {
  return backlogs.get(stream)
}
