import { AlarmAction, AlarmType } from '../../../generated/etcdserverpb/maintenance.ts'
import { ProtocolLevel } from '../../../state/cluster/protocol-level.ts'
import type { EngineSizes } from '../../../storage/engine/engine.ts'
import { memberRequestTimeoutMs } from '../member-config.ts'
import type { MemberParts } from '../member-parts.ts'
import type { Scrubber } from '../scrub/scrubber.ts'
import { AlarmLimits } from '../space/alarm-limits.ts'
import { AutoCompactor } from '../space/auto-compactor.ts'
import { CacheBorrower } from '../space/cache-borrower.ts'
import { getCompactionLimit } from '../space/compaction-hold.ts'
import { FitCompactor } from '../space/fit-compactor.ts'
import type { MemoryGuard } from '../space/memory-guard.ts'
import { SpaceQuota } from '../space/space-quota.ts'
import { SpaceReclaimer } from '../space/space-reclaimer.ts'
import { CorruptionCheck } from './corruption-check.ts'
import { FullScanOperations } from './full-scan-operations.ts'

/** The memory limit and the write load are checked at this interval. */
const slowCheckSeconds = 2
const ticksPerSecond = 10

type BackgroundParts = Pick<
  MemberParts,
  | 'config'
  | 'bulkJobs'
  | 'memberId'
  | 'clock'
  | 'files'
  | 'logger'
  | 'resources'
  | 'memoryBudget'
  | 'memory'
  | 'engine'
  | 'machine'
  | 'consensus'
  | 'truncator'
  | 'peers'
  | 'regions'
  | 'observe'
  | 'condition'
  | 'onFatal'
>

/** Owns a member's maintenance work: the quota, compaction, space reclamation and corruption checks. */
export class BackgroundTasks {
  readonly fullScans: FullScanOperations
  readonly space: SpaceQuota
  readonly alarmLimits: AlarmLimits
  readonly fit: FitCompactor
  readonly memory: MemoryGuard
  readonly corruption: CorruptionCheck
  readonly scrubber: Scrubber
  readonly #reclaimer: SpaceReclaimer
  readonly #compactor: AutoCompactor
  readonly #cacheBorrower: CacheBorrower | undefined
  readonly #parts: BackgroundParts
  #engineSizes: EngineSizes
  /** The flushed index when `#engineSizes` was read. Without writes, only the engine's merges change the sizes. */
  #sizesIndex = 0
  #ticks = 0

  constructor(parts: BackgroundParts, isLeader: () => boolean, scrubber: Scrubber) {
    this.scrubber = scrubber
    this.#parts = parts
    this.#engineSizes = parts.machine.engine.sizes()
    this.fullScans = new FullScanOperations({ ...parts, isDiskStalled: () => parts.consensus.disk.isStalled })
    this.memory = parts.memory
    this.space = createSpaceQuota(parts, isLeader, this.memory)
    this.alarmLimits = new AlarmLimits({
      files: parts.files,
      directory: parts.machine.engine.directory,
      logger: parts.logger,
      raised: () => parts.machine.alarms.list(AlarmType.NOSPACE).map(({ memberId }) => memberId),
    })
    this.fit = new FitCompactor(parts, this.space)
    this.#reclaimer = new SpaceReclaimer(parts)
    this.#compactor = createCompactor(parts, () => this.compactionLimit)
    this.#cacheBorrower = createCacheBorrower(parts)
    this.corruption = createCorruptionCheck(parts, isLeader, this.fullScans)
  }

  start(): void {
    this.#compactor.start()
    this.corruption.start()
    this.scrubber.start()
    this.space.logQuota()
    this.alarmLimits.start()
  }

  /** Stops the tasks that make proposals. */
  stop(): void {
    this.#compactor.stop()
    this.fit.stop()
    this.corruption.stop()
  }

  /** Resolves once no background task uses the engine. */
  async close(): Promise<void> {
    this.#cacheBorrower?.close()
    await Promise.all([
      this.#reclaimer.stop(),
      this.#compactor.close(),
      this.scrubber.close(),
      this.alarmLimits.close(),
    ])
  }

  onLeader(isLeader: boolean): void {
    this.#compactor.onLeader(isLeader)
    this.fit.onLeader(isLeader)
  }

  /** The highest revision that may be compacted now. */
  get compactionLimit(): number {
    const { machine, clock, config } = this.#parts
    return getCompactionLimit(machine.membership.replica, {
      wallMs: clock.wallMs(),
      logicalBytes: machine.logicalBytes,
      quotaBytes: config.quotaBackendBytes,
      hasNoSpaceAlarm: machine.alarms.list().some(({ alarm }) => alarm === AlarmType.NOSPACE),
    })
  }

