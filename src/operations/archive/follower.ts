/**
 * Turns what a `Follower` reads from the cluster into archive records.
 *
 * A lease is reported before the first event that names it.
 */
import { hexId, keyToBytes } from '../../base/bytes.ts'
import type { Client, ClientOptions } from '../../client/index.ts'
import { MaintenanceService } from '../../generated/etcdserverpb/maintenance.ts'
import { type Quota, QuotaLimits } from '../../generated/keelson/quota.ts'
import { realClock } from '../../platform/io/clock.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { eventKeyValue } from '../../state/mvcc/write/copy-events.ts'
import type { Batch, Copy, LeaseChanges } from '../follower/copy.ts'
import { HistoryMismatch } from '../follower/errors.ts'
import { isRemoteFenced } from '../follower/fence.ts'
import { Follower } from '../follower/follower.ts'
import { GrpcNetwork } from '../follower/grpc-network.ts'
import { checkCompaction } from '../follower/hash-check.ts'
import { RemoteCluster } from '../follower/remote-cluster.ts'
import type { AuthStatus, RemoteMember } from '../follower/remote-member.ts'
import { checkArchivedRows, checkProofHash, digestEvents, subtractDigest } from './history-check.ts'
import { digestRow, encodeEventRow } from './rows.ts'
import type { Change, Position, StateChange } from './segment.ts'
import { formatAuthVersion, readAuthBuckets } from './source.ts'

/** The source no longer has the changes that follow the position. Only a new base can continue the archive. */
export { HistoryMismatch as HistoryBroken }

export interface ChangeSink {
  /** `position` is the position after the change. A call without a change only updates the position. */
  add(change: Change | undefined, position: Position): void
  /** The revisions up to `untilRevision` were written while the follower was not receiving changes. */
  addBacklog(untilRevision: number): void
  /** Every change to keys, or of any kind, that was made before that time has been added. */
  confirm(scope: 'keys' | 'all', monotonicMs: number): void
  readonly isFull: boolean
  /** Resolves when the sink can take more. */
  ready(signal: AbortSignal): Promise<void>
}

export interface SourceAccess {
  /** Downloads snapshots. */
  readonly client: Client
  /** The options of `client`. The follower opens its own connections with them. */
  readonly connection: ClientOptions
  readonly logger: Logger
}

export class ChangeFollower implements Copy {
  #position: Position
  readonly #client: Client
  readonly #sink: ChangeSink
  readonly #logger: Logger
  readonly #follower: Follower
  /**
   * The leases that this follower has reported, with their TTL or 0. Until the first poll, the archive may hold further
   * leases.
   */
  readonly #leases = new Map<bigint, number>()
  #isFenced = false
  #hasListedLeases = false
  /** The quotas that this follower last reported, as JSON. Until then, the archive may hold other quotas. */
  #reportedQuotas: string | undefined
  /** Leases that events have referred to since the current poll began. The poll's list may lack them. */
  readonly #recentLeases = new Set<bigint>()

  constructor({ client, connection, logger }: SourceAccess, position: Position, sink: ChangeSink) {
    this.#client = client
    this.#position = position
    this.#logger = logger
    this.#sink = sink
    const network = new GrpcNetwork({ readOptions: () => connection })
    // `checkHistory` compares the cluster ID, because another ID needs a new base and not a retry.
    const remote = new RemoteCluster({ endpoints: client.endpoints, clusterId: () => 0n, network, clock: realClock })
    const observer = {
      onConnected: (revision: number) => this.#reportBacklog(revision),
      onReached: (sampleMs: number) => sink.confirm('keys', sampleMs),
      onComplete: (asOfMs: number) => sink.confirm('all', asOfMs),
    }
    this.#follower = new Follower({ remote, copy: this, observer, clock: realClock })
  }

  get revision(): number {
    return this.#position.revision
  }

  get compactRevision(): number {
    return Math.max(0, this.#position.compactRevision)
  }

  /**
   * Follows until the signal aborts or a request fails. Call it again to resume.
   * @throws HistoryBroken, or the error of the failed request
   */
  async run(signal: AbortSignal): Promise<never> {
    await this.#sink.ready(signal)
    return this.#follower.run(signal)
  }

  async checkHistory(source: RemoteMember, isNewConnection: boolean, signal: AbortSignal): Promise<void> {
    await this.#compareHistory(source, isNewConnection, signal)
    if (isNewConnection) await this.#recordLogEnd(source)
  }

  async #recordLogEnd(source: RemoteMember): Promise<void> {
    const { origin, raftAppliedIndex: appliedIndex } = await source.outlastBacklog(() =>
      source.call(MaintenanceService.methods.status, { withOrigin: true }),
    )
    const lastStart = origin?.starts.at(-1)
    if (lastStart !== undefined) this.#report(undefined, { logEnd: { appliedIndex, lastStart } })
  }

  async #compareHistory(source: RemoteMember, isNewConnection: boolean, signal: AbortSignal): Promise<void> {
    const position = this.#position
    const { clusterId, revision, proof } = position
    if (hexId(source.clusterId) !== clusterId) {
      throw new HistoryMismatch(`the cluster id changed from ${clusterId} to ${hexId(source.clusterId)}`)
    }
    await checkCompaction(source, position.compactRevision)
    const confirmed = proof && (await checkProofHash(source, proof, signal))
    if (confirmed?.revision === revision) return
    // On an open connection, the rows since the proof came from this same server.
    if (isNewConnection) await checkArchivedRows(source, position)
    const hash = await source.readHash(revision)
    signal.throwIfAborted()
    if (hash === undefined) return
    // Revisions may have been appended while the source hashed.
    const rowsDigest = subtractDigest(this.#position.proof?.rowsDigest ?? '0', proof?.rowsDigest ?? '0')
    if (proof === undefined && this.revision > revision) return
    this.#report(undefined, { proof: { ...hash, rowsDigest } })
  }

