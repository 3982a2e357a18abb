/**
 * Prepares the data directory before a member opens it. The first start creates the state and the WAL from the
 * bootstrap flags, a backup, a cluster to join, or etcd's files. Later starts complete any interrupted state swap.
 */

import { join } from 'node:path'
import { hexId } from '../../../base/bytes.ts'
import type { Origin } from '../../../generated/keelson/origin.ts'
import type { Files } from '../../../platform/io/files.ts'
import { Membership } from '../../../state/cluster/membership.ts'
import { deriveOrigin, emptyOrigin } from '../../../state/cluster/origin.ts'
import type { BackupState } from '../../../state/etcd-database/open-snapshot.ts'
import { RowCounter } from '../../../storage/engine/applied.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import { detectEngineKind, openEngine } from '../../../storage/engine/open.ts'
import { StorageError } from '../../../storage/engine/storage-error.ts'
import { moveEtcdLogAside } from '../../../storage/etcd-files/etcd-wal.ts'
import { listSegments, readLog } from '../../../storage/wal/reader.ts'
import { stateDirectories, walNames } from '../data-files.ts'
import { bootstrapEngine, type InitialMember } from '../directory/bootstrap.ts'
import type { DataDirectory } from '../directory/data-directory.ts'
import { deleteKeptLogIfDiskIsFull } from '../directory/full-disk.ts'
import { type StartOptions, walOptions } from '../start-options.ts'
import { recoverStateSwap } from '../transfer/incoming-state.ts'
import { changeEngine } from './change-engine.ts'
import { type ForceNewClusterMode, findInterruptedForceNewCluster, runForceNewCluster } from './force-new-cluster.ts'
import { chooseSkip, importBackup } from './import-backup.ts'
import { type EtcdData, findEtcdData, importEtcdData, inspectEtcdData } from './import-etcd-data.ts'
import { renameImportedDatabase } from './imported-database.ts'
import { requireCompleteEtcdData } from './incomplete-etcd-data.ts'
import { type InitialLog, initializeMember } from './initialize-member.ts'
import { rejectMissingWal, removeUnfinishedLog } from './interrupted-start.ts'
import { type JoinInfo, type JoinOptions, joinCluster, writeJoinState } from './join.ts'
import { forgetKnownBackups, recordKnownBackups } from './known-backups.ts'
import { rejectMixedData } from './mixed-data.ts'
import { removeWalDirClaim } from './restore-directories.ts'
import { rejectV2Keys } from './v2-data.ts'
import { hasNoVoter } from './without-voter.ts'

export interface BootstrapMembership {
  readonly initialCluster: readonly InitialMember[]
  readonly token: string
}

/** The flags that determine how this member is initialized. */
export interface StartConfig {
  readonly initialCluster: readonly InitialMember[]
  readonly initialClusterToken: string
  readonly initialClusterState: 'new' | 'existing'
  /** Continue alone, without the lost members. True for the flag, and `byController` for the controller's recovery. */
  readonly forceNewCluster: boolean | 'byController'
  /** Peer URLs of a cluster to join as a learner. If empty, `initialCluster` is used. */
  readonly join: readonly string[]
  readonly advertisePeerUrls: readonly string[]
  readonly listenPeerUrls: readonly string[]
  /** True if an import may leave keys of etcd's v2 API behind. */
  readonly dropsV2Data?: boolean
  /** The value of `--follow`, if it is given. */
  readonly follow?: readonly string[] | undefined
  /**
   * Set on Kubernetes if the cluster has already added this member. The first start then uses these IDs and members
   * instead of the settings above.
   */
  readonly admitted?: JoinInfo
}

/** Inputs for a first start that do not come from the flags. */
export interface StartSources {
  readonly tls: JoinOptions['tls']
  /** The shared secret by which members authenticate each other. */
  readonly peerSecret?: Buffer | undefined
  /** Validates the bootstrap flags and returns an error message, if any. Called only on a first start. */
  readonly bootstrapProblem: () => Promise<string | undefined>
  /** Discovers the initial members, overriding the configuration. Called only when bootstrapping a new cluster. */
  readonly discover?: (() => Promise<BootstrapMembership>) | undefined
  /** The initial state if this member bootstraps a cluster. If it resolves to undefined, the cluster starts empty. */
  readonly backup?: (() => Promise<BackupState | undefined>) | undefined
}

