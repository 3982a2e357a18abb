/**
 * Follows a cluster through its public API, and reports every change after a position.
 *
 * One watch over all keys delivers the revisions. Leases, compactions and users create no events, so a periodic poll
 * (the survey) reads them once a second.
 *
 * Invariants:
 *  1. Revisions are reported in order, complete and without gaps.
 *  2. Each connection resumes at the last recorded revision, and compares it with the source's copy. A cluster restored
 *     from a backup can have the same id and revision numbers, but another history.
 *  3. A lease is reported before the first event that names it. Its expiry or revocation is reported only after the
 *     events that deleted its keys.
 *  4. Revisions that were written while the follower was disconnected are marked with `outageUntilRevision`, because
 *     they arrive long after they were written.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { AbortScope } from '../../client/background.ts'
import { type Client, WatchCanceled } from '../../client/index.ts'
import type { Event } from '../../generated/mvccpb/kv.ts'
import { eventKeyValue } from '../../state/mvcc/copy-events.ts'
import { digestRow, encodeEventRow, findLastIfConsecutive } from './rows.ts'
import type { ArchiveRecord, Change, Position, StateChange } from './segment.ts'
import { readAuthBuckets, readAuthVersion, readCompactRevision, readGrantedTtl, readStatus } from './source.ts'

/** The source no longer has the changes that follow the position. Only a new base can continue the archive. */
export class HistoryBroken extends Error {
  override readonly name = 'HistoryBroken'
}

export interface ChangeSink {
  /** `position` is the position after the record. A call without a record confirms that nothing else has changed. */
  add(record: ArchiveRecord | undefined, position: Position): void
  readonly isFull: boolean
  /** Resolves when the sink can take more. */
  ready(signal: AbortSignal): Promise<void>
}

const surveyMs = 1000
const pollMs = 10
const ttlRequestsInFlight = 256

export class ChangeFollower {
  #position: Position
  readonly #client: Client
  readonly #sink: ChangeSink
  /** The leases that this follower has reported. Until the first survey, the archive may hold further leases. */
  readonly #leases = new Set<bigint>()
  #hasListedLeases = false
  /** Leases that events have referred to since the current survey began. The survey's list may lack them. */
  readonly #recentLeases = new Set<bigint>()
  /** True once the current connection has shown that the source has the same history. */
  #isVerified = false
  /** The source's revision at the start of the current connection. */
  #catchUpRevision = 0

  constructor(client: Client, position: Position, sink: ChangeSink) {
    this.#client = client
    this.#position = position
    this.#sink = sink
  }

  /**
   * Follows until the signal aborts or a request fails. Call it again to resume.
   * @throws HistoryBroken, or the error of the failed request
   */
  async run(signal: AbortSignal): Promise<never> {
    await this.#sink.ready(signal)
    this.#catchUpRevision = (await this.#readSourceStatus(signal)).revision
    if (this.#catchUpRevision > this.#position.revision) {
      this.#report({ state: { outageUntilRevision: this.#catchUpRevision } }, {}, this.#position.timeMs)
    }
    this.#isVerified = this.#position.lastRowDigest === ''
    const stop = new AbortScope(signal)
    const tasks = [this.#watch(stop.signal), this.#surveyPeriodically(stop.signal)] as const
    try {
      return await Promise.race(tasks)
    } finally {
      stop.abort()
      await Promise.allSettled(tasks)
    }
  }

  async #readSourceStatus(signal: AbortSignal): ReturnType<typeof readStatus> {
    const { clusterId, revision } = this.#position
    const status = await readStatus(this.#client, signal)
    if (status.clusterId !== clusterId)
      throw new HistoryBroken(`the cluster id changed from ${clusterId} to ${status.clusterId}`)
    if (status.revision < revision) throw new HistoryBroken(`the revision fell from ${revision} to ${status.revision}`)
    return status
  }

  async #watch(signal: AbortSignal): Promise<never> {
    const startRevision = this.#position.revision + (this.#isVerified ? 1 : 0)
    const watch = this.#client.watch('', { prefix: true, startRevision, requireLeader: true, signal })
    let connections = 0
    try {
      for await (const { created, events } of watch.wire()) {
        // The client has reconnected by itself, without the comparison of invariant 2.
        if (created && ++connections > 1) break
        if (events.length > 0) await this.#onEvents(this.#isVerified ? events : this.#verify(events), signal)
        if (this.#sink.isFull) throw new Error('the store does not keep up, so reading is paused')
      }
    } catch (error) {
      if (!(error instanceof WatchCanceled && error.compactRevision > 0)) throw error
      throw new HistoryBroken(
        `revision ${startRevision} is needed, but the cluster is compacted to ${error.compactRevision}`,
      )
    }
    throw new Error('the watch lost its connection')
  }

  /** Checks that the source has the same last recorded revision, and returns the events after that revision. */
  #verify(events: readonly Event[]): readonly Event[] {
    const { revision, lastRowDigest } = this.#position
    const heldCount = events.findLastIndex((event) => eventKeyValue(event).modRevision === revision) + 1
    const last = events[heldCount - 1]
    if (last === undefined || digestRow(encodeEventRow(last)) !== lastRowDigest) {
      throw new HistoryBroken(`revision ${revision} of the cluster differs from the archived one`)
    }
    this.#isVerified = true
    return events.slice(heldCount)
  }

