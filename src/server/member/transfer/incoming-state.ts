/**
 * Installs a snapshot crash-safely. The new state is built next to the old one and swapped in by steps that the next
 * start can complete or undo:
 *
 * 1. The new state is written to `state.incoming`, verified, flushed to table files and closed.
 * 2. `state.incoming` is renamed to `state.next`, which marks it as complete.
 * 3. The WAL is durably replaced by a snapshot marker at the state's index. This is the commit point.
 * 4. `state` is renamed to `state.old`, `state.next` is renamed to `state`, and `state.old` is removed.
 *
 * A crash before step 3 leaves the old state and its WAL, and `state.next` is discarded. A crash after step 3 leaves a
 * WAL that is ahead of the old state, so `state.next` is swapped in.
 */
import { join } from 'node:path'
import type { Files } from '../../../platform/io/files.ts'
import { readApplied } from '../../../storage/engine/applied.ts'
import { isStateDamage } from '../../../storage/engine/damage.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import { spaceKey } from '../../../storage/engine/keyspace.ts'
import { divergenceMarkerPath, memberNames, stateDirectories } from '../data-files.ts'

/** Removes `state.old`, or keeps it as `state.diverged.N` if it is marked as diverged. */
async function discardOldState(files: Files, directory: string): Promise<void> {
  const { old } = stateDirectories(directory)
  if ((await files.stat(divergenceMarkerPath(old))) === undefined) return files.remove(old)
  const names = await files.list(directory)
  let number = 1
  while (names.includes(memberNames.keptStatePrefix + number)) number++
  await files.rename(old, join(directory, memberNames.keptStatePrefix + number))
  await files.syncDirectory(directory)
}

/**
 * The key of a marker row that `buildNextState` always writes. If a state has this row but no WAL, the WAL existed and
 * was lost.
 */
export const hasWalMarkerKey: Buffer = spaceKey('engine', 'log')

/**
 * Steps 1 and 2. `fill` completes the state in the engine and syncs it.
 * @throws any error from `prepare` or `fill`, in which case nothing is left behind
 */
export async function buildNextState<T>(options: {
  readonly files: Files
  readonly directory: string
  readonly open: (path: string) => Promise<Engine>
  /** Puts files into the engine's directory before it is opened. Otherwise the engine is empty. */
  readonly prepare?: (path: string) => Promise<void>
  readonly fill: (engine: Engine) => Promise<T>
  /** May close the engine after `fill` has succeeded. It is closed afterwards in any case. */
  readonly close?: (engine: Engine) => Promise<unknown>
}): Promise<T> {
  const { files, directory, open, prepare, fill, close } = options
  const { incoming } = stateDirectories(directory)
  await files.remove(incoming)
  try {
    await prepare?.(incoming)
    const engine = await open(incoming)
    let filled: T
    try {
      await engine.write([{ key: hasWalMarkerKey, value: Buffer.alloc(0) }])
      filled = await fill(engine)
      await engine.memtables?.flush()
      await close?.(engine)
    } finally {
      await engine.close()
    }
    await promoteIncomingState(files, directory)
    return filled
  } catch (error) {
    await files.remove(incoming)
    throw error
  }
}

/** Step 2. `incoming` must be closed and synced. */
export async function promoteIncomingState(files: Files, directory: string): Promise<void> {
  const { incoming, next } = stateDirectories(directory)
  await files.remove(next)
  await files.rename(incoming, next)
  await files.syncDirectory(directory)
}

/** Moves the current state aside with one atomic rename. Its engine must be closed. */
export async function moveCurrentStateAside(files: Files, directory: string): Promise<void> {
  const { current, old } = stateDirectories(directory)
  await discardOldState(files, directory)
  if ((await files.stat(current)) === undefined) return
  await files.rename(current, old)
  await files.syncDirectory(directory)
}

/** Step 4. The engine on `current` must be closed. */
export async function swapInNextState(files: Files, directory: string): Promise<void> {
  const { current, next } = stateDirectories(directory)
  await moveCurrentStateAside(files, directory)
  // A repair leaves its record in the new state, so that it counts only once the swap can no longer be undone.
  const record = join(next, memberNames.repairHistory)
  if ((await files.stat(record)) !== undefined) await files.rename(record, join(directory, memberNames.repairHistory))
  await files.rename(next, current)
  await files.syncDirectory(directory)
  await discardOldState(files, directory)
}

/**
 * Completes or undoes an interrupted swap at startup, before the engine is opened.
 * @param logMark the index of the WAL's last snapshot marker, or undefined if there is no WAL
 * @returns the action taken, for logging
 */
export async function recoverStateSwap(options: {
  readonly files: Files
  readonly directory: string
  readonly logMark: number | undefined
  readonly open: (path: string) => Promise<Engine>
}): Promise<'nothing' | 'finished' | 'undone'> {
  const { files, directory, logMark, open } = options
  const { incoming, next, old, current } = stateDirectories(directory)
  await files.remove(incoming)
  const exists = async (path: string): Promise<boolean> => (await files.stat(path)) !== undefined
  if (!(await exists(next))) {
    // `state` is only missing between the two renames of step 4, when `state.next` still exists. So the swap is
    // complete here.
    await discardOldState(files, directory)
    return 'nothing'
  }
  const indexIn = async (path: string): Promise<number> => {
    await using engine = await open(path)
    return (await readApplied(engine))?.index ?? 0
  }
  const indexIfIntact = (path: string): Promise<number | undefined> =>
    indexIn(path).catch((error: unknown) => {
      if (!isStateDamage(error)) throw error
      return undefined
    })
  // The swap was committed if the WAL's marker has a higher index than the old state. Only step 3 writes such a marker:
  // log truncation marks an index that the state already has. `state.next` must also be at the marker's index, because
  // a snapshot that was received but not needed can be older and must not be swapped in.
  const hasState = await exists(current)
  const isLogAhead = async (mark: number): Promise<boolean> => {
    // A damaged state may be missing, fail to open, or be behind the log for another reason.
    const ownIndex = hasState ? await indexIfIntact(current) : undefined
    return (ownIndex ?? 0) < mark && (await indexIfIntact(next)) === mark
  }
  const wasMovedAside = !hasState && (logMark === undefined || (await exists(old)))
  const wasCommitted = wasMovedAside || (logMark !== undefined && (await isLogAhead(logMark)))
  if (wasCommitted) {
    await swapInNextState(files, directory)
    return 'finished'
  }
  await files.remove(next)
  return 'undone'
}
