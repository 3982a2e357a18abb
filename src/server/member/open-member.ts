/**
 * Assembles a member from its data directory: the engine and the WAL, then the state machine and the Raft core on top.
 */

import { defined } from '../../base/assert.ts'
import { hexId } from '../../base/bytes.ts'
import type { FastPathLimits, FastPathOptions } from '../../consensus/raft/fast/options.ts'
import type { MemoryStorage } from '../../consensus/raft/memory-storage.ts'
import { majoritySize } from '../../consensus/raft/quorum/majority.ts'
import { RawNode } from '../../consensus/raft/raw-node.ts'
import type { LogFields, RaftConfig } from '../../consensus/raft/ready.ts'
import type { Entropy } from '../../platform/io/entropy.ts'
import type { Files } from '../../platform/io/files.ts'
import type { Attributes } from '../../platform/telemetry/tracing.ts'
import type { Resources } from '../../resources/resources.ts'
import { encodeVersion, ProtocolLevel, supportedLevel } from '../../state/cluster/protocol-level.ts'
import { minTtlSeconds } from '../../state/lease/leases.ts'
import { isStateDamage } from '../../storage/engine/damage.ts'
import type { Engine } from '../../storage/engine/engine.ts'
import { openEngine } from '../../storage/engine/open.ts'
import { type OpenedWal, Wal, type WalOptions } from '../../storage/wal/wal.ts'
import { Access } from './access/access.ts'
import { KeyReads } from './access/key-reads.ts'
import { BackgroundTasks } from './background/background-tasks.ts'
import { compactionPace } from './background/compaction-pace.ts'
import { LogRetention } from './background/log-retention.ts'
import { LogTruncator } from './background/log-truncator.ts'
import { MemoryBudget, noMemoryLimits } from './background/memory-budget.ts'
import type { StateCopies } from './bulk/state-copies.ts'
import { stateDirectories } from './data-files.ts'
import { HistoryCheck } from './history/history-check.ts'
import { MemberLeases } from './leases/member-leases.ts'
import { limits } from './limits.ts'
import { readProposalId } from './loop/command-prefix.ts'
import { Consensus } from './loop/consensus.ts'
import type { ConsensusOptions } from './loop/consensus-options.ts'
import { DiskStallHandler } from './loop/disk-stall-handler.ts'
import { createMixedFlagsWarner } from './loop/fast-path-report.ts'
import { Proposals } from './loop/proposals.ts'
import { LinearizableReads } from './loop/reads.ts'
import { Maintenance } from './maintenance.ts'
import { Member, type MemberServices } from './member.ts'
import { type MemberConfig, memberRequestTimeoutMs } from './member-config.ts'
import type { MemberParts } from './member-parts.ts'
import { ClusterMembers } from './members/cluster-members.ts'
import { Leadership } from './members/leadership.ts'
import { VersionMonitor } from './members/version-monitor.ts'
import type { MemberObserver } from './observer.ts'
import type { PeerLink } from './peers/peer-link.ts'
import { MemberQuotas } from './quotas/member-quotas.ts'
import { type RegionsPort, rejectRegionMember } from './regions-port.ts'
import type { ReplicaPort } from './replica-port.ts'
import { Scrubber } from './scrub/scrubber.ts'
import { decodeIdentity, loadStorage, type MemberIdentity } from './start/bootstrap.ts'
import type { DataDirectory } from './start/data-directory.ts'
import { FirstElection } from './start/first-election.ts'
import { rejectMissingProposalTable, rejectOlderServer } from './start/startup-error.ts'
import type { StateMachineHooks } from './state/hooks.ts'
import { StateMachine } from './state/state-machine.ts'
import { ElectionSpans } from './tracing/election-spans.ts'
import { EntrySpans } from './tracing/entry-spans.ts'
import { RequestSpans } from './tracing/request-spans.ts'
import { observeWithSpans } from './tracing/work-spans.ts'
import { CatchUpPins } from './transfer/catch-up.ts'
import { stepDownIfDamaged } from './transfer/damaged-sender.ts'
import { FileSender } from './transfer/file-sender.ts'

/**
 * How long a small batch of applied rows waits for more before it is written to the engine. Until then the rows are
 * read from memory.
 */
