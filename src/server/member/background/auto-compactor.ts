/**
 * Auto-compaction, with the intervals of etcd's `v3compactor`.
 *
 * In `periodic` mode the interval is the period, capped at one hour. The revision is sampled ten times per interval.
 * Compaction goes to the revision sampled about one period ago, first one period after startup and then once per
 * interval. A failed compaction is retried at the next sample. `revision` mode keeps a fixed number of revisions and
 * checks every five minutes.
 *
 * Every member samples but only the leader compacts, so a leader change causes no delay. A revision that the previous
 * leader already compacted counts as success.
 */
import type { RequestError } from '../../../base/errors.ts'
import type { Clock, Timer } from '../../../platform/io/clock.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'

export type AutoCompaction =
  | { readonly mode: 'off' }
  | { readonly mode: 'periodic'; readonly periodMs: number }
  | { readonly mode: 'revision'; readonly revisions: number }

export interface CompactorOptions {
  readonly policy: AutoCompaction
  readonly clock: Clock
  readonly logger: Logger
  readonly revision: () => number
  /** The highest revision that may be compacted at the moment. Unlimited by default. */
  readonly limit?: () => number
  readonly compact: (revision: number, finish: (error: RequestError | undefined) => void) => void
}

const hourMs = 3_600_000
const revisionCheckMs = 5 * 60_000
const samplesPerInterval = 10

export class AutoCompactor {
  readonly #options: CompactorOptions
  #timer: Timer | undefined
  #leading = false
  /** Sampled revisions, oldest first. */
  readonly #samples: number[] = []
  /** When the last compaction succeeded, or this member started. */
  #lastMs = 0
  #hasCompacted = false
  #running = false
  #lastRevision = 0

  constructor(options: CompactorOptions) {
    this.#options = options
  }

  start(): void {
    const { policy, clock, revision } = this.#options
    this.#lastMs = clock.monotonicMs()
    if (policy.mode === 'periodic') {
      const { periodMs } = policy
      const intervalMs = Math.min(periodMs, hourMs)
      const sampleMs = intervalMs / samplesPerInterval
      const maxSamples = Math.floor(periodMs / sampleMs) + 1
      this.#samples.push(revision())
      this.#timer = clock.every(sampleMs, () => this.#onSample({ periodMs, intervalMs, maxSamples }))
    } else if (policy.mode === 'revision') {
      this.#timer = clock.every(revisionCheckMs, () => {
        if (this.#leading) this.#compactTo(revision() - policy.revisions)
      })
    }
  }

  stop(): void {
    this.#timer?.cancel()
  }

  onLeader(isLeader: boolean): void {
    this.#leading = isLeader
  }

  #onSample({ periodMs, intervalMs, maxSamples }: { periodMs: number; intervalMs: number; maxSamples: number }): void {
    const { clock, revision } = this.#options
    const [oldest] = this.#samples
    // Allow half a sample interval of slack, so that a slightly early timer does not cause a delay of a whole sample.
    const sinceMs = clock.monotonicMs() - this.#lastMs + intervalMs / samplesPerInterval / 2
    const due = sinceMs >= (this.#hasCompacted ? intervalMs : periodMs)
    if (this.#leading && due && oldest !== undefined) this.#compactTo(oldest)
    this.#samples.push(revision())
    if (this.#samples.length > maxSamples) this.#samples.shift()
  }

  #compactTo(wanted: number): void {
    const revision = Math.min(wanted, this.#options.limit?.() ?? wanted)
    if (this.#running || revision <= 0 || revision === this.#lastRevision) return
    const { logger, clock, policy, compact } = this.#options
    const logFields = { revision, ...retentionLogFields(policy) }
    logger.info(`starting auto ${policy.mode} compaction`, logFields)
    const startedMs = clock.monotonicMs()
    this.#running = true
    compact(revision, (error) => {
      this.#running = false
      if (error !== undefined && error.reason !== 'Compacted') {
        logger.warn(`failed auto ${policy.mode} compaction`, { ...logFields, error })
        return
      }
      this.#lastRevision = revision
      this.#lastMs = clock.monotonicMs()
      this.#hasCompacted = true
      const took = `${Math.round(this.#lastMs - startedMs)}ms`
      logger.info(`completed auto ${policy.mode} compaction`, { ...logFields, took })
    })
  }
}

function retentionLogFields(policy: AutoCompaction): Record<string, unknown> {
  if (policy.mode === 'periodic') return { 'compact-period': `${policy.periodMs / 1000}s` }
  return policy.mode === 'revision' ? { 'revision-compaction-retention': policy.revisions } : {}
}
