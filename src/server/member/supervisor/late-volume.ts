/**
 * With `--wal-dir`, a member's data is on two volumes, and one may be mounted after the process has started. The other
 * volume then shows that data is absent. Nothing is written below the empty mount point, not even a lock file.
 */

import { join } from 'node:path'
import { type Clock, sleep } from '../../../platform/io/clock.ts'
import { lockDirectory } from '../../../platform/io/directory-lock.ts'
import { errorCode, type Files } from '../../../platform/io/files.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { dataNames, memberDirectory, stateDirectories, walDirectory, walNames } from '../data-files.ts'

const ignoredNames = ['lost+found', walNames.directoryId]
const pollMs = 500
/** A log that stays absent is lost, and only the exit code tells an operator's tools to replace the member. */
const logWaitMs = 20_000

export interface VolumeOptions {
  readonly config: { readonly dataDir: string; readonly walDir: string }
  readonly files: Files
  readonly clock: Clock
  readonly logger: Logger
  readonly signal?: AbortSignal | undefined
}

/** @throws DirectoryLocked, or the signal's reason */
export async function waitForVolumes({ config, files, clock, logger, signal }: VolumeOptions): Promise<void> {
  const { dataDir, walDir } = config
  if (walDir === '') return
  const member = memberDirectory(dataDir)
  const { current } = stateDirectories(member)
  const wait = async (isAbsent: () => Promise<boolean>, message: string, advice: string): Promise<void> => {
    if (!(await isAbsent())) return
    logger.error(message, { 'data-dir': dataDir, 'wal-dir': walDir, advice })
    do {
      await sleep(clock, pollMs, signal)
      signal?.throwIfAborted()
    } while (await isAbsent())
  }
  const isEmpty = async (directory: string): Promise<boolean> => (await listData(files, directory))?.length === 0
  const hasLog = async (): Promise<boolean> =>
    (await listData(files, walDir))?.some((name) => name.endsWith('.wal')) ?? false
  const lacksData = async (): Promise<boolean> =>
    (await isEmpty(member)) && (await isEmpty(join(dataDir, dataNames.restoreStaging))) && hasLog()
  // A log that is in use belongs to another member, so no volume is coming.
  if (await lacksData()) await (await lockDirectory(files, walDir)).release()
  await wait(
    lacksData,
    'waiting for the data volume: there is a log, but the data directory is empty',
    `mount the volume, or correct --data-dir. If the volume is lost, create the directory ${current}, and the leader supplies the state`,
  )
  const untilMs = clock.monotonicMs() + logWaitMs
  await wait(
    async () =>
      clock.monotonicMs() < untilMs &&
      (await isEmpty(walDir)) &&
      (await isEmpty(walDirectory(member))) &&
      !(await isEmpty(current)),
    'waiting for the log volume: there is a state, but the WAL directory is empty',
    `mount the volume within ${logWaitMs / 1000} seconds, or correct --wal-dir`,
  )
}

/** Returns undefined if the directory is inaccessible, which the attempt to lock it reports. */
async function listData(files: Files, directory: string): Promise<string[] | undefined> {
  try {
    return (await files.list(directory)).filter((name) => !ignoredNames.includes(name) && !name.startsWith('lock.'))
  } catch (error) {
    if (errorCode(error) === undefined) throw error
    return errorCode(error) === 'ENOENT' ? [] : undefined
  }
}
