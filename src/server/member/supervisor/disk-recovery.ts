/**
 * Detects when a disk accepts writes again after a failed write.
 *
 * The probe uses a new file each time. The file whose write or sync failed is never tried again: the kernel may have
 * dropped its pages and would then report success.
 */
import { join } from 'node:path'
import { type Clock, sleep } from '../../../platform/io/clock.ts'
import type { Entropy } from '../../../platform/io/entropy.ts'
import { errorCode, type Files } from '../../../platform/io/files.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { memberNames } from '../data-files.ts'

const intervalMs = 2_000
const chunkBytes = 1024 * 1024
/** The probe writes as much as a starting member may write at once: both of RocksDB's write buffers. */
const chunks = 32

export interface DiskRecoveryOptions {
  readonly files: Files
  readonly clock: Clock
  readonly entropy: Entropy
  readonly logger: Logger
  readonly directories: readonly string[]
  readonly isCancelled: () => boolean
}

/** Resolves with true once every directory has accepted a durable write, or with false if cancelled. */
export async function waitForWritableDisk(options: DiskRecoveryOptions): Promise<boolean> {
  const { files, clock, entropy, logger, directories, isCancelled } = options
  // Random bytes, so that a file system with compression must allocate their full size.
  const chunk = entropy.bytes(chunkBytes)
  for (;;) {
    await sleep(clock, intervalMs)
    if (isCancelled()) return false
    try {
      for (const directory of directories) await probe(files, join(directory, memberNames.diskProbe), chunk)
      return !isCancelled()
    } catch (error) {
      if (errorCode(error) === undefined) throw error
      logger.debug('the disk still rejects writes', { error })
    }
  }
}

async function probe(files: Files, path: string, chunk: Buffer): Promise<void> {
  await files.remove(path)
  const file = await files.open(path, { mode: 'create' })
  try {
    // Unlinked first, so that a crash during the probe does not leave the space occupied.
    await files.unlink(path)
    await file.write(Array<Buffer>(chunks).fill(chunk), 0)
    await file.sync()
  } finally {
    await file.close()
  }
}
