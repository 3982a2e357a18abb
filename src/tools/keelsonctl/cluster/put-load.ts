/** Generates and measures a load of puts from many clients, for the `check` commands. */
import { randomBytes } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import type { Client } from '../../../client/index.ts'

export interface LoadOptions {
  readonly clients: readonly Client[]
  readonly prefix: string
  readonly keyBytes: number
  readonly valueBytes: number
  /** The total rate over all clients. Unlimited if undefined. */
  readonly perSecond?: number
  /** Stop after this many puts. By default, run until the signal aborts. */
  readonly count?: number
  readonly signal: AbortSignal
  readonly onPut?: () => void
}

export interface LoadResult {
  /** Successful puts per second. */
  readonly perSecond: number
  readonly slowestSeconds: number
  /** The standard deviation of put latency. */
  readonly deviationSeconds: number
  /** The count of each error message. */
  readonly errors: ReadonlyMap<string, number>
}

/** Puts that were due while all clients were busy are still sent if they are at most this late. */
const catchUpMs = 10

/** Puts random keys until the count is reached or the signal aborts, then waits for the puts in flight. */
export async function runPuts(options: LoadOptions): Promise<LoadResult> {
  const { clients, prefix, keyBytes, valueBytes, perSecond, count = Number.POSITIVE_INFINITY, signal } = options
  const value = Buffer.alloc(valueBytes)
  const seconds: number[] = []
  const errors = new Map<string, number>()
  const start = performance.now()
  const limiter = perSecond === undefined ? undefined : new PutRateLimiter(perSecond)
  let sent = 0
  const worker = async (client: Client): Promise<void> => {
    for (;;) {
      if (limiter !== undefined) await limiter.next()
      if (signal.aborted || sent >= count) return
      sent++
      const key = Buffer.alloc(keyBytes)
      randomBytes(Math.min(8, keyBytes)).copy(key)
      const began = performance.now()
      try {
        await client.kv.put(Buffer.concat([Buffer.from(prefix), key]), value)
        seconds.push((performance.now() - began) / 1000)
      } catch (error) {
        if (!(error instanceof Error)) throw error
        errors.set(error.message, (errors.get(error.message) ?? 0) + 1)
      }
      options.onPut?.()
    }
  }
  await Promise.all(clients.map(worker))
  return { ...statistics(seconds), perSecond: (seconds.length * 1000) / (performance.now() - start), errors }
}

function statistics(seconds: readonly number[]): { slowestSeconds: number; deviationSeconds: number } {
  const mean = seconds.reduce((total, each) => total + each, 0) / Math.max(1, seconds.length)
  const squares = seconds.reduce((total, each) => total + (each - mean) ** 2, 0)
  const slowestSeconds = seconds.reduce((slowest, each) => Math.max(slowest, each), 0)
  return { slowestSeconds, deviationSeconds: Math.sqrt(squares / Math.max(1, seconds.length)) }
}

/** Paces callers at a steady rate, with a small burst allowance after idle time. */
class PutRateLimiter {
  readonly #everyMs: number
  #nextMs = performance.now()

  constructor(perSecond: number) {
    this.#everyMs = 1000 / perSecond
  }

  async next(): Promise<void> {
    const now = performance.now()
    this.#nextMs = Math.max(this.#nextMs, now - catchUpMs) + this.#everyMs
    const waitMs = this.#nextMs - now
    if (waitMs >= 1) await pause(waitMs)
  }
}
