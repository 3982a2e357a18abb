import type { Clock } from '../../../platform/io/clock.ts'
import type { Finish } from '../loop/proposals.ts'

export interface BoundedBarrierOptions {
  readonly clock: Pick<Clock, 'setTimer'>
  readonly electionTimeoutMs: number
  readonly hasLeader: () => boolean
  /** Concurrent calls share one read index request. */
  readonly linearize: (finish: Finish) => void
}

/** A read barrier for requests that must also work without a quorum. A fault can delay them, but does not fail them. */
export class BoundedBarrier {
  readonly #options: BoundedBarrierOptions
  /** The number of read index requests that are still open after an election timeout. */
  #overdue = 0

  constructor(options: BoundedBarrierOptions) {
    this.#options = options
  }

  /**
   * Resolves with true once this member has applied everything that is committed now, and with false after a failure or an
   * election timeout. Returns undefined without a leader, and while an earlier wait is overdue: a client that sends its
   * requests one by one would otherwise wait that long for each.
   * @throws RequestError `Stopped`, because the member's state may since have been replaced
   */
  wait(): Promise<boolean> | undefined {
    const { clock, electionTimeoutMs, hasLeader, linearize } = this.#options
    if (this.#overdue > 0 || !hasLeader()) return undefined
    return new Promise((resolve, reject) => {
      let isOverdue = false
      const timer = clock.setTimer(electionTimeoutMs, () => {
        isOverdue = true
        this.#overdue++
        resolve(false)
      })
      linearize((error) => {
        timer.cancel()
        if (isOverdue) this.#overdue--
        if (error?.reason === 'Stopped') reject(error)
        else resolve(error === undefined)
      })
    })
  }

  /** Resolves with the result of `work`, or with undefined after an election timeout. */
  limit<T>(work: Promise<T>): Promise<T | undefined> {
    const { clock, electionTimeoutMs } = this.#options
    const timeout = Promise.withResolvers<undefined>()
    const timer = clock.setTimer(electionTimeoutMs, () => timeout.resolve(undefined))
    return Promise.race([work, timeout.promise]).finally(() => timer.cancel())
  }
}
