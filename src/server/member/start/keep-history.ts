/**
 * Saves a forced member's history as a snapshot, because the skip of revisions that follows compacts it.
 *
 * The history cannot stay in the store. etcd and release 0.8 take the current revision from the last key or from the compaction
 * marker, so only the marker can raise the revision without a write. Without it, they would also accept a watch in the gap.
 */
import { dirname } from 'node:path'
import { errorMessage } from '../../../base/error-message.ts'
import { formatBinarySize } from '../../../base/format-size.ts'
import { quoteShellWord } from '../../../base/shell-word.ts'
import type { Files } from '../../../platform/io/files.ts'
import { readSnapshotFile } from '../../../state/etcd-database/snapshot.ts'
import { keptHistoryPath } from '../data-files.ts'
import type { StartOptions } from '../start-options.ts'
import type { StateMachine } from '../state/state-machine.ts'

/**
 * Returns the path of the snapshot, which is durable by then. A file at that path is complete, and is used as it is: an
 * interrupted start has written it, or the operator has linked it to another disk.
 * @throws Error with the remedy, if the snapshot cannot be saved
 */
export async function keepHistory(
  { files, directory, logger }: Pick<StartOptions, 'files' | 'directory' | 'logger'>,
  machine: StateMachine,
): Promise<string> {
  const { revision, rowBytes } = machine.store
  const path = keptHistoryPath(directory.member, revision)
  const partPath = `${path}.part`
  await files.remove(partPath)
  if ((await files.stat(path)) === undefined) {
    logger.info('saving the history before revisions are skipped', { path })
    await machine.drain()
    try {
      await writeFile(files, partPath, readSnapshotFile(machine.engine, machine.membership.version))
      await files.rename(partPath, path)
    } catch (cause) {
      await files.remove(partPath)
      const save = ['keelsonctl', 'snapshot', 'save', '--data-dir', directory.path, '--source-wal-dir', directory.wal]
      throw new Error(
        `--force-new-cluster cannot save the history, at least ${formatBinarySize(rowBytes)}, to ${path}: ${errorMessage(cause)}. ` +
          'No data was removed, and the next start continues the recovery. Make room on that disk, or use another disk: ' +
          `${save.map(quoteShellWord).join(' ')} /PATH/FILE && ln -s /PATH/FILE ${quoteShellWord(path)}`,
        { cause },
      )
    }
  }
  await files.syncDirectory(dirname(path))
  return path
}

async function writeFile(files: Files, path: string, chunks: AsyncIterable<Buffer>): Promise<void> {
  const file = await files.open(path, { mode: 'create' })
  try {
    let position = 0
    for await (const chunk of chunks) {
      await file.write([chunk], position)
      position += chunk.length
    }
    await file.sync()
  } finally {
    await file.close()
  }
}
