import { formatKey } from '../../../base/format-key.ts'
import type { Clock } from '../../../platform/io/clock.ts'
import type { CommandRequest } from '../../../protocols/api/calls/member-port.ts'
import { RequestError } from '../../../rules/errors.ts'
import { formatRetryAdvice } from '../../../rules/write-rate.ts'
import type { Excess } from '../../../state/mvcc/types/requests.ts'
import type { Finish } from '../loop/proposals.ts'
import type { StateMachine } from '../state/state-machine.ts'
import { WriteRateLimiter } from './write-rate-limiter.ts'

/** The writes that this member has rejected under one quota, by the limit that they exceeded. */
export type Rejections = Record<Excess['resource'] | 'rate', number>

/** The latest write that a quota has rejected on this member. */
export interface RecentRejection {
  readonly prefix: string
  readonly limit: keyof Rejections
  readonly agoMs: number
}

const recentMs = 60_000

/** Applies the write rates of prefix quotas, and builds and counts the errors of rejected writes. */
export class QuotaEnforcer {
  readonly rates: WriteRateLimiter
  readonly #machine: StateMachine
  readonly #clock: Clock
  readonly #rejections = new Map<string, Rejections>()
  readonly #latest = new Map<string, { readonly limit: keyof Rejections; readonly atMs: number }>()

  constructor(machine: StateMachine, clock: Clock) {
    this.#machine = machine
    this.#clock = clock
    this.rates = new WriteRateLimiter({
      usage: machine.store.state.usage,
      nowMs: () => clock.monotonicMs(),
      memberCount: () => machine.membership.members().length,
    })
    for (const { prefix } of machine.quotas.list()) this.onChanged(prefix)
  }

  rejectionsOf(prefix: string): Readonly<Rejections> | undefined {
    return this.#rejections.get(prefix)
  }

  /** Covers the last minute, but not the time before a quota was last set. */
  recentRejections(): RecentRejection[] {
    const nowMs = this.#clock.monotonicMs()
    return [...this.#latest]
      .map(([prefix, { limit, atMs }]) => ({ prefix, limit, agoMs: nowMs - atMs }))
      .filter(({ agoMs }) => agoMs < recentMs)
  }

  /**
   * Applies the write rates to a command that is about to be proposed.
   * @returns the callback to propose the command with, or undefined if `finish` will receive a rejection instead
   */
  admit(request: CommandRequest, finish: Finish): Finish | undefined {
    const reservation = this.rates.plan(request)
    if (reservation === undefined) return finish
    const full = this.rates.reserve(reservation)
    if (full === undefined) {
      return (error, result) => {
        this.rates.release(reservation)
        finish(error, result)
      }
    }
    const { prefix, bytesPerSecond, usedBytes, waitMs } = full
    this.#countRejection(prefix, 'rate')
    const detail =
      `prefix ${formatKey(prefix)} is limited to ${bytesPerSecond} bytes per second and has just written ` +
      `${usedBytes}: ${formatRetryAdvice(waitMs)}`
    setImmediate(() => finish(new RequestError('QuotaRateExceeded', { detail }), undefined))
    return undefined
  }

  /** Returns the error for a write of this member's client that a size limit has rejected. */
  onExcess({ prefix, resource, limit, used, added, needsAllowance }: Excess): RequestError {
    this.#countRejection(prefix, resource)
    const detail =
      `prefix ${formatKey(prefix)} is limited to ${limit} ${resource} and uses ${used}, and the request adds ${added}: ` +
      'delete keys, or raise the limit' +
      (needsAllowance ? '. Small updates are allowed once all members are up and run 0.9 or later' : '')
    return new RequestError('QuotaExceeded', { detail })
  }

  /** Called after the quota of a prefix was set or removed. */
  onChanged(prefix: string): void {
    const limits = this.#machine.quotas.limitsOf(prefix)
    this.rates.setRate(prefix, limits?.writeBytesPerSecond ?? 0)
    this.#latest.delete(prefix)
    if (limits === undefined) this.#rejections.delete(prefix)
    else if (!this.#rejections.has(prefix)) this.#rejections.set(prefix, { bytes: 0, keys: 0, rate: 0 })
  }

  #countRejection(prefix: string, limit: keyof Rejections): void {
    const rejections = this.#rejections.get(prefix)
    if (rejections === undefined) return
    rejections[limit]++
    this.#latest.set(prefix, { limit, atMs: this.#clock.monotonicMs() })
  }
}
