/**
 * The interface through which a member uses `src/server/replica`, which depends on the member and not the reverse. The
 * member calls it only while the cluster follows or feeds another cluster.
 */

import type { QuotaLimits } from '../../generated/keelson/quota.ts'
import type { ReplicaLeaderRequest, ReplicaLeaderResponseInit, ReplicaStatus } from '../../generated/keelson/replica.ts'
import type { Span } from '../../platform/telemetry/tracing.ts'
import type { Call, KeysPort, LeasesPort, RevertForecast } from '../../protocols/api/calls/member-port.ts'
import type { Caller } from '../../state/auth/auth-store.ts'
import type { DataWrite } from './state/command-table.ts'

export interface WriteOrigin {
  readonly caller: Caller | undefined
  readonly span: Span | undefined
  readonly call: Call | undefined
}

export interface ReplicaPort {
  /** Set while reads and watches are proxied to the source. */
  readonly keys: KeysPort | undefined
  /** True while this replica must admit no anonymous client beyond loopback. See `replica/lent-certificate.ts`. */
  readonly lendsCertificate: boolean
  /** Called at the start, and after the member's role or the replica state has changed. */
  onChange(): void
  /** Called after changes from the source have been applied. */
  onCopied(): void
  stop(): void
  /** Performs a write on whichever cluster is the primary. Resolves with the same result as applying it here. */
  write(request: DataWrite, origin: WriteOrigin): Promise<unknown>
  /** Rejects a change that copying the source's quotas would undo. Without `limits`, the change is a removal. */
  checkQuotaChange(prefix: string, limits: QuotaLimits | undefined): Promise<void>
  /** Like `MemberPort.findRevertHazard`, by the source's settings and limits, because only the source compacts. */
  findRevertHazard(forecast: RevertForecast): Promise<string | undefined>
  /** Resolves once reads see everything that the source had committed at the time of the call. */
  catchUpWithSource(): Promise<void>
  /**
   * Renews a lease at the source, and returns its TTL in seconds. Only the leader does so.
   * @throws RequestError NoLeader or LeaderChanged if the call should be repeated
   */
  renew(id: bigint): Promise<number>
  /** Like `renew`, for a TTL query. */
  timeToLive(id: bigint, withKeys: boolean): ReturnType<LeasesPort['timeToLive']>
  /** The source's leases on a diverged replica, whose own list is outdated. Otherwise undefined. */
  listLeases(): Promise<readonly bigint[]> | undefined
  /** The status as this member knows it. Only the leader's status includes the remote cluster's progress. */
  status(): ReplicaStatus
  /** Performs a call of the Replica service on the leader, forwarding it if necessary. */
  request(request: NonNullable<ReplicaLeaderRequest['request']>): Promise<ReplicaStatus>
  /** Handles a call that another member has forwarded to this leader. */
  serveLeaderRequest(request: ReplicaLeaderRequest): Promise<ReplicaLeaderResponseInit>
}
