/**
 * Delivers spans to a collector. A retryable failure is retried after the delay that the collector requests, or with
 * exponential backoff. A requested delay applies to all requests. The queue is bounded in both size and age.
 */

import { backOffMs } from '../../base/back-off.ts'
import { assertCount } from '../../base/bookkeeping.ts'
import { realClock, sleep } from '../io/clock.ts'
import type { CollectorClient, ExportResult } from './export-result.ts'

export interface DeliveryLimits {
  /** Limit on the total size of queued and in-flight requests. Further requests are dropped. */
  readonly bytesMax: number
  /** Requests older than this are not retried. */
  readonly maxAgeMs: number
  readonly initialBackoffMs: number
  readonly maxBackoffMs: number
}

const defaultLimits: DeliveryLimits = {
  bytesMax: 4 << 20,
  maxAgeMs: 120_000,
  initialBackoffMs: 1_000,
  maxBackoffMs: 30_000,
}

const maxConcurrentRequests = 4

/** Receives delivery problems. */
export interface DeliveryListener {
  /** The spans will be retried. */
  delayed(error: Error): void
  lost(error: Error): void
  /** The collector accepted the request but rejected some spans or, if `rejected` is 0, returned a warning. */
  partialSuccess(rejected: number, remark: string): void
}

interface QueuedRequest {
  readonly request: Uint8Array
  readonly sinceMs: number
}

/** A configuration error, such as a certificate without its key, is a permanent failure. */
function toPermanentFailure(error: Error): ExportResult {
  return { kind: 'permanent', error }
}

export class SpanDelivery {
  readonly #client: CollectorClient
  readonly #listener: DeliveryListener
  readonly #limits: DeliveryLimits
  readonly #closing = new AbortController()
  readonly #waiting: QueuedRequest[] = []
  readonly #senders = new Set<Promise<void>>()
  #bytes = 0
  /** The collector requested that nothing be sent before this time. */
  #pausedUntilMs = 0

  constructor(client: CollectorClient, listener: DeliveryListener, limits: Partial<DeliveryLimits> = {}) {
    this.#client = client
    this.#listener = listener
    this.#limits = { ...defaultLimits, ...limits }
  }

  /** @param request an `ExportTraceServiceRequest` */
  send(request: Uint8Array): void {
    if (this.#bytes + request.length > this.#limits.bytesMax) {
      this.#listener.lost(new Error(`the export queue is full (${this.#bytes} bytes of spans)`))
      return
    }
    this.#bytes += request.length
    this.#waiting.push({ request, sinceMs: performance.now() })
    if (this.#senders.size >= maxConcurrentRequests) return
    const sender = this.#sendAll().finally(() => this.#senders.delete(sender))
    this.#senders.add(sender)
  }

  /** Stops retrying, and resolves once every pending request has been delivered or dropped. */
  async close(): Promise<void> {
    this.#closing.abort()
    await Promise.all(this.#senders)
    this.#client.close()
  }

  async #sendAll(): Promise<void> {
    for (let next = this.#waiting.shift(); next !== undefined; next = this.#waiting.shift()) {
      await this.#deliver(next)
      this.#bytes -= next.request.length
      assertCount('undelivered span bytes', this.#bytes)
    }
  }

  async #deliver({ request, sinceMs }: QueuedRequest): Promise<void> {
    let error = new Error('the collector is throttling exports')
    for (let retries = 0; ; retries++) {
      await this.#pause(this.#pausedUntilMs - performance.now())
      if (performance.now() < this.#pausedUntilMs) return this.#listener.lost(error)
      const result = await this.#client.send(request).catch(toPermanentFailure)
      if (result.kind === 'accepted') {
        if (result.rejected > 0 || result.remark !== '') this.#listener.partialSuccess(result.rejected, result.remark)
        return
      }
      error = result.error
      if (result.kind === 'permanent') return this.#listener.lost(error)
      const nowMs = performance.now()
      // Add jitter so that members do not retry in lockstep.
      const delayMs = backOffMs(retries, this.#limits.initialBackoffMs, this.#limits.maxBackoffMs, Math.random())
      const waitMs = Math.max(result.waitMs ?? 0, delayMs)
      if (result.waitMs) this.#pausedUntilMs = Math.max(this.#pausedUntilMs, nowMs + result.waitMs)
      const isLast = this.#closing.signal.aborted || nowMs + waitMs - sinceMs > this.#limits.maxAgeMs
      if (isLast) return this.#listener.lost(error)
      this.#listener.delayed(error)
      await this.#pause(waitMs)
    }
  }

  /** Sleeps, but returns immediately on close. */
  async #pause(ms: number): Promise<void> {
    if (ms > 0) await sleep(realClock, ms, this.#closing.signal)
  }
}
