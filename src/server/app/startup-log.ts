/** Startup log lines. Their messages match etcd's, except that `--log-format=text` uses shorter ones. */
import { resolve } from 'node:path'
import { BrokenInvariant } from '../../base/assert.ts'
import { formatBinarySize } from '../../base/format-size.ts'
import { quoteShellWord } from '../../base/shell-word.ts'
import { adviseOnPermissions } from '../../platform/io/permission-advice.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { errorText } from '../../platform/telemetry/log-format.ts'
import { startupExitCodes } from '../../rules/exit-codes.ts'
import { readRocksDbVersion } from '../../storage/engine/rocksdb/loader.ts'
import type { Config } from '../config/config.ts'
import { failedStartMessage } from '../config/config-error.ts'
import { urlStrings } from '../config/urls.ts'
import {
  DataMissing,
  DirectoryLost,
  exitCodeForError,
  isDataLost,
  isUnknownFormat,
} from '../member/directory/startup-error.ts'
import { WrongDirectory } from '../member/identity/wrong-directory.ts'
import {
  adviceFor,
  RepairImpossible,
  replacementAdvice,
  restoreBackupCommand,
  restoreCommand,
} from '../member/repair/status.ts'
import { MemoryBudget, type MemoryLimits, minimumMemoryBytes } from '../member/space/memory-budget.ts'

/**
 * Logs the settings that were given, or only the main ones in the text format, and all settings at debug level.
 * Operators who upgrade etcd search this line for `v2-deprecation`.
 */
export function logStart({ log: { format }, effective, givenFlags }: Config, logger: Logger): void {
  const main = ['keelson-version', 'name', 'data-dir']
  const shown = format === 'text' ? main : [...main, 'etcd-version', ...givenFlags, 'v2-deprecation']
  logger.info('starting an etcd server', Object.fromEntries(shown.map((name) => [name, effective[name]])))
  logger.debug('effective settings', effective)
}

/** Reports a module that does not load only at debug level, because opening the state then fails with the remedy. */
export function logEngineVersion({ storageEngine }: Config, logger: Logger): void {
  if (storageEngine !== 'rocksdb') return
  try {
    logger.info('loaded the storage engine', { 'rocksdb-version': readRocksDbVersion() })
  } catch (error) {
    logger.debug('cannot load the storage engine', { error })
  }
}

/** The member starts nevertheless, because with little data and load it may never use its budgets. */
export function warnOfLowMemory(
  { valueCacheBytes, maxRequestBytes }: Config,
  limits: MemoryLimits,
  logger: Logger,
): void {
  if (new MemoryBudget(limits, valueCacheBytes).fits(maxRequestBytes)) return
  logger.warn('the memory limit is too low, so the member may be killed under load: raise it to the minimum', {
    limit: formatBinarySize(limits.processBytes),
    minimum: formatBinarySize(minimumMemoryBytes(valueCacheBytes, maxRequestBytes, limits.processBytes)),
    'value-cache-bytes': valueCacheBytes,
    'max-request-bytes': maxRequestBytes,
  })
}

/** Marks a failure to discover the initial members. Its message is etcd's. */
export class DiscoveryError extends Error {
  constructor(cause: unknown) {
    super('discovery failed', { cause })
  }
}

/** Logs one line. The stack trace is included only for bugs, not for expected errors such as a port in use. */
export function logFailedStart(config: Config, logger: Logger, error: unknown): void {
  const { format } = config.log
  const advice = adviseOnPermissions(error, [config.dataDir, config.walDir]) ?? adviseOnLostData(config, error)
  const isDiscovery = error instanceof DiscoveryError
  const [msg, cause] = isDiscovery ? [error.message, error.cause] : [failedStartMessage, error]
  if (!(cause instanceof Error) || isProgrammingError(cause)) logger.fatal(msg, { error: cause })
  else if (format !== 'text') logger.fatal(msg, { error: errorText(cause), advice })
  else logger.fatal(`cannot start: ${isDiscovery ? `${msg}: ` : ''}${errorText(cause)}`, { advice })
}

/** The commands for a member that exits because its data is unusable, or undefined for any other error. */
export function adviseOnLostData(config: Config, error: unknown): string | undefined {
  const { name, dataDir, walDir } = config
  const peerUrls = urlStrings(config.advertisePeerUrls)
  const hasLostWal = error instanceof DirectoryLost && resolve(error.path) === resolve(walDir)
  const walFlag = walDir === '' || hasLostWal ? '' : ` --source-wal-dir ${quoteShellWord(walDir)}`
  const save = `save the intact data, run: keelsonctl snapshot save --data-dir ${quoteShellWord(dataDir)}${walFlag} saved.db`
  if (error instanceof RepairImpossible) return `${adviceFor(error.obstacle, name, peerUrls)}. To ${save}`
  // Its data may only be unmounted, and this directory has none of it to save.
  if (error instanceof WrongDirectory || error instanceof DataMissing)
    return `if the volume is lost, ${replacementAdvice(name, peerUrls)}`
  const replaceOr = `${replacementAdvice(name, peerUrls)}. If this is the only member,`
  const withState = `${restoreCommand}. To ${save}`
  const keepWal = `. First move ${quoteShellWord(walDir)} aside, and keep it: it may hold the only copy of the writes since the backup`
  const withoutState = restoreBackupCommand + (walDir === '' ? '' : keepWal)
  if (error instanceof DirectoryLost)
    return `if the directory is lost, ${replaceOr} ${error.includesState ? withoutState : withState}`
  if (isDataLost(error)) return `${replaceOr} ${withState}`
  const code = exitCodeForError(error)
  if (code === startupExitCodes.removed || code === startupExitCodes.wrongCluster)
    return `to join the cluster as a new member, start with an empty data directory and --join PEER_URL. To ${save}`
  return isUnknownFormat(error) ? `if no other release has run here, the file is damaged. To ${save}` : undefined
}

function isProgrammingError(error: Error): boolean {
  return [BrokenInvariant, TypeError, RangeError, ReferenceError].some((kind) => error instanceof kind)
}
