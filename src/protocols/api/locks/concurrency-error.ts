/**
 * Error mapping for the Lock and Election services. etcd implements them with an in-process client whose errors lose
 * their status, so clients get the original message with the code Unknown.
 */
import { Code, type Reason, RequestError } from '../../../rules/errors.ts'
import { failure, type UnaryCall } from '../calls/service.ts'

/**
 * These errors mean that the call was interrupted or the member cannot serve, not that the request is invalid. They keep
 * their code so that Keelson's client can try another member. Quota errors, which etcd does not have, keep theirs too.
 */
const passthroughReasons: ReadonlySet<Reason> = new Set<Reason>([
  'Canceled',
  'DeadlineExceeded',
  'Stopped',
  'StateDamaged',
  'QuotaExceeded',
  'QuotaRateExceeded',
])

/** Replaces the code of a request error with Unknown, as etcd does. */
export function toConcurrencyError(error: unknown): unknown {
  if (!(error instanceof RequestError) || passthroughReasons.has(error.reason)) return error
  return failure(Code.Unknown, error.message)
}

/** Completes a call with the outcome of an async function. */
export function respondAsync<Response>(call: UnaryCall<Response>, computeResponse: () => Promise<Response>): void {
  computeResponse()
    .then((response) => call.reply(response))
    .catch((error: unknown) => call.fail(toConcurrencyError(error)))
}
