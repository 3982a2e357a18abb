/**
 * Keeps a lease alive by renewing it every third of its TTL. Renewals use one stream, which is reopened if it breaks.
 *
 *   await using alive = client.leases.keepAlive(id)
 *   await work({ signal: alive.lost })
 */

import type * as grpc from '@grpc/grpc-js'
import { errorMessage } from '../base/error-message.ts'
import {
  type LeaseKeepAliveRequestInit,
  type LeaseKeepAliveResponse,
  LeaseService,
} from '../generated/etcdserverpb/lease.ts'
import { nodeTimerMsMax, realClock, sleep } from '../platform/io/clock.ts'
import { hasReason, type Reason, RequestError } from '../rules/errors.ts'
import { checkOptions, must, type OptionRules } from './arguments.ts'
import { AbortScope, withDeadline } from './background.ts'
import { captureCallers, messageWithCause } from './call-errors.ts'
import { callError, isTransient } from './errors.ts'
import { type Header, headerOrDefault } from './header.ts'
import { rejectedTokensMax } from './login.ts'
import type { CallOptions } from './options.ts'
import { retryDelayMs } from './retry.ts'
import type { OpenStream, Transport } from './transport.ts'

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
  /**
   * The lease's remaining TTL, after which `lost` aborts if the first renewal gets no response. The default is the TTL of a
   * recent grant by this client, or else the sum of the dial and request timeouts.
   */
  readonly ttlSeconds?: number | undefined
}

const keepAliveRules: OptionRules<KeepAliveOptions> = {
  onRenewed: must.function,
  requireLeader: must.boolean,
  ttlSeconds: must.integer,
}

/**
 * A renewal without a response is sent again on a new stream, because a follower can wait longer than the TTL for a failed
 * leader. The timeout grows with the round trip, so that a slow link still renews.
 */
const renewalTimeoutMsMin = 2000

/** etcd gives this error, with the code Unknown, if its leader is deposed during a renewal. The lease lives on. */
const deposedLeaderText = 'not a primary lessor'

type RenewalStream = OpenStream<grpc.ClientDuplexStream<LeaseKeepAliveRequestInit, LeaseKeepAliveResponse>>

/** Renews a lease at every third of its TTL, also across a failover. */
export class KeepAlive implements AsyncDisposable {
  /**
   * Aborts when the lease no longer exists, or may have expired because no renewal got a response for a whole TTL. The
   * abort reason is then `LeaseNotFound`. It also aborts after an error that a retry cannot fix, and when the client is closed.
   * Closing the keep-alive does not abort it.
   */
  readonly lost: AbortSignal
  /** Resolves when renewal has stopped for any reason. Never rejects. */
  readonly done: Promise<void>
  readonly #lost = new AbortController()
  readonly #closed = new AbortController()
  readonly #transport: Transport
  readonly #id: bigint
  readonly #options: KeepAliveOptions
  /** Fires when the lease has not been renewed for a whole TTL, or when the TTL stays unknown for too long. */
  #watchdog: NodeJS.Timeout | undefined
  #expiresAtMs = Number.POSITIVE_INFINITY
  #renewalTimeoutMs = renewalTimeoutMsMin
  /** The error of the latest attempt, if that attempt has failed. */
  #failure: unknown

  constructor(transport: Transport, id: bigint, options: KeepAliveOptions, grantedTtlSeconds?: number) {
    this.#transport = transport
    this.#id = id
    this.#options = checkOptions('leases.keepAlive', options, keepAliveRules)
    const ttlSeconds = options.ttlSeconds ?? grantedTtlSeconds
    if (ttlSeconds === undefined) this.#limitFirstRenewal(Math.min(transport.callMsMax, nodeTimerMsMax))
    else this.#resetWatchdog(Math.min(ttlSeconds * 1000, nodeTimerMsMax))
    this.lost = this.#lost.signal
    this.done = this.#run()
  }

