/** The archiver's background work on the stored files: retention and verification. A failure never stops the archiver. */
import { SerialQueue } from '../../base/serial-queue.ts'
import { realClock, sleep } from '../../platform/io/clock.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import type { TakeOver } from '../lineage/ownership.ts'
import type { Writer } from '../lineage/records.ts'
import { type Archive, type ArchiveDamaged, type Generation, StoreUnavailable } from './archive.ts'
import { Inventories } from './inventory.ts'
import { applyRetention, expireOtherBranches, type Retention } from './retention.ts'
import type { SegmentHeader } from './segment.ts'
import { type Verification, verifyArchive, verifyGeneration } from './verify.ts'

export interface UpkeepOptions extends TakeOver {
  readonly archive: Archive
  readonly retention: Retention
  /** How often the whole archive is verified. With 0, only a resumed generation is. */
  readonly verifyIntervalMs: number
  readonly logger: Logger
}

/** The branch that the archiver writes, and its cluster. */
export interface UpkeepScope {
  readonly archive: Archive
  readonly cluster: Writer
}

/** Generations expire with age, also while a full disk prevents a new base. */
const retentionIntervalMs = 600_000
const verifyRetryMs = 60_000

export class Upkeep {
  failures = 0
  /** The end of the newest part of the archive that a verification found restorable. */
  verified: SegmentHeader | undefined
  readonly #options: UpkeepOptions
  readonly #scope: () => UpkeepScope
  readonly #signal: AbortSignal
  readonly #deletions = new SerialQueue()
  readonly #inventories = new Inventories()
  #damage: readonly ArchiveDamaged[] = []

  constructor(options: UpkeepOptions, scope: () => UpkeepScope, signal: AbortSignal) {
    this.#options = options
    this.#scope = scope
    this.#signal = signal
  }

  get damagedFiles(): number {
    return this.#damage.length
  }

  isDamaged(generation: number): boolean {
    return this.#damage.some((damage) => damage.generation === generation)
  }

  reportDamage(damage: readonly ArchiveDamaged[]): void {
    this.#damage = damage
    for (const { message } of damage) this.#options.logger.error('the archive is damaged', { error: message })
  }

  deleteExpired(nowMs: number): Promise<void> {
    const { archive: root, logger, takeOver, takeOverRestored } = this.#options
    return this.#deletions.run(async () => {
      await this.#attempt('delete old files', async () => {
        const { archive, cluster } = this.#scope()
        const retention = { ...this.#options.retention, owner: { cluster, takeOver, takeOverRestored } }
        const deleted = await applyRetention(archive, retention, nowMs, this.#signal, this.#inventories)
        for (const generation of deleted) logger.info('deleted an old base', { generation })
        this.#damage = this.#damage.filter(({ generation }) => !deleted.includes(generation))
        for await (const { location, generations } of expireOtherBranches(
          root,
          archive,
          retention,
          nowMs,
          this.#signal,
          this.#inventories,
        ))
          logger.info('deleted old bases of another branch', { location, generations })
      })
    })
  }

  /** Runs until the signal aborts. */
  async deletePeriodically(nowMs: () => number): Promise<void> {
    for (;;) {
      await sleep(realClock, retentionIntervalMs, this.#signal)
      if (this.#signal.aborted) return
      await this.deleteExpired(nowMs())
    }
  }

  verifyResumed(generation: Generation): Promise<void> {
    return this.#verify(() => verifyGeneration(this.#scope().archive, generation, { signal: this.#signal }))
  }

  /** Runs until the signal aborts. Starts with a verification, so that frequent restarts cannot postpone it. */
  async verifyPeriodically(): Promise<void> {
    const { verifyIntervalMs } = this.#options
    while (verifyIntervalMs > 0 && !this.#signal.aborted) {
      await this.#verify(() => verifyArchive(this.#scope().archive, this.#signal))
      await sleep(realClock, verifyIntervalMs, this.#signal)
    }
  }

  /** Repeats a verification until the store has returned every file. */
  async #verify(read: () => Promise<Verification>): Promise<void> {
    const verify = async (): Promise<void> => {
      const { extents, damage } = await read()
      for (const error of damage) if (error instanceof StoreUnavailable) throw error
      this.reportDamage(damage)
      this.verified = extents.at(-1)?.last
      this.#options.logger.info('verified', { revision: this.verified?.revision, damagedFiles: damage.length })
    }
    while (!this.#signal.aborted && !(await this.#attempt('verify the archive', verify)))
      await sleep(realClock, verifyRetryMs, this.#signal)
  }

  async #attempt(action: string, work: () => Promise<void>): Promise<boolean> {
    try {
      await work()
      return true
    } catch (error) {
      if (this.#signal.aborted) return false
      this.failures++
      this.#options.logger.warn(`cannot ${action}`, { error })
      return false
    }
  }
}