  tick(): void {
    const { machine, consensus } = this.#parts
    // RocksDB retries failed flushes and compactions in the background, so no call reports those failures. Poll for
    // them.
    if (machine.engine.failure !== undefined) consensus.onDiskFailure(machine.engine.failure)
    const isSlowCheck = this.#ticks++ % (slowCheckSeconds * ticksPerSecond) === 0
    if (isSlowCheck || machine.flushedIndex !== this.#sizesIndex) this.refreshSizes()
    if (isSlowCheck) {
      this.#followMemoryLimit()
      if (this.#ticks > 1) machine.store.checkpointIndexIfLoadIsLight(slowCheckSeconds)
    }
    this.memory.resizePool(this.#parts.resources.memory)
    this.#cacheBorrower?.check()
    this.space.tick()
    this.fit.tick()
    // The truncator checks after each apply call, but misses entries that are applied asynchronously or during a
    // truncation. Check again here, in case no further write arrives.
    this.#parts.truncator.onApplied()
  }

  #followMemoryLimit(): void {
    const { config, memoryBudget, logger } = this.#parts
    const from = memoryBudget.limits.processBytes
    const to = config.readMemoryLimits?.().processBytes ?? from
    if (to === from) return
    memoryBudget.setProcessBytes(to)
    logger.info('the memory limit has changed', { 'previous-limit-bytes': from, 'limit-bytes': to })
  }

  /** Refreshes the engine's sizes without waiting for the next tick. */
  refreshSizes(): void {
    const { engine, flushedIndex } = this.#parts.machine
    this.#engineSizes = engine.sizes()
    this.#sizesIndex = flushedIndex
  }

  /**
   * `liveBytes` is the size that the quota applies to. The files may be smaller because of compression, but that cannot
   * be relied on.
   */
  get sizes(): EngineSizes {
    const { logicalBytes } = this.#parts.machine
    return { totalBytes: Math.max(this.#engineSizes.totalBytes, logicalBytes), liveBytes: logicalBytes }
  }

  /** Called once a compaction's rows are deleted from this member. */
  onCompacted(): void {
    const { totalBytes, liveBytes } = this.sizes
    this.#parts.logger.info('finished scheduled compaction', {
      'compact-revision': this.#parts.machine.store.finishedCompactRevision,
      'current-db-size-bytes': totalBytes,
      'current-db-size-in-use-bytes': liveBytes,
    })
    this.space.onCompacted()
    this.#reclaimer.onCompacted()
  }
}

function createSpaceQuota(parts: BackgroundParts, isLeader: () => boolean, memory: MemoryGuard): SpaceQuota {
  const { config, clock, machine, consensus } = parts
  const isMember = (id: bigint): boolean => machine.membership.member(id) !== undefined
  return new SpaceQuota({
    nowMs: () => clock.monotonicMs(),
    memberId: parts.memberId,
    quotaBytes: config.quotaBackendBytes,
    autoDisarm: config.autoDisarmNoSpace,
    alarms: machine.alarms,
    logger: parts.logger,
    logicalBytes: () => machine.logicalBytes,
    memoryUsage: () => memory.usage,
    isLeader,
    isMember,
    isAbsent: (id) => (isMember(id) ? !parts.peers.connectivity.isConnected(id) : machine.membership.isRemoved(id)),
    propose: (request, finish) => consensus.propose(request, finish),
  })
}

function createCacheBorrower(parts: BackgroundParts): CacheBorrower | undefined {
  const { config, clock, machine } = parts
  if (config.cacheBorrowing === undefined) return undefined
  return new CacheBorrower({
    ...config.cacheBorrowing,
    cache: machine.store.state.cache,
    storeBytes: () => machine.store.rowBytes,
    budget: parts.memoryBudget,
    pool: parts.resources.memory,
    nowMs: () => clock.monotonicMs(),
  })
}

function createCompactor(
  { config, clock, files, machine, consensus, logger }: BackgroundParts,
  limit: () => number,
): AutoCompactor {
  return new AutoCompactor({
    policy: config.autoCompaction,
    files,
    directory: machine.engine.directory,
    clock,
    logger,
    revision: () => machine.store.revision,
    limit,
    compact: (revision, finish) =>
      consensus.propose({ case: 'compaction', value: { revision, physical: false } }, finish),
  })
}

function createCorruptionCheck(
  parts: BackgroundParts,
  isLeader: () => boolean,
  fullScans: FullScanOperations,
): CorruptionCheck {
  const { config, clock, machine } = parts
  return new CorruptionCheck({
    clock,
    logger: parts.logger,
    peers: parts.peers,
    memberId: parts.memberId,
    others: () => machine.membership.members().flatMap(({ id }) => (id === parts.memberId ? [] : [id])),
    isLeader,
    store: machine.store,
    hashKv: (revision) => fullScans.hashKv(revision),
    hashesAreComparable: () => machine.membership.protocolLevel >= ProtocolLevel.UniformEmptyHash,
    raiseCorrupt: (id) => raiseCorrupt(parts, id),
    callTimeoutMs: memberRequestTimeoutMs(parts),
    intervalMs: config.corruptCheckMs,
    compactionHashes: () => machine.store.compactionHashes(),
    compactionCheckIntervalMs: config.compactHashCheckMs,
  })
}

function raiseCorrupt({ consensus, logger }: BackgroundParts, memberId: bigint): void {
  const value = { action: AlarmAction.ACTIVATE, memberId, alarm: AlarmType.CORRUPT, spaceLimit: '' }
  consensus.propose({ case: 'alarm', value }, (error) => {
    if (error !== undefined) logger.warn('failed to raise alarm', { error })
  })
}
