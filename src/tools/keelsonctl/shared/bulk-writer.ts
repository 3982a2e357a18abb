/** Sends the transactions of a bulk command at the pace that write rate quotas allow. */
import { setTimeout as pause } from 'node:timers/promises'
import type { Progress } from '../../../platform/command-line/progress.ts'
import { retryAtWriteRate } from '../../../rules/write-rate.ts'
import type { Session } from './session.ts'

/** Returns a function that runs one write. The first wait is announced, and `--command-timeout` applies to each attempt. */
export function createBulkWriter(session: Session, progress?: Progress): <T>(write: () => Promise<T>) => Promise<T> {
  let hasWaited = false
  const wait = (ms: number): Promise<void> => {
    if (!hasWaited) {
      progress?.clear()
      session.printStderr("Waiting for a write rate quota. To finish sooner, raise it with 'keelsonctl quota set'.")
    }
    hasWaited = true
    return pause(ms)
  }
  return (write) => retryAtWriteRate(write, wait)
}
