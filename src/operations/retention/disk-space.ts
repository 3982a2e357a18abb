/** Measures snapshots on a local file system. */
import { lstat, statfs } from 'node:fs/promises'
import { dirname } from 'node:path'
import { errorCode } from '../../platform/io/files.ts'
import { fingerprintSuffix } from './fingerprint.ts'

/** The unit of `Stats.blocks`. */
const statBlockBytes = 512

/** True if the error, or one of its causes, is a full file system. An exceeded quota does not say how much is missing. */
export function isDiskFull(error: unknown): boolean {
  return error instanceof Error && (errorCode(error) === 'ENOSPC' || isDiskFull(error.cause))
}

/** Returns the space that new files of these sizes need next to `name`, and the space that is free there. */
export async function measureRoom(
  name: string,
  fileSizes: readonly number[],
): Promise<{ readonly neededBytes: number; readonly freeBytes: number }> {
  const { bavail, bsize, frsize } = await statfs(dirname(name))
  const blockBytes = frsize || bsize
  const neededBlocks = fileSizes.reduce((sum, bytes) => sum + Math.ceil(bytes / blockBytes), 0)
  return { neededBytes: neededBlocks * blockBytes, freeBytes: bavail * blockBytes }
}

/** Returns the space that deleting a snapshot and its fingerprint frees, or 0 if the snapshot's own data would stay. */
export async function measureSnapshot(name: string): Promise<number> {
  const bytes = await measureFile(name)
  return bytes === 0 ? 0 : bytes + (await measureFile(name + fingerprintSuffix))
}

async function measureFile(name: string): Promise<number> {
  const stats = await lstat(name).catch((error: unknown): undefined => {
    if (errorCode(error) !== 'ENOENT') throw error
  })
  return stats?.isFile() && stats.nlink === 1 ? stats.blocks * statBlockBytes : 0
}
