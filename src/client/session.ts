/**
 * A session is a lease that is kept alive for as long as its owner runs. Locks and leaderships are keys attached to
 * that lease, so they are released if the owner dies.
 *
 *   await using session = await client.session({ ttlSeconds: 10 })
 *   await using lock = await session.mutex('jobs/nightly').lock()
 *   await work({ signal: session.lost })
 */
import { checkOptions, must, type OptionRules } from './arguments.ts'
import { AbortScope } from './background.ts'
import type { Client } from './client.ts'
import { Election } from './election.ts'
import { codeOf, isTransient } from './errors.ts'
import type { KeepAlive } from './keep-alive.ts'
import { wireId } from './keys.ts'
import { Mutex } from './mutex.ts'
import type { Namespace } from './namespace.ts'
import { type CallOptions, callRules } from './options.ts'

export interface SessionOptions {
  /** How long the session's locks and leaderships outlive a dead owner. Default 60. */
  readonly ttlSeconds?: number | undefined
  /** Uses an existing lease instead of granting a new one. `close` then makes only one attempt to revoke that lease. */
  readonly leaseId?: bigint | undefined
}

const sessionRules: OptionRules<SessionOptions & CallOptions> = {
  ttlSeconds: must.integer,
  leaseId: must.unchecked,
  ...callRules,
}

/** The default TTL of a session, as in etcd's client. */
export const defaultTtlSeconds = 60
/** The default TTL of `lock`, `elect` and `register`. */
export const shortTtlSeconds = 10

/** A lease that is renewed automatically. It can hold several locks and leaderships, which are released together with it. */
export class Session<C extends Namespace = Client> implements AsyncDisposable {
  readonly client: C
  readonly leaseId: bigint
  /** Aborts when the session stops renewing its lease: when it is lost, orphaned or closed. */
  readonly ended: AbortSignal
  readonly #alive: KeepAlive
  /** False for a lease that the caller has supplied, and may have handed to another owner by the end of an outage. */
  readonly #ownsLease: boolean

  private constructor(client: C, leaseId: bigint, grantedTtlSeconds?: number) {
    this.client = client
    this.leaseId = leaseId
    this.#ownsLease = grantedTtlSeconds !== undefined
    this.#alive = client.leases.keepAlive(leaseId, { ttlSeconds: grantedTtlSeconds })
    const ended = new AbortScope(this.#alive.lost)
    void this.#alive.done.then(() => ended.abort())
    this.ended = ended.signal
  }

  /** @internal */
  static async open<C extends Namespace>(client: C, options: SessionOptions & CallOptions = {}): Promise<Session<C>> {
    const { leaseId, ttlSeconds = defaultTtlSeconds, ...callOptions } = checkOptions('session', options, sessionRules)
    if (leaseId !== undefined) return new Session(client, wireId('lease', leaseId))
    const lease = await client.leases.grant(ttlSeconds, callOptions)
    return new Session(client, lease.id, lease.ttlSeconds)
  }

  /** Aborts when the lease has expired or may have expired. The session then holds no locks or leaderships. */
  get lost(): AbortSignal {
    return this.#alive.lost
  }

  /** Like `lost.aborted`, but also true if the event loop was blocked past the TTL and no timer has run since. */
  get mayHaveExpired(): boolean {
    return this.#alive.mayHaveExpired
  }

  /** Returns a lock that at most one session can hold. All contenders must use the same `name`. */
  mutex(name: string): Mutex {
    return new Mutex(this, name)
  }

  /** Returns an election in which at most one session is the leader. */
  election(name: string): Election {
    return new Election(this.client, name, this)
  }

  /** Stops renewing without revoking the lease. The session's keys remain for the rest of the TTL. */
  async orphan(): Promise<void> {
    await this.#alive.close()
  }

  /**
   * Revokes the lease, which releases everything the session holds. During an outage, a session that has granted its own lease
   * leaves the revocation to the background, where it keeps no process alive, and stops when the client is closed.
   */
  async close(): Promise<void> {
    await this.orphan()
    try {
      await this.client.leases.revoke(this.leaseId)
    } catch (error) {
      if (codeOf(error) === undefined) throw error
      // After any other RPC error, the lease is either gone already or will expire by itself.
      if (this.#ownsLease && isTransient(error)) this.client.leases.revokeAfterOutage(this.leaseId)
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }
}
