/** The failures of following and feeding. Their messages are shown to the operator. */
import { type Reason, RequestError } from '../../base/errors.ts'

/** A command was rejected, or an attempt failed and may be repeated. */
export class ReplicaError extends Error {
  override readonly name: string = 'ReplicaError'
}

/** The two clusters do not share one history, or a needed part of it is gone. Retrying cannot help. */
export class HistoryMismatch extends ReplicaError {
  override readonly name = 'HistoryMismatch'
}

/** A request did not reach the remote cluster, so even a write may be repeated. */
export class NotSent extends ReplicaError {
  override readonly name = 'NotSent'
}

export function hasReason(error: unknown, ...reasons: readonly Reason[]): boolean {
  return error instanceof RequestError && reasons.includes(error.reason)
}
