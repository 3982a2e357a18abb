/**
 * Keeps an archive up to date until it is stopped.
 *
 * It resumes the newest generation if that is possible, and otherwise saves a base. Failures of the cluster and of the
 * store are retried without limit once the first requests have succeeded.
 */
import { backOffMs } from '../../base/back-off.ts'
import { AbortScope } from '../../client/background.ts'
import { realClock, sleep } from '../../platform/io/clock.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { type Archive, ArchiveDamaged } from './archive.ts'
import { saveBase } from './base.ts'
import { ArchiveInUse, ChainWriter, type StoredSegment, storeSegment } from './chain-writer.ts'
import { ChangeFollower, HistoryBroken, type SourceAccess } from './follower.ts'
import { applyRetention, type Retention } from './retention.ts'
import { compressRecords, type SegmentHeader, UnknownFormat } from './segment.ts'
import { readStatus } from './source.ts'

export interface ArchiverOptions extends SourceAccess {
  readonly archive: Archive
  readonly segmentIntervalMs: number
  /** A new base is saved when the current base is this old. */
  readonly baseIntervalMs: number
  readonly retention: Retention
  readonly logger: Logger
  /** Stops the archiver, which first stores what it has received. */
  readonly signal: AbortSignal
}

/** An idle archiver writes an empty segment this often, so that recent times stay restorable. */
const heartbeatMs = 60_000
const pollMs = 50
const slowStoreMs = 10_000

/** The generation that is being written. */
interface OpenGeneration {
  readonly writer: ChainWriter
  readonly baseTimeMs: number
}

export class Archiver {
  readonly totals = { baseSnapshots: 0, gaps: 0, failures: 0 }
  readonly #options: ArchiverOptions
  readonly #startMs = Date.now()
  #writer: ChainWriter | undefined

  constructor(options: ArchiverOptions) {
    this.#options = options
  }

  /** The newest stored revision. */
  get revision(): number {
    return this.#writer?.stored.revision ?? 0
  }

  /** The last time at which the archive is known to have held every change. */
  get completeUntilMs(): number {
    const writer = this.#writer
    const isBehind = writer?.hasRecords || writer?.hasQueuedSegments
    return (isBehind ? writer?.stored : writer?.position)?.timeMs ?? this.#startMs
  }

  /** @throws ArchiveInUse; Error if the cluster or the store fails at the start, or the store at the final write */
  async run(): Promise<void> {
    const { archive, client, signal } = this.#options
    let deletion: Promise<void> | undefined
    try {
      await readStatus(client, signal)
      await archive.createDirectory()
      const { nextId, resumed, sealed } = await this.#findNewest()
      let current = resumed ?? (await this.#commit(await saveBase(archive, client, nextId, signal), sealed))
      for (;;) {
        deletion = this.#deleteExpired()
        const nextBase = await this.#follow(current)
        await deletion
        const { writer } = current
        writer.cutSegment({ sealed: true })
        await this.#flush(writer, signal)
        const id = writer.stored.generation + 1
        const base = nextBase ?? (await this.#retry('save a base', signal, () => saveBase(archive, client, id, signal)))
        current = await this.#commit(base)
      }
    } catch (error) {
      if (!signal.aborted || error instanceof ArchiveInUse) throw error
    }
    await this.#storeRemaining()
    await deletion
  }

  async #findNewest(): Promise<{
    readonly nextId: number
    readonly resumed?: OpenGeneration
    readonly sealed?: SegmentHeader
  }> {
    const { archive, logger } = this.#options
    const generation = (await archive.list()).generations.at(-1)
    if (generation === undefined) return { nextId: 1 }
    const nextId = generation.id + 1
    try {
      const first = await archive.readSegment(generation, 0)
      const last = await archive.readSegment(generation, generation.segments.length - 1)
      if (!(await archive.exists(first.header.base))) throw archive.damageError(first.header.base, 'is missing')
      if (last.header.number !== generation.segments.at(-1))
        throw new ArchiveDamaged(`generation ${generation.id} lacks a segment`)
      if (last.header.sealed) return { nextId, sealed: last.header }
      logger.info('resuming the archive', { generation: generation.id, revision: last.header.revision })
      return { nextId, resumed: this.#open(last, first.header) }
    } catch (error) {
      if (!(error instanceof ArchiveDamaged) || error.cause instanceof UnknownFormat) throw error
      logger.error('the newest generation is damaged; saving a new base', { error: error.message })
      return { nextId }
    }
  }

  /**
   * Commits a new generation by storing its segment 0.
   * @param previous the last segment of the previous generation. If `base` has the same cluster, revision and last row,
   * the new generation continues the same history.
   */
  async #commit(base: SegmentHeader, previous?: SegmentHeader): Promise<OpenGeneration> {
    const continues = (['clusterId', 'revision', 'lastRowDigest'] as const).every(
      (field) => previous?.[field] === base[field],
    )
    const header = continues && previous !== undefined ? { ...base, history: previous.history } : base
    const { archive, logger, signal } = this.#options
    const body = await compressRecords([])
    const digest = await this.#retry('store a segment', signal, () => storeSegment(archive, header, body))
    this.totals.baseSnapshots++
    logger.info('saved a base', { generation: header.generation, revision: header.revision, file: header.base })
    return this.#open({ header, digest }, header)
  }

  #open(last: StoredSegment, first: SegmentHeader): OpenGeneration {
    this.#writer = new ChainWriter(this.#options.archive, last)
    return { writer: this.#writer, baseTimeMs: first.timeMs }
  }

  /** Writes a generation until it has to be sealed. Returns the next base, or undefined after `HistoryBroken`. */
  async #follow(generation: OpenGeneration): Promise<SegmentHeader | undefined> {
    const { logger, signal } = this.#options
    const { writer } = generation
    const follower = new ChangeFollower(this.#options, writer.position, writer)
    const stop = new AbortScope(signal)
    const tasks = [
      this.#retry('follow the cluster', stop.signal, () => follower.run(stop.signal)),
      this.#storeSegments(writer, stop.signal),
      this.#saveNextBase(generation, stop.signal),
    ] as const
    try {
      return await Promise.race(tasks)
    } catch (error) {
      if (!(error instanceof HistoryBroken)) throw error
      this.totals.gaps++
      logger.warn('the archive has a gap; saving a new base', { reason: error.message })
      return undefined
    } finally {
      stop.abort()
      await Promise.allSettled(tasks)
    }
  }

  async #storeSegments(writer: ChainWriter, signal: AbortSignal): Promise<never> {
    const { segmentIntervalMs } = this.#options
    for (let dueMs = realClock.monotonicMs() + segmentIntervalMs; ; ) {
      await sleep(realClock, Math.min(pollMs, segmentIntervalMs), signal)
      signal.throwIfAborted()
      if (realClock.monotonicMs() >= dueMs) {
        dueMs = realClock.monotonicMs() + segmentIntervalMs
        if (writer.hasRecords || writer.position.timeMs - writer.stored.timeMs >= heartbeatMs) writer.cutSegment()
      }
      await this.#flush(writer, signal)
    }
  }

