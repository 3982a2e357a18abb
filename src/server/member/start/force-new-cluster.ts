/**
 * Implements `--force-new-cluster`: after a permanent loss of quorum, one member continues alone with the data that it
 * has.
 *
 * 1. Its whole log is treated as committed. An entry not known to be committed may have been acknowledged by the lost
 *    members, or by this member if it was alone. An unacknowledged entry may take effect, like any request that got no
 *    response. Only this member's own removal is skipped or undone.
 * 2. All other members are removed permanently, as if they had been removed one by one.
 * 3. The log restarts after the resulting state. The cluster keeps its id, and gets a new origin.
 *
 * Once these steps have changed any data, the member cannot rejoin its old peers. If they are interrupted, the next
 * start therefore completes them, even without the flag. A later start ignores the flag: see `force-record.ts`.
 */

import { join } from 'node:path'
import { hexId } from '../../../base/bytes.ts'
import { decodeConfChange } from '../../../consensus/raft/conf-change-codec.ts'
import { emptyConfState, toConfChangeV2 } from '../../../consensus/raft/conf-state.ts'
import { type Entry, isConfChange, noData } from '../../../consensus/raft/entry.ts'
import type { Origin } from '../../../generated/keelson/origin.ts'
import type { Files } from '../../../platform/io/files.ts'
import { encodeConfState } from '../../../state/cluster/conf-state-record.ts'
import { deriveOrigin, unbounded } from '../../../state/cluster/origin.ts'
import { defaultRevisionBump } from '../../../state/mvcc/types/revision-bump.ts'
import { type OpenedWal, Wal } from '../../../storage/wal/wal.ts'
import { memberNames, stateDirectories } from '../data-files.ts'
import { isRegionMember } from '../regions-port.ts'
import { openStateEngine, type StartOptions, stateMachineOptions, walOptions } from '../start-options.ts'
import type { StateMachine } from '../state/state-machine.ts'
import { decodeIdentity, loadRaftLog, type OpenedLog } from './bootstrap.ts'
import { skipRevisions } from './import-backup.ts'
import type { JoinOptions } from './join.ts'
import { openOfflineMachine } from './offline-machine.ts'
import { checkClusterIsDown, type OwnUrls } from './survey.ts'

/** `skipRevisions` bumps the revision, so that clients cannot mistake new revisions for lost ones. */
export type ForceNewClusterMode = 'keepRevisions' | 'skipRevisions'

/** Returns the mode of an interrupted `--force-new-cluster`, or undefined if there was none. */
export async function findInterruptedForceNewCluster(
  files: Files,
  member: string,
): Promise<ForceNewClusterMode | undefined> {
  for (const mode of ['skipRevisions', 'keepRevisions'] as const) {
    if ((await files.stat(join(member, memberNames.forcingMarkers[mode]))) !== undefined) return mode
  }
  return undefined
}

interface ForceNewClusterOptions extends StartOptions, Pick<JoinOptions, 'tls'> {
  readonly config: StartOptions['config'] & OwnUrls
}

/** This member's state and WAL must be closed, and are closed again on return. */
export async function runForceNewCluster(options: ForceNewClusterOptions, mode: ForceNewClusterMode): Promise<void> {
  const { files, onFatal, directory } = options
  const engine = await openStateEngine(options, stateDirectories(directory.member).current)
  const log = await Wal.open({ ...walOptions(options), ...((await isRegionMember(engine)) && { fastPath: true }) })
  const { memberId } = decodeIdentity(log.metadata)
  const machineOptions = { engine, ...stateMachineOptions(options, options.resources) }
  const machine = await openOfflineMachine(machineOptions, options.config.serverVersion, onFatal)
  await loadRaftLog(engine, log) // runs the same checks as a normal start
  const committed = log.entries.filter(({ index }) => index <= log.hardState.commit)
  const { membership } = machine
  const knowsOwnRemoval = membership.isRemoved(memberId) || committed.some((entry) => isRemovalOf(memberId, entry))
  // An interrupted attempt has already changed the state and must be finished.
  if (knowsOwnRemoval || (await findInterruptedForceNewCluster(files, directory.member)) === undefined) {
    await checkClusterIsDown({ ...options, membership, memberId, knowsOwnRemoval })
  }
  const marker = join(directory.member, memberNames.forcingMarkers[mode])
  await files.makeDirectory(marker)
  await forceNewCluster(options, machine, log, memberId, mode)
  const { revision } = machine.store
  await machine.close()
  if (mode === 'skipRevisions') {
    const closed = await openStateEngine(options, engine.directory)
    await skipRevisions(closed, revision).finally(() => closed.close())
  }
  await log.wal.close()
  await files.remove(marker)
  await files.syncDirectory(directory.member)
}