export interface PrepareOptions extends Omit<StartOptions, 'config'>, StartSources {
  readonly config: StartOptions['config'] & StartConfig
  /** Called after an interrupted swap has been completed, which may have replaced the record of repairs. */
  readonly onSwapFinished: () => Promise<void>
}

/** @returns whether this start bootstrapped a new cluster, rather than reopening or joining one */
export async function prepareStart(options: PrepareOptions): Promise<{ readonly bootstrapped: boolean }> {
  const { files, directory, backup } = options
  await syncDirectories(files, directory)
  const etcd = await findEtcdData(files, directory)
  const isMember = await hasLog(files, directory, etcd)
  if (isMember) await rejectMixedData(files, directory, etcd)
  if (!isMember || (await removeUnfinishedLog(files, directory))) {
    const hasEtcdLog = etcd !== undefined && etcd.log.length > 0
    await rejectMissingWal(files, directory, { rebuilt: hasEtcdLog || backup !== undefined })
    const toImport = await requireCompleteEtcdData(files, directory, etcd)
    if (toImport !== undefined && options.config.follow !== undefined) {
      throw new Error(
        `--follow needs an empty data directory, but ${directory.path} holds etcd's data: choose another --data-dir`,
      )
    }
    await forgetKnownBackups(files, directory.member)
    const result = await (toImport === undefined ? bootstrap(options) : importFromEtcd(options, toImport))
    await recordKnownBackups(files, directory.member)
    return result
  }
  await deleteKeptLogIfDiskIsFull(options)
  await recordKnownBackups(files, directory.member)
  if (etcd !== undefined) await moveEtcdLogAside(files, directory.wal)
  await recoverState(options)
  const forceMode =
    (await findInterruptedForceNewCluster(files, directory.member)) ??
    requestedForceMode(options.config) ??
    (etcd !== undefined && (await hasNoVoter(files, directory)) ? 'byOperator' : undefined)
  if (forceMode !== undefined) await runForceNewCluster(options, forceMode)
  await renameImportedDatabase(files, directory.member, options.logger)
  return { bootstrapped: false }
}

/**
 * A process that was killed between a rename and the sync of its directory leaves a name that a power failure can still
 * undo. Restores, state swaps and the first WAL all end with such a rename, and this start is about to rely on it.
 */
async function syncDirectories(files: Files, { path, member, wal }: DataDirectory): Promise<void> {
  for (const directory of [wal, member, path]) {
    if ((await files.stat(directory))?.isDirectory === true) await files.syncDirectory(directory)
  }
}

function requestedForceMode({ forceNewCluster }: StartConfig): ForceNewClusterMode | undefined {
  if (forceNewCluster === false) return undefined
  return forceNewCluster === true ? 'byOperator' : forceNewCluster
}

/** True if there is a Keelson WAL, ignoring any WAL files left by etcd. */
async function hasLog(files: Files, { wal }: DataDirectory, etcd: EtcdData | undefined): Promise<boolean> {
  const names = await listSegments(files, wal)
  return names.some((name) => etcd?.log.includes(join(wal, name)) !== true)
}

