/** Sends clients' requests to the source, and converts its failures to errors for those clients. */
import { BrokenInvariant } from '../../../base/assert.ts'
import { Code, RequestError } from '../../../base/errors.ts'
import { codeOf, isTransient } from '../../../client/errors.ts'
import { isAccessDenied, NotSent } from '../../../operations/follower/errors.ts'
import type { RemoteCluster } from '../../../operations/follower/remote-cluster.ts'
import type { RemoteMember } from '../../../operations/follower/remote-member.ts'
import type { LocalCluster } from '../local-cluster.ts'

/** The delay before a request that did not take effect is sent again. */
export const resendMs = 20

export function toClientError(error: unknown): RequestError {
  if (error instanceof BrokenInvariant) throw error
  // An access error is about the replica's user. Passing it on would make the client doubt its own token.
  if (error instanceof RequestError && !isAccessDenied(error)) {
    return error.reason === 'DeadlineExceeded' ? new RequestError('Timeout', { cause: error }) : error
  }
  const reason = codeOf(error) === Code.ResourceExhausted ? 'RequestTooLarge' : 'SourceUnavailable'
  return new RequestError(reason, { cause: error })
}

/**
 * Sends a request that is safe to repeat, through other members if necessary, until the request timeout.
 * @throws RequestError
 */
export async function readFromSource<T>(
  local: LocalCluster,
  remote: () => RemoteCluster,
  read: (member: RemoteMember) => Promise<T>,
): Promise<T> {
  const deadlineMs = local.newDeadlineMs()
  for (;;) {
    try {
      return await read(await remote().member())
    } catch (error) {
      const isOutage = error instanceof NotSent || isTransient(error)
      if (!isOutage || local.clock.monotonicMs() >= deadlineMs || local.member.stopping) throw toClientError(error)
    }
    await local.sleep(resendMs)
  }
}
