/** Sends clients' requests to the source, and converts its failures to errors for those clients. */
import { BrokenInvariant } from '../../../base/assert.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { codeOf, isServiceError, isTransient, RpcError } from '../../../client/errors.ts'
import { isAccessDenied, NotSent } from '../../../operations/follower/errors.ts'
import type { RemoteCluster } from '../../../operations/follower/remote-cluster.ts'
import type { RemoteMember } from '../../../operations/follower/remote-member.ts'
import { Code, hasReason, type Reason, RequestError } from '../../../rules/errors.ts'
import type { LocalCluster } from '../local-cluster.ts'

/** The delay before a request that did not take effect is sent again. */
export const resendMs = 20

/** gRPC has the same code for an oversized response and for a reset stream, after which a write may have been applied. */
const oversizedRequest = /received message|attempted to send message/i

/**
 * The codes with which gRPC, or a load balancer in front of the source, reports a failed connection or denies access.
 * With these codes, only the prefix of the text shows that the source has responded.
 */
const transportCodes: ReadonlySet<Code> = new Set([
  Code.Unavailable,
  Code.Internal,
  Code.ResourceExhausted,
  Code.Unauthenticated,
  Code.PermissionDenied,
])
const serverText = /^(etcdserver|keelson|grpc): /
/** grpc-js derives a code from the status of a response that is not gRPC. */
const httpStatusText = /^Received HTTP status code/

/** A response of the source that has no row in the error table. `reason` is the closest row. */
class ForwardedError extends RequestError {
  override readonly code: Code

  constructor(reason: Reason, response: RpcError) {
    super(reason, { cause: response })
    this.code = response.code
    this.message = response.message
  }
}

/**
 * Keeps the code and the text of an error that the source has sent. Failures of the replica's own connection or user
 * are replaced, because a client would take them for its own.
 */
export function toClientError(error: unknown): RequestError {
  if (error instanceof BrokenInvariant) throw error
  if (error instanceof RequestError) {
    const isOwnStop = hasReason(error, 'DeadlineExceeded', 'Canceled') && !hasStatusText(error)
    if (!isOwnStop && !isAccessDenied(error)) return error
    return new RequestError(error.reason === 'DeadlineExceeded' ? 'Timeout' : 'SourceUnavailable', { cause: error })
  }
  const isTooLarge = codeOf(error) === Code.ResourceExhausted && oversizedRequest.test(errorMessage(error))
  const reason = isTooLarge ? 'RequestTooLarge' : 'SourceUnavailable'
  return error instanceof RpcError && isFromSource(error)
    ? new ForwardedError(reason, error)
    : new RequestError(reason, { cause: error })
}

/** False for an error that the client has created, or whose text it has replaced, as it does after its own timeout. */
function hasStatusText({ message, cause }: Error): boolean {
  return isServiceError(cause) && cause.details === message
}

function isFromSource(error: RpcError): boolean {
  if (!hasStatusText(error) || httpStatusText.test(error.message)) return false
  return !transportCodes.has(error.code) || serverText.test(error.message)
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
