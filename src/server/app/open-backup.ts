/** Opens a snapshot or an archive as the initial state of a new cluster (`--restore-from`). */

import { errorMessage } from '../../base/error-message.ts'
import { formatTime, parseTime } from '../../base/human-time.ts'
import { Archive } from '../../operations/archive/archive.ts'
import type { RestorePoint } from '../../operations/archive/choose-generation.ts'
import { Replay } from '../../operations/archive/replay.ts'
import { buildSnapshot } from '../../operations/archive/restore.ts'
import {
  defaultStoreFlags,
  type LocalCopy,
  openLocalCopy,
  writeTemporaryCopy,
} from '../../operations/backup/snapshot-store.ts'
import { findLatestBackup, findMinRevision } from '../../operations/latest/find-backup.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import { type Logger, silentLogger } from '../../platform/telemetry/log.ts'
import { type BackupState, openSnapshotCopy } from '../../state/etcd-database/open-snapshot.ts'
import type { Config } from '../config/config.ts'

export type RestoreConfig = Pick<Config, 'restoreFrom'> &
  Partial<Pick<Config, 'restoreToTime' | 'restoreIdentityFile' | 'restoreSnapshots' | 'restoreArchive'>>

interface ReadOptions {
  readonly identityFiles: readonly string[]
  readonly logger: Logger
}

/**
 * Returns undefined if the latest backup is wanted, and the target has none.
 * @throws Error if the backup cannot be found or read, or fails verification
 */
export async function openBackup(
  config: RestoreConfig,
  logger: Logger = silentLogger,
): Promise<BackupState | undefined> {
  const { restoreFrom, restoreIdentityFile: identityFile = '' } = config
  // The file comes from an optional Secret, and is needed only if something is encrypted.
  const hasIdentity = identityFile !== '' && (await realFiles.stat(identityFile)) !== undefined
  try {
    return await openConfigured(config, { identityFiles: hasIdentity ? [identityFile] : [], logger })
  } catch (cause) {
    const problem = errorMessage(cause)
    const missing = identityFile !== '' && !hasIdentity ? `. ${identityFile} does not exist` : ''
    const hint = problem.includes(' is encrypted')
      ? `${missing}. With the chart, store the key as "identity" in the Secret that restore.identitySecret names`
      : ''
    throw new Error(`cannot restore from ${restoreFrom}: ${problem}${hint}`, { cause })
  }
}

async function openConfigured(config: RestoreConfig, options: ReadOptions): Promise<BackupState | undefined> {
  const {
    restoreFrom,
    restoreToTime: toTime = '',
    restoreSnapshots: snapshots = '',
    restoreArchive: archive = '',
  } = config
  const search = { snapshots, archive, environment: process.env, ...options }
  if (toTime !== '' && toTime !== 'latest') {
    const minRevision = await findMinRevision(search)
    return { ...(await open(archive || restoreFrom, { timeMs: parseTime(toTime, Date.now()) }, options)), minRevision }
  }
  if (snapshots === '' && archive === '') return open(restoreFrom, toTime === '' ? undefined : {}, options)
  const latest = await findLatestBackup(search)
  if (latest === undefined) return undefined
  const { name, generation, minRevision } = latest
  try {
    const state = await (generation === undefined
      ? open(name, undefined, options)
      : open(archive, { generation }, options))
    return { ...state, minRevision }
  } catch (cause) {
    const remedy = 'To accept older data, name another backup in restore.from'
    throw new Error(`the newest backup, ${name}, cannot be read: ${errorMessage(cause)}. ${remedy}`, { cause })
  }
}

/** @param point set if `name` is an archive */
async function open(name: string, point: RestorePoint | undefined, options: ReadOptions): Promise<BackupState> {
  const copy =
    point === undefined
      ? await openLocalCopy(name, { ...defaultStoreFlags, identity: options.identityFiles }, process.env)
      : await restoreArchive(name, point, options)
  return openSnapshotCopy(copy)
}

/** Writes a snapshot of the archive into a temporary file. */
async function restoreArchive(
  location: string,
  point: RestorePoint,
  { identityFiles, logger }: ReadOptions,
): Promise<LocalCopy> {
  const archive = await Archive.open(location, defaultStoreFlags, process.env, identityFiles)
  await using replay = await Replay.open(archive, point)
  const copy = await writeTemporaryCopy(buildSnapshot(replay))
  const { revision, completeUntilMs } = replay.reached
  logger.info('read the archive; changes after complete-until may be missing', {
    revision,
    'requested-time': point.timeMs === undefined ? 'latest' : formatTime(point.timeMs),
    'complete-until': completeUntilMs && formatTime(completeUntilMs),
  })
  return copy
}