const engineWritePauseMs = 100

/** Stands for the clients of the other members, whose writes share the log with this member's clients. */
const otherMembers = { id: 'other members' }

/** A member's storage and Raft settings. */
export interface StorageConfig {
  readonly storageEngine: 'rocksdb' | 'memory'
  readonly writeBehindBytes: number
  readonly compactionBatchLimit: number
  readonly compactionSleepMs: number
  readonly snapshotCount: number
  readonly snapshotCatchupEntries: number
  /** Replaces the budget of `LogRetention`, for tests. */
  readonly retainedLogBytes?: number | undefined
  readonly preVote: boolean
  /** Undefined if the fast path is disabled. */
  readonly fastPath?: (FastPathLimits & { readonly minRoundTripMs?: number }) | undefined
  readonly unsafeNoFsync: boolean
}

export interface OpenMemberOptions
  extends Pick<
      MemberParts,
      | 'clock'
      | 'leaseClock'
      | 'logger'
      | 'access'
      | 'observe'
      | 'tracer'
      | 'onRemoved'
      | 'onReadOnly'
      | 'onHalted'
      | 'resources'
      | 'bulkJobs'
    >,
    Pick<MemberServices, 'openReplica'> {
  readonly config: MemberConfig & StorageConfig
  readonly directory: DataDirectory
  readonly entropy: Entropy
  readonly files: Files
  readonly copies: StateCopies
  /** Returns the peer link once the member's identity is known. */
  readonly peers: (identity: MemberIdentity) => PeerLink
  /** Set only with `--enable-c-raft`. */
  readonly openRegions?: ((parts: RegionsParts) => Promise<RegionsPort>) | undefined
  /** The member differs from a majority, and the next opening of its data directory repairs it. */
  readonly onOutvoted?: () => void
  readonly onFsync: (seconds: number) => void
  readonly onWalWrite: (bytes: number, entries: number, seconds: number) => void
  readonly onBackendCommit: (seconds: number) => void
  readonly onApplied: StateMachineHooks['onApplied']
  /** Called on a bug or corruption that requires the member to stop. */
  readonly onFatal: (error: unknown) => void
}

/** What C-Raft needs to build its Raft core. */
export interface RegionsParts {
  readonly options: OpenMemberOptions
  /** The configuration that a plain member's Raft core would get. */
  readonly core: RaftConfig
  readonly machine: StateMachine
  readonly peers: PeerLink
  /** For use in callbacks only, because the member is created after its components. */
  readonly running: () => Member
}

/** The options that also apply while the data directory is prepared, before a member runs. */
export type StartOptions = Omit<OpenMemberOptions, 'peers' | 'copies' | 'bulkJobs'>

/**
 * Opens the data directory as a member, without starting it.
 * @throws Error with the problem and the remedy. Nothing is left open.
 */
export async function openMember(options: OpenMemberOptions): Promise<Member> {
  const opened: (() => Promise<void>)[] = []
  try {
    const engine = await openStateEngine(options, stateDirectories(options.directory.member).current)
    opened.push(() => engine.close())
    if (options.openRegions === undefined) await rejectRegionMember(engine)
    const log = await Wal.open(walOptions(options))
    opened.push(() => log.wal.close())
    return await assemble(options, await readDisk(engine, log, options))
  } catch (error) {
    for (const close of opened.toReversed()) await close()
    throw error
  }
}

/** The opened contents of the data directory. */
interface Disk extends MemberIdentity {
  readonly engine: Engine
  readonly log: OpenedWal
  readonly storage: MemoryStorage
}

/** The context passed to each step of `assemble`. */
interface Assembly {
  readonly options: OpenMemberOptions
  readonly disk: Disk
  readonly peers: PeerLink
  readonly proposals: Proposals
  readonly memoryBudget: MemoryBudget
  readonly spans: ConsensusOptions['spans']
  readonly observe: MemberObserver | undefined
  /** For use in callbacks only, because the member is created after its components. */
  readonly running: () => Member
}

