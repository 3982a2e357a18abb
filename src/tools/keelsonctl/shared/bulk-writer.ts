/** Sends the transactions of a bulk command at the pace and in the order that quotas allow. */
import { setTimeout as pause } from 'node:timers/promises'
import { errorMessage } from '../../../base/error-message.ts'
import { errorTable } from '../../../base/errors.ts'
import { retryAtWriteRate } from '../../../base/write-rate.ts'
import type { Session } from './session.ts'

/** Returns a function that runs one write. The first wait is announced, and `--command-timeout` applies to each attempt. */
export function createBulkWriter(session: Session): <T>(write: () => Promise<T>) => Promise<T> {
  let hasWaited = false
  const wait = (ms: number): Promise<void> => {
    if (!hasWaited)
      session.printStderr("Waiting for a write rate quota. To finish sooner, raise it with 'keelsonctl quota set'.")
    hasWaited = true
    return pause(ms)
  }
  return (write) => retryAtWriteRate(write, wait)
}

/**
 * Writes batches that have no key in common. A batch that a size quota rejects is tried again after the others, whose
 * deletes may make room for it.
 * @throws the quota's error once no remaining batch fits, and any other error at once
 */
export async function writeBatches<Batch>(
  session: Session,
  batches: readonly Batch[],
  send: (batch: Batch) => Promise<void>,
): Promise<void> {
  const write = createBulkWriter(session)
  for (let remaining = batches; remaining.length > 0; ) {
    const postponed: Batch[] = []
    for (const batch of remaining) {
      try {
        await write(() => send(batch))
      } catch (error) {
        postponed.push(batch)
        const isOverQuota = errorMessage(error).startsWith(errorTable.QuotaExceeded.text)
        if (!isOverQuota || postponed.length === remaining.length) throw error
      }
    }
    remaining = postponed
  }
}
