/**
 * Makes `--force-new-cluster` act once.
 *
 * The flag is often left in a unit file after a recovery. At the next restart of all members, no quorum is there to object,
 * and it would remove the members that were added since. A file therefore records that the previous start had the flag.
 */
import { join } from 'node:path'
import { replaceFile } from '../../../platform/io/replace-file.ts'
import { memberNames } from '../data-files.ts'
import type { StartOptions } from '../start-options.ts'
import type { StartConfig } from './prepare-start.ts'

interface RecordOptions extends Pick<StartOptions, 'files' | 'directory' | 'logger'> {
  readonly config: Pick<StartConfig, 'forceNewCluster'>
}

const advice =
  'remove the flag. To force a new cluster again, stop all members, delete this file, and start with the flag'

/** Returns the setting that this start acts on. The controller's `skipRevisions` is a new request each time. */
export async function resolveForceFlag(options: RecordOptions): Promise<StartConfig['forceNewCluster']> {
  const { files, directory, logger, config } = options
  const path = join(directory.member, memberNames.forceRecord)
  if ((await files.stat(path)) === undefined) return config.forceNewCluster
  if (config.forceNewCluster === true) {
    logger.warn('ignoring --force-new-cluster, because the previous start has used it', { path, advice })
    return false
  }
  await files.remove(path)
  await files.syncDirectory(directory.member)
  return config.forceNewCluster
}

/** Call it after the flag has taken effect, and before any member can be added. A first start uses the flag up too. */
export async function recordForceFlag({ files, directory, config }: RecordOptions): Promise<void> {
  const text = `--force-new-cluster is ignored while this file exists: ${advice}\n`
  if (config.forceNewCluster === true) await replaceFile(files, join(directory.member, memberNames.forceRecord), text)
}
