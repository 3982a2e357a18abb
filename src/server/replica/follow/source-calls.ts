/** Sends clients' requests to the source, and converts its failures to errors for those clients. */
import { BrokenInvariant } from '../../../base/assert.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { codeOf, isTransient } from '../../../client/errors.ts'
import { isAccessDenied, NotSent } from '../../../operations/follower/errors.ts'
import type { RemoteCluster } from '../../../operations/follower/remote-cluster.ts'
import type { RemoteMember } from '../../../operations/follower/remote-member.ts'
import { Code, RequestError } from '../../../rules/errors.ts'
import type { LocalCluster } from '../local-cluster.ts'

/** The delay before a request that did not take effect is sent again. */
export const resendMs = 20

/** gRPC has the same code for an oversized response and for a reset stream, after which a write may have been applied. */
const oversizedRequest = /received message|attempted to send message/i

export function toClientError(error: unknown): RequestError {
  if (error instanceof BrokenInvariant) throw error
  // An access error is about the replica's user. Passing it on would make the client doubt its own token.
  if (error instanceof RequestError && !isAccessDenied(error)) {
    return error.reason === 'DeadlineExceeded' ? new RequestError('Timeout', { cause: error }) : error
  }
  const isTooLarge = codeOf(error) === Code.ResourceExhausted && oversizedRequest.test(errorMessage(error))
  return new RequestError(isTooLarge ? 'RequestTooLarge' : 'SourceUnavailable', { cause: error })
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
