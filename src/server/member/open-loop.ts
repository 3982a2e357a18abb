/** Builds the Raft core on a loaded state machine, then the loop that drives both, then the log's truncation. */

import { hexId } from '../../base/bytes.ts'
import { admitsSlots } from '../../consensus/raft/fast/options.ts'
import { majoritySize } from '../../consensus/raft/quorum.ts'
import { RawNode } from '../../consensus/raft/raw-node.ts'
import type { RaftConfig } from '../../consensus/raft/ready.ts'
import { sleep } from '../../platform/io/clock.ts'
import { readFreeBytes } from '../../platform/io/files.ts'
import type { Tracer } from '../../platform/telemetry/tracing.ts'
import { isStateDamage } from '../../storage/engine/damage.ts'
import type { Wal } from '../../storage/wal/wal.ts'
import type { MemberCondition } from './condition/member-condition.ts'
import { mayDiffer } from './condition/transitions.ts'
import type { Emit, MemberEvent } from './events.ts'
import { Consensus } from './loop/consensus.ts'
import type { ConsensusOptions } from './loop/consensus-options.ts'
import { createMixedFlagsWarner } from './loop/fast-path-report.ts'
import { Proposals } from './loop/proposals.ts'
import { LinearizableReads } from './loop/reads.ts'
import { TransferPace } from './loop/transfer-pace.ts'
import { memberRequestTimeoutMs } from './member-config.ts'
import type { Disk } from './open-state.ts'
import type { PeerLink } from './peers/peer-link.ts'
import type { QuotaEnforcer } from './prefix-quota/quota-enforcer.ts'
import { raftConfig } from './raft-config.ts'
import type { RegionsParts, RegionsPort } from './regions-port.ts'
import { compactsToFit } from './space/fit-compactor.ts'
import type { MemoryGuard } from './space/memory-guard.ts'
import { exceedsSpaceQuota } from './space/space-quota.ts'
import type { StartOptions } from './start-options.ts'
import type { ApplyContext } from './state/apply-context.ts'
import type { StateMachine } from './state/state-machine.ts'
import { ElectionSpans } from './tracing/election-spans.ts'
import { EntrySpans } from './tracing/entry-spans.ts'
import { LogRetention } from './truncation/log-retention.ts'
import { LogTruncator } from './truncation/log-truncator.ts'

/** Stands for the clients of the other members, whose writes share the log with this member's clients. */
const otherMembers = { id: 'other members' }

/** With more voters, the fast path uses slots. */
const earlyCommitVotersMax = 3

const batchApplied: MemberEvent = { type: 'batchApplied' }

export interface LoopOptions extends StartOptions {
  readonly condition: MemberCondition
  /** Undefined if tracing is disabled. */
  readonly tracer?: Tracer | undefined
  readonly openRegions?: ((parts: RegionsParts) => Promise<RegionsPort>) | undefined
}

interface LoopParts {
  readonly disk: Disk
  readonly machine: StateMachine
  readonly memory: MemoryGuard
  readonly quotaEnforcer: QuotaEnforcer
  readonly peers: PeerLink
  readonly emit: Emit
}

