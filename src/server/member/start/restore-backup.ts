/**
 * Implements `snapshot restore`: creates a new cluster's data directory from a backup of an old one.
 *
 * Member ids, the cluster id and the log are all new. They are identical on every member restored from the same backup
 * with the same flags, so the members find each other as in any new cluster. The cluster version is also decided again.
 *
 * 1. DATA/member.restoring/ is filled with the state and then the WAL, both durable (`initialize-member.ts`).
 * 2. It is renamed to DATA/member/, which commits the restore.
 *
 * A member does not start while `member.restoring` exists, and the next restore discards that directory. The restore
 * cannot stage and rename DATA itself, because DATA is often a mount point.
 */

import { join } from 'node:path'
import type { Clock } from '../../../platform/io/clock.ts'
import { type DirectoryLock, lockDirectory } from '../../../platform/io/directory-lock.ts'
import type { Files } from '../../../platform/io/files.ts'
import { deriveOrigin } from '../../../state/cluster/origin.ts'
import type { BackupState } from '../../../state/etcd-database/open-snapshot.ts'
import { RowCounter } from '../../../storage/engine/applied.ts'
import type { EngineKind } from '../../../storage/engine/open.ts'
import { dataNames, memberDirectory, walDirectory } from '../data-files.ts'
import { bootstrapEngine, type InitialMember, type MemberIdentity } from '../directory/bootstrap.ts'
import { chooseSkip, importBackup } from './import-backup.ts'
import { initializeMember } from './initialize-member.ts'
import {
  checkEmptyDataDir,
  checkEmptyWalDir,
  claimWalDir,
  clearDirectory,
  type RestoreDirectories,
  removeWalDirClaim,
} from './restore-directories.ts'

export interface RestoreOptions extends RestoreDirectories {
  readonly clock: Clock
  /** Called once the directories are known to be free. */
  readonly openState: () => Promise<BackupState>
  readonly storageEngine: EngineKind
  /** Already validated to be in `initialCluster`. */
  readonly name: string
  readonly initialCluster: readonly InitialMember[]
  readonly token: string
  /**
   * The amount added to the backup's revision. Everything up to the new revision counts as compacted, so no revision
   * that a client has seen since the backup is reused. 0 continues from the backup's revision. Defaults to `chooseSkip`,
   * after which the cluster's first leader skips further: see `restore-floor.ts`.
   */
  readonly bumpRevision?: number | undefined
}

export interface RestoreResult extends MemberIdentity {
  /** The revision of the data directory. */
  readonly revision: number
  readonly skippedRevisions: number
  readonly rows: number
}

/**
 * Creates a data directory from a backup.
 * @throws Error with the reason, using etcd's message where there is one; SnapshotDamaged. Anything written is removed.
 */
export async function restoreBackup(options: RestoreOptions): Promise<RestoreResult> {
  const { files, dataDir, walDir } = options
  const existed = { data: await checkEmptyDataDir(options), wal: await checkEmptyWalDir(options) }
  await using _dataLock = await makeAndLock(files, dataDir)
  await using _walLock = walDir === '' ? undefined : await makeAndLock(files, walDir)
  // Check again under the lock, because another restore may have finished meanwhile and its files must not be removed.
  await checkEmptyDataDir(options)
  await checkEmptyWalDir(options)
  const stagingPath = join(dataDir, dataNames.restoreStaging)
  try {
    await claimWalDir(options)
    await files.remove(stagingPath) // left by an interrupted restore
    await using state = await options.openState()
    const restored = await build(options, state, stagingPath)
    await files.rename(stagingPath, memberDirectory(dataDir))
    await files.syncDirectory(dataDir)
    await removeWalDirClaim(options)
    return restored
  } catch (error) {
    await (existed.data ? clearDirectory(files, dataDir) : files.remove(dataDir))
    if (walDir !== '') await (existed.wal ? clearDirectory(files, walDir) : files.remove(walDir))
    throw error
  }
}

async function makeAndLock(files: Files, directory: string): Promise<DirectoryLock> {
  await files.makeDirectory(directory)
  return lockDirectory(files, directory)
}

async function build(options: RestoreOptions, state: BackupState, stagingPath: string): Promise<RestoreResult> {
  const { files, clock, walDir, storageEngine, name, initialCluster, token } = options
  const { bumpRevision = state.isForFeedTarget === true ? 0 : await chooseSkip(state) } = options
  const awaitsFloor = options.bumpRevision === undefined && bumpRevision > 0
  const { memberId, clusterId, revision, rows } = await initializeMember({
    directory: stagingPath,
    wal: { files, clock, directory: walDirectory(stagingPath, walDir) },
    storageEngine,
    fill: async (engine) => {
      const counts = new RowCounter()
      const imported = await importBackup(state, { engine, counts, bumpRevision })
      const origin = { ...deriveOrigin('restored', await state.provenance(), bumpRevision), awaitsFloor }
      return { ...imported, ...(await bootstrapEngine({ engine, name, initialCluster, token, counts, origin })) }
    },
  })
  return { memberId, clusterId, revision, skippedRevisions: bumpRevision, rows }
}
