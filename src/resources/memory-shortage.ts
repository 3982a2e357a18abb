import { RequestError } from '../rules/errors.ts'

/** A request lacks memory that a compaction would free. */
export class HistoryHoldsMemory extends RequestError {
  /** The memory that the request needs on and off the heap together, or 0 if that has not been measured. */
  readonly totalBytes: number

  constructor(historyBytes: number, totalBytes: number) {
    const detail = `history holds ${Math.ceil(historyBytes / 2 ** 20)} MiB of that memory, so the whole request fits after a compaction, unless it reads a past revision`
    super('RangeTooLargeForMemory', { detail })
    this.totalBytes = totalBytes
  }
}

/**
 * Returns the error for a request that lacks memory. It names the history if a compaction would let the request through.
 * @param historyBytes the memory that old revisions and deleted keys hold
 */
export function rangeTooLargeError(missingBytes: number, historyBytes: number, totalBytes = 0): RequestError {
  return missingBytes > historyBytes
    ? new RequestError('RangeTooLargeForMemory')
    : new HistoryHoldsMemory(historyBytes, totalBytes)
}
