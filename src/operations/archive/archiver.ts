/**
 * Keeps an archive up to date until it is stopped.
 *
 * It resumes the newest generation if that can be restored, and otherwise saves a base. Failures of the cluster and of
 * the store are retried without limit once the first requests have succeeded.
 */

import { assert, defined } from '../../base/assert.ts'
import { backOffMs } from '../../base/back-off.ts'
import { errorMessage } from '../../base/error-message.ts'
import { AbortScope } from '../../client/background.ts'
import { realClock, sleep } from '../../platform/io/clock.ts'
import { isOutOfSpace } from '../backup/snapshot-store.ts'
import { retryWhileSlow } from '../follower/first-contact.ts'
import { HistoryCompacted } from '../follower/revision-stream.ts'
import { isSameWriter, mayShareArchive, mustLeaveBranch } from '../lineage/ownership.ts'
import type { Writer } from '../lineage/records.ts'
import { type Archive, baseRequestName } from './archive.ts'
import { type BaseOptions, saveBase } from './base.ts'
import { requestPollMsMax } from './base-request.ts'
import type { GenerationExtent } from './chain.ts'
import { ArchiveInUse, ChainWriter, type StoredSegment, storeSegment } from './chain-writer.ts'
import { ChangeFollower, HistoryBroken, type SourceAccess } from './follower.ts'
import { type ArchiveState, findOwnBranch, OtherCluster, otherClusterError } from './resume.ts'
import { deleteUncommittedBases } from './retention.ts'
import { compressRecords, encodeSegment, type SegmentHeader } from './segment.ts'
import { readStatus, readWriter } from './source.ts'
import { checkStore } from './store-check.ts'
import { Upkeep, type UpkeepOptions, type UpkeepScope } from './upkeep.ts'

export interface ArchiverOptions extends SourceAccess, BaseOptions, UpkeepOptions {
  readonly segmentIntervalMs: number
  /** A new base is saved when the current base is this old. */
  readonly baseIntervalMs: number
  /** How long to retry at the start if no connection to the cluster can be made. */
  readonly waitForClusterMs?: number
  /** Stops the archiver, which first stores what it has received. */
  readonly signal: AbortSignal
}

/** An idle archiver writes an empty segment this often, so that recent times stay restorable. */
const heartbeatMs = 60_000
const pollMs = 50
const slowStoreMs = 10_000
/** A generation that takes longer to verify is resumed meanwhile, because waiting risks a gap. */
const resumeCheckMs = 10_000
/** A system clock that has not returned this long after a step is adopted, which takes a new generation. */
const clockStepMsMax = 600_000

/** The generation that is being written. */
interface OpenGeneration {
  readonly writer: ChainWriter
  readonly baseTimeMs: number
  /** The last segment of an earlier archiver. It is the writer's position until the cluster is found to continue it. */
  readonly resumedAt: SegmentHeader | undefined
}

/** Why a generation ends. Only with `base` does the next generation follow without missing a revision. */
type Ending = { readonly base: SegmentHeader } | 'gap' | 'other history' | 'damage' | 'new recipients'

export class Archiver {
  readonly totals = { baseSnapshots: 0, gaps: 0, failures: 0 }
  /** When the latest gap was found, or 0. */
  lastGapMs = 0
  /** The latest failed attempt. `atMs` is monotonic. */
  lastFailure: { readonly message: string; readonly atMs: number } | undefined
  readonly upkeep: Upkeep
  readonly options: ArchiverOptions
  readonly #startMs = realClock.monotonicMs()
  readonly #stopUpkeep: AbortScope
  readonly #upkeepTasks: Promise<void>[] = []
  #current: OpenGeneration | undefined
  /** The branch of `options.archive` that is written. */
  #archive: Archive
  /** Segment 0 of the newest generation. */
  #owner: SegmentHeader | undefined
  /** The cluster that was last found at the endpoints, and may write to the branch. */
  #cluster: Writer | undefined

