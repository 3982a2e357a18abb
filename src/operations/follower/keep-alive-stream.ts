/**
 * Renews any number of leases on one stream.
 *
 * etcd serves a stream's renewals in order, and blocks on an expired lease until that lease is revoked. The stream
 * carries the renewals of all clients, so the renewals that are queued behind a blocked one move to a new stream.
 */

import type { LeaseService } from '../../generated/etcdserverpb/lease.ts'
import type { Clock, Timer } from '../../platform/io/clock.ts'
import { RequestError } from '../../rules/errors.ts'
import type { Stream } from './connection.ts'

type LeaseStream = Stream<typeof LeaseService.methods.leaseKeepAlive>

interface Renewal {
  readonly id: bigint
  readonly resolve: (ttlSeconds: number) => void
  readonly reject: (error: unknown) => void
}

/** How long a renewal may block the ones behind it. */
const blockedMs = 500
/** How long the blocked renewal keeps waiting on the old stream before it fails. */
const abandonMs = 7_000

export class KeepAlives {
  readonly #clock: Clock
  readonly #open: () => Promise<LeaseStream>
  #current: KeepAliveStream | undefined

  constructor(clock: Clock, open: () => Promise<LeaseStream>) {
    this.#clock = clock
    this.#open = open
  }

  /** Returns the lease's TTL in seconds, or 0 if the lease does not exist. */
  renew(id: bigint): Promise<number> {
    return new Promise((resolve, reject) => this.#send({ id, resolve, reject }))
  }

  #send(renewal: Renewal): void {
    if (this.#current?.isAccepting !== true) {
      this.#current = new KeepAliveStream(this.#clock, this.#open(), (moved) => this.#send(moved))
    }
    this.#current.send(renewal)
  }
}

class KeepAliveStream {
  readonly #clock: Clock
  readonly #resend: (renewal: Renewal) => void
  readonly #pending: Renewal[] = []
  #stream: LeaseStream | undefined
  #timer: Timer | undefined
  /** False once the stream is blocked or has failed. */
  isAccepting = true

  constructor(clock: Clock, opening: Promise<LeaseStream>, resend: (renewal: Renewal) => void) {
    this.#clock = clock
    this.#resend = resend
    this.#readResponses(opening).catch((error: unknown) => this.#fail(error))
  }

  send(renewal: Renewal): void {
    this.#pending.push(renewal)
    this.#stream?.write({ id: renewal.id })
    if (this.#pending.length === 1) this.#restartTimer()
  }

  async #readResponses(opening: Promise<LeaseStream>): Promise<void> {
    using stream = await opening
    this.#stream = stream
    for (const { id } of this.#pending) stream.write({ id })
    while (this.isAccepting || this.#pending.length > 0) {
      const { ttl } = await stream.read()
      this.#pending.shift()?.resolve(Math.max(0, ttl))
      this.#restartTimer()
    }
  }

  #restartTimer(): void {
    this.#timer?.cancel()
    if (this.#pending.length > 0) this.#timer = this.#clock.setTimer(blockedMs, () => this.#onBlocked())
  }

  #onBlocked(): void {
    this.isAccepting = false
    for (const renewal of this.#pending.splice(1)) this.#resend(renewal)
    this.#timer = this.#clock.setTimer(abandonMs, () => this.#fail(new RequestError('Timeout')))
  }

  #fail(error: unknown): void {
    this.isAccepting = false
    this.#timer?.cancel()
    this.#stream?.[Symbol.dispose]()
    for (const { reject } of this.#pending.splice(0)) reject(error)
  }
}