async function readDisk(engine: Engine, log: OpenedWal, options: OpenMemberOptions): Promise<Disk> {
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
  if (log.needsFastPath && !walOptions(options).fastPath) {
    logger.info('the WAL still contains undecided fast-path writes', {
      advice: 'before downgrading to a release without the fast path, restart this member once more',
    })
  }
  const storage = await loadStorage(engine, log)
  storage.putSlots(log.slots)
  logger.info('starting local member', {
    'local-member-id': hexId(memberId),
    'cluster-id': hexId(clusterId),
    'log-entries': log.entries.length,
    'commit-index': storage.initialState().hardState.commit,
  })
  return { engine, log, storage, memberId, clusterId }
}

async function assemble(options: OpenMemberOptions, disk: Disk): Promise<Member> {
  const { config, clock } = options
  const { memberId, clusterId, engine } = disk
  const peers = options.peers({ memberId, clusterId })
  const proposals = new Proposals({ memberId, wallMs: clock.wallMs() })

  // The state machine's hooks need the core and the member, which in turn need the state machine, so they are bound
  // late.
  let member: Member | undefined
  let node: RawNode | undefined
  const running = (): Member => defined(member, 'nothing is applied before the member runs')
  const { spans, observe } = createTracing(options, running)
  const memoryBudget = createMemoryBudget(config)
  options.resources.memory.limitBytes = memoryBudget.boundOf('transfers')
  const assembly: Assembly = { options, disk, peers, proposals, memoryBudget, spans, observe, running }
  const machine = await openMachine(assembly, () => defined(node, 'nothing is applied before the core runs'))
  // Regions read the log in memory to supply their own members.
  const retention = options.openRegions === undefined ? createLogRetention(assembly, machine) : undefined
  const { history } = disk.log.wal
  const core: RaftConfig = {
    ...coreConfig(assembly, machine),
    readOldEntries: retention?.read.bind(retention),
    findOldConflict: retention && history.findConflict.bind(history),
  }
  const regions = await options.openRegions?.({ options, core, machine, peers, running })
  node = regions?.node ?? new RawNode({ ...core, readsConfirmLeader: true })
  const truncator = createLogTruncator(assembly, machine, retention)
  const reads = new LinearizableReads({
    // Twice the request timeout, to match etcd: there, a read first waits for the previous batch of reads to time out.
    timeoutMs: 2 * memberRequestTimeoutMs({ config, regions }),
    contextPrefix: `${hexId(memberId)}-${clock.wallMs()}`,
    soon: setImmediate,
  })
  const consensus = createLoop(assembly, node, { machine, reads, truncator, regions })
  const built = { engine, log: disk.log.wal, machine, consensus, proposals, reads, truncator, peers, regions }
  const parts: MemberParts = { ...options, ...built, memberId, clusterId, memoryBudget, observe }
  member = new Member(parts, createServices(parts, assembly))
  peers.setMembers(machine.membership.members())
  return member
}

function createTracing(
  { tracer, clock, observe }: OpenMemberOptions,
  running: () => Member,
): Pick<Assembly, 'spans' | 'observe'> {
  if (tracer === undefined) return { spans: undefined, observe }
  const nowMs = (): number => clock.monotonicMs()
  const spans = {
    elections: new ElectionSpans(tracer),
    entries: new EntrySpans({
      tracer,
      nowMs,
      inflight: (id) => running().consensus.fullStatus().progress.get(id)?.inflightMessages ?? 0,
      others: () => running().machine.membership.members().length - 1,
      quorum: () => majoritySize(running().machine.confState.voters.length),
      observe,
    }),
  }
  const storeAttributes = (): Attributes => {
    const { revision, compactRevision } = running().machine.store
    return { 'keelson.mvcc.revision': revision, 'keelson.mvcc.compact_revision': compactRevision }
  }
  return { spans, observe: observeWithSpans(observe, { tracer, nowMs, storeAttributes }) }
}

