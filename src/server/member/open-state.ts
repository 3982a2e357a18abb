/** Loads the log and the state machine from an opened data directory, and logs what was found. */

import { hexId } from '../../base/bytes.ts'
import type { Log as RaftLog } from '../../consensus/raft/log.ts'
import { isStateDamage } from '../../storage/engine/damage.ts'
import type { Engine } from '../../storage/engine/engine.ts'
import type { OpenedWal } from '../../storage/wal/wal.ts'
import { decodeIdentity, loadRaftLog, type MemberIdentity } from './directory/bootstrap.ts'
import { rejectMissingProposalTable, rejectOlderServer } from './directory/startup-error.ts'
import type { Emit } from './events.ts'
import type { MemberObserver } from './observer.ts'
import { mayBeRegionMember } from './regions-port.ts'
import type { MemoryBudget } from './space/memory-budget.ts'
import { type StartOptions, stateMachineOptions } from './start-options.ts'
import { StateMachine, type StateMachineOptions } from './state/state-machine.ts'

/** The opened contents of the data directory. */
export interface Disk extends MemberIdentity {
  readonly engine: Engine
  readonly log: OpenedWal
  readonly raftLog: RaftLog
}

export async function readDisk(engine: Engine, log: OpenedWal, options: StartOptions): Promise<Disk> {
  const { logger } = options
  const { memberId, clusterId } = decodeIdentity(log.metadata)
  if (log.tornTail !== undefined) {
    const { file, offset, bytes } = log.tornTail
    logger.warn('truncated a torn WAL record', { file, offset, bytes })
  }
  if (log.skipped !== undefined) {
    const { file, offset, what: reason } = log.skipped.damage
    logger.warn('deleted damaged WAL segments that are no longer needed', {
      file,
      offset,
      reason,
      deleted: log.skipped.paths,
    })
  }
  const raftLog = await loadRaftLog(engine, log)
  logger.info('starting local member', {
    'local-member-id': hexId(memberId),
    'cluster-id': hexId(clusterId),
    'log-entries': log.entries.length,
    'commit-index': raftLog.committed,
  })
  return { engine, log, raftLog, memberId, clusterId }
}

interface MachineParts {
  readonly engine: Engine
  readonly memoryBudget: MemoryBudget
  readonly metrics: StateMachineOptions['metrics']
  readonly emit: Emit
}

/** @throws StartupError if this release cannot run the state */
export async function openMachine(
  options: StartOptions,
  { engine, memoryBudget, metrics, emit }: MachineParts,
): Promise<StateMachine> {
  const { config, clock, logger, resources } = options
  const onWork: MemberObserver['onWork'] = (work, seconds) => emit({ type: 'compactionTimed', work, seconds })
  const settings = stateMachineOptions({ config, clock, observe: { onWork } }, resources, memoryBudget)
  const machine = await loadMachine({ ...settings, engine, metrics, emit }, options)
  const { checkpointLoadResult: checkpointResult } = machine.store
  if (checkpointResult !== undefined && 'unusable' in checkpointResult) {
    logger.info('read all rows because the index checkpoint was unusable', { reason: checkpointResult.unusable })
  } else if (checkpointResult !== undefined) {
    logger.info('loaded the index checkpoint', {
      'newer-rows': checkpointResult.rowsBehind,
      'compacted-rows': checkpointResult.rowsDropped,
      'counted-rows': machine.reasonToCount !== undefined,
      reason: machine.reasonToCount,
    })
  }
  rejectOlderServer(config.serverVersion, machine.membership)
  rejectMissingProposalTable(machine)
  if (machine.store.loadFailure === undefined) {
    await engine
      .recordVerifiedStart?.()
      .catch((error: unknown) =>
        logger.info('cannot record the start: a start after a crash counts all rows', { error }),
      )
  }
  return machine
}

/**
 * `readDisk` has checked the log against the applied index, so a member that cannot load its keys may still vote. It opens
 * without them, and the supervisor halts it.
 */
async function loadMachine(options: StateMachineOptions, start: StartOptions): Promise<StateMachine> {
  try {
    return await StateMachine.open(options)
  } catch (error) {
    if (!isStateDamage(error)) throw error
    const machine = await StateMachine.open(options, error)
    // The members' rows hold the regions, and so the quorum.
    if (machine.membership.hasOnlyIds && (await mayBeRegionMember(start))) throw error
    if (machine.confState.voters.length > 1) return machine
    // No other member depends on this one's vote.
    throw error
  }
}
