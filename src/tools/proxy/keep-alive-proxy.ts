/**
 * Lease keep-alives. The renewals of all clients share one stream to a member, and concurrent renewals of the same
 * lease are coalesced.
 *
 * A lease is renewed only when a client requests it: the proxy must not keep a lease alive after its owner is gone.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { callError, codeOf } from '../../client/errors.ts'
import { retryDelayMs } from '../../client/retry.ts'
import type { Transport } from '../../client/transport.ts'
import {
  type LeaseKeepAliveRequest,
  type LeaseKeepAliveResponse,
  type LeaseKeepAliveResponseInit,
  LeaseService,
} from '../../generated/etcdserverpb/lease.ts'
import type { BidiStream, Handlers } from '../../protocols/api/calls/service.ts'
import { Code, RequestError } from '../../rules/errors.ts'
import { createForwardingHandlers, type Rewrites, toClientError } from './forward.ts'

/** Maximum pending renewals per client. At this limit the client's stream is paused. */
const maxPendingRenewals = 256

export function leaseHandlers(transport: Transport, rewrites: Rewrites): Handlers<typeof LeaseService> {
  const renewals = new KeepAliveProxy(transport)
  return {
    ...createForwardingHandlers(LeaseService, transport, rewrites),
    leaseKeepAlive: (stream) => renewals.serve(stream),
  }
}

type RenewalCallback = (error: unknown, response: LeaseKeepAliveResponse | undefined) => void

/** The token and metadata with which a stream to a member is opened. */
interface StreamIdentity {
  readonly token: string | undefined
  readonly requireLeader: boolean
}

export class KeepAliveProxy {
  readonly #transport: Transport
  readonly #upstreams = new Map<string, UpstreamKeepAlive>()

  constructor(transport: Transport) {
    this.#transport = transport
  }

  /** Number of streams to members that are open or opening. */
  get upstreamCount(): number {
    return this.#upstreams.size
  }

  serve(stream: BidiStream<LeaseKeepAliveRequest, LeaseKeepAliveResponseInit>): void {
    const upstream = this.#getUpstream({
      token: stream.metadata('token'),
      requireLeader: stream.metadata('hasleader') === 'true',
    })
    let waiting = 0
    let halfClosed = false
    let full = false
    const updateFlowControl = (): void => {
      if (full || waiting >= maxPendingRenewals) stream.pause()
      else stream.resume()
    }
    upstream.clients++
    stream.onEnd(() => upstream.leave())
    stream.onDrain(() => {
      full = false
      updateFlowControl()
    })
    stream.listen({
      onMessage: ({ id }) => {
        waiting++
        if (waiting === maxPendingRenewals) updateFlowControl()
        upstream.renew(id, (error, response) => {
          waiting--
          if (stream.ended) return
          if (response === undefined) return stream.end(toClientError(error, stream))
          if (!stream.write(response)) full = true
          if (full || waiting === maxPendingRenewals - 1) updateFlowControl()
          if (halfClosed && waiting === 0) stream.end()
        })
      },
      onHalfClose: () => {
        halfClosed = true
        if (waiting === 0) stream.end()
      },
    })
  }

  #getUpstream(identity: StreamIdentity): UpstreamKeepAlive {
    const key = JSON.stringify([identity.token ?? null, identity.requireLeader])
    const known = this.#upstreams.get(key)
    if (known !== undefined) return known
    const upstream = new UpstreamKeepAlive(this.#transport, identity, () => this.#upstreams.delete(key))
    this.#upstreams.set(key, upstream)
    return upstream
  }
}

/** One keep-alive stream to a member. If it breaks, it is reopened and the pending renewals are resent. */
class UpstreamKeepAlive {
  /** Number of client streams that share this stream. */
  clients = 0
  readonly #transport: Transport
  readonly #identity: StreamIdentity
  readonly #onUnused: () => void
  readonly #waiting = new Map<bigint, RenewalCallback[]>()
  readonly #closed = new AbortController()
  #send: ((id: bigint) => void) | undefined
  #running = false

  constructor(transport: Transport, identity: StreamIdentity, onUnused: () => void) {
    this.#transport = transport
    this.#identity = identity
    this.#onUnused = onUnused
  }

  renew(id: bigint, callback: RenewalCallback): void {
    const others = this.#waiting.get(id)
    if (others !== undefined) {
      others.push(callback)
      return
    }
    this.#waiting.set(id, [callback])
    if (this.#running) this.#send?.(id)
    else void this.#run() // reports errors to the pending renewals
  }

  /** Removes one client. The last client closes the stream. */
  leave(): void {
    if (--this.clients > 0) return
    this.#onUnused()
    this.#closed.abort(new RequestError('Canceled'))
  }

  async #run(): Promise<void> {
    this.#running = true
    const { signal } = this.#closed
    for (let attempt = 1; !signal.aborted; attempt++) {
      try {
        const { stream } = await this.#transport.duplexStream(LeaseService.methods.leaseKeepAlive, {
          ...this.#identity,
          signal,
        })
        const cancel = (): void => stream.cancel()
        signal.addEventListener('abort', cancel, { once: true })
        try {
          this.#send = (id) => stream.write({ id })
          for (const id of this.#waiting.keys()) this.#send(id)
          for await (const response of stream as AsyncIterable<LeaseKeepAliveResponse>) {
            attempt = 0
            this.#complete(response.id, undefined, response)
          }
        } finally {
          this.#send = undefined
          signal.removeEventListener('abort', cancel)
          stream.cancel()
        }
      } catch (error) {
        if (signal.aborted) break
        if (!this.#isRetryable(error)) {
          for (const id of [...this.#waiting.keys()]) this.#complete(id, callError(error), undefined)
        }
      }
      // Nothing is pending, so the next renewal opens a new stream.
      if (this.#waiting.size === 0) break
      await pause(retryDelayMs(Math.max(1, attempt)))
    }
    this.#running = false
  }

  /**
   * Renewals are idempotent, so they are resent after a transient error. A client that no longer wants to wait cancels
   * its own stream.
   */
  #isRetryable(error: unknown): boolean {
    const known = callError(error)
    if (this.#identity.requireLeader && known instanceof RequestError && known.reason === 'NoLeader') return false
    const code = codeOf(known)
    return code === Code.Unavailable || code === Code.Internal || code === Code.DeadlineExceeded
  }

  #complete(id: bigint, error: unknown, response: LeaseKeepAliveResponse | undefined): void {
    const callbacks = this.#waiting.get(id) ?? []
    this.#waiting.delete(id)
    for (const callback of callbacks) callback(error, response)
  }
}