export async function openLoop(options: LoopOptions, { disk, machine, memory, quotaEnforcer, peers, emit }: LoopParts) {
  const { config, clock, logger, resources } = options
  const { memberId, log, raftLog } = disk
  const { history } = log.wal
  const memoryBudget = memory.budget
  const proposals = new Proposals({ memberId, wallMs: clock.wallMs() })
  // Regions read the log in memory to supply their own members.
  const retention = options.openRegions === undefined ? createLogRetention(options, log.wal, machine) : undefined
  const core: RaftConfig = {
    ...raftConfig(options, { memberId, raftLog, machine, peers, memoryBudget }),
    slots: log.slots,
    readOldEntries: retention && ((index) => retention.read(index, truncator.pinnedIndex)),
    findOldConflict: retention && history.index.findConflict.bind(history.index),
  }
  const regions = await options.openRegions?.({ options, core, machine, peers })
  const node = regions?.node ?? new RawNode({ ...core, readsConfirmLeader: true })
  const spans = createSpans(options, machine, node)
  const reads = new LinearizableReads({
    // Twice the request timeout, to match etcd: there, a read first waits for the previous batch of reads to time out.
    timeoutMs: 2 * memberRequestTimeoutMs({ config, regions }),
    contextPrefix: `${hexId(memberId)}-${clock.wallMs()}`,
    soon: setImmediate,
    overlapsRounds: config.earlyCommit,
  })

  const space = {
    quotaBytes: config.quotaBackendBytes,
    logicalBytes: () => machine.logicalBytes,
    memoryUsage: () => memory.usage,
  }
  const context: ApplyContext = {
    take: (data, epoch) => {
      const waiting = proposals.take(data, epoch)
      if (waiting === undefined) resources.clients.noteActive(otherMembers)
      // Disabling proposal ids makes the proposer resend pending requests, so the applied request must be taken first.
      if (epoch === 0 && proposals.hasEpoch) emit({ type: 'proposalIdsDisabled' })
      return waiting
    },
    applyConfChange: (change) => node.applyConfChange(change),
    // With compaction to fit, admission has decided, and a write that has taken effect is not reported as failed.
    exceedsSpaceQuota: (costBytes) =>
      !compactsToFit(config.compactToFit, machine.membership) && exceedsSpaceQuota(space, costBytes),
    rejectExcess: (excess) => quotaEnforcer.onExcess(excess),
    spans: spans?.entries,
  }
  const transferPace = new TransferPace(
    () => clock.monotonicMs(),
    () => log.wal.stats.bytesWritten,
  )
  const consensus = new Consensus({
    memberId,
    condition: options.condition,
    node,
    raftLog,
    log: log.wal,
    proposals,
    reads,
    requestTimeoutMs: memberRequestTimeoutMs({ config, regions }),
    electionTimeoutMs: config.electionTimeoutMs,
    heartbeatIntervalMs: config.heartbeatIntervalMs,
    maxRequestBytes: config.maxRequestBytes,
    unappliedBytesMax: () => memoryBudget.repairLogBytesMax,
    groupsCommits: () =>
      regions === undefined &&
      (config.fastPath === undefined ||
        !admitsSlots(config.fastPath) ||
        (config.earlyCommit && machine.confState.voters.length <= earlyCommitVotersMax)),
    nowMs: () => clock.monotonicMs(),
    logger,
    observe: options.observe,
    transferPace,
    spans,
    soon: setImmediate,
    setTimer: (ms, run) => clock.setTimer(ms, run),
    apply: (entries) => {
      try {
        const pending = machine.apply(entries, context)
        emit(batchApplied)
        return pending
      } catch (error) {
        // An exception would interrupt the loop, which must go on voting and appending.
        if (isStateDamage(error)) return Promise.reject(error)
        throw error
      }
    },
    applyProgress: () => machine.progress,
    send: (messages) => peers.send(messages),
    flush: () => peers.flush(),
    onHeartbeatResponse: createMixedFlagsWarner(logger, memberId, config.fastPath !== undefined),
    onLeader: (change) => emit({ type: 'leaderChanged', change }),
    onDiskFailure: (error) => emit({ type: 'writesStopped', error }),
    onFatal: options.onFatal,
  })

  if (retention !== undefined) {
    history.listener = {
      pace: async (bytes, signal) => {
        // Two members would share the paced speed, and so might never catch up.
        const behind = [...consensus.fullStatus().progress].filter(
          ([id, { match }]) => match + 1 < raftLog.firstIndex && consensus.silentMs(id) < config.electionTimeoutMs,
        )
        const waitMs = behind.length > 1 ? 0 : transferPace.beforeLogRead(bytes)
        if (waitMs > 0) await sleep(clock, waitMs, signal)
      },
      onRead: () => consensus.resumeReplication(),
      onReadFailed: (error) =>
        logger.warn('cannot read the log on disk: members that are behind get a snapshot', { error }),
    }
  }
  const truncator: LogTruncator = new LogTruncator(
    {
      machine,
      raftLog,
      log: log.wal,
      logger,
      snapshotCount: config.snapshotCount,
      keepEntries: config.snapshotCatchupEntries,
      damage: machine.engine.damage,
      memtables: machine.engine.memtables,
      // Regions read the log to supply their own members, which the Raft core does not track.
      replicatedIndex: options.openRegions === undefined ? () => consensus.replicatedIndex : undefined,
      isFollower: () => consensus.role !== 'leader',
      retention,
      pinnedBytesMax: () => memoryBudget.pinnedLogBytesMax,
      heldBytesMax: () => memoryBudget.repairLogBytesMax,
      appliedBytesMax: () => memoryBudget.boundOf('logInMemory'),
      onFailure: (error) => consensus.onDiskFailure(error),
      onSnapshotMarked: (seconds) => options.observe?.onWork('mark', seconds),
      nowMs: () => clock.monotonicMs(),
    },
    log.snapshot.index,
  )
  return { consensus, proposals, reads, truncator, transferPace, regions, spans }
}

function createLogRetention(
  { config, condition, directory, files, logger }: LoopOptions,
  { history }: Wal,
  machine: StateMachine,
): LogRetention {
  return new LogRetention({
    history,
    storeBytes: () => machine.logicalBytes,
    freeDiskBytes: () =>
      readFreeBytes(files, directory.wal).catch((error: unknown) => {
        logger.warn('cannot read the free disk space: members that are behind get a snapshot', { error })
        return 0
      }),
    // A damaged member sends no snapshot. One whose history is in doubt must not spread that history either way.
    isOnlySource: () => condition.needsRepair && !mayDiffer(condition.facts),
    isWithheld: () => condition.is('disputed'),
    keepEntries: config.snapshotCatchupEntries,
    budgetBytes: config.retainedLogBytes,
  })
}

function createSpans(
  { tracer, clock, observe }: LoopOptions,
  machine: StateMachine,
  node: RawNode,
): ConsensusOptions['spans'] {
  if (tracer === undefined) return undefined
  return {
    elections: new ElectionSpans(tracer),
    entries: new EntrySpans({
      tracer,
      nowMs: () => clock.monotonicMs(),
      inflight: (id) => node.status().progress.get(id)?.inflightMessages ?? 0,
      others: () => machine.membership.members().length - 1,
      quorum: () => majoritySize(machine.confState.voters.length),
      observe,
    }),
  }
}