  constructor(options: ArchiverOptions) {
    this.options = options
    this.#stopUpkeep = new AbortScope(options.signal)
    this.#archive = options.archive
    this.upkeep = new Upkeep(options, () => this.#scopeUpkeep(), this.#stopUpkeep.signal)
  }

  #scopeUpkeep(): UpkeepScope {
    const cluster = defined(this.#cluster, 'nothing is deleted before the cluster is known')
    return { archive: this.#archive, cluster }
  }

  /** The newest stored revision. */
  get revision(): number {
    return this.#current?.writer.stored.revision ?? 0
  }

  /** The time since the store was last known to hold every change. */
  get lagMs(): number {
    return this.#current?.writer.lagMs ?? realClock.monotonicMs() - this.#startMs
  }

  /** Counts from the archiver's start until there is a base. */
  get baseAgeMs(): number {
    return this.#current === undefined ? this.lagMs : this.#nowMs() - this.#current.baseTimeMs
  }

  /**
   * @throws ArchiveInUse; OtherCluster; Error if the cluster or the store fails at the start, or the store at the final
   * write
   */
  async run(): Promise<void> {
    try {
      await this.#archiveUntilStopped()
    } catch (error) {
      if (error instanceof OtherCluster) await this.#storeRemaining()
      if (!this.options.signal.aborted || error instanceof ArchiveInUse) throw error
      await this.#storeRemaining()
    } finally {
      this.#stopUpkeep.abort()
      await Promise.all(this.#upkeepTasks)
    }
  }

  async #archiveUntilStopped(): Promise<never> {
    const resumedCheck = await this.#start(await this.#findBranch())
    this.#upkeepTasks.push(
      this.upkeep.deletePeriodically(() => this.#nowMs()),
      resumedCheck.done.then(() => this.upkeep.verifyPeriodically()),
    )
    const index = this.#upkeepTasks.length
    for (;;) {
      this.#upkeepTasks[index] = this.upkeep.deleteExpired(this.#nowMs())
      await this.#writeGeneration().catch((error: unknown) => this.#moveAfterConflict(error))
      await this.#upkeepTasks[index]
    }
  }

  /** Writes the open generation to its end, and opens the next. */
  async #writeGeneration(): Promise<void> {
    const { signal } = this.options
    const current = defined(this.#current, 'a generation is open')
    const ending = await this.#follow(current)
    if (ending === 'other history' && this.#mustLeaveBranch(current)) {
      await this.#start(await this.#findBranch(true))
      return
    }
    const { writer } = current
    const isGap = ending === 'gap' || ending === 'other history'
    if (isGap) await this.#recordGap()
    writer.cutSegment({ sealed: true })
    await this.#flush(writer, signal)
    if (typeof ending === 'object') return this.#commit(ending.base)
    const base = await this.#saveBaseWithRetries(writer.stored.generation + 1, signal)
    await this.#commit(base, isGap ? undefined : writer.stored, ending === 'other history')
  }

  /** An archiver that has followed the generation is its owner's, and displaces no other by staying. */
  #mustLeaveBranch({ writer, resumedAt }: OpenGeneration): boolean {
    const cluster = this.#cluster
    const owner = this.#owner
    if (writer.position !== resumedAt || cluster === undefined || owner === undefined) return false
    return mustLeaveBranch(cluster, owner, this.options)
  }

  /**
   * A clone that has every archived change looks like a restart, so its archiver continues the branch. This archiver then finds a
   * start there that its cluster lacks, and writes to another branch.
   * @throws `error`, unless that is its cause
   */
  async #moveAfterConflict(error: unknown): Promise<void> {
    if (!(error instanceof ArchiveInUse) || this.options.signal.aborted) throw error
    this.#current = undefined
    const branch = await this.#findBranch()
    if (branch.archive.location === this.#archive.location) throw error
    await this.#start(branch)
  }

  /** Changes nothing in an archive that the archiver may not write to. */
  async #findBranch(needsNewBranch = false): Promise<ArchiveState> {
    const { archive: root, client, signal } = this.options
    await this.#retryWhileSlow(() => readStatus(client, signal))
    const cluster = await this.#retryWhileSlow(() => readWriter(client, signal))
    await root.createDirectory()
    const branch = await findOwnBranch(root, cluster, this.options, needsNewBranch)
    this.#cluster = cluster
    return branch
  }