  /** Like `lost.aborted`, but also true if the event loop was blocked past the TTL and no timer has run since. */
  get mayHaveExpired(): boolean {
    return this.lost.aborted || realClock.monotonicMs() >= this.#expiresAtMs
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
    let rejectedTokens = 0
    for (let attempt = 1; !signal.aborted; attempt++) {
      let opened: RenewalStream | undefined
      try {
        const { requireLeader } = this.#options
        opened = await this.#transport.duplexStream(LeaseService.methods.leaseKeepAlive, { signal, requireLeader })
        // A broken stream ends the wait for the next renewal, so that a failover does not use up the rest of the TTL.
        using intact = new AbortScope(signal)
        opened.stream.on('error', () => intact.abort())
        for await (const { renewal, roundTripMs } of this.#renewals(opened, signal)) {
          if (renewal.ttlSeconds <= 0) throw new RequestError('LeaseNotFound')
          attempt = 0
          rejectedTokens = 0
          this.#failure = undefined
          const ttlMs = Math.min(renewal.ttlSeconds * 1000, nodeTimerMsMax)
          // The server may have reset the TTL as soon as the request was sent, so count the TTL from then. Counting
          // from the response could let a lock's holder continue after the next holder has started. Only the first
          // renewal of a lease whose TTL was unknown counts from the response.
          const elapsedMs = this.#expiresAtMs === Number.POSITIVE_INFINITY ? 0 : roundTripMs
          this.#resetWatchdog(ttlMs, elapsedMs)
          this.#options.onRenewed?.(renewal)
          await sleep(realClock, Math.max(0, ttlMs / 3 - elapsedMs), intact.signal)
        }
      } catch (error) {
        if (signal.aborted) break
        this.#failure = error
        if (!isTransient(error) && errorMessage(error) !== deposedLeaderText) {
          if (!this.#transport.forgetToken(error, opened) || ++rejectedTokens === rejectedTokensMax)
            this.#lost.abort(error)
          continue
        }
      }
      await sleep(realClock, retryDelayMs(Math.max(1, attempt)), signal)
    }
    clearTimeout(this.#watchdog)
    if (closed.aborted && !this.#closed.signal.aborted) this.#lost.abort(closed.reason)
  }

  /** Sends one renewal per iteration. Throws the error that ends the stream. */
  async *#renewals(
    { stream }: RenewalStream,
    signal: AbortSignal,
  ): AsyncGenerator<{ readonly renewal: Renewal; readonly roundTripMs: number }> {
    const cancel = () => stream.cancel()
    const responses: AsyncIterator<LeaseKeepAliveResponse> = stream[Symbol.asyncIterator]()
    signal.addEventListener('abort', cancel, { once: true })
    try {
      for (;;) {
        signal.throwIfAborted()
        const sentMs = realClock.monotonicMs()
        stream.write({ id: this.#id })
        const next = await withDeadline(responses.next(), sentMs + this.#renewalTimeoutMs)
        if (next.done === true) return
        const roundTripMs = realClock.monotonicMs() - sentMs
        this.#renewalTimeoutMs = Math.max(renewalTimeoutMsMin, 2 * roundTripMs)
        yield { renewal: toRenewal(next.value), roundTripMs }
      }
    } catch (error) {
      if (hasReason(error, 'DeadlineExceeded')) this.#renewalTimeoutMs *= 2
      throw callError(error)
    } finally {
      signal.removeEventListener('abort', cancel)
      stream.cancel()
    }
  }

  #limitFirstRenewal(limitMs: number): void {
    const giveUp = () => this.#giveUp('DeadlineExceeded', `no response to the first lease renewal for ${limitMs} ms`)
    this.#watchdog = setTimeout(giveUp, limitMs)
  }

  #resetWatchdog(ttlMs: number, elapsedMs = 0): void {
    this.#expiresAtMs = realClock.monotonicMs() + ttlMs - elapsedMs
    clearTimeout(this.#watchdog)
    const giveUp = () => this.#giveUp('LeaseNotFound', `no response to lease renewals for ${ttlMs} ms`)
    this.#watchdog = setTimeout(giveUp, Math.max(0, ttlMs - elapsedMs))
  }

  /** No server has sent this error, so an application gets the reason with the client's own words. */
  #giveUp(reason: Reason, silence: string): void {
    const error = new RequestError(reason, { cause: new Error(silence) })
    if (this.#transport.explainsErrors) {
      const failure = this.#failure === undefined ? '' : `: ${messageWithCause(this.#failure)}`
      error.message = `the lease ${this.#id.toString(16)} may have expired: ${silence}${failure}`
    }
    this.#lost.abort(captureCallers(error))
  }
}

/** Renews a lease once, on a dedicated stream. A renewal is safe to repeat, so it is retried like a read. */
export async function renewOnce(transport: Transport, id: bigint, options: CallOptions): Promise<Renewal> {
  const method = LeaseService.methods.leaseKeepAlive
  // etcd's gRPC proxy cancels a half-closed stream before it responds.
  const responses = transport.readStream(method, { id }, { timeoutMs: 5000, ...options }, { halfClose: false })
  for await (const response of responses) return toRenewal(response)
  throw new RequestError('Canceled')
}

function toRenewal({ header, id, ttl }: LeaseKeepAliveResponse): Renewal {
  return { header: headerOrDefault(header), id, ttlSeconds: ttl }
}
