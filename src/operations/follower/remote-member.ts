/**
 * The requests that a follower or a feed sends to one member of the remote cluster.
 *
 * Reads are sent as transactions and never as `Range`, so that the source's count of `Range` calls shows only its other
 * clients.
 */
import { hexId } from '../../base/bytes.ts'
import { codeOf, isTransient } from '../../client/errors.ts'
import { AuthService } from '../../generated/etcdserverpb/auth.ts'
import { KvService, type RangeRequestInit, type RangeResponse } from '../../generated/etcdserverpb/kv.ts'
import { LeaseService } from '../../generated/etcdserverpb/lease.ts'
import {
  AlarmAction,
  type AlarmMember,
  AlarmType,
  MaintenanceService,
} from '../../generated/etcdserverpb/maintenance.ts'
import { type WatchCreateRequestInit, WatchService } from '../../generated/etcdserverpb/watch.ts'
import { type Quota, QuotasService } from '../../generated/keelson/quota.ts'
import type { MethodDefinition, RequestInitOf, ResponseOf } from '../../generated/runtime/service.ts'
import type { Clock } from '../../platform/io/clock.ts'
import { Code, hasReason } from '../../rules/errors.ts'
import type { CallOptions, Connection, Stream } from './connection.ts'
import { NotSent, RemoteError } from './errors.ts'
import { KeepAlives } from './keep-alive-stream.ts'
import { forEachLimited } from './tasks.ts'

export type WatchStream = Stream<typeof WatchService.methods.watch>

/** The streams that this member has opened at the remote cluster, which do not count as the source's clients. */
export interface OwnStreamCounts {
  watches: number
  keepAlives: number
  keepAlivesStarted: number
}

/** As long as etcd's own request timeout with its default settings. */
const callTimeoutMs = 7_000
/** A hash reads the whole database. */
const hashTimeoutMs = 20 * 60_000
/** For reads of which only the revision matters. A superseded source still serves a count of this key. */
const probeKey = '\0'

/** Fewer bytes in this time may be only the responses to probes and polls. It is a rate of 4 KB/s. */
export function progressBytesMin(ms: number): number {
  return 4 * ms
}

export interface RevisionHash {
  readonly revision: number
  /** 0 if the store was never compacted. */
  readonly compactRevision: number
  readonly hash: number
}

export class RemoteMember implements Disposable {
  readonly endpoint: string
  readonly connection: Connection
  readonly #ownStreamCounts: OwnStreamCounts
  readonly #keepAlives: KeepAlives
  #mayHaveQuotas = true
  /** Known after `readRevision`. */
  clusterId = 0n

