/**
 * Leader election among controllers, using a Lease (coordination.k8s.io).
 *
 * The election avoids duplicate work but is not needed for safety. Every step is safe to run concurrently with another
 * controller's, so if a faulty clock lets two controllers lead, at worst a member rejects a step as outdated.
 *
 * The Lease is reconciled like any other object: read it, plan a write with a pure function, and make that write unless
 * the Lease has changed meanwhile.
 *
 * Clocks are never compared: a standby controller uses its own clock to measure how long the Lease is unchanged.
 */

import type { Clock } from '../../platform/io/clock.ts'
import type { LeaseClient, LeaseRecord, LeaseSpec } from './model/kube.ts'

export interface ControllerLeaseOptions {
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

type Goal = 'hold' | 'release'

interface LeaseObservation {
  readonly record: LeaseRecord | undefined
  /** How long this controller has seen the same resource version. */
  readonly unchangedMs: number
}

/** What the Lease means to one controller. A missing Lease is vacant, and so is one that its holder has not renewed in time. */
function classify({ record, unchangedMs }: LeaseObservation, identity: string): 'own' | 'vacant' | 'taken' {
  if (record === undefined) return 'vacant'
  if (record.holder === identity) return 'own'
  return record.holder === '' || unchangedMs >= record.durationSeconds * 1000 ? 'vacant' : 'taken'
}

/** Returns the Lease to write, or undefined to leave it as it is. */
function planLease(
  goal: Goal,
  observation: LeaseObservation,
  { identity, durationMs }: Pick<ControllerLeaseOptions, 'identity' | 'durationMs'>,
): LeaseSpec | undefined {
  // The first holder of a new Lease is not a transition.
  const transitions = observation.record?.transitions ?? -1
  const held = { holder: identity, durationSeconds: Math.ceil(durationMs / 1000) }
  const plans = {
    own: { hold: { ...held, transitions }, release: { holder: '', durationSeconds: 1, transitions } },
    vacant: { hold: { ...held, transitions: transitions + 1 }, release: undefined },
    taken: { hold: undefined, release: undefined },
  }
  return plans[classify(observation, identity)][goal]
}

export class ControllerLease {
  readonly #options: ControllerLeaseOptions
  #seen: { readonly version?: string; readonly sinceMs: number } = { sinceMs: 0 }
  /** While this controller leads: the time from which an error ends its leadership. */
  #graceEndMs: number | undefined

  constructor(options: ControllerLeaseOptions) {
    this.#options = options
  }

  get leading(): boolean {
    return this.#graceEndMs !== undefined
  }

  /** Takes or renews the Lease, unless another controller holds it. Call it about every two seconds. */
  async hold(): Promise<void> {
    const { clock, renewDeadlineMs, onError } = this.#options
    // Other controllers may see the write long before its response arrives, so the time counts from before the request.
    const graceEndMs = clock.monotonicMs() + renewDeadlineMs
    try {
      this.#leadUntil((await this.#reconcile('hold')) ? graceEndMs : undefined)
    } catch (error) {
      onError(error)
      if (clock.monotonicMs() >= (this.#graceEndMs ?? 0)) this.#leadUntil(undefined)
    }
  }

  /** Stops leading and vacates the Lease, so that another controller need not wait for it to expire. */
  async release(): Promise<void> {
    this.#leadUntil(undefined)
    await this.#reconcile('release')
  }

  /** Returns true if it wrote the Lease. */
  async #reconcile(goal: Goal): Promise<boolean> {
    const observation = await this.#observe()
    const planned = planLease(goal, observation, this.#options)
    return planned !== undefined && this.#options.lease.write(planned, observation.record)
  }

  async #observe(): Promise<LeaseObservation> {
    const record = await this.#options.lease.read()
    const nowMs = this.#options.clock.monotonicMs()
    if (record !== undefined && record.version !== this.#seen.version)
      this.#seen = { version: record.version, sinceMs: nowMs }
    return { record, unchangedMs: nowMs - this.#seen.sinceMs }
  }

  #leadUntil(graceEndMs: number | undefined): void {
    const wasLeading = this.leading
    this.#graceEndMs = graceEndMs
    if (this.leading !== wasLeading) this.#options.onLeading(this.leading)
  }
}