  /**
   * Saves the next base when it is due, then waits until the current generation has caught up with that base. The
   * current generation keeps recording throughout, so no revision is missed.
   */
  async #saveNextBase({ writer, baseTimeMs }: OpenGeneration, signal: AbortSignal): Promise<SegmentHeader> {
    const { archive, client, baseIntervalMs } = this.#options
    await sleep(realClock, Math.max(0, baseTimeMs + baseIntervalMs - Date.now()), signal)
    const { generation, history } = writer.stored
    const base = await this.#retry('save a base', signal, () => saveBase(archive, client, generation + 1, signal))
    while (writer.position.revision < base.revision || writer.position.timeMs < base.timeMs) {
      await sleep(realClock, pollMs, signal)
      signal.throwIfAborted()
    }
    return { ...base, history }
  }

  /** A failure only delays the deletion until the next base, so it must not stop the archiver. */
  async #deleteExpired(): Promise<void> {
    const { archive, retention, logger } = this.#options
    try {
      for (const generation of await applyRetention(archive, retention, Date.now()))
        logger.info('deleted an old base', { generation })
    } catch (error) {
      this.totals.failures++
      logger.warn('cannot delete old files', { error })
    }
  }

  /** Logs a warning while the store hangs, because a request to S3 takes minutes to time out. */
  async #flush(writer: ChainWriter, signal: AbortSignal): Promise<void> {
    if (!writer.hasQueuedSegments) return
    const { logger } = this.#options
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
    const writer = this.#writer
    if (writer === undefined || writer.stored.sealed) return
    if (writer.hasRecords || (!writer.hasQueuedSegments && writer.position.timeMs > writer.stored.timeMs))
      writer.cutSegment()
    await writer.flush()
    this.#options.logger.info('stopped', { revision: writer.stored.revision })
  }

  async #retry<T>(action: string, signal: AbortSignal, attempt: () => Promise<T>): Promise<T> {
    for (let failures = 0; ; failures++) {
      signal.throwIfAborted()
      const startMs = realClock.monotonicMs()
      try {
        const result = await attempt()
        if (failures > 0) this.#options.logger.info(`able to ${action} again`)
        return result
      } catch (error) {
        if (error instanceof ArchiveInUse || error instanceof HistoryBroken || signal.aborted) throw error
        this.totals.failures++
        this.#options.logger.warn(`cannot ${action}; retrying`, { error })
      }
      if (realClock.monotonicMs() - startMs > heartbeatMs) failures = 0
      await sleep(realClock, backOffMs(failures, 100, 5000, Math.random()), signal)
    }
  }
}
