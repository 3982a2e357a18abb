import { errorCode } from '../../platform/io/files.ts'
import type { Logger } from '../../platform/telemetry/log.ts'

/**
 * Wraps a periodic reading that only informs. While the system fails it, as it does without free file descriptors, the
 * previous value is returned, because a default would look like a change. Each run of failures is logged once.
 * @throws the error of the first reading, which is taken at once
 */
export function holdLastReading<T>(name: string, read: () => T, logger: Pick<Logger, 'warn'>): () => T {
  let last = read()
  let isFailing = false
  return () => {
    try {
      last = read()
      isFailing = false
    } catch (error) {
      if (errorCode(error) === undefined) throw error
      if (!isFailing) logger.warn(`cannot read ${name}; keeping the previous value`, { error })
      isFailing = true
    }
    return last
  }
}
