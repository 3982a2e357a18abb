/** Lets the `snapshot` commands read a data directory like a snapshot file. */
import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { errorMessage } from '../../../base/error-message.ts'
import { openLocalCopy } from '../../../operations/backup/open-store.ts'
import { isS3, type LocalCopy, storeFlags, writeTemporaryCopy } from '../../../operations/backup/snapshot-store.ts'
import { badArguments, ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { bool, type FlagValues, text } from '../../../platform/command-line/flags.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import type { Salvaged } from '../../../server/salvage/salvage.ts'
import { identity } from '../shared/encryption-flags.ts'
import { Interrupt } from '../shared/interrupt.ts'
import type { Session } from '../shared/session.ts'

export const directoryFlags = {
  'source-wal-dir': text('WAL directory of the data directory that is read, if its member ran with --wal-dir'),
  'skip-damaged': bool('If rows of the data directory are damaged, use the rest and list what is left out'),
}

export const sourceFlags = { ...storeFlags, ...directoryFlags, identity }

export type DirectoryFlags = FlagValues<typeof directoryFlags>
export type SourceFlags = FlagValues<typeof sourceFlags>

export const directoryHelp = `The source may be a member's data directory or its member/state, even if it is damaged, read-only or in use. The
command reads the state and the log, changes neither, and needs space for two copies of the data in TMPDIR.`

/** A failure lists this many losses. `--skip-damaged` lists all. */
const lossesShownMax = 40

/** Returns a snapshot file for a file, an S3 object or a data directory. */
export async function openSource(name: string, flags: SourceFlags, session: Session): Promise<LocalCopy> {
  if (!isS3(name) && (await realFiles.stat(name))?.isDirectory)
    return snapshotDirectory(name, flags, session, writeTemporaryCopy)
  rejectDirectoryFlags(flags)
  return openLocalCopy(name, flags, session.environment)
}

export function rejectDirectoryFlags(flags: DirectoryFlags): void {
  const flag = (['source-wal-dir', 'skip-damaged'] as const).find((name) => flags[name])
  if (flag !== undefined) throw badArguments(`--${flag} applies only if the source is a data directory`)
}

/** Prints the revision reached and what may be missing, and passes the bytes of a snapshot file to `write`. */
export async function snapshotDirectory<T>(
  path: string,
  flags: DirectoryFlags,
  session: Session,
  write: (chunks: AsyncIterable<Buffer>) => Promise<T>,
): Promise<T> {
  const { salvageDirectory } = await import('../../../server/salvage/salvage.ts')
  const { exposeYoungCollector } = await import('../../../platform/io/young-collector.ts')
  exposeYoungCollector()
  const walDir = flags['source-wal-dir']
  if (walDir !== '' && (await realFiles.stat(walDir))?.isDirectory !== true)
    throw badArguments(`--source-wal-dir ${walDir} is not a directory`)
  using interrupt = new Interrupt({ once: true })
  const { signal } = interrupt
  const scratch = await mkdtemp(join(tmpdir(), 'keelson-salvage-')).catch((cause: Error) => {
    throw new Failure(ExitCode.Error, `${cause.message}: set TMPDIR to a writable directory`, { cause })
  })
  try {
    await using salvaged = await salvageDirectory({ path, walDir, scratch, signal })
    report(salvaged, path, flags, session)
    return await write(untilAborted(salvaged.fileChunks(), signal))
  } catch (cause) {
    if (signal.aborted) throw new Failure(interrupt.exitCode, `cannot read ${path}: interrupted`)
    if (cause instanceof Failure) throw cause
    const message = errorMessage(cause)
    const remedy = /no space left/i.test(message) ? ` (set TMPDIR to a directory with more space than ${tmpdir()})` : ''
    throw new Failure(ExitCode.Error, `cannot read ${path}: ${message}${remedy}`, { cause })
  } finally {
    await realFiles.remove(scratch)
  }
}

async function* untilAborted(chunks: AsyncIterable<Buffer>, signal: AbortSignal): AsyncGenerator<Buffer> {
  for await (const chunk of chunks) {
    signal.throwIfAborted()
    yield chunk
  }
}

function report(salvaged: Salvaged, path: string, flags: DirectoryFlags, session: Session): void {
  const { losses, revision, term, index, entriesReplayed } = salvaged
  for (const warning of salvaged.warnings) session.printStderr(`Warning: ${warning}`)
  if (losses.length > 0 && !flags['skip-damaged']) {
    const more = losses.length > lossesShownMax ? [`and ${losses.length - lossesShownMax} more`] : []
    const list = [...losses.slice(0, lossesShownMax), ...more].map((loss) => `  ${loss}\n`).join('')
    throw new Error(
      `its state is damaged:\n${list}Use another member or a backup, or add --skip-damaged to keep the rest`,
    )
  }
  for (const loss of losses) session.printStderr(`Damage: ${loss}`)
  if (losses.length > 0)
    session.printStderr('Warning: a key that lost its newest revision has its previous value, or none')
  session.printStderr(
    `Read ${path} up to revision ${revision} (Raft term ${term}, index ${index}, ${entriesReplayed} entries from the log)`,
  )
}