  /** Opens a generation. */
  async #start({ archive, nextId, owner, newest, damage }: ArchiveState): Promise<{ readonly done: Promise<void> }> {
    const { archive: root, logger, signal } = this.options
    this.#current = undefined
    this.#archive = archive
    this.#owner = owner
    if (archive !== root) {
      logger.info("writing to a branch, next to another cluster's generations", { location: archive.location })
      await archive.createDirectory()
      if (owner === undefined) this.#countGap()
    }
    await this.#retryAfterFreeingSpace(() => checkStore(archive, logger))
    this.upkeep.reportDamage(damage)
    if (newest !== undefined && damage.length === 0 && !newest.last.sealed) return this.#resume(newest)
    const base = await this.#retryAfterFreeingSpace(() => this.#retryWhileSlow(() => this.#saveBase(nextId, signal)))
    await this.#commit(base, newest?.last)
    return { done: Promise.resolve() }
  }

  /**
   * A cluster that appears at the endpoints continues this branch. That displaces no archiver, because this one was the owner's.
   * @throws OtherCluster unless that cluster may write to the archive
   */
  #admit(cluster: Writer): void {
    const owner = this.#owner
    if (owner !== undefined && !mayShareArchive(cluster, owner, this.options))
      throw otherClusterError(this.#archive, owner.clusterId, cluster.clusterId)
    this.#cluster = cluster
  }

  /** A restored or forced cluster can have the cluster ID and every archived row, and still needs a generation of its own. */
  async #requireSameOrigin(signal: AbortSignal): Promise<void> {
    const owner = this.#owner
    if (owner?.origin === undefined) return
    const cluster = await readWriter(this.options.client, signal)
    if (cluster.clusterId === owner.clusterId && !isSameWriter(cluster, owner))
      throw new HistoryBroken(`the cluster's origin changed from ${owner.origin.id} to ${cluster.origin?.id}`)
  }

  /** Returns the verification of the generation, which may still be running. */
  async #resume({ generation, first, last }: GenerationExtent): Promise<{ readonly done: Promise<void> }> {
    const { logger, signal } = this.options
    const archive = this.#archive
    const done = this.upkeep.verifyResumed(generation)
    this.#upkeepTasks.push(done)
    using wait = new AbortScope(signal)
    await Promise.race([done, sleep(realClock, resumeCheckMs, wait.signal)])
    signal.throwIfAborted()
    const segment = await archive.readSegment(generation, last.number)
    this.#open(segment, first, segment.header)
    if (!this.upkeep.isDamaged(generation.id))
      logger.info('resuming the archive', { generation: generation.id, revision: last.revision })
    return { done }
  }

  /**
   * Commits a new generation by storing its segment 0.
   * @param previous the last segment of the previous generation. If `base` has the same cluster, revision and last row,
   * the new generation continues the same history.
   * @param isContradicted true if the cluster was found to lack changes of the previous generation
   */
  async #commit(base: SegmentHeader, previous?: SegmentHeader, isContradicted = false): Promise<void> {
    const continues = (['clusterId', 'revision', 'lastRowDigest'] as const).every(
      (field) => previous?.[field] === base[field],
    )
    const owner = this.#owner
    assert(base.generation > (owner?.generation ?? 0), 'a new generation follows all others', base.generation)
    const abandons = owner !== undefined && (isContradicted || base.revision < (previous?.revision ?? 0))
    const header = {
      ...base,
      history: continues && previous !== undefined ? previous.history : base.history,
      abandoned: abandons ? [...(owner.abandoned ?? []), owner.history] : owner?.abandoned,
    }
    const { logger, signal } = this.options
    const archive = this.#archive
    const segment = await encodeSegment(header, await compressRecords([]))
    await this.#retry('store a segment', signal, () => storeSegment(archive, segment))
    this.#open(segment, header)
    this.#owner = header
    if (abandons && owner.clusterId !== this.options.takeOver) {
      logger.warn("this cluster does not continue the archive's earlier generations, so they are kept", {
        advice: `once they may expire, add --take-over ${owner.clusterId}`,
      })
    }
    this.totals.baseSnapshots++
    logger.info('saved a base', { generation: header.generation, revision: header.revision, file: header.base })
  }

  #open(last: StoredSegment, first: SegmentHeader, resumedAt?: SegmentHeader): void {
    const { clock = realClock } = this.options
    const archive = this.#archive
    this.#current = { writer: new ChainWriter(archive, last, clock), baseTimeMs: first.timeMs, resumedAt }
  }

  /** Writes a generation until it has to be sealed. */
  async #follow(generation: OpenGeneration): Promise<Ending> {
    const { recipients = [], logger, signal } = this.options
    const { writer } = generation
    if (this.upkeep.isDamaged(writer.stored.generation)) return this.#awaitDamage(writer, signal)
    if (String(writer.stored.recipients ?? []) !== String(recipients)) {
      logger.info('the recipients have changed; saving a new base')
      return 'new recipients'
    }
    const follower = new ChangeFollower(this.options, writer.position, writer)
    const stop = new AbortScope(signal)
    const tasks = [
      this.#retry('follow the cluster', stop.signal, async () => {
        await this.#requireSameOrigin(stop.signal)
        return follower.run(stop.signal)
      }),
      this.#storeSegments(writer, stop.signal),
      this.#saveNextBase(generation, stop.signal),
      this.#awaitDamage(writer, stop.signal),
    ] as const
    try {
      return await Promise.race(tasks)
    } catch (error) {
      if (!(error instanceof HistoryBroken)) throw error
      logger.warn('the archive has a gap; saving a new base', { reason: error.message })
      return error instanceof HistoryCompacted ? 'gap' : 'other history'
    } finally {
      stop.abort()
      await Promise.allSettled(tasks)
    }
  }

  /** If another cluster has appeared at the endpoints, the generation stays open for the return of its own. */
  async #recordGap(): Promise<void> {
    const { client, signal } = this.options
    this.#countGap()
    await this.#retry('reach the cluster', signal, async () => this.#admit(await readWriter(client, signal)))
  }

  #countGap(): void {
    this.totals.gaps++
    this.lastGapMs = Date.now()
  }

  async #awaitDamage({ stored: { generation } }: ChainWriter, signal: AbortSignal): Promise<'damage'> {
    await waitUntil(() => this.upkeep.isDamaged(generation), signal)
    this.options.logger.error('the newest generation is damaged; saving a new base', { generation })
    return 'damage'
  }

  async #storeSegments(writer: ChainWriter, signal: AbortSignal): Promise<never> {
    const { segmentIntervalMs, logger } = this.options
    let reportedOffsetMs = 0
    for (let dueMs = realClock.monotonicMs() + segmentIntervalMs; ;) {
      await sleep(realClock, Math.min(pollMs, segmentIntervalMs), signal)
      signal.throwIfAborted()
      if (realClock.monotonicMs() >= dueMs) {
        dueMs = realClock.monotonicMs() + segmentIntervalMs
        const { offsetMs } = writer.clock
        const hasStepped = (offsetMs === 0) !== (reportedOffsetMs === 0)
        if (hasStepped) logger.warn(`the system clock ${offsetMs === 0 ? 'has returned' : 'was stepped'}`, { offsetMs })
        reportedOffsetMs = offsetMs
        // The stored records are not all restorable by time if the last segment was cut before a slow poll had finished.
        const { timeMs, receivedMs = timeMs } = writer.stored
        const nextHeartbeatMs = receivedMs > timeMs ? receivedMs : timeMs + heartbeatMs
        const isHeartbeatDue = writer.completeUntilMs >= nextHeartbeatMs && !writer.hasQueuedSegments
        if (writer.hasRecords || hasStepped || isHeartbeatDue) writer.cutSegment()
      }
      await this.#flush(writer, signal)
    }
  }

  /**
   * Saves the next base when it is due, then waits until the current generation has caught up with that base. The
   * current generation keeps recording throughout, so no revision is missed.
   */
  async #saveNextBase(current: OpenGeneration, signal: AbortSignal): Promise<Ending> {
    const { writer } = current
    const { generation, history } = writer.stored
    await this.#retry('check for a base request', signal, () => this.#waitUntilBaseIsDue(current, signal))
    const base = await this.#saveBaseWithRetries(generation + 1, signal)
    const savedMs = writer.clock.nowMs()
    await waitUntil(() => writer.position.revision >= base.revision && writer.confirmedMs >= savedMs, signal)
    return { base: { ...base, history } }
  }

  async #waitUntilBaseIsDue({ writer, baseTimeMs }: OpenGeneration, signal: AbortSignal): Promise<void> {
    const { baseIntervalMs, segmentIntervalMs, logger } = this.options
    const archive = this.#archive
    const request = baseRequestName(writer.stored.generation + 1)
    for (;;) {
      const remainingMs = baseTimeMs + baseIntervalMs - writer.clock.nowMs()
      if (remainingMs <= 0 || writer.clock.steppedForMs >= clockStepMsMax) return
      if (await archive.exists(request)) break
      await sleep(realClock, Math.min(remainingMs, Math.max(pollMs, segmentIntervalMs), requestPollMsMax), signal)
      signal.throwIfAborted()
    }
    logger.info('a base was requested')
    await archive.remove(request).catch((error: unknown) => logger.warn('cannot delete the request', { error }))
  }

  #saveBaseWithRetries(generation: number, signal: AbortSignal): Promise<SegmentHeader> {
    return this.#retry('save a base', signal, () => this.#saveBase(generation, signal))
  }

  async #saveBase(generation: number, signal: AbortSignal): Promise<SegmentHeader> {
    const archive = this.#archive
    const base = await saveBase({ ...this.options, archive }, generation, signal).catch(async (error: unknown) => {
      // An archiver that was killed may have left a base behind, which retention removes only after the next commit.
      if (isOutOfSpace(error)) await deleteUncommittedBases(archive)
      throw error
    })
    this.#admit(base)
    return base
  }

  #retryWhileSlow<T>(attempt: () => Promise<T>): Promise<T> {
    const { waitForClusterMs: startupMs = 0, signal } = this.options
    const onRetry = (error: unknown): void => this.#noteFailure('reach the cluster', error)
    return retryWhileSlow(attempt, { clock: realClock, startupMs, onRetry, signal })
  }

  /** The first writes are not retried without limit, so that a wrong setting makes the archiver exit. */
  async #retryAfterFreeingSpace<T>(write: () => Promise<T>): Promise<T> {
    try {
      return await write()
    } catch (error) {
      if (!isOutOfSpace(error)) throw error
      this.options.logger.warn('the storage is full; deleting expired files', { error })
      await deleteUncommittedBases(this.#archive)
      await this.upkeep.deleteExpired(this.#nowMs())
      return write()
    }
  }

  /** Logs a warning while the store hangs, because a request to S3 takes minutes to time out. */
  async #flush(writer: ChainWriter, signal: AbortSignal): Promise<void> {
    if (!writer.hasQueuedSegments) return
    const { logger } = this.options
    const warning = realClock.every(slowStoreMs, () =>
      logger.warn('still waiting for the store', { revision: writer.stored.revision }),
    )
    try {
      await this.#retry('store a segment', signal, () => writer.flush())
    } finally {
      warning.cancel()
    }
  }

  async #storeRemaining(): Promise<void> {
    const writer = this.#current?.writer
    if (writer === undefined || writer.stored.sealed) return
    if (writer.hasRecords || (!writer.hasQueuedSegments && writer.completeUntilMs > writer.stored.timeMs))
      writer.cutSegment()
    await writer.flush()
    this.options.logger.info('stopped', { revision: writer.stored.revision })
  }

  /** The generation's clock ignores a step of the system clock, which could otherwise expire the whole archive. */
  #nowMs(): number {
    return this.#current?.writer.clock.nowMs() ?? (this.options.clock ?? realClock).wallMs()
  }

  #noteFailure(action: string, error: unknown): void {
    this.totals.failures++
    this.lastFailure = { message: `cannot ${action}: ${errorMessage(error)}`, atMs: realClock.monotonicMs() }
    this.options.logger.warn(`cannot ${action}; retrying`, { error })
  }

  async #retry<T>(action: string, signal: AbortSignal, attempt: () => Promise<T>): Promise<T> {
    for (let failures = 0; ; failures++) {
      signal.throwIfAborted()
      const startMs = realClock.monotonicMs()
      try {
        const result = await attempt()
        if (failures > 0) this.options.logger.info(`able to ${action} again`)
        return result
      } catch (error) {
        if ([ArchiveInUse, HistoryBroken, OtherCluster].some((type) => error instanceof type) || signal.aborted)
          throw error
        this.#noteFailure(action, error)
      }
      if (realClock.monotonicMs() - startMs > heartbeatMs) failures = 0
      await sleep(realClock, backOffMs(failures, 100, 5000, Math.random()), signal)
    }
  }
}

async function waitUntil(isDone: () => boolean, signal: AbortSignal): Promise<void> {
  while (!isDone()) {
    await sleep(realClock, pollMs, signal)
    signal.throwIfAborted()
  }
}
