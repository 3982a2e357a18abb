/** The failures of requests to a remote cluster. Their messages are shown to the operator. */
import { hasReason } from '../../rules/errors.ts'

/** An attempt failed, and may be repeated. */
export class RemoteError extends Error {
  override readonly name: string = 'RemoteError'
}

/** The two sides do not share one history, or a needed part of it is gone. Retrying cannot help. */
export class HistoryMismatch extends RemoteError {
  override readonly name = 'HistoryMismatch'
}

/** A request did not reach the remote cluster, so even a write may be repeated. */
export class NotSent extends RemoteError {
  override readonly name = 'NotSent'
}

/** True if the remote cluster rejected the user that connects to it. */
export function isAccessDenied(error: unknown): boolean {
  return hasReason(
    error,
    'UserEmpty',
    'UserNotFound',
    'AuthFailed',
    'NoPasswordUser',
    'PermissionDenied',
    'InvalidAuthToken',
    'AuthOldRevision',
  )
}
