import { RequestError } from '../../../rules/errors.ts'
import { toUnavailableError } from '../../../state/mvcc/types/store-closed.ts'

/** Rethrows any error that is not an expected failure of a request. */
export function toRequestError(error: unknown): RequestError {
  const expected = error instanceof RequestError ? error : toUnavailableError(error)
  if (expected === undefined) throw error
  return expected
}