async function openMachine(
  { options, disk, proposals, memoryBudget, spans, observe, running }: Assembly,
  core: () => RawNode,
): Promise<StateMachine> {
  const { config, clock, logger, resources } = options
  const { engine } = disk
  const hooks: StateMachineHooks = {
    take: (data, epoch) => {
      const waiting = proposals.take(data, epoch)
      if (waiting === undefined) resources.clients.noteActive(otherMembers)
      // Disabling proposal ids makes the proposer resend pending requests, so the applied request must be taken first.
      if (epoch === 0 && proposals.hasEpoch) running().consensus.proposer.onProposalIdsDisabled()
      return waiting
    },
    applyConfChange: (change) => core().applyConfChange(change),
    overQuota: (costBytes) => running().background.space.raiseAlarmIfExceeded(costBytes),
    onQuotaExceeded: (excess) => running().quotas.onExcess(excess),
    onQuotaChanged: (prefix) => running().quotas.onChanged(prefix),
    onCompacted: () => running().background.onCompacted(),
    onTerm: (term) => running().consensus.proposer.onTermApplied(term),
    onLeaseGranted: (lease) => {
      options.observe?.onLeaseGranted(lease.ttlSeconds)
      running().leases.lessor.onGranted(lease)
    },
    onLeaseCheckpoint: (lease) => running().leases.lessor.onCheckpoint(lease),
    onLeaseRevoked: (id) => running().leases.lessor.onRevoked(id),
    onConfChange: (changeId, failed) => running().cluster.onConfChange(changeId, failed),
    onClusterVersion: (change) => running().onClusterVersion(change),
    onDowngrade: () => running().onDowngrade(),
    onAuthApplied: (request, index) => running().auth.onApplied(request, index),
    onUsersReplaced: (outdatedUsers) => running().auth.onUsersReplaced(outdatedUsers),
    onReplicaState: () => running().onReplicaState(),
    onCopied: () => running().replica?.onCopied(),
    onDiskFailure: (error) => {
      // Damage that only a watch or a compaction has met does not keep the member from applying its log.
      if (isStateDamage(error) && engine.failure === undefined) engine.damage.report(error)
      else running().consensus.onDiskFailure(error)
    },
    onCheckpointFailed: (error) =>
      logger.warn('failed to write an index checkpoint: the next start will read more rows', { error }),
    onStopNotRecorded: (reason) =>
      logger.info('cannot record a clean stop: the next start counts all rows', { reason }),
    onBackendCommit: options.onBackendCommit,
    onApplied: options.onApplied,
    spans: spans?.entries,
  }
  const machine = await StateMachine.open({
    engine,
    ...stateMachineOptions({ config, clock, observe }, resources, memoryBudget),
    hooks,
  })
  const { checkpointLoadResult: checkpointResult } = machine.store
  if (checkpointResult !== undefined && 'unusable' in checkpointResult) {
    logger.info('read all rows because the index checkpoint was unusable', { reason: checkpointResult.unusable })
  } else if (checkpointResult !== undefined) {
    logger.info('loaded the index checkpoint', {
      'newer-rows': checkpointResult.rowsBehind,
      'counted-rows': machine.reasonToCount !== undefined,
      reason: machine.reasonToCount,
    })
  }
  rejectOlderServer(config.serverVersion, machine.membership)
  rejectMissingProposalTable(machine)
  return machine
}

function coreConfig({ options, disk, peers, memoryBudget }: Assembly, machine: StateMachine): RaftConfig {
  const { config, entropy, logger } = options
  const { memberId, storage } = disk
  const raftLogger = logger.child('consensus/raft/core.ts', { name: 'raft' })
  return {
    id: memberId,
    electionTicks: Math.round(config.electionTimeoutMs / config.heartbeatIntervalMs),
    heartbeatTicks: 1,
    storage,
    applied: machine.appliedIndex,
    asyncStorageWrites: true,
    maxSizePerMessage: 1024 * 1024,
    maxCommittedSizePerReady: limits.applyBytes.bound,
    maxUncommittedEntriesSize: limits.uncommitted.bound,
    maxInflightMessages: limits.inflightMessages.bound,
    maxInflightBytes: memoryBudget.boundOf('inflightBytes'),
    checkQuorum: true,
    preVote: config.preVote,
    fastPath: fastPathOptions(options, peers, machine),
    stepDownOnRemoval: true,
    random: (n) => entropy.below(n),
    log: (level, sentence, fields) => raftLogger[level](sentence, formatMemberIds(fields)),
  }
}

