/** The failures of the replica's commands. Their messages are shown to the operator. */
import { errorMessage } from '../../base/error-message.ts'
import { isAccessDenied } from '../../operations/follower/errors.ts'

/** A command was rejected, or an attempt failed and may be repeated. */
export class ReplicaError extends Error {
  override readonly name: string = 'ReplicaError'
}

/** The error's message, with the remedy if the cause is the replica's user. */
export function explainRemoteError(error: unknown): string {
  const remedy = ': set --follow-user and --follow-password to a user of the other cluster who has the root role'
  return errorMessage(error) + (isAccessDenied(error) ? remedy : '')
}

/** Why the leader could not raise the cluster's protocol level, and the remedy. */
export const levelNotRaised =
  'a member of this cluster has not responded since the upgrade, or a downgrade is enabled: start or remove that member, or end the downgrade'
