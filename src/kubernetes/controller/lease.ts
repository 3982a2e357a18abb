/**
 * Leader election among controllers, using a Lease (coordination.k8s.io).
 *
 * The election avoids duplicate work but is not needed for safety. Every step is safe to run concurrently with another
 * controller's, so if a faulty clock lets two controllers lead, at worst a member rejects a step as outdated.
 *
 * Clocks are never compared: a standby controller uses its own clock to measure how long the Lease is unchanged.
 */
import type { Clock } from '../../platform/io/clock.ts'

export interface LeaseRecord {
  /** '' if the Lease is not held. */
  readonly holder: string
  readonly durationSeconds: number
  readonly transitions: number
  /** The resource version, which changes with each write. */
  readonly version: string
}

export interface LeaseClient {
  /** Returns undefined if the Lease does not exist. */
  read(): Promise<LeaseRecord | undefined>
  /** `previous` is the Lease as it was read. Returns false on a write conflict. */
  write(lease: Omit<LeaseRecord, 'version'>, previous: LeaseRecord | undefined): Promise<boolean>
}

export interface LeaderElectorOptions {
  readonly lease: LeaseClient
  readonly clock: Clock
  readonly identity: string
  /** How long the lease lasts without renewal. */
  readonly durationMs: number
  /** A holder that fails to renew for this long stops leading, before another controller can take over. */
  readonly renewDeadlineMs: number
  readonly onLeading: (leading: boolean) => void
  readonly onError: (error: unknown) => void
}

export class LeaderElector {
  readonly #options: LeaderElectorOptions
  #lastObserved: { readonly version: string; readonly sinceMs: number } | undefined
  #renewedAtMs = Number.NEGATIVE_INFINITY
  #leading = false

  constructor(options: LeaderElectorOptions) {
    this.#options = options
  }

  get leading(): boolean {
    return this.#leading
  }

  /** Tries to acquire or renew the lease. Call it about every two seconds. */
  async tryAcquireOrRenew(): Promise<void> {
    const { clock, renewDeadlineMs, onError } = this.#options
    const startMs = clock.monotonicMs()
    try {
      const acquired = await this.#acquire()
      if (acquired) this.#renewedAtMs = startMs
      this.#setLeading(acquired)
    } catch (error) {
      onError(error)
      if (clock.monotonicMs() - this.#renewedAtMs >= renewDeadlineMs) this.#setLeading(false)
    }
  }

  /** Releases the lease, so that another controller need not wait for it to expire. */
  async resign(): Promise<void> {
    const { lease, identity } = this.#options
    this.#setLeading(false)
    const current = await lease.read()
    if (current?.holder === identity) await lease.write({ ...current, holder: '', durationSeconds: 1 }, current)
  }

  async #acquire(): Promise<boolean> {
    const { lease, clock, identity, durationMs } = this.#options
    const current = await lease.read()
    const durationSeconds = Math.ceil(durationMs / 1000)
    if (current === undefined) return lease.write({ holder: identity, durationSeconds, transitions: 0 }, undefined)
    const now = clock.monotonicMs()
    if (this.#lastObserved?.version !== current.version) this.#lastObserved = { version: current.version, sinceMs: now }
    const isHolder = current.holder === identity
    const isFree = current.holder === '' || now - this.#lastObserved.sinceMs >= current.durationSeconds * 1000
    if (!isHolder && !isFree) return false
    const transitions = current.transitions + (isHolder ? 0 : 1)
    return lease.write({ holder: identity, durationSeconds, transitions }, current)
  }

  #setLeading(leading: boolean): void {
    if (this.#leading === leading) return
    this.#leading = leading
    this.#options.onLeading(leading)
  }
}
