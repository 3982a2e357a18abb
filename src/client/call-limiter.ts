/**
 * Limits the number of calls in flight, because a program may start 50,000 calls at once. Calls above the limit wait in
 * order, and their timeout starts when they are sent. Sending more at once would not finish them sooner, and they would
 * all time out together.
 */
import { assertCount } from '../base/bookkeeping.ts'

/** Enough to keep any server busy. */
const maxInFlight = 256

interface Waiting {
  /** Undefined if the call was aborted. */
  begin: (() => void) | undefined
}

export class CallLimiter {
  #inFlight = 0
  /** A FIFO queue whose head is at `#next`. A Set would have to skip all deleted entries to find its first one. */
  #waiting: Waiting[] = []
  #next = 0
  #paused: Promise<void> | undefined

  /**
   * Resolves when the call may be sent, with a function that releases its permit.
   * @throws the signal's reason
   */
  async acquire(signal: AbortSignal | undefined): Promise<() => void> {
    signal?.throwIfAborted()
    if (this.#inFlight >= maxInFlight) await this.#wait(signal)
    else {
      this.#inFlight++
      await this.#pause()
    }
    return () => this.#release()
  }

  /**
   * Waits until all calls started in this event loop iteration are queued. Nothing is sent before then anyway, and
   * queuing 50,000 calls on a busy machine could use up the timeout of the first calls.
   */
  #pause(): Promise<void> {
    this.#paused ??= new Promise((resolve) => {
      setImmediate(() => {
        this.#paused = undefined
        resolve()
      })
    })
    return this.#paused
  }

  #wait(signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      const onAbort = (): void => {
        waiting.begin = undefined
        reject(signal?.reason)
      }
      const waiting: Waiting = {
        begin: () => {
          signal?.removeEventListener('abort', onAbort)
          resolve()
        },
      }
      this.#waiting.push(waiting)
      signal?.addEventListener('abort', onAbort, { once: true })
    })
  }

  /** Passes the permit to the next waiting call. */
  #release(): void {
    for (let next = this.#waiting[this.#next]; next !== undefined; next = this.#waiting[this.#next]) {
      this.#next++
      if (this.#next >= 1024 && this.#next * 2 >= this.#waiting.length) {
        this.#waiting = this.#waiting.slice(this.#next)
        this.#next = 0
      }
      if (next.begin !== undefined) {
        next.begin()
        return
      }
    }
    this.#inFlight--
    assertCount('calls in flight', this.#inFlight)
  }
}
