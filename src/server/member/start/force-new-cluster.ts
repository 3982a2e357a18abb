/**
 * Implements `--force-new-cluster`: after a permanent loss of quorum, one member continues alone with the data that it
 * has.
 *
 * 1. Its whole log is treated as committed. An entry not known to be committed may have been acknowledged by the lost
 *    members, or by this member if it was alone. An unacknowledged entry may take effect, like any request that got no
 *    response. Only this member's own removal is skipped or undone.
 * 2. If the lost members may have had newer writes, the history is saved to a file: see `keep-history.ts`.
 * 3. All other members are removed permanently, as if they had been removed one by one. The same write skips revisions if step 2
 *    applied, so that clients cannot mistake new revisions for lost ones. A repeated attempt therefore skips none.
 * 4. The log restarts after the resulting state. The cluster keeps its id, and gets a new origin.
 *
 * Once these steps have changed any data, the member cannot rejoin its old peers. If they are interrupted, the next
 * start therefore completes them, even without the flag. A later start ignores the flag: see `force-record.ts`.
 */

import { join } from 'node:path'
import { hexId } from '../../../base/bytes.ts'
import { quoteShellWord } from '../../../base/shell-word.ts'
import { decodeConfChange } from '../../../consensus/raft/conf-change-codec.ts'
import { emptyConfState, toConfChangeV2 } from '../../../consensus/raft/conf-state.ts'
import { type Entry, isConfChange, noData } from '../../../consensus/raft/entry.ts'
import type { Origin } from '../../../generated/keelson/origin.ts'
import type { Files } from '../../../platform/io/files.ts'
import { encodeConfState } from '../../../state/cluster/conf-state-record.ts'
import type { Membership } from '../../../state/cluster/membership.ts'
import { deriveOrigin, isKind, unbounded } from '../../../state/cluster/origin.ts'
import { hasSource } from '../../../state/cluster/replica-state.ts'
import { countRecoverySkip } from '../../../state/mvcc/types/revision-bump.ts'
import { type OpenedWal, Wal } from '../../../storage/wal/wal.ts'
import { memberNames, stateDirectories } from '../data-files.ts'
import { decodeIdentity, loadRaftLog, type OpenedLog } from '../directory/bootstrap.ts'
import { isRegionMember } from '../regions-port.ts'
import { openStateEngine, type StartOptions, stateMachineOptions, walOptions } from '../start-options.ts'
import type { StateMachine } from '../state/state-machine.ts'
import type { JoinOptions } from './join.ts'
import { keepHistory } from './keep-history.ts'
import { openOfflineMachine } from './offline-machine.ts'
import { checkClusterIsDown, type OwnUrls } from './survey.ts'

/**
 * The controller's quorum recovery always skips revisions, and is known to have stopped the old cluster. It saves no history,
 * because its runbook takes a backup first, and a pod's volume may have no room.
 */
export type ForceNewClusterMode = 'byOperator' | 'byController'

/** Returns the mode of an interrupted `--force-new-cluster`, or undefined if there was none. */
export async function findInterruptedForceNewCluster(
  files: Files,
  member: string,
): Promise<ForceNewClusterMode | undefined> {
  for (const mode of ['byController', 'byOperator'] as const) {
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
  try {
    await forceNewCluster(options, machine, log, memberId, mode)
  } finally {
    await machine.close().finally(() => log.wal.close())
  }
  await files.remove(marker)
  await files.syncDirectory(directory.member)
}

/** Steps 1 to 4 above. `machine` is not running, and `log` holds the WAL's contents from when it was opened. */
async function forceNewCluster(
  options: ForceNewClusterOptions,
  machine: StateMachine,
  log: OpenedWal,
  memberId: bigint,
  mode: ForceNewClusterMode,
): Promise<void> {
  const { config, clock, logger } = options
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
  const { membership, store } = machine
  const { revision } = store
  const skips = mode === 'byController' || mayHaveLostRevisions(membership, memberId)
  const historyPath = mode === 'byOperator' && skips ? await keepHistory(options, machine) : undefined
  const skipped = skips ? countRecoverySkip(revision, clock.wallMs()) : 0
  membership.setOrigin(deriveForcedOrigin(machine, { mode, skipped, compactToFit: config.compactToFit }))
  if (skipped > 0) store.applySkip(skipped)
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
  if (historyPath === undefined) return
  logger.warn('skipped revisions, so that watchers list their keys again: the earlier history is now only in a file', {
    'old-revision': revision,
    revision: store.revision,
    path: historyPath,
    advice: `delete the file once you no longer need: keelsonctl revert PREFIX --from-snapshot ${quoteShellWord(historyPath)} --to-revision REVISION --other-cluster`,
  })
}

/** No write commits without the only voter. A standby's revisions are those of its source, from which it copies them again. */
function mayHaveLostRevisions(membership: Membership, memberId: bigint): boolean {
  return (
    !hasSource(membership.replica) && membership.members().some(({ id, isLearner }) => id !== memberId && !isLearner)
  )
}

/** Only the controller's recovery is known to replace the old cluster. The flag can also start a copy of a data directory. */
function deriveForcedOrigin(
  { membership, store: { revision } }: StateMachine,
  { mode, skipped, compactToFit }: { mode: ForceNewClusterMode; skipped: number; compactToFit: string },
): Origin {
  const { origin } = membership
  // An interrupted attempt has derived this record. Another one would claim the skipped revisions for the old cluster.
  if (isKind(origin, 'forced') && origin.id === '' && skipped === 0) return origin
  const id = origin.id || hexId(membership.clusterId)
  const stopped = { id, revision: revision + skipped - 1, timeMs: unbounded }
  const predecessors = mode === 'byController' ? [stopped] : []
  const forced = deriveOrigin('forced', { origin, fallbackId: id, compactToFit, revision, predecessors }, skipped)
  // The only voter of a restored cluster may be forced at its first start, and its revision is then still below the floor.
  return { ...forced, awaitsFloor: origin.awaitsFloor && skipped === 0 }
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
