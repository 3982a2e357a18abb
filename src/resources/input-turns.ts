/**
 * Resumes the connections that have read their share of an event loop iteration, one connection per client and
 * iteration. Up to `iterationsWaitedMax` busy connections therefore get their client no more input than one does.
 */
import type { Client } from './clients.ts'

/** The longest wait for one turn. It is bounded because the connection's lease renewals and pings wait too. */
export const iterationsWaitedMax = 32

interface Waiter {
  readonly resume: () => void
  readonly sinceIteration: number
}

export class InputTurns {
  readonly #soon: (next: () => void) => void
  /** By client, in the order of arrival. */
  readonly #waiting = new Map<string, Set<Waiter>>()
  #iteration = 0
  #isScheduled = false

  /** @param soon runs a callback in the next event loop iteration */
  constructor(soon: (next: () => void) => void) {
    this.#soon = soon
  }

  wait({ id }: Pick<Client, 'id'>, resume: () => void): { cancel(): void } {
    const waiters = this.#waiting.get(id) ?? new Set()
    const waiter = { resume, sinceIteration: this.#iteration }
    this.#waiting.set(id, waiters.add(waiter))
    this.#schedule()
    return { cancel: () => void waiters.delete(waiter) }
  }

  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    this.#soon(this.#runIteration)
  }

  readonly #runIteration = (): void => {
    this.#isScheduled = false
    this.#iteration++
    const due: Waiter[] = []
    for (const [id, waiters] of this.#waiting) {
      let isFirst = true
      for (const waiter of waiters) {
        if (!isFirst && this.#iteration - waiter.sinceIteration < iterationsWaitedMax) break
        isFirst = false
        waiters.delete(waiter)
        due.push(waiter)
      }
      if (waiters.size === 0) this.#waiting.delete(id)
    }
    if (this.#waiting.size > 0) this.#schedule()
    for (const { resume } of due) resume()
  }
}
