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
import { deleteKeptLogIfDiskIsFull } from '../directory/full-disk.ts'

const intervalMs = 2_000
const chunkBytes = 1024 * 1024
/** The probe writes as much as a starting member may write at once: both of RocksDB's write buffers. */
const chunks = 32

export interface DiskRecoveryOptions {
  readonly files: Files
  readonly clock: Clock
  readonly entropy: Entropy
  readonly logger: Logger
  readonly config: { readonly walDir: string }
  readonly directory: { readonly member: string; readonly wal: string }
}

/** Resolves with true once the disk is writable, or with false if cancelled. */
export async function waitForWritableDisk(options: DiskRecoveryOptions, isCancelled: () => boolean): Promise<boolean> {
  for (;;) {
    await sleep(options.clock, intervalMs)
    if (isCancelled()) return false
    await deleteKeptLogIfDiskIsFull(options)
    if (await isDiskWritable(options)) return !isCancelled()
  }
}

/** True if each of the member's volumes accepts a durable write. */
export async function isDiskWritable({
  config,
  directory,
  files,
  entropy,
  logger,
}: DiskRecoveryOptions): Promise<boolean> {
  const volumes = config.walDir === '' ? [directory.member] : [directory.member, directory.wal]
  // Random bytes, so that a file system with compression must allocate their full size.
  const chunk = entropy.bytes(chunkBytes)
  try {
    for (const volume of volumes) await probe(files, join(volume, memberNames.diskProbe), chunk)
    return true
  } catch (error) {
    if (errorCode(error) === undefined) throw error
    logger.debug('the disk still rejects writes', { error })
    return false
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