function fastPathOptions(
  { config, openRegions }: OpenMemberOptions,
  peers: PeerLink,
  machine: StateMachine,
): FastPathOptions | undefined {
  if (config.fastPath === undefined) return undefined
  const { minRoundTripMs = 0, ...bounds } = config.fastPath
  const isNear = (id: bigint): boolean => peers.roundTripMs(id) < minRoundTripMs
  // With regions the voters of the fast path are whole regions, which are assumed to be far apart.
  const byDistance = minRoundTripMs > 0 && openRegions === undefined
  // Regions implement early commit without offer messages: see `regions/tiers/decisive-appends.ts`.
  const supportsOffers = (): boolean =>
    openRegions === undefined && machine.membership.protocolLevel >= ProtocolLevel.EarlyCommit
  return { ...bounds, idOf: readProposalId, isNear: byDistance ? isNear : undefined, supportsOffers }
}

function createLogRetention({ options, disk, running }: Assembly, machine: StateMachine): LogRetention {
  const { config, directory, files, logger } = options
  const { history } = disk.log.wal
  history.listener = {
    onRead: () => running().consensus.resumeReplication(),
    onReadFailed: (error) =>
      logger.warn('cannot read the log on disk: members that are behind get a snapshot', { error }),
  }
  return new LogRetention({
    history,
    storeBytes: () => machine.logicalBytes,
    freeDiskBytes: async () => {
      const free = await files.freeBytes?.(directory.wal).catch((error: unknown) => {
        logger.warn('cannot read the free disk space: members that are behind get a snapshot', { error })
        return 0
      })
      return free ?? Number.POSITIVE_INFINITY
    },
    replicatedIndex: () => {
      const { consensus } = running()
      return consensus.role === 'leader' ? consensus.replicatedIndex : Number.POSITIVE_INFINITY
    },
    budgetBytes: config.retainedLogBytes,
  })
}

function createLogTruncator(
  { options, disk, memoryBudget, running }: Assembly,
  machine: StateMachine,
  retention: LogRetention | undefined,
): LogTruncator {
  const { config, clock, logger } = options
  const { log, storage } = disk
  return new LogTruncator(
    {
      machine,
      storage,
      log: log.wal,
      logger,
      snapshotCount: config.snapshotCount,
      keepEntries: config.snapshotCatchupEntries,
      damage: machine.engine.damage,
      // Regions read the log to supply their own members, which the Raft core does not track.
      replicatedIndex: options.openRegions === undefined ? () => running().consensus.replicatedIndex : undefined,
      isFollower: () => running().consensus.role !== 'leader',
      retention,
      pinnedBytesMax: () => memoryBudget.pinnedLogBytesMax,
      appliedBytesMax: () => memoryBudget.boundOf('logInMemory'),
      onFailure: (error) => running().consensus.onDiskFailure(error),
      onSnapshotMarked: (seconds) => options.observe?.onWork('mark', seconds),
      nowMs: () => clock.monotonicMs(),
    },
    log.snapshot.index,
  )
}

function createLoop(
  assembly: Assembly,
  node: RawNode,
  { machine, reads, truncator, regions }: Pick<MemberParts, 'machine' | 'reads' | 'truncator' | 'regions'>,
): Consensus {
  const { options, peers, proposals, spans, running } = assembly
  const { config, clock } = options
  const { memberId, log, storage } = assembly.disk
  return new Consensus({
    memberId,
    node,
    storage,
    log: log.wal,
    proposals,
    reads,
    requestTimeoutMs: memberRequestTimeoutMs({ config, regions }),
    electionTimeoutMs: config.electionTimeoutMs,
    heartbeatIntervalMs: config.heartbeatIntervalMs,
    maxRequestBytes: config.maxRequestBytes,
    groupsCommits: config.fastPath === undefined && regions === undefined,
    nowMs: () => clock.monotonicMs(),
    observe: options.observe,
    spans,
    soon: setImmediate,
    setTimer: (ms, run) => clock.setTimer(ms, run),
    apply: (entries) => {
      try {
        const pending = machine.apply(entries)
        truncator.onApplied()
        return pending
      } catch (error) {
        // An exception would interrupt the loop, which must go on to transfer leadership.
        if (isStateDamage(error)) return Promise.reject(error)
        throw error
      }
    },
    applyProgress: () => machine.progress,
    send: (messages) => peers.send(messages),
    onHeartbeatResponse: createMixedFlagsWarner(options.logger, memberId, config.fastPath !== undefined),
    onLeader: (change) => running().onLeader(change),
    onDiskFailure: (error) => running().onDiskFailure(error),
    onFatal: options.onFatal,
  })
}