  async #onEvents(events: readonly Event[], signal: AbortSignal): Promise<void> {
    const last = events.at(-1)
    if (last === undefined) return
    const revision = findLastIfConsecutive(this.#position.revision, events)
    if (revision === undefined) throw new HistoryBroken(`the watch skipped a revision after ${this.#position.revision}`)
    const named = new Set(events.map((event) => eventKeyValue(event).lease))
    named.delete(0n)
    // Check again after each wait, because a survey may have reported a lease with the same id as revoked.
    for (let unknown = this.#unreportedLeases(named); unknown.length > 0; unknown = this.#unreportedLeases(named)) {
      const granted = await this.#readTtls(unknown, signal)
      for (const id of unknown) this.#leases.add(id)
      const ttlUnknown = unknown.filter((id) => !granted.has(id)).map(String)
      this.#report({ state: { granted: formatGrants(granted), ttlUnknown } })
    }
    for (const id of named) this.#recentLeases.add(id)
    this.#report({ events }, { revision, lastRowDigest: digestRow(encodeEventRow(last)) })
  }

  async #surveyPeriodically(signal: AbortSignal): Promise<never> {
    for (;;) {
      await this.#survey(signal)
      await delay(surveyMs, undefined, { signal })
    }
  }

  async #survey(signal: AbortSignal): Promise<void> {
    const client = this.#client
    const known = this.#position
    const startMs = Date.now()
    this.#recentLeases.clear()
    // A member lists the leases that it has applied, so the list is current only after a linearizable read on that
    // member.
    const { memberId } = await this.#readSourceStatus(signal)
    const { header, ids } = await client.leases.list({ signal })
    if (header.memberId !== memberId) return
    const granted = await this.#readTtls(this.#unreportedLeases(ids), signal)
    const compactRevision = await readCompactRevision(client, known.compactRevision, signal)
    const authVersion = await readAuthVersion(client, signal)
    const auth = authVersion === known.authVersion ? undefined : await readAuthBuckets(client, signal)
    const { revision } = await this.#readSourceStatus(signal)
    while (!this.#isVerified || this.#position.revision < revision) await delay(pollMs, undefined, { signal })

    const state: StateChange = {
      ...this.#updateLeases(ids, granted),
      ...(compactRevision === known.compactRevision ? {} : { compactRevision }),
      ...(auth === undefined ? {} : { auth }),
    }
    if (Object.keys(state).length > 0) this.#report({ state }, { compactRevision, authVersion })
    else this.#report(undefined, {}, startMs)
  }

  #updateLeases(listed: readonly bigint[], granted: ReadonlyMap<bigint, number>): StateChange {
    const existing = new Set([...listed, ...this.#recentLeases])
    const revoked = [...this.#leases].filter((id) => !existing.has(id))
    for (const id of revoked) this.#leases.delete(id)
    for (const id of granted.keys()) this.#leases.add(id)
    const isFirstList = !this.#hasListedLeases
    this.#hasListedLeases = true
    return {
      ...(granted.size === 0 ? {} : { granted: formatGrants(granted) }),
      ...(revoked.length === 0 ? {} : { revoked: revoked.map(String) }),
      ...(isFirstList ? { leases: [...existing].map(String) } : {}),
    }
  }

  #unreportedLeases(leases: Iterable<bigint>): bigint[] {
    return [...leases].filter((id) => !this.#leases.has(id))
  }

  /** Omits the leases that no longer exist. */
  async #readTtls(ids: readonly bigint[], signal: AbortSignal): Promise<Map<bigint, number>> {
    const ttls = new Map<bigint, number>()
    for (let start = 0; start < ids.length; start += ttlRequestsInFlight) {
      signal.throwIfAborted()
      const read = async (id: bigint): Promise<void> => {
        const ttl = await readGrantedTtl(this.#client, id)
        if (ttl !== undefined) ttls.set(id, ttl)
      }
      await Promise.all(ids.slice(start, start + ttlRequestsInFlight).map(read))
    }
    return ttls
  }

  /** The position's time never decreases, even if the system clock is set back. */
  #report(change: Change | undefined, progress: Partial<Position> = {}, nowMs = Date.now()): void {
    const position = { ...this.#position, ...progress }
    const timeMs = Math.max(nowMs, position.timeMs)
    this.#position = position.revision < this.#catchUpRevision ? position : { ...position, timeMs }
    this.#sink.add(change && { ...change, timeMs }, this.#position)
  }
}

function formatGrants(ttls: ReadonlyMap<bigint, number>): [id: string, ttlSeconds: number][] {
  return [...ttls].map(([id, ttl]) => [String(id), ttl])
}
