/**
 * Gives all deferrable work one budget per event loop iteration, and rotates it between clients.
 *
 * A write needs several iterations: to be read, proposed, synced and applied, and for its response. Its latency is therefore a
 * multiple of the length of an iteration. Watch rounds, list chunks, searches, snapshots, compaction and checkpoints
 * run here, in small jobs, so that together they add about a millisecond to each iteration. Raft messages, writes,
 * small reads and lease renewals do not pass through the scheduler.
 *
 * Work is measured in bytes sent, and other work is converted to bytes (`workCost`). Measuring time would be more
 * exact, but a seed would then no longer determine the order of events in the simulator.
 */
import type { Client } from './clients.ts'
import { FairQueue } from './fair-queue.ts'

const KiB = 1024

/** The costs of work other than copying and sending bytes. */
export const workCost = {
  /** The budget of one iteration, and the cost of a slice of a scan: about a millisecond. */
  slice: 256 * KiB,
  /** Encoding and sending one message, apart from its size. */
  message: 2 * KiB,
  /** Serving a small request. */
  request: 12 * KiB,
  /** Reading one key for a response, apart from its size. */
  key: 128,
} as const

/** Requests may raise the budget of an iteration to this many slices. */
const slicesMax = 8

/** Does a small amount of work, and returns its cost. It must not throw, except for a broken invariant. */
export type Job = () => number

export class WorkScheduler {
  readonly #soon: (next: () => void) => void
  readonly #jobs = new FairQueue<Job>(workCost.slice / 4)
  #isScheduled = false
  /** The cost of the work that ran without waiting in this iteration. */
  #inlineCost = 0
  /** The budget that `credit` has added to this iteration. */
  #extraBudget = 0

  /** @param soon runs a callback in the next event loop iteration */
  constructor(soon: (next: () => void) => void) {
    this.#soon = soon
  }

  /** The number of jobs that are waiting. */
  get waiting(): number {
    return this.#jobs.length
  }

  /** True if work that is usually small may run immediately. Report its cost to `chargeInline`. */
  get mayRunInline(): boolean {
    return this.#inlineCost < workCost.slice
  }

  chargeInline(cost: number): void {
    this.#inlineCost += cost
    this.#scheduleIteration()
  }

  /** Runs the job in the client's turn, never synchronously. */
  schedule(client: Client, job: Job): void {
    this.#jobs.push(client, job)
    this.#scheduleIteration()
  }

  /**
   * Resolves in the client's turn. The caller may then do work of the given cost.
   * @param weight how many times the cost counts against the client's share. It counts once against the iteration's budget.
   */
  turn(client: Client, cost: number = workCost.slice, weight = 1): Promise<void> {
    return new Promise((resolve) => {
      this.schedule(client, () => {
        resolve()
        this.#jobs.charge((weight - 1) * cost)
        return cost
      })
    })
  }

  /**
   * Enlarges this iteration's budget by the cost of work that does not wait for a turn. With a fixed budget, lists, watch
   * events and compaction would get a smaller share of the thread the busier the member is.
   */
  credit(cost: number): void {
    if (this.#jobs.length > 0) this.#extraBudget += cost
  }

  #scheduleIteration(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    this.#soon(this.#runIteration)
  }

  readonly #runIteration = (): void => {
    let budget = Math.min(workCost.slice + this.#extraBudget, slicesMax * workCost.slice)
    this.#extraBudget = 0
    while (budget > 0) {
      const job = this.#jobs.shift()
      if (job === undefined) break
      const cost = Math.max(job(), workCost.message)
      this.#jobs.charge(cost)
      budget -= cost
    }
    this.#inlineCost = 0
    this.#isScheduled = false
    if (this.#jobs.length > 0) this.#scheduleIteration()
  }
}
