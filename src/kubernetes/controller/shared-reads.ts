/**
 * Limits the rate of live reads that callers can cause, without giving any caller an outdated result.
 *
 * Invariants:
 *  1. At most one read of each name starts per interval.
 *  2. A caller gets the result of a read that started after its call, at most one interval later.
 *
 * A rate limit that rejects or queues calls would let one caller crowd out the others.
 */
import { type Clock, sleep } from '../../platform/io/clock.ts'

export const readIntervalMs = 200

interface Interval<T> {
  readonly ended: Promise<void>
  /** The read for the calls that arrived during this interval. */
  next?: Promise<T>
}

export class SharedReads<T> {
  readonly #clock: Clock
  readonly #read: (name: string) => Promise<T>
  readonly #intervals = new Map<string, Interval<T>>()

  constructor(clock: Clock, read: (name: string) => Promise<T>) {
    this.#clock = clock
    this.#read = read
  }

  read(name: string): Promise<T> {
    const interval = this.#intervals.get(name)
    if (interval === undefined) return this.#start(name)
    interval.next ??= interval.ended.then(() => this.#start(name))
    return interval.next
  }

  #start(name: string): Promise<T> {
    const interval: Interval<T> = {
      ended: sleep(this.#clock, readIntervalMs).then(() => {
        if (interval.next === undefined) this.#intervals.delete(name)
      }),
    }
    this.#intervals.set(name, interval)
    return this.#read(name)
  }
}
