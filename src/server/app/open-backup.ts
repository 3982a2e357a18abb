/** Opens a snapshot or an archive as the initial state of a new cluster (`--restore-from`). */

import { formatTime, parseTime } from '../../base/human-time.ts'
import { Archive } from '../../operations/archive/archive.ts'
import { Replay } from '../../operations/archive/replay.ts'
import { buildSnapshot } from '../../operations/archive/restore.ts'
import {
  defaultStoreFlags,
  type LocalCopy,
  openLocalCopy,
  writeTemporaryCopy,
} from '../../operations/backup/snapshot-store.ts'
import { type Logger, silentLogger } from '../../platform/telemetry/log.ts'
import { type BackupState, openSnapshotCopy } from '../../state/etcd-database/open-snapshot.ts'
import type { Config } from '../config/config.ts'

type RestoreConfig = Pick<Config, 'restoreFrom'> & Partial<Pick<Config, 'restoreToTime' | 'restoreIdentityFile'>>

/** @throws Error if the backup cannot be read or fails verification */
export async function openBackup(
  { restoreFrom: name, restoreToTime: toTime = '', restoreIdentityFile: identityFile = '' }: RestoreConfig,
  logger: Logger = silentLogger,
): Promise<BackupState> {
  const copy =
    toTime === ''
      ? await openLocalCopy(name, defaultStoreFlags, process.env)
      : await restoreArchive(name, toTime, identityFile, logger)
  return openSnapshotCopy(copy)
}

/** Writes a snapshot of the archive into a temporary file. */
async function restoreArchive(
  location: string,
  toTime: string,
  identityFile: string,
  logger: Logger,
): Promise<LocalCopy> {
  const archive = await Archive.open(
    location,
    defaultStoreFlags,
    process.env,
    identityFile === '' ? [] : [identityFile],
  )
  await using replay = await Replay.open(archive, toTime === 'latest' ? {} : { timeMs: parseTime(toTime, Date.now()) })
  const copy = await writeTemporaryCopy(buildSnapshot(replay))
  const { revision, completeUntilMs } = replay.reached
  logger.info('read the archive; changes after complete-until may be missing', {
    revision,
    'requested-time': toTime,
    'complete-until': completeUntilMs && formatTime(completeUntilMs),
  })
  return copy
}
