/**
 * Auto-compaction, with the intervals of etcd's `v3compactor`.
 *
 * In `periodic` mode the interval is the period, capped at one hour. The revision is sampled ten times per interval.
 * Compaction goes to the newest sample that is one period old, as soon as there is one and then once per interval. A
 * failed compaction is retried at the next sample. `revision` mode keeps a fixed number of revisions and checks every five
 * minutes.
 *
 * Every member samples but only the leader compacts, so a leader change causes no delay. A revision that the previous
 * leader already compacted counts as success.
 */

import type { Timer } from '../../../platform/io/clock.ts'
import type { RequestError } from '../../../rules/errors.ts'
import { RevisionSamples, type RevisionSamplesOptions } from './revision-samples.ts'

export type AutoCompaction =
  | { readonly mode: 'off' }
  | { readonly mode: 'periodic'; readonly periodMs: number }
  | { readonly mode: 'revision'; readonly revisions: number }

export interface CompactorOptions extends RevisionSamplesOptions {
  readonly policy: AutoCompaction
  /** The highest revision that may be compacted at the moment. Unlimited by default. */
  readonly limit?: () => number
  readonly compact: (revision: number, finish: (error: RequestError | undefined) => void) => void
}

const hourMs = 3_600_000
const revisionCheckMs = 5 * 60_000
const samplesPerInterval = 10
/** One early sample lets a member compact even if it never runs for a whole sample interval. */
const firstSampleMs = 10_000

export class AutoCompactor {
  readonly #options: CompactorOptions
  readonly #timers: Timer[] = []
  #leading = false
  #samples: RevisionSamples | undefined
  /** When the last compaction succeeded. */
  #lastMs = Number.NEGATIVE_INFINITY
  #running = false
  #lastRevision = 0

  constructor(options: CompactorOptions) {
    this.#options = options
  }

  start(): void {
    const { policy, clock, revision } = this.#options
    if (policy.mode === 'periodic') {
      const intervalMs = Math.min(policy.periodMs, hourMs)
      const sampleMs = intervalMs / samplesPerInterval
      const onSample = (): void => this.#onSample(intervalMs)
      this.#samples = new RevisionSamples(this.#options, policy.periodMs)
      this.#samples.start()
      this.#timers.push(clock.every(sampleMs, onSample))
      if (sampleMs > firstSampleMs) this.#timers.push(clock.setTimer(firstSampleMs, onSample))
    } else if (policy.mode === 'revision') {
      const check = (): void => {
        if (this.#leading) this.#compactTo(revision() - policy.revisions)
      }
      this.#timers.push(clock.every(revisionCheckMs, check))
    }
  }

  stop(): void {
    for (const timer of this.#timers) timer.cancel()
  }

  /** Saves the samples for the next start. Call it after `stop`. */
  async close(): Promise<void> {
    await this.#samples?.close()
  }

  onLeader(isLeader: boolean): void {
    this.#leading = isLeader
  }

  #onSample(intervalMs: number): void {
    const expired = this.#samples?.sample()
    // Allow half a sample interval of slack, so that a slightly early timer does not cause a delay of a whole sample.
    const sinceMs = this.#options.clock.monotonicMs() - this.#lastMs + intervalMs / samplesPerInterval / 2
    if (this.#leading && sinceMs >= intervalMs && expired !== undefined) this.#compactTo(expired)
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
      const took = `${Math.round(this.#lastMs - startedMs)}ms`
      logger.info(`completed auto ${policy.mode} compaction`, { ...logFields, took })
    })
  }
}

function retentionLogFields(policy: AutoCompaction): Record<string, unknown> {
  if (policy.mode === 'periodic') return { 'compact-period': `${policy.periodMs / 1000}s` }
  return policy.mode === 'revision' ? { 'revision-compaction-retention': policy.revisions } : {}
}