/** Steps 1 to 3 above. `machine` is not running, and `log` holds the WAL's contents from when it was opened. */
async function forceNewCluster(
  { config, logger }: ForceNewClusterOptions,
  machine: StateMachine,
  log: OpenedWal,
  memberId: bigint,
  mode: ForceNewClusterMode,
): Promise<void> {
  const { hardState } = log
  const voted = votedEntries(log)
  // Append to the WAL first, because startup rejects a state that is ahead of it.
  if (voted.length > 0) await log.wal.append({ entries: voted, mustSync: true })
  const entries = [...log.entries, ...voted]
  const commit = Math.max(hardState.commit, machine.appliedIndex)
  await machine.apply(
    entries.map((entry) => (entry.index > commit && isRemovalOf(memberId, entry) ? toEmptyEntry(entry) : entry)),
  )
  const confState = { ...emptyConfState, voters: [memberId] }
  machine.membership.setOrigin(deriveForcedOrigin(machine, mode, config.compactToFit))
  const removed = machine.removeOtherMembers(memberId, confState, config.advertisePeerUrls)
  await machine.drain()
  await machine.sync()
  await machine.engine.memtables?.flush()
  const { appliedIndex: index, appliedTerm } = machine
  await log.wal.append({
    entries: [],
    snapshot: { index, term: appliedTerm, data: encodeConfState(confState) },
    hardState: { ...hardState, commit: index },
    mustSync: true,
  })
  logger.warn('forced a new cluster: this member is now the only member', {
    'local-member-id': hexId(memberId),
    'removed-member-ids': removed.map(hexId),
    'commit-index': index,
    'entries-not-known-committed': index - commit,
  })
}

/** Only the controller's recovery is known to replace the old cluster. The flag can also start a copy of a data directory. */
function deriveForcedOrigin(
  { membership, store: { revision } }: StateMachine,
  mode: ForceNewClusterMode,
  compactToFit: string,
): Origin {
  const { origin } = membership
  const id = origin.id || hexId(membership.clusterId)
  const stopped = { id, revision: revision + defaultRevisionBump - 1, timeMs: unbounded }
  return deriveOrigin('forced', {
    origin,
    fallbackId: id,
    compactToFit,
    revision,
    predecessors: mode === 'skipRevisions' ? [stopped] : [],
  })
}

/** Returns the fast path slots that continue the log. This member's fast votes may have committed them. */
export function votedEntries({
  entries,
  snapshot,
  slots,
}: Omit<OpenedLog, 'hardState'> & Pick<OpenedWal, 'slots'>): Entry[] {
  const { term, index: lastIndex } = entries.at(-1) ?? snapshot
  const voted: Entry[] = []
  for (let index = lastIndex + 1; ; index++) {
    const slot = slots.find((each) => each.index === index && each.term === term)
    if (slot === undefined) return voted
    voted.push({ term, index, type: 'normal', data: slot.data })
  }
}

function isRemovalOf(memberId: bigint, entry: Entry): boolean {
  if (!isConfChange(entry)) return false
  const { changes } = toConfChangeV2(decodeConfChange(entry))
  return changes.some(({ type, nodeId }) => type === 'removeNode' && nodeId === memberId)
}

function toEmptyEntry(entry: Entry): Entry {
  return { ...entry, type: 'normal', data: noData }
}
