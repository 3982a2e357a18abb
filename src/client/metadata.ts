/** The gRPC metadata and deadline of a call. */
import * as grpc from '@grpc/grpc-js'

/** The etcd API version that this client implements. Servers count their clients by it. */
const apiVersion = '3.7'

export function createMetadata(requireLeader: boolean | undefined, token: string | undefined): grpc.Metadata {
  const metadata = new grpc.Metadata()
  metadata.set('client-api-version', apiVersion)
  if (requireLeader === true) metadata.set('hasleader', 'true')
  if (token !== undefined) metadata.set('token', token)
  return metadata
}

/** Converts a time on the `performance.now` clock to milliseconds since the epoch. */
export function toWallClockMs(deadlineMs: number): number {
  return Date.now() + (deadlineMs - performance.now())
}