function createServices(parts: MemberParts, { options, disk, running }: Assembly): MemberServices {
  const { config, clock, logger, machine, consensus, memberId, peers } = parts
  const requestSpans = new RequestSpans(config.traceKeys)
  const leadership = createLeadership(parts)
  const auth = createAccess(parts, running)
  const history: HistoryCheck = new HistoryCheck({
    ...parts,
    files: options.files,
    directory: options.directory.member,
    linearize: () => running().confirmLeader(),
    onChange: () => running().onHistoryVerdict(),
    onOutvoted: () => options.onOutvoted?.(),
  })
  const scrubber = new Scrubber({
    ...options,
    history,
    engine: disk.engine,
    wal: disk.log.wal,
    regionLog: parts.regions?.log,
  })
  const background = new BackgroundTasks(parts, () => leadership.isLeader, scrubber)
  const versions = new VersionMonitor({
    clock,
    logger,
    memberId,
    membership: machine.membership,
    serverVersion: encodeVersion(config.serverVersion, supportedLevel),
    usesEarlyCommit: options.config.fastPath !== undefined && parts.regions === undefined,
    hasQuotas: () => machine.quotas.size > 0,
    versionOf: (id) => peers.versionOf(id),
    isLeader: () => leadership.isLeader,
    propose: (request, finish) => consensus.propose(request, finish),
    linearize: (done) => consensus.linearize(done),
    downgradeCheckMs: config.downgradeCheckMs,
  })
  const confirmLeader: Member['confirmLeader'] = (options) => running().confirmLeader(options)
  const stopping = (): boolean => running().stopping
  const source = (): ReplicaPort | undefined => (running().acceptsWrites ? undefined : running().replica)
  return {
    limits: {
      maxRequestBytes: config.maxRequestBytes,
      maxTxnOps: config.maxTxnOps,
      minLeaseTtlSeconds: minTtlSeconds(config.electionTimeoutMs),
      requestTimeoutMs: memberRequestTimeoutMs(parts),
      electionTimeoutMs: config.electionTimeoutMs,
      watchProgressNotifyMs: config.watchProgressNotifyMs,
    },
    requestSpans,
    leadership,
    auth,
    history,
    background,
    versions,
    openReplica: options.openReplica,
    keys: new KeyReads(parts, auth, requestSpans, background.memory),
    leases: new MemberLeases(parts, { auth, leadership, requestSpans, confirmLeader, stopping, source }),
    cluster: new ClusterMembers(parts, auth, leadership),
    catchUp: createCatchUpPins(parts, leadership),
    fileSender: new FileSender({
      engine: machine.engine,
      logicalBytes: () => machine.logicalBytes,
      copies: options.copies,
      files: options.files,
      peers,
      clock,
      logger,
    }),
    onSnapshotFailed: stepDownIfDamaged({
      clock,
      logger,
      stepDown: () => running().stepDown(),
    }),
    firstElection: new FirstElection({
      clock,
      electionTicks: Math.round(config.electionTimeoutMs / config.heartbeatIntervalMs),
      hasLeader: () => consensus.leader !== 0n,
      isQuorumConnected: () => leadership.isQuorumReachable(),
      skipTicks: (count) => consensus.skipTicks(count),
    }),
    stalled: new DiskStallHandler({
      disk: consensus.disk,
      logger,
      heartbeatIntervalMs: config.heartbeatIntervalMs,
      isLeader: () => leadership.isLeader,
      hasDiskFailed: () => consensus.failure !== undefined,
      stepDown: () => leadership.stepDown({ minIndex: consensus.status().commit }),
    }),
    maintenance: new Maintenance({ ...parts, history }, background, leadership, versions),
    quotas: new MemberQuotas(parts, {
      source,
      auth,
      versions,
      propose: (request, call, done) => running().propose(request, call, done),
    }),
  }
}

