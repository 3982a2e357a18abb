/**
 * For stored data: earlier releases built the state and the WAL in their final location, so an interrupted first start left incomplete
 * files there. Such a start is simply repeated. The same files can also belong to a member that has lost its WAL or its
 * state, and that case is rejected.
 */
import { join } from 'node:path'
import type { Files } from '../../../platform/io/files.ts'
import { RowCounter, readApplied } from '../../../storage/engine/applied.ts'
import { detectEngineKind, openEngine } from '../../../storage/engine/open.ts'
import { listSegments, readLog } from '../../../storage/wal/reader.ts'
import { stateDirectories } from '../data-files.ts'
import { bootstrapIndex } from '../directory/bootstrap.ts'
import type { DataDirectory } from '../directory/data-directory.ts'
import { StartupError } from '../directory/startup-error.ts'
import { hasWalMarkerKey } from '../transfer/incoming-state.ts'

/** A WAL with only its first write and the zeros after it is smaller than this. */
export const maxInitialWalBytes = 1 << 20

/**
 * Removes a WAL that contains only the member identity, if the state shows that the bootstrap record should have
 * followed. Without that state the WAL is kept, because it belongs to a joining member that the leader has not
 * contacted yet.
 * @returns whether the WAL was removed
 */
export async function removeUnfinishedLog(files: Files, { member, wal }: DataDirectory): Promise<boolean> {
  const [name, ...others] = await listSegments(files, wal)
  if (name === undefined || others.length > 0) return false
  const path = join(wal, name)
  if (((await files.stat(path))?.bytes ?? 0) > maxInitialWalBytes) return false
  const { state } = await readLog(files, wal)
  if (state.lastIndex > 0 || state.hardState.term > 0) return false
  if ((await inspectState(files, stateDirectories(member).current))?.index !== bootstrapIndex) return false
  await files.unlink(path)
  await files.syncDirectory(wal)
  return true
}

/**
 * Checks the state that startup is about to replace because there is no WAL.
 * @param rebuilt true if startup rebuilds the state from a backup or from etcd's files
 * @throws Error if the state is more than the remains of an interrupted first start
 */
export async function rejectMissingWal(
  files: Files,
  { member, wal }: DataDirectory,
  { rebuilt }: { readonly rebuilt: boolean },
): Promise<void> {
  const { current, next } = stateDirectories(member)
  const state = await inspectState(files, current)
  const received = await inspectState(files, next)
  // A restored member has keys from the start. Its WAL may be elsewhere, with `--wal-dir` omitted by mistake.
  const isInitialState = (summary: StateSummary): boolean =>
    summary.index <= bootstrapIndex && !summary.hasLog && (rebuilt || summary.revisions === 0)
  // While a snapshot is being installed, `state` briefly does not exist.
  const lost = state ?? (received !== undefined && received.index > bootstrapIndex ? received : undefined)
  if (lost === undefined || isInitialState(lost)) return
  throw new StartupError(
    'dataLost',
    `${lost.path} holds state up to log index ${lost.index}, but the log is missing: there is none in ${wal}. ` +
      'Check whether --wal-dir was changed or its directory removed, and restore the WAL files if you have them',
  )
}

interface StateSummary {
  readonly path: string
  readonly index: number
  readonly revisions: number
  readonly hasLog: boolean
  readonly confState: Buffer
}

/** Opens the engine in `path` to summarize it. Returns undefined if there is no complete state. */
export async function inspectState(files: Files, path: string): Promise<StateSummary | undefined> {
  const kind = await detectEngineKind(path, files)
  if (kind === undefined) return undefined
  await using engine = await openEngine({ kind, directory: path, files })
  const applied = await readApplied(engine)
  if (applied === undefined) return undefined
  const revisions = new RowCounter(applied.rows).of('revisions')
  const hasLog = (await engine.get(hasWalMarkerKey)) !== undefined
  return { path, index: applied.index, revisions, hasLog, confState: applied.confState }
}
