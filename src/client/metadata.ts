/** The gRPC metadata and deadline of a call. */
import * as grpc from '@grpc/grpc-js'
import type { TraceContext } from './tracing.ts'

/** The etcd API version that this client implements. Servers count their clients by it. */
const apiVersion = '3.7'

/** The values that grpc-js accepts. An invalid trace header is dropped, because tracing must not fail a call. */
const printableAscii = /^[ -~]+$/

export function createMetadata(
  requireLeader: boolean | undefined,
  token: string | undefined,
  trace?: TraceContext,
): grpc.Metadata {
  const metadata = new grpc.Metadata()
  metadata.set('client-api-version', apiVersion)
  if (requireLeader === true) metadata.set('hasleader', 'true')
  if (token !== undefined) metadata.set('token', token)
  if (trace === undefined) return metadata
  for (const name of ['traceparent', 'tracestate'] as const) {
    const value = trace[name]
    if (value !== undefined && printableAscii.test(value)) metadata.set(name, value)
  }
  return metadata
}

/** Converts a time on the `performance.now` clock to milliseconds since the epoch. */
export function toWallClockMs(deadlineMs: number): number {
  return Date.now() + (deadlineMs - performance.now())
}
