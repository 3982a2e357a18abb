/** Opens a snapshot or an archive as the initial state of a new cluster (`--restore-from`). */

import { errorMessage } from '../../base/error-message.ts'
import { formatTime, parseTime } from '../../base/human-time.ts'
import { Archive } from '../../operations/archive/archive.ts'
import type { RestorePoint } from '../../operations/archive/choose-generation.ts'
import { Replay } from '../../operations/archive/replay.ts'
import { buildSnapshot } from '../../operations/archive/restore.ts'
import { selectState } from '../../operations/archive/select-state.ts'
import { openLocalCopy } from '../../operations/backup/open-store.ts'
import { defaultStoreFlags, type LocalCopy, writeTemporaryCopy } from '../../operations/backup/snapshot-store.ts'
import {
  findLatestBackup,
  formatArchiveValues,
  locateTarget,
  searchTarget,
  type Target,
} from '../../operations/latest/find-backup.ts'
import { listPredecessors } from '../../operations/lineage/lineage.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import { type Logger, silentLogger } from '../../platform/telemetry/log.ts'
import { type BackupState, openSnapshotCopy, withProvenance } from '../../state/etcd-database/open-snapshot.ts'
import type { Config } from '../config/config.ts'

export type RestoreConfig = Pick<Config, 'restoreFrom'> &
  Partial<
    Pick<Config, 'restoreToTime' | 'restoreIdentityFile' | 'restoreSnapshots' | 'restoreArchive' | 'restoreRequired'>
  >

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
  const point = toTime === '' || toTime === 'latest' ? {} : { timeMs: parseTime(toTime, Date.now()) }
  if (snapshots === '' && archive === '') return openNamed(restoreFrom, toTime === '' ? undefined : point, options)
  const searched = [snapshots, archive].filter((each) => each !== '')
  const target = await searchTarget({ snapshots, archive, environment: process.env, ...options }).catch((cause) => {
    throw new Error(
      `the search of ${searched.join(' and ')} failed: ${errorMessage(cause)}. The cluster starts once the bucket or directory exists, ` +
        'and members may list and read it. To start empty instead, unset restore.from',
      { cause },
    )
  })
  if (point.timeMs !== undefined) return succeed(target, archive, await openArchive(archive, point, options))
  const latest = await findLatestBackup(target, options.logger)
  if (latest === undefined) {
    if (config.restoreRequired)
      throw new Error(`there is no backup in ${searched.join(' or ')}: correct restore.source, or back up that release`)
    options.logger.warn('the target has no backup; starting an empty cluster', { snapshots, archive })
    return undefined
  }
  const { name, generation } = latest
  try {
    const state = await (generation === undefined
      ? openSnapshot(name, options)
      : openArchive(generation.location, { generation: generation.id }, options))
    return succeed(target, name, state)
  } catch (cause) {
    const remedy = 'To accept older data, name another backup in restore.from'
    throw new Error(`the newest backup, ${name}, cannot be read: ${errorMessage(cause)}. ${remedy}`, { cause })
  }
}

/** The new cluster starts above every revision in the target, and records that it takes the place of the backups there. */
function succeed(target: Target | undefined, name: string, state: BackupState): BackupState {
  const predecessors = listPredecessors(target?.backups ?? [])
  return { ...withProvenance(state, { name, predecessors }), ...(target && { minRevision: target.minRevision }) }
}

/** @param point set if `name` is an archive, which may end with `#` and the ID of a cluster or an origin */
async function openNamed(name: string, point: RestorePoint | undefined, options: ReadOptions): Promise<BackupState> {
  const [, location = name, cluster] = (point && /^(.+)#([\da-f]{1,16})$/.exec(name)) ?? []
  const neighbors = locateTarget(location)
  // A named backup must also be restored without the permission to list its bucket.
  const target =
    neighbors &&
    (await searchTarget({ ...neighbors, environment: process.env, ...options }).catch((error: Error) => {
      options.logger.warn('cannot list the other backups, so a later restore of the latest may ask which to use', {
        error,
      })
      return undefined
    }))
  const state = await (point === undefined
    ? openSnapshot(name, options)
    : openArchive(location, point, options, cluster))
  return succeed(target, name, state)
}

async function openSnapshot(name: string, { identityFiles }: ReadOptions): Promise<BackupState> {
  return openSnapshotCopy(await openLocalCopy(name, { ...defaultStoreFlags, identity: identityFiles }, process.env))
}

async function openArchive(
  location: string,
  point: RestorePoint,
  { identityFiles, logger }: ReadOptions,
  cluster = '',
): Promise<BackupState> {
  const root = await Archive.open(location, defaultStoreFlags, process.env, identityFiles)
  const toTime = point.timeMs === undefined ? undefined : formatTime(point.timeMs)
  const formatFlag = (id: string | undefined, end?: { readonly toMs: number }): string =>
    formatArchiveValues(root.location, id, end ? formatTime(end.toMs) : toTime)
  const state =
    point.generation === undefined ? await selectState(root, point, { cluster, formatFlag }) : { archive: root, point }
  return openSnapshotCopy(await restoreArchive(state.archive, state.point, logger))
}

/** Writes a snapshot of the archive into a temporary file. */
async function restoreArchive(archive: Archive, point: RestorePoint, logger: Logger): Promise<LocalCopy> {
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
