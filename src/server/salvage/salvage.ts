/**
 * Turns a data directory into a snapshot file, without a member and without writing to the directory.
 *
 * 1. Copy the intact rows into a temporary engine, and apply the log to them.
 * 2. If rows are damaged, repeat that with the state from before the damage. If the log reaches back that far, it
 *    rebuilds the damaged rows, and nothing is lost.
 */
import { join } from 'node:path'
import { setImmediate as yieldToLoop } from 'node:timers/promises'
import { realFiles } from '../../platform/io/real-files.ts'
import { readSnapshotFile } from '../../state/etcd-database/snapshot.ts'
import { openEngine } from '../../storage/engine/open.ts'
import { openDumpSource } from '../../storage/engine/salvage/dump-source.ts'
import { openRocksDbSource } from '../../storage/engine/salvage/rocksdb-source.ts'
import type { StateSource } from '../../storage/engine/salvage/source.ts'
import { serverVersion } from '../config/version.ts'
import { openOfflineMachine } from '../member/start/offline-machine.ts'
import type { StateMachine } from '../member/state/state-machine.ts'
import { type CopiedState, copyRows } from './copy-rows.ts'
import { locateSource, type SourceLocation } from './locate.ts'
import { describeLostKeys } from './lost-keys.ts'
import { type Replayed, replayLog } from './replay-log.ts'

export interface SalvageOptions {
  readonly path: string
  /** Empty if the log is next to the state. */
  readonly walDir: string
  /** An empty directory, which the caller removes. */
  readonly scratch: string
  readonly signal: AbortSignal
}

export interface Salvaged extends AsyncDisposable {
  readonly revision: number
  readonly index: number
  readonly term: number
  readonly entriesReplayed: number
  readonly warnings: readonly string[]
  /** Empty if the result is a state that the member's history passed through. */
  readonly losses: readonly string[]
  /** Yields the bytes of the snapshot file, including its digest. */
  fileChunks(): AsyncIterable<Buffer>
}

const machineOptions = {
  store: {
    valueCacheBytes: 8 << 20,
    yieldToLoop,
    compaction: { batchRows: 1000, pause: () => yieldToLoop() },
    hashedCompactionBytes: 0,
  },
  writeBehindBytes: 8 << 20,
  watchFragmentBytes: 1 << 20,
  nowMs: () => 0,
}

/** @throws Error if the directory has no state, is not readable, or was written by a newer release */
export async function salvageDirectory(options: SalvageOptions): Promise<Salvaged> {
  const location = await locateSource(options.path)
  await using source =
    location.kind === 'memory' ? openDumpSource(location.state) : await openRocksDbSource(location.state)
  const rebuildFrom = (read: StateSource['rows']) => rebuild(read.bind(source), location, options)
  const all = await rebuildFrom(source.rows)
  const { faults } = all.copied
  if (faults.length === 0) return summarize(all, location, [])
  try {
    const older = source.rowsBeforeDamage && (await rebuildFrom(source.rowsBeforeDamage))
    if (older !== undefined && replaces(older, all)) {
      await discard(all)
      older.copied.warnings.push(`${faults[0]}, but the log has rebuilt all damaged rows`)
      return summarize(older, location, [])
    }
    if (older !== undefined) await discard(older)
    const keys = await describeLostKeys(all.machine, location.state, all.copied)
    return summarize(all, location, [...faults, ...keys])
  } catch (error) {
    await all.machine.engine.close()
    throw error
  }
}

interface Rebuilt {
  readonly machine: StateMachine
  readonly copied: CopiedState
  readonly replayed: Replayed
}

async function rebuild(read: StateSource['rows'], location: SourceLocation, options: SalvageOptions): Promise<Rebuilt> {
  const { scratch, signal, walDir } = options
  const directory = join(scratch, `state.${(await realFiles.list(scratch)).length}`)
  const engine = await openEngine({ kind: location.kind, directory })
  try {
    const copied = await copyRows(read, engine, { directory: location.state, signal })
    const failure = new AbortController()
    const onDiskFailure = (error: Error): void => failure.abort(error)
    const machine = await openOfflineMachine({ ...machineOptions, engine }, serverVersion, onDiskFailure)
    const replayed = copied.canReplay
      ? await replayLog(machine, walDir || location.wal, AbortSignal.any([signal, failure.signal]))
      : { isComplete: false, warnings: ['the log cannot be applied to this state, so the last writes may be missing'] }
    await machine.drain()
    return { machine, copied, replayed }
  } catch (error) {
    await engine.close()
    throw error
  }
}

/** The damage may hide how far the state had come, so the log must also have been applied to its end. */
function replaces({ copied, replayed, machine }: Rebuilt, damaged: Rebuilt): boolean {
  const { appliedIndex, store } = damaged.machine
  const isAsNew = machine.appliedIndex >= appliedIndex && machine.store.revision >= store.revision
  return copied.faults.length === 0 && isAsNew && replayed.isComplete
}

async function discard({ machine }: Rebuilt): Promise<void> {
  await machine.close()
  await realFiles.remove(machine.engine.directory)
}

function summarize({ machine, copied, replayed }: Rebuilt, location: SourceLocation, losses: string[]): Salvaged {
  const { state, received, isDiverged } = location
  const warnings = [...copied.warnings, ...replayed.warnings]
  if (isDiverged)
    warnings.push(`${state} has diverged from its cluster: each of the two may have writes that the other lacks`)
  if (received !== undefined) warnings.push(`${received} may hold a newer state: try it as the source too`)
  if (machine.membership.members().length > 1) warnings.push('other members of the cluster may have newer writes')
  const entriesReplayed = machine.appliedIndex - copied.appliedIndex
  if (losses.length > 0 && entriesReplayed > 0)
    warnings.push(`${entriesReplayed} log entries were applied without the lost keys, so their results may differ`)
  if (losses.length > 0 && !machine.auth.enabled) warnings.push('authentication is off in the recovered data')
  return {
    revision: machine.store.revision,
    index: machine.appliedIndex,
    term: machine.appliedTerm,
    entriesReplayed,
    warnings,
    losses,
    fileChunks: () => readSnapshotFile(machine.engine, machine.membership.version),
    [Symbol.asyncDispose]: () => machine.close(),
  }
}
