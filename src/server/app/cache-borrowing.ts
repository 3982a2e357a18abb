/** Connects the value cache's borrowing to the memory of this process. */
import { openProcessMemory } from '../../platform/io/process-memory.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import type { Config } from '../config/config.ts'
import type { CacheBorrowing } from '../member/space/cache-borrower.ts'
import { holdLastReading } from './last-reading.ts'

/** Returns undefined if the cache has a fixed size. The memory engine holds all values in memory anyway. */
export function cacheBorrowing(config: Config, logger: Logger): CacheBorrowing | undefined {
  if (config.isValueCacheFixed || config.storageEngine === 'memory') return undefined
  return {
    requestBytes: config.memoryRequestBytes,
    openProcessMemory: () => {
      try {
        const { read, release } = openProcessMemory()
        return { read: holdLastReading('the free memory', read, logger), release }
      } catch (error) {
        const advice = 'set --value-cache-bytes for a larger cache'
        logger.info('the value cache cannot borrow free memory on this system', { error, advice })
        return undefined
      }
    },
  }
}
