import { RequestError } from '../base/errors.ts'

/** A request lacks memory that a compaction would free. */
export class HistoryHoldsMemory extends RequestError {
  constructor(historyBytes: number) {
    const detail = `history holds ${Math.ceil(historyBytes / 2 ** 20)} MiB of that memory, so the whole request fits after a compaction, unless it reads a past revision`
    super('RangeTooLargeForMemory', { detail })
  }
}

/**
 * Returns the error for a request that lacks memory. It names the history if a compaction would let the request through.
 * @param historyBytes the memory that old revisions and deleted keys hold
 */
export function rangeTooLargeError(missingBytes: number, historyBytes: number): RequestError {
  return missingBytes > historyBytes ? new RequestError('RangeTooLargeForMemory') : new HistoryHoldsMemory(historyBytes)
}
