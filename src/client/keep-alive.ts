/**
 * Keeps a lease alive by renewing it every third of its TTL. Renewals use one stream, which is reopened if it breaks.
 *
 *   await using alive = client.leases.keepAlive(id)
 *   await work({ signal: alive.lost })
 */

import { setTimeout as pause } from 'node:timers/promises'
import { RequestError } from '../base/errors.ts'
import { type LeaseKeepAliveResponse, LeaseService } from '../generated/etcdserverpb/lease.ts'
import { realClock, sleep } from '../platform/io/clock.ts'
import { checkOptions, must, type OptionRules } from './arguments.ts'
import { AbortScope } from './background.ts'
import { callError, isTransient } from './errors.ts'
import { type Header, headerOrDefault } from './header.ts'
import { retryDelayMs } from './retry.ts'
import type { CallOptions, Transport } from './transport.ts'

export interface Renewal {
  readonly header: Header
  readonly id: bigint
  /** The lease's new TTL. Zero or less means that the lease no longer exists. */
  readonly ttlSeconds: number
}

export interface KeepAliveOptions {
  /** Called after each renewal. */
  readonly onRenewed?: ((renewal: Renewal) => void) | undefined
  readonly requireLeader?: boolean | undefined
  /** The lease's remaining TTL, if known. `lost` then aborts in time even if the first renewal gets no response. */
  readonly ttlSeconds?: number | undefined
}

const keepAliveRules: OptionRules<KeepAliveOptions> = {
  onRenewed: must.function,
  requireLeader: must.boolean,
  ttlSeconds: must.integer,
}

/** Node's maximum timer delay, 24 days. Longer delays fire immediately, so a longer TTL is treated as this value. */
const timerMsMax = 2 ** 31 - 1

export class KeepAlive implements AsyncDisposable {
  /**
   * Aborts when the lease no longer exists, or may have expired because no renewal got a response for a whole TTL. The
   * abort reason is `LeaseNotFound` or the error that occurred. Closing the keep-alive does not abort it.
   */
  readonly lost: AbortSignal
  /** Resolves when renewal has stopped for any reason. Never rejects. */
  readonly done: Promise<void>
  readonly #lost = new AbortController()
  readonly #closed = new AbortController()
  readonly #transport: Transport
  readonly #id: bigint
  readonly #options: KeepAliveOptions
  /** Fires when the lease has not been renewed for a whole TTL. Unset until the TTL is known. */
  #watchdog: NodeJS.Timeout | undefined

  constructor(transport: Transport, id: bigint, options: KeepAliveOptions) {
    this.#transport = transport
    this.#id = id
    this.#options = checkOptions('leases.keepAlive', options, keepAliveRules)
    if (options.ttlSeconds !== undefined) this.#resetWatchdog(Math.min(options.ttlSeconds * 1000, timerMsMax))
    this.lost = this.#lost.signal
    this.done = this.#run()
  }

  /** Stops renewing. The lease lives on for its remaining TTL. */
  async close(): Promise<void> {
    this.#closed.abort()
    await this.done
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  async #run(): Promise<void> {
    const { closed } = this.#transport
    using scope = new AbortScope(this.#closed.signal, this.#lost.signal, closed)
    const { signal } = scope
    let tokenRefreshed = false
    for (let attempt = 1; !signal.aborted; attempt++) {
      try {
        const responses = renewals(this.#transport, this.#id, signal, this.#options.requireLeader)
        for await (const { renewal, roundTripMs } of responses) {
          if (renewal.ttlSeconds <= 0) throw new RequestError('LeaseNotFound')
          attempt = 0
          tokenRefreshed = false
          const ttlMs = Math.min(renewal.ttlSeconds * 1000, timerMsMax)
          // The server may have reset the TTL as soon as the request was sent, so count the TTL from then. Counting
          // from the response could let a lock's holder continue after the next holder has started. Only the first
          // renewal without a `ttlSeconds` option, when no watchdog runs yet, counts from the response.
          const elapsedMs = this.#watchdog === undefined ? 0 : roundTripMs
          this.#resetWatchdog(ttlMs, elapsedMs)
          this.#options.onRenewed?.(renewal)
          await pause(Math.max(0, ttlMs / 3 - elapsedMs), undefined, { signal })
        }
      } catch (error) {
        if (signal.aborted) break
        if (!isTransient(error)) {
          if (!tokenRefreshed && this.#transport.forgetToken(error)) tokenRefreshed = true
          else this.#lost.abort(error)
          continue
        }
      }
      await sleep(realClock, retryDelayMs(Math.max(1, attempt)), signal)
    }
    clearTimeout(this.#watchdog)
    if (closed.aborted && !this.#closed.signal.aborted) this.#lost.abort(closed.reason)
  }

  #resetWatchdog(ttlMs: number, elapsedMs = 0): void {
    clearTimeout(this.#watchdog)
    this.#watchdog = setTimeout(
      () => {
        const cause = new Error(`no response to lease renewals for ${ttlMs} ms`)
        this.#lost.abort(new RequestError('LeaseNotFound', { cause }))
      },
      Math.max(0, ttlMs - elapsedMs),
    )
  }
}

/** Renews a lease once, on a dedicated stream. */
export async function renewOnce(transport: Transport, id: bigint, options: CallOptions): Promise<Renewal> {
  try {
    return await renewOnStream(transport, id, options)
  } catch (error) {
    if (!transport.forgetToken(error)) throw error
    return renewOnStream(transport, id, options)
  }
}

async function renewOnStream(transport: Transport, id: bigint, options: CallOptions): Promise<Renewal> {
  const { stream } = await transport.duplexStream(LeaseService.methods.leaseKeepAlive, { timeoutMs: 5000, ...options })
  try {
    stream.write({ id })
    for await (const response of stream as AsyncIterable<LeaseKeepAliveResponse>) return toRenewal(response)
    throw new RequestError('Canceled')
  } catch (error) {
    throw callError(error)
  } finally {
    stream.cancel()
  }
}

/** Sends one renewal per iteration. Throws the error that ends the stream. */
async function* renewals(
  transport: Transport,
  id: bigint,
  signal: AbortSignal,
  requireLeader: boolean | undefined,
): AsyncGenerator<{ readonly renewal: Renewal; readonly roundTripMs: number }> {
  const { link, stream } = await transport.duplexStream(LeaseService.methods.leaseKeepAlive, { signal, requireLeader })
  const cancel = () => stream.cancel()
  signal.addEventListener('abort', cancel, { once: true })
  try {
    let sentMs = realClock.monotonicMs()
    stream.write({ id })
    if (signal.aborted) cancel()
    for await (const response of stream as AsyncIterable<LeaseKeepAliveResponse>) {
      yield { renewal: toRenewal(response), roundTripMs: realClock.monotonicMs() - sentMs }
      sentMs = realClock.monotonicMs()
      stream.write({ id })
    }
  } catch (error) {
    if (!signal.aborted) transport.leave(link)
    throw callError(error)
  } finally {
    signal.removeEventListener('abort', cancel)
    stream.cancel()
  }
}

function toRenewal({ header, id, ttl }: LeaseKeepAliveResponse): Renewal {
  return { header: headerOrDefault(header), id, ttlSeconds: ttl }
}
