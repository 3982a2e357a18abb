import { remotePollIntervalMs } from '../../operations/follower/state-poller.ts'
import type { Clock } from '../../platform/io/clock.ts'
import { ReplicaError } from './errors.ts'
import type { LocalCluster } from './local-cluster.ts'

/** Writes wait until the copy has caught up, so a promotion or a demotion starts only below this lag. */
export const pauseLagMs = 1_000
/** How long a hash comparison waits for the copy to catch up. */
export const catchUpMs = 30_000

/** @throws ReplicaError unless the copy catches up within `timeoutMs` */
export async function waitForCopy(
  local: LocalCluster,
  hasCaughtUp: () => boolean,
  { signal, timeoutMs }: { readonly signal: AbortSignal; readonly timeoutMs: number },
): Promise<void> {
  if (await local.waitUntil(hasCaughtUp, { signal, timeoutMs })) return
  throw new ReplicaError(
    `the copy is more than ${timeoutMs / 1000} s behind: wait until it has caught up, or reduce the write rate`,
  )
}

/** The leader's knowledge of the remote cluster, for the status. */
export class Progress {
  readonly #clock: Clock
  /** When the primary's revision was sampled, for the latest sample that the copy has reached. */
  #reachedSampleMs: number
  #lastDelayMs = 0
  remoteRevision = 0
  contactTimeMs = 0
  /** The wall time up to which all of the primary's revisions have been copied, or 0 before the first sample. */
  copiedTimeMs = 0
  /** The current failure, or '' if there is none. */
  error = ''
  /** The revisions that wait for something that this cluster lacks. `error` then gives the reason. */
  blockedRevisions = 0
  /** Describes the state that the copy lacks. */
  warnings: readonly string[] = []
  remoteAlarms: readonly string[] = []

  constructor(clock: Clock) {
    this.#clock = clock
    this.#reachedSampleMs = clock.monotonicMs()
  }

  /**
   * How long the copy took to reach the last sampled revision. The next sample is due one poll interval later. While
   * the copy has not reached it, the lag grows by the time that it is overdue.
   */
  get lagMs(): number {
    const overdueMs = this.#clock.monotonicMs() - this.#reachedSampleMs - this.#lastDelayMs - remotePollIntervalMs
    return Math.round(this.#lastDelayMs + Math.max(0, overdueMs))
  }

  onContact(remoteRevision: number): void {
    this.remoteRevision = remoteRevision
    this.contactTimeMs = this.#clock.wallMs()
  }

  /** Records that the copy has reached the revision that the primary had at `sampleMs`. */
  onReached(sampleMs: number): void {
    this.#reachedSampleMs = sampleMs
    this.#lastDelayMs = this.#clock.monotonicMs() - sampleMs
    this.copiedTimeMs = Math.floor(this.#clock.wallMs() - this.#lastDelayMs)
  }
}
