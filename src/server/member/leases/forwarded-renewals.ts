/**
 * Batches the lease renewals that a follower forwards to the leader. Renewals that arrive while a call is in flight
 * share the next call, so ten thousand clients cost the leader about one call per millisecond instead of ten thousand
 * per second.
 *
 * The response has the TTLs in the order of the request's IDs: 0 for an unknown lease, -1 to renew it separately, and
 * one of `denialTtls` if the caller may not renew it.
 *
 * Renewing an expired lease blocks until the lease is revoked, and a few other renewals wait for the leader's disk. To
 * avoid delaying the batch, such a lease is retried in a separate call.
 */

import { assertCount } from '../../../base/bookkeeping.ts'
import type { Renewal } from '../../../consensus/peer/call-messages.ts'
import type { Clock, Timer } from '../../../platform/io/clock.ts'
import type { Lessor } from './lessor.ts'

/** How long a batch waits for the renewals that depend on the leader's disk. */
const applyWaitMs = 500
/** Maximum number of leases per call. */
const batchMax = 2000
/** Two calls can be in flight while the next batch accumulates. */
const callsInFlight = 2
export const renewSeparatelyTtl = -1
export const denialTtls = { PermissionDenied: -2, InvalidAuthToken: -3 } as const

type CallLeader = (renewals: readonly Renewal[]) => Promise<readonly bigint[]>

interface PendingRenewal extends Renewal {
  readonly resolve: (seconds: number) => void
  readonly reject: (error: unknown) => void
}

export class ForwardedRenewals {
  readonly #callLeader: CallLeader
  readonly #soon: (step: () => void) => void
  #waiting: PendingRenewal[] = []
  #inFlight = 0
  #scheduled = false

  /** @param soon runs a callback after the event loop has read all pending input */
  constructor(options: { callLeader: CallLeader; soon: (step: () => void) => void }) {
    this.#callLeader = options.callLeader
    this.#soon = options.soon
  }

  /**
   * Returns the renewed TTL in seconds, or one of the special values above. Rejects if the call fails.
   */
  renew(id: bigint, caller?: Renewal['caller']): Promise<number> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ id, caller, resolve, reject })
      this.#schedule()
    })
  }

  #schedule(): void {
    if (this.#scheduled || this.#inFlight === callsInFlight || this.#waiting.length === 0) return
    this.#scheduled = true
    this.#soon(() => {
      this.#scheduled = false
      this.#send()
    })
  }

  #send(): void {
    const batch = this.#waiting.splice(0, batchMax)
    this.#inFlight++
    this.#schedule()
    const settle = (finish: (waiting: PendingRenewal, i: number) => void): void => {
      this.#inFlight--
      assertCount('forwarded renewals', this.#inFlight)
      batch.forEach(finish)
      this.#schedule()
    }
    this.#callLeader(batch).then(
      (seconds) => {
        settle(({ resolve, reject }, i) => {
          const ttl = seconds[i]
          if (ttl === undefined)
            reject(new Error(`the leader returned ${seconds.length} results for ${batch.length} renewals`))
          else resolve(Number(ttl))
        })
      },
      (error: unknown) => settle(({ reject }) => reject(error)),
    )
  }
}

/** Handles a batch on the leader. */
export async function handleRenewalBatch(
  ids: readonly bigint[],
  lessor: Pick<Lessor, 'renew' | 'isExpired' | 'waitsForApply'>,
  clock: Pick<Clock, 'setTimer'>,
): Promise<bigint[]> {
  let timer: Timer | undefined
  let timeout: Promise<number> | undefined
  const renewed = ids.map((id) => {
    if (lessor.isExpired(id)) return renewSeparatelyTtl
    if (!lessor.waitsForApply(id)) return lessor.renew(id)
    timeout ??= new Promise((resolve) => {
      timer = clock.setTimer(applyWaitMs, () => resolve(renewSeparatelyTtl))
    })
    return Promise.race([lessor.renew(id), timeout])
  })
  try {
    return (await Promise.all(renewed)).map(BigInt)
  } finally {
    timer?.cancel()
  }
}
