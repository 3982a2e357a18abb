/**
 * The Lease service. Grants and revocations go through the Raft log. Renewals and TTL queries do not: the primary (the
 * member that tracks lease expiry) handles them alone. They report a missing lease in the response, not as an error.
 */
import { assert } from '../../../base/assert.ts'
import {
  type LeaseGrantRequest,
  type LeaseGrantResponseInit,
  type LeaseKeepAliveRequest,
  type LeaseKeepAliveResponseInit,
  LeaseLeasesResponse,
  type LeaseService,
  LeaseTimeToLiveResponse,
} from '../../../generated/etcdserverpb/lease.ts'
import { smallBytes } from '../../../resources/memory-pool.ts'
import { RequestError } from '../../../rules/errors.ts'
import { leaseGrantCost } from '../../../state/mvcc/types/backend-cost.ts'
import { whenAuthorized } from '../calls/authorization.ts'
import { header } from '../calls/header.ts'
import type { MemberPort } from '../calls/member-port.ts'
import type { BidiStream, Handlers, UnaryCall } from '../calls/service.ts'
import { ClientRead } from '../responses/client-read.ts'

/** The maximum lease TTL in seconds. Clients rely on this value. */
const leaseTtlSecondsMax = 9_000_000_000

/** The maximum number of pending renewals per stream. At the limit, the stream is paused. */
const maxPendingRenewals = 256

export function leaseHandlers(backend: MemberPort): Handlers<typeof LeaseService> {
  return {
    leaseGrant(request, call) {
      const noSpace = backend.checkQuota(leaseGrantCost)
      if (noSpace !== undefined) return void noSpace.catch((error: unknown) => call.fail(error))
      if (request.ttl > leaseTtlSecondsMax) return rejectExcessiveTtl(backend, request, call)
      // Enforce the minimum before proposing, because members with different settings must all apply the same TTL.
      const ttl = Math.max(request.ttl, backend.limits.minLeaseTtlSeconds)
      grantLease(backend, { id: request.id, ttl }, call)
    },

    leaseRevoke(request, call) {
      backend.propose({ case: 'leaseRevoke', value: request }, call, (error, result) => {
        if (result === undefined) call.fail(error)
        else call.reply({ header: header(backend, result.revision) })
      })
    },

    leaseKeepAlive(stream) {
      new KeepAliveStream(backend, stream).start()
    },

    leaseTimeToLive({ id, keys }, call) {
      replyWithList(backend, call, LeaseTimeToLiveResponse, async () => {
        const lease = await backend.leases.timeToLive(id, keys, call)
        if (lease === undefined) return { header: header(backend), id, ttl: -1 }
        const { remainingSeconds: ttl, grantedSeconds: grantedTtl } = lease
        return { header: header(backend), id, ttl, grantedTtl, keys: keys ? lease.keys : [] }
      })
    },

    leaseLeases(_request, call) {
      replyWithList(backend, call, LeaseLeasesResponse, async () => {
        const ids = await backend.leases.ids(call)
        return { header: header(backend), leases: ids.map((id) => ({ id })) }
      })
    },
  }
}

/** A generated ID is unused on this member, but a client may have chosen it in a grant that is not yet applied here. */
function grantLease(backend: MemberPort, request: LeaseGrantRequest, call: UnaryCall<LeaseGrantResponseInit>): void {
  const isGenerated = request.id === 0n
  const value = { id: isGenerated ? backend.leases.newId() : request.id, ttl: request.ttl }
  backend.propose({ case: 'leaseGrant', value }, call, (error, result) => {
    if (result !== undefined)
      call.reply({ header: header(backend, result.revision), id: result.id, ttl: result.ttlSeconds })
    else if (isGenerated && error?.reason === 'LeaseExist' && !call.canceled) grantLease(backend, request, call)
    else call.fail(error)
  })
}

/**
 * Leases have no history from which a list could be read as it is sent. If there is no room to encode the response, it
 * is dropped, and is queried again once memory of that size is reserved.
 */
