import type { LeaseService } from '../../../generated/etcdserverpb/lease.ts'
import type { Stream } from './connection.ts'

type LeaseStream = Stream<typeof LeaseService.methods.leaseKeepAlive>

interface PendingRenewal {
  readonly resolve: (ttlSeconds: number) => void
  readonly reject: (error: unknown) => void
}

/** Renews any number of leases on one stream. The server responds in the order of the requests. */
export class KeepAliveStream {
  readonly #opening: Promise<LeaseStream>
  readonly #pending: PendingRenewal[] = []
  /** False once the stream has failed, along with all its pending renewals. */
  isOpen = true

  constructor(opening: Promise<LeaseStream>) {
    this.#opening = opening
    this.#readResponses().catch((error: unknown) => {
      this.isOpen = false
      for (const { reject } of this.#pending.splice(0)) reject(error)
    })
  }

  async renew(id: bigint): Promise<number> {
    const stream = await this.#opening
    return new Promise((resolve, reject) => {
      if (!this.isOpen) return reject(new Error('the keep-alive stream has closed'))
      this.#pending.push({ resolve, reject })
      stream.write({ id })
    })
  }

  async #readResponses(): Promise<never> {
    using stream = await this.#opening
    for (;;) {
      const { ttl } = await stream.read()
      this.#pending.shift()?.resolve(Math.max(0, ttl))
    }
  }
}