function createLeadership(parts: MemberParts): Leadership {
  const { config, clock, logger, machine, consensus, memberId, peers } = parts
  return new Leadership({
    memberId,
    clock,
    logger,
    consensus,
    membership: machine.membership,
    confState: () => machine.confState,
    peers,
    heartbeatIntervalMs: config.heartbeatIntervalMs,
    electionTimeoutMs: config.electionTimeoutMs,
    requestTimeoutMs: memberRequestTimeoutMs(parts),
    managed: config.managed,
  })
}

function createAccess(parts: MemberParts, running: () => Member): Access {
  const { clock, logger, machine, consensus, access } = parts
  return new Access({
    ...access,
    auth: machine.auth,
    leases: machine.leases,
    alarms: machine.alarms,
    clients: parts.resources.clients,
    clock,
    logger,
    appliedIndex: () => machine.appliedIndex,
    propose: (request, finish, caller, parent, call) => running().submit(request, finish, caller, parent, call),
    linearize: (finish) => consensus.linearize(finish),
    isTooLarge: (request, caller) => consensus.proposer.isTooLarge(request, caller),
  })
}

function createCatchUpPins(parts: MemberParts, leadership: Leadership): CatchUpPins {
  const { clock, consensus, truncator } = parts
  return new CatchUpPins({
    clock,
    pinLog: (index) => truncator.pin(index),
    keepEntries: truncator.keepEntries,
    progressOf: (id) => {
      if (parts.regions !== undefined) return parts.regions.progressOf(id)
      if (!leadership.isLeader) return undefined
      const { progress, lastIndex } = consensus.fullStatus()
      const match = progress.get(id)?.match
      return match === undefined ? undefined : { match, lastIndex }
    },
  })
}

/** Formats member ids in hex, as all other log lines do. */
function formatMemberIds(fields: LogFields): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [name, typeof value === 'bigint' ? hexId(value) : value]),
  )
}

function createMemoryBudget({ readMemoryLimits, valueCacheBytes }: MemberConfig): MemoryBudget {
  return new MemoryBudget(readMemoryLimits?.() ?? noMemoryLimits, valueCacheBytes)
}

export function stateMachineOptions(
  { config, clock, observe }: Pick<OpenMemberOptions, 'config' | 'clock' | 'observe'>,
  { scheduler }: Resources,
  memoryBudget = createMemoryBudget(config),
) {
  const { valueCacheBytes, watcherBytesMax } = memoryBudget
  return {
    watcherBytesMax,
    watchRoundBytesMax: () => memoryBudget.boundOf('watchRounds'),
    store: {
      scheduler,
      valueCacheBytes,
      // etcd still serves HashKV at a revision that was just compacted. Matching that requires hashing the rows before
      // each compaction, which is cheap while there are few rows.
      hashedCompactionRows: config.compactHashCheckMs > 0 ? Number.POSITIVE_INFINITY : 100_000,
      yieldToLoop: () => new Promise<void>((resolve) => setImmediate(resolve)),
      compaction: compactionPace(clock, {
        batchRows: config.compactionBatchLimit,
        pauseMs: config.compactionSleepMs,
        observe,
      }),
    },
    writeBehindBytes: () => memoryBudget.boundOf('writeBehind', config.writeBehindBytes),
    watchFragmentBytes: config.maxRequestBytes + 512 * 1024,
    nowMs: () => clock.monotonicMs(),
    scheduleWrite: (go: () => void) => clock.setTimer(engineWritePauseMs, go),
  }
}

/** Opens an engine of the configured kind in a subdirectory of the data directory. */
export function openStateEngine({ config, files }: Pick<OpenMemberOptions, 'config' | 'files'>, directory: string) {
  const memoryBytes = config.readMemoryLimits?.().processBytes
  return openEngine({ kind: config.storageEngine, directory, files, memoryBytes })
}

export function walOptions(options: StartOptions): WalOptions {
  return {
    files: options.files,
    clock: options.clock,
    directory: options.directory.wal,
    unsafeNoFsync: options.config.unsafeNoFsync,
    // Older releases reject a WAL with the fast path marker, so it is also set for region members. Such a release would
    // run the member as a plain voter, which could form a second quorum.
    fastPath: options.config.fastPath !== undefined || options.openRegions !== undefined,
    onFsync: options.onFsync,
    onWrite: options.onWalWrite,
  }
}