function replyWithList<Response>(
  { resources }: MemberPort,
  call: UnaryCall<Response>,
  codec: { size(response: NoInfer<Response>): number },
  query: () => Promise<NoInfer<Response>>,
): void {
  const replyLater = async (bytes: number): Promise<void> => {
    const read = new ClientRead(resources, call)
    try {
      await read.reserve(Math.min(bytes, resources.memory.readBytesMax))
      call.reply(await query())
    } finally {
      read.release()
    }
  }
  query()
    .then((response) => {
      const bytes = codec.size(response)
      const fits = bytes <= smallBytes || resources.memory.hasRoom(resources.clients.identify(call), bytes)
      return fits ? call.reply(response) : replyLater(bytes)
    })
    .catch((error: unknown) => call.fail(error))
}

/** etcd checks the TTL last, at apply time, so authentication errors and alarms take precedence. */
function rejectExcessiveTtl(
  backend: MemberPort,
  value: LeaseGrantRequest,
  call: UnaryCall<LeaseGrantResponseInit>,
): void {
  const fail = (error: unknown): void => call.fail(error)
  whenAuthorized(backend, call, 'authenticated', fail, () => {
    backend.linearize(call, (error) => {
      fail(error ?? backend.checkAlarms({ case: 'leaseGrant', value }) ?? new RequestError('LeaseTtlTooLarge'))
    })
  })
}

/** A renewal that is pending, or whose response is waiting for an earlier one. */
interface Renewal extends LeaseKeepAliveResponseInit {
  ttl: number | undefined
}

/**
 * One keep-alive stream. A client renews all its leases on one stream, and on a follower each renewal needs a round
 * trip to a possibly busy leader, so renewals run concurrently. Responses are sent in request order.
 */
class KeepAliveStream {
  readonly #backend: MemberPort
  readonly #stream: BidiStream<LeaseKeepAliveRequest, LeaseKeepAliveResponseInit>
  readonly #renewals: Renewal[] = []
  #hasBackpressure = false
  #paused = false
  #halfClosed = false

  constructor(backend: MemberPort, stream: BidiStream<LeaseKeepAliveRequest, LeaseKeepAliveResponseInit>) {
    this.#backend = backend
    this.#stream = stream
  }

  start(): void {
    this.#stream.onDrain(() => {
      this.#hasBackpressure = false
      this.#flushResponses()
    })
    this.#stream.listen({
      onMessage: ({ id }) => this.#renew(id),
      onHalfClose: () => {
        this.#halfClosed = true
        this.#flushResponses()
      },
    })
  }

  #renew(id: bigint): void {
    // As in etcd, take the header before renewing, so that the lease is known to have been alive at its revision.
    const renewal: Renewal = { header: header(this.#backend), id, ttl: undefined }
    this.#renewals.push(renewal)
    if (this.#renewals.length >= maxPendingRenewals && !this.#paused) {
      this.#paused = true
      this.#stream.pause()
    }
    this.#complete(renewal, id).catch((error: unknown) => this.#stream.end(error))
  }

  async #complete(renewal: Renewal, id: bigint): Promise<void> {
    const { ttlSeconds } = await this.#backend.leases.renew(id, this.#stream)
    assert(ttlSeconds >= 0, 'a lease TTL is not negative', ttlSeconds)
    renewal.ttl = ttlSeconds
    this.#flushResponses()
  }

  #flushResponses(): void {
    if (this.#stream.ended) return
    while (!this.#hasBackpressure && this.#renewals[0]?.ttl !== undefined) {
      this.#hasBackpressure = !this.#stream.write(this.#renewals[0])
      this.#renewals.shift()
    }
    if (this.#paused && this.#renewals.length < maxPendingRenewals / 2) {
      this.#paused = false
      this.#stream.resume()
    }
    if (this.#halfClosed && this.#renewals.length === 0) this.#stream.end()
  }
}