  constructor(endpoint: string, connection: Connection, ownStreamCounts: OwnStreamCounts, clock: Clock) {
    this.endpoint = endpoint
    this.connection = connection
    this.#ownStreamCounts = ownStreamCounts
    this.#keepAlives = new KeepAlives(clock, () => {
      ownStreamCounts.keepAlivesStarted++
      return this.#openCounted(LeaseService.methods.leaseKeepAlive, 'keepAlives')
    })
  }

  [Symbol.dispose](): void {
    this.connection.close()
  }

  /**
   * An outage closes the connection, so that the next request chooses a member again. A timeout is no outage while the
   * connection receives data, because the response may be queued behind that data.
   */
  async call<M extends MethodDefinition>(
    method: M,
    request: RequestInitOf<M>,
    { timeoutMs = callTimeoutMs, idempotent }: Partial<CallOptions> = {},
  ): Promise<ResponseOf<M>> {
    const { connection } = this
    const { bytesReceived } = connection
    try {
      return await connection.call(method, request, { timeoutMs, idempotent })
    } catch (error) {
      const isReceiving = connection.bytesReceived - bytesReceived >= progressBytesMin(timeoutMs)
      const isQueued = isReceiving && hasReason(error, 'DeadlineExceeded')
      if (!isQueued && (isTransient(error) || error instanceof NotSent)) connection.close()
      throw error
    }
  }

  /** Repeats requests that are safe to repeat, for as long as they time out behind other data on this connection. */
  async outlastBacklog<T>(requests: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        return await requests()
      } catch (error) {
        if (!hasReason(error, 'DeadlineExceeded') || !this.connection.isReady) throw error
      }
    }
  }

  async range(value: RangeRequestInit): Promise<RangeResponse> {
    const success = [{ request: { case: 'requestRange' as const, value } }]
    const { header, responses } = await this.call(KvService.methods.txn, { success }, { idempotent: true })
    const response = responses[0]?.response
    if (header === undefined || response?.case !== 'responseRange') {
      throw new RemoteError(`${this.endpoint} does not support transactions as etcd does`)
    }
    if (this.clusterId !== 0n && header.clusterId !== this.clusterId) {
      throw new RemoteError(`${this.endpoint} now belongs to cluster ${hexId(header.clusterId)}`)
    }
    this.clusterId = header.clusterId
    return { ...response.value, header }
  }

  /** Returns undefined if the member does not support quotas, and then does not ask it again. */
  async readQuotas(): Promise<readonly Quota[] | undefined> {
    if (!this.#mayHaveQuotas) return undefined
    try {
      return (await this.call(QuotasService.methods.quotaList, {})).quotas
    } catch (error) {
      if (codeOf(error) !== Code.Unimplemented) throw error
      this.#mayHaveQuotas = false
      return undefined
    }
  }

  /** A linearizable read. Afterwards this member's lease list is current too. */
  async readRevision(): Promise<number> {
    return (await this.range({ key: probeKey, countOnly: true })).header?.revision ?? 0
  }

  /** Like `readRevision`, on behalf of clients: a source that a promoted standby has superseded rejects this read. */
  async readCurrentRevision(): Promise<number> {
    return (await this.range({ key: probeKey + probeKey, countOnly: true })).header?.revision ?? 0
  }

  /**
   * Returns the compact revision if it is above `known`, and otherwise `known`. No request returns it directly, but the
   * server reports it when it cancels a watch that starts at a compacted revision.
   */
  async readCompactRevision(known: number): Promise<number> {
    const revision = Math.max(1, known)
    try {
      await this.range({ key: probeKey, revision, countOnly: true, serializable: true })
      return known
    } catch (error) {
      if (!hasReason(error, 'Compacted')) throw error
    }
    using watch = await this.watch({ key: probeKey, startRevision: revision })
    for (;;) {
      const { compactRevision, canceled, cancelReason } = await watch.read()
      if (compactRevision > 0) return compactRevision
      if (canceled) throw new RemoteError(`${this.endpoint} canceled a watch: ${cancelReason}`)
    }
  }

  /** Opens a watch stream, and requests one watch on it if `create` is given. */
  async watch(create?: WatchCreateRequestInit): Promise<WatchStream> {
    const stream = await this.#openCounted(WatchService.methods.watch, 'watches')
    if (create !== undefined) stream.write({ requestUnion: { case: 'createRequest', value: create } })
    return stream
  }

  /** Returns the lease's TTL in seconds, or 0 if the lease does not exist. */
  renew(id: bigint): Promise<number> {
    return this.#keepAlives.renew(id)
  }

  async listLeases(): Promise<bigint[]> {
    return (await this.call(LeaseService.methods.leaseLeases, {})).leases.map(({ id }) => id)
  }

  /** Returns the granted TTLs in seconds, and omits the leases that no longer exist. */
  async readLeaseTtls(ids: readonly bigint[], signal: AbortSignal): Promise<Map<bigint, number>> {
    const ttls = new Map<bigint, number>()
    await forEachLimited(ids, signal, async (id) => {
      const { grantedTtl } = await this.call(LeaseService.methods.leaseTimeToLive, { id })
      if (grantedTtl > 0) ttls.set(id, grantedTtl)
    })
    return ttls
  }

  /**
   * Returns undefined if the revision is compacted, or if the server has no HashKV.
   * @param revision 0 for the current revision
   */
  async readHash(revision: number): Promise<RevisionHash | undefined> {
    try {
      const found = await this.call(MaintenanceService.methods.hashKv, { revision }, { timeoutMs: hashTimeoutMs })
      // etcd 3.5 reports the revision only in the header.
      const hashRevision = revision || found.hashRevision || (found.header?.revision ?? 0)
      return { revision: hashRevision, compactRevision: Math.max(0, found.compactRevision), hash: found.hash }
    } catch (error) {
      if (hasReason(error, 'Compacted') || codeOf(error) === Code.Unimplemented) return undefined
      throw error
    }
  }

  async listAlarms(): Promise<readonly AlarmMember[]> {
    return (await this.call(MaintenanceService.methods.alarm, { action: AlarmAction.GET })).alarms
  }

  async setFence(fenceId: bigint, isRaised: boolean): Promise<void> {
    const action = isRaised ? AlarmAction.ACTIVATE : AlarmAction.DEACTIVATE
    await this.call(MaintenanceService.methods.alarm, { action, memberId: fenceId, alarm: AlarmType.CORRUPT })
  }

  async readAuthStatus(): Promise<AuthStatus> {
    const { enabled, authRevision } = await this.call(AuthService.methods.authStatus, {})
    return { enabled, revision: authRevision }
  }

  async #openCounted<M extends MethodDefinition>(method: M, kind: 'watches' | 'keepAlives'): Promise<Stream<M>> {
    const stream = await this.connection.openStream(method)
    this.#ownStreamCounts[kind]++
    let isOpen = true
    const close = (): void => {
      if (isOpen) this.#ownStreamCounts[kind]--
      isOpen = false
      stream[Symbol.dispose]()
    }
    return { write: (request) => stream.write(request), read: () => stream.read(), [Symbol.dispose]: close }
  }
}

/** Enabling authentication does not raise the auth revision, so both are compared. */
export interface AuthStatus {
  readonly enabled: boolean
  readonly revision: number
}

export function isSameAuth(a: AuthStatus, b: AuthStatus): boolean {
  return a.enabled === b.enabled && a.revision === b.revision
}

/** True if `a` comes before `b` in a cluster's history. Disabling authentication raises the auth revision. */
export function isOlderAuth(a: AuthStatus, b: AuthStatus): boolean {
  return a.revision < b.revision || (a.revision === b.revision && !a.enabled && b.enabled)
}