/** Completes interrupted operations, so that exactly one state exists and it uses the configured engine. */
async function recoverState({ files, directory, logger, config, onSwapFinished }: PrepareOptions): Promise<void> {
  const { member, wal } = directory
  const { current, next } = stateDirectories(member)
  await files.remove(join(wal, walNames.staging))
  await removeWalDirClaim({ files, dataDir: directory.path, walDir: wal })
  const done = await recoverStateSwap({
    files,
    directory: member,
    // Read the WAL without opening it, so that it is unchanged if startup fails later.
    logMark: (await files.stat(next)) === undefined ? undefined : (await readLog(files, wal)).state.snapshot.index,
    open: async (path) =>
      openEngine({ kind: (await detectEngineKind(path, files)) ?? config.storageEngine, directory: path, files }),
  })
  if (done !== 'nothing') logger.info(`an interrupted snapshot installation was ${done}`)
  if (done === 'finished') await onSwapFinished()
  const from = await detectEngineKind(current, files)
  const to = config.storageEngine
  if (from === undefined) {
    throw new StorageError(
      'Damaged',
      current,
      `the log in ${wal} starts after a snapshot, but there is no state in ${current}`,
    )
  }
  if (from === to) return
  await changeEngine(files, member, { from, to })
  logger.info('migrated the state to another storage engine', { from, to })
}

async function bootstrap(options: PrepareOptions): Promise<{ readonly bootstrapped: boolean }> {
  const { config, bootstrapProblem, discover, clock, entropy, tls, peerSecret, logger } = options
  const problem = config.join.length > 0 ? undefined : await bootstrapProblem()
  if (problem !== undefined) throw new Error(problem)
  const joins = config.join.length > 0 || config.initialClusterState === 'existing'
  await initialize(options, async (engine) => {
    if (config.admitted !== undefined) return writeJoinState(engine, config.admitted)
    if (joins) return joinCluster({ engine, config, clock, entropy, tls, secret: peerSecret, logger })
    return bootstrapEngine({
      engine,
      name: config.name,
      ...(await fillFromBackup(options, engine)),
      ...((await discover?.()) ?? { initialCluster: config.initialCluster, token: config.initialClusterToken }),
    })
  })
  return { bootstrapped: config.admitted === undefined && !joins }
}

function initialize<T extends InitialLog>(options: PrepareOptions, fill: (engine: Engine) => Promise<T>): Promise<T> {
  const { config, directory } = options
  return initializeMember({
    directory: directory.member,
    wal: walOptions(options),
    storageEngine: config.storageEngine,
    fill,
  })
}

/** Copies the backup, if any, into the engine and returns the row counts and the cluster's origin. */
async function fillFromBackup(
  { backup, logger }: PrepareOptions,
  engine: Engine,
): Promise<{ counts: RowCounter; origin: Origin }> {
  const counts = new RowCounter()
  await using state = await backup?.()
  if (state === undefined) return { counts, origin: emptyOrigin }
  const { replica } = state
  const bumpRevision = replica === undefined ? await chooseSkip(state) : 0
  const imported = await importBackup(state, { engine, counts, bumpRevision })
  if (replica !== undefined) {
    const membership = new Membership(counts)
    membership.setReplica(replica)
    await engine.write(membership.takeOps())
  }
  logger.info(
    `bootstrapping a new cluster from ${replica === undefined ? 'a backup' : "its source's snapshot"}`,
    imported,
  )
  const kind = replica === undefined ? 'restored' : 'replica'
  const origin = deriveOrigin(kind, await state.provenance(), bumpRevision)
  return { counts, origin: { ...origin, awaitsFloor: bumpRevision > 0 } }
}

/**
 * Imports etcd's data on the first start, ignoring the bootstrap flags. etcd can still start on the directory until the
 * import completes.
 */
async function importFromEtcd(options: PrepareOptions, data: EtcdData): Promise<{ readonly bootstrapped: boolean }> {
  const { files, logger, directory, config } = options
  const { log, v2Keys } = await inspectEtcdData(files, data)
  // Checked first, because the import's other errors advise a snapshot, which lacks these keys too.
  rejectV2Keys(v2Keys, config, logger)
  const { revision, members, memberId, clusterId } = await initialize(options, (engine) =>
    importEtcdData({ files, data, log, engine }),
  )
  await moveEtcdLogAside(files, directory.wal)
  logger.info("imported etcd's data; its files are kept but no longer needed", {
    database: data.database,
    revision,
    members,
    'local-member-id': hexId(memberId),
    'cluster-id': hexId(clusterId),
  })
  await renameImportedDatabase(files, directory.member, logger)
  return { bootstrapped: false }
}
