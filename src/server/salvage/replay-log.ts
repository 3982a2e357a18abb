/** Applies all of a log that can be read. Like `--force-new-cluster`, it treats the log's end as committed. */
import { join } from 'node:path'
import { hexId } from '../../base/bytes.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import { WalCorruptError } from '../../storage/wal/errors.ts'
import { listSegments, readLog } from '../../storage/wal/reader.ts'
import { type SalvagedRecord, salvageLog } from '../../storage/wal/salvage.ts'
import { walNames } from '../member/data-files.ts'
import { decodeIdentity } from '../member/directory/bootstrap.ts'
import type { StateMachine } from '../member/state/state-machine.ts'
import { fromSnapshotMarker } from '../regions/start.ts'
import { decodeWrite } from '../regions/tiers/global-store.ts'
import { LogTail } from './log-tail.ts'

export interface Replayed {
  /** True if the log connects to the state, and every entry that it is known to have had was applied. */
  readonly isComplete: boolean
  readonly warnings: readonly string[]
}

/** @throws Error if the log belongs to another cluster, or has an entry of a newer release */
export async function replayLog(
  machine: StateMachine,
  directory: string | undefined,
  signal: AbortSignal,
): Promise<Replayed> {
  if (directory === undefined) {
    const warning = "only a directory named 'state' is combined with the log next to it, so later writes may be missing"
    return { isComplete: false, warnings: [warning] }
  }
  if ((await listSegments(realFiles, directory)).length === 0) {
    const remedy = "If you have this state's WAL directory, pass it as --source-wal-dir"
    return { isComplete: false, warnings: [`there is no log, so the last writes may be missing. ${remedy}`] }
  }
  const warnings: string[] = []
  const stateIndex = machine.appliedIndex
  const tail = new LogTail({ index: stateIndex, term: machine.appliedTerm })
  let lastIndex = 0
  let endsInGap = false
  for (const log of [salvageLog(realFiles, directory), readRegionLog(join(directory, walNames.regionLog))]) {
    for await (const records of log) {
      for (const record of records) {
        signal.throwIfAborted()
        if (record.kind === 'header') rejectOtherCluster(machine, record.metadata, directory)
        if (record.kind === 'gap') warnings.push(record.what)
        endsInGap = record.kind === 'gap'
        const committed = tail.add(record)
        if (committed.length > 0) await machine.apply(committed)
      }
    }
    lastIndex = Math.max(lastIndex, tail.lastIndex)
  }
  await machine.apply(tail.uncommitted())
  const reached = machine.appliedIndex
  if (lastIndex > reached) {
    warnings.push(`the writes in log entries ${reached + 1} to ${lastIndex} are missing: entry ${reached + 1} is lost`)
  } else if (lastIndex < stateIndex || endsInGap) {
    warnings.push(`the log is readable only up to entry ${lastIndex}, so writes after entry ${reached} may be missing`)
  } else if (warnings.length > 0) warnings.push('the damaged parts of the log were not needed')
  return { isComplete: stateIndex <= lastIndex && lastIndex <= reached, warnings }
}

function rejectOtherCluster({ membership }: StateMachine, metadata: Buffer, directory: string): void {
  const { clusterId } = decodeIdentity(metadata)
  if (clusterId === membership.clusterId) return
  throw new Error(
    `the log in ${directory} belongs to cluster ${hexId(clusterId)}, but the state to ${hexId(membership.clusterId)}: ` +
      "pass the member's own log, or an empty directory, as --source-wal-dir",
  )
}

/** With C-Raft, an entry reaches the ordinary log only once it is committed. Until then, it is in the region's log. */
async function* readRegionLog(directory: string): AsyncGenerator<SalvagedRecord[]> {
  if ((await listSegments(realFiles, directory)).length === 0) return
  const log = await readLog(realFiles, directory).catch((error: unknown) => {
    if (error instanceof WalCorruptError) return error
    throw error
  })
  if (log instanceof WalCorruptError)
    return yield [{ kind: 'gap', what: `${log.file} is damaged at byte ${log.offset}` }]
  for (const { data } of [
    fromSnapshotMarker(log.state.snapshot),
    ...log.entries.filter(({ type }) => type === 'normal'),
  ]) {
    if (data.length === 0) continue
    const { snapshot, entries, slots, term, commit } = decodeWrite(data)
    if (snapshot !== undefined) yield [{ kind: 'snapshot', mark: snapshot }]
    yield entries.map((entry) => ({ kind: 'entry', entry }))
    yield slots.map((slot) => ({ kind: 'slot', slot }))
    yield [{ kind: 'hardState', hardState: { term, vote: 0n, commit } }]
  }
}