  async append({ events }: Batch, source: RemoteMember, signal: AbortSignal): Promise<void> {
    const last = events.at(-1)
    if (last === undefined) return
    if (this.#sink.isFull) {
      await this.#sink.ready(signal)
      const revision = await source.outlastBacklog(() => source.readRevision())
      signal.throwIfAborted()
      this.#reportBacklog(revision)
    }
    const named = new Set(events.map((event) => eventKeyValue(event).lease))
    named.delete(0n)
    for (const id of named) this.#recentLeases.add(id)
    // Check again after each wait, because a poll may have reported a lease with the same id as revoked.
    for (let unknown = this.#unreportedLeases(named); unknown.length > 0; unknown = this.#unreportedLeases(named)) {
      const granted = await source.outlastBacklog(() => source.readLeaseTtls(unknown, signal))
      signal.throwIfAborted()
      for (const id of unknown) this.#leases.set(id, granted.get(id) ?? 0)
      const ttlUnknown = unknown.filter((id) => !granted.has(id)).map(String)
      this.#report({ state: { granted: formatGrants(granted), ttlUnknown } })
    }
    for (const id of named) this.#recentLeases.add(id)
    const { proof } = this.#position
    this.#report(
      { events },
      {
        revision: eventKeyValue(last).modRevision,
        lastRowDigest: digestRow(encodeEventRow(last)),
        proof: proof && { ...proof, rowsDigest: digestEvents(proof.rowsDigest, events) },
      },
    )
  }

  listLeases(): readonly bigint[] {
    this.#recentLeases.clear()
    return [...this.#leases.keys()]
  }

  getLeaseTtl(id: bigint): number | undefined {
    return this.#leases.get(id)
  }

  async updateLeases({ granted, revoked: missing, listed }: LeaseChanges): Promise<void> {
    const revoked = missing.filter((id) => !this.#recentLeases.has(id))
    for (const id of revoked) this.#leases.delete(id)
    for (const [id, ttlSeconds] of granted) this.#leases.set(id, ttlSeconds)
    const state: StateChange = {
      ...(granted.size === 0 ? {} : { granted: formatGrants(granted) }),
      ...(revoked.length === 0 ? {} : { revoked: revoked.map(String) }),
      ...(this.#hasListedLeases ? {} : { leases: [...new Set([...listed, ...this.#recentLeases])].map(String) }),
    }
    this.#hasListedLeases = true
    if (Object.keys(state).length > 0) this.#report({ state })
  }

  async compact(compactRevision: number): Promise<void> {
    this.#report({ state: { compactRevision } }, { compactRevision })
  }

  async updateQuotas(listed: readonly Quota[]): Promise<void> {
    const quotas = listed.map(
      ({ prefix, limits = {} }) =>
        [keyToBytes(prefix).toString('base64'), QuotaLimits.encode(limits).toString('base64')] as const,
    )
    const text = JSON.stringify(quotas)
    if (text !== this.#reportedQuotas) this.#report({ state: { quotas } })
    this.#reportedQuotas = text
  }

  /** The writes of a fenced cluster's clients go to another cluster, so the archive lacks them, and its lag must grow. */
  async checkAlarms(source: RemoteMember): Promise<boolean> {
    const wasFenced = this.#isFenced
    // Each poll also advances the log's end, in the same round trip.
    const [isFenced] = await Promise.all([isRemoteFenced(source), this.#position.logEnd && this.#recordLogEnd(source)])
    this.#isFenced = isFenced
    if (this.#isFenced && !wasFenced) {
      this.#logger.error("a replica has fenced the cluster, so the archive lacks the new primary's writes", {
        advice: `set --endpoints to the new primary, and add --take-over ${this.#position.clusterId} or choose another --to`,
      })
    } else if (wasFenced && !this.#isFenced) this.#logger.info('the fence was lifted')
    return !this.#isFenced
  }

  hasAuth(status: AuthStatus): boolean {
    return formatAuthVersion(status) === this.#position.authVersion
  }

  async copyAuth(status: AuthStatus, source: RemoteMember, signal: AbortSignal): Promise<void> {
    const auth = await readAuthBuckets(this.#client, status, signal)
    // The client has its own connection. The snapshot is the checked cluster's only if that cluster is still running.
    await source.outlastBacklog(() => source.readRevision())
    signal.throwIfAborted()
    this.#report({ state: { auth } }, { authVersion: formatAuthVersion(status) })
  }

  #reportBacklog(sourceRevision: number): void {
    if (sourceRevision > this.revision) this.#sink.addBacklog(sourceRevision)
  }

  #unreportedLeases(leases: Iterable<bigint>): bigint[] {
    return [...leases].filter((id) => !this.#leases.has(id))
  }

  #report(change: Change | undefined, progress: Partial<Position> = {}): void {
    this.#position = { ...this.#position, ...progress }
    this.#sink.add(change, this.#position)
  }
}

function formatGrants(ttls: ReadonlyMap<bigint, number>): [id: string, ttlSeconds: number][] {
  return [...ttls].map(([id, ttl]) => [String(id), ttl])
}
