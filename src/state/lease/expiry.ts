/**
 * Tracks when each lease expires. Only the primary (the leader) does this: the deadlines are not replicated, and other
 * members track nothing. Renewals are not replicated either, so a new primary restarts the TTL of every replicated
 * lease. It shortens them again if its predecessor reports their remaining times.
 *
 * A renewal only updates a deadline, and the heap is corrected when the old deadline is reached. A renewal therefore
 * costs one lookup regardless of the number of leases: one minute of 10,000 renewals per second over 100,000 leases
 * takes 130 ms, including scans. All times are monotonic milliseconds supplied by the caller.
 *
 * A new primary must send heartbeats promptly, but loading a million leases takes two seconds. It therefore loads them
 * incrementally, or on demand when a request names one. Each deadline is computed from the time of promotion, so the
 * delay does not affect it.
 */
import { ExpiryHeap, type ExpiryHeapEntry } from './expiry-heap.ts'
import type { Lease, Leases } from './leases.ts'

/** An expired lease is returned again after this interval, in case the revoke proposal was lost. */
const retryMs = 3000

/** A lease is checkpointed only if both its remaining time and the time since its last renewal reach this value. */
const checkpointLeftMs = 5 * 60 * 1000

/** `shorten` leaves a lease at least this long, so leases with a shorter TTL are not reported to a successor. */
const shortenedMinMs = 60_000

export interface RemainingTime {
  readonly id: bigint
  /** Not negative. */
  readonly remainingMs: number
}

interface TrackedLease extends ExpiryHeapEntry {
  readonly id: bigint
  readonly ttlSeconds: number
  /** The expiry time. Never earlier than `at`, except while a revoke is pending. */
  expiresMs: number
  /** True once this primary has renewed the lease. */
  isRenewed: boolean
}

/** Leases that existed when this member became primary and have not been loaded yet. */
interface InheritedLeases {
  readonly leases: Pick<Leases, 'get' | 'list'>
  readonly rest: Iterator<Lease>
  /** The time at which their TTLs restart. */
  readonly fromMs: number
}

export class LeaseExpiryTracker {
  #tracked = new Map<bigint, TrackedLease>()
  #heap = new ExpiryHeap<TrackedLease>()
  #inherited: InheritedLeases | undefined = undefined
  #primary = false
  /** True once this primary has tracked a lease that a successor could shorten. */
  #hasLongLeases = false
  /** Until this time, the previous primary may still grant renewals that this member never sees. */
  #overlapEndMs = 0

  /** True if this member tracks lease expiry. */
  get primary(): boolean {
    return this.#primary
  }

  /**
   * Makes this member the primary. Each lease gets its full TTL, or the remainder from its last checkpoint, plus
   * `extendMs`. The caller must then call `loadInherited`.
   * @param leases the replicated leases; report each change through `granted` and `revoked` as it is made
   * @param extendMs one election timeout, for clients that could not renew while there was no primary
   */
  promote(leases: Pick<Leases, 'get' | 'list'>, nowMs: number, extendMs: number): void {
    this.demote()
    this.#primary = true
    this.#overlapEndMs = nowMs + extendMs
    this.#inherited = { leases, rest: leases.list(), fromMs: nowMs + extendMs }
  }

  /**
   * Loads up to `max` leases inherited from the previous primary. A lease cannot expire until it is loaded. Returns
   * false if more remain.
   */
  loadInherited(max: number): boolean {
    const inherited = this.#inherited
    if (inherited === undefined) return true
    for (let i = 0; i < max; i++) {
      const next = inherited.rest.next()
      if (next.done === true) {
        this.#inherited = undefined
        return true
      }
      if (!this.#tracked.has(next.value.id)) this.#loadInheritedLease(next.value, inherited)
    }
    return false
  }

  /** Stops being primary and discards all deadlines. */
  demote(): void {
    this.#primary = false
    this.#hasLongLeases = false
    this.#inherited = undefined
    this.#tracked = new Map()
    this.#heap = new ExpiryHeap()
  }

  /** Starts the TTL of a newly granted lease. */
  granted(lease: Lease, nowMs: number): void {
    if (this.#primary) this.#add(newTrackedLease(lease, nowMs + lease.ttlSeconds * 1000))
  }

  /**
   * Handles a grant or checkpoint from an earlier primary that was applied after `promote`. The lease gets at least the
   * time that `promote` would have given it.
   */
  inherit(lease: Lease, nowMs: number): void {
    const entry = this.#tracked.get(lease.id)
    if (entry === undefined || entry.expiresMs <= nowMs) return
    entry.expiresMs = Math.max(entry.expiresMs, this.#overlapEndMs + leftMs(lease))
  }

  /**
   * Returns the time that each long lease has left at `nowMs`, or undefined if there never was one. Each batch examines
   * `batchSize` leases when it is requested, and may be empty. Call `demote` next, so that the deadlines no longer change.
   */
  remainingTimes(nowMs: number, batchSize: number): Generator<RemainingTime[]> | undefined {
    return this.#hasLongLeases ? batchRemainingTimes(this.#tracked.values(), nowMs, batchSize) : undefined
  }

  /** Adopts the time that a lease had left at the previous primary, unless this primary has renewed the lease. */
  shorten({ id, remainingMs }: RemainingTime, nowMs: number): void {
    const entry = this.#find(id)
    const expiresMs = nowMs + Math.max(remainingMs, shortenedMinMs)
    if (entry === undefined || entry.isRenewed || entry.expiresMs <= expiresMs) return
    entry.expiresMs = expiresMs
    this.#heap.move(entry, expiresMs)
  }

  /** Stops tracking a revoked lease. */
  revoked(id: bigint): void {
    const entry = this.#tracked.get(id)
    if (entry === undefined) return
    this.#tracked.delete(id)
    this.#heap.remove(entry)
  }

  /**
   * Restores a lease's full TTL and returns it in seconds. Returns `expired` if the lease is waiting to be revoked: the
   * revoke may already be in flight, so it cannot be cancelled.
   */
  renew(id: bigint, nowMs: number): { readonly renewed: number } | 'unknown' | 'expired' {
    const entry = this.#find(id)
    if (entry === undefined) return 'unknown'
    if (entry.expiresMs <= nowMs) return 'expired'
    // An inherited lease keeps its extra time, because the previous primary could still grant a renewal.
    entry.expiresMs = Math.max(nowMs + entry.ttlSeconds * 1000, entry.expiresMs)
    entry.isRenewed = true
    return { renewed: entry.ttlSeconds }
  }

  /**
   * The time left on a lease, negative once it has expired. Undefined if the lease is unknown or this member is not
   * primary.
   */
  remainingMs(id: bigint, nowMs: number): number | undefined {
    const entry = this.#find(id)
    return entry === undefined ? undefined : entry.expiresMs - nowMs
  }

  /** The ids of all leases, earliest expiry first. */
  listByExpiry(): bigint[] {
    const all: Pick<TrackedLease, 'id' | 'expiresMs'>[] = [...this.#tracked.values()]
    if (this.#inherited !== undefined) {
      const { leases, fromMs } = this.#inherited
      for (const lease of leases.list()) {
        if (!this.#tracked.has(lease.id)) all.push({ id: lease.id, expiresMs: fromMs + leftMs(lease) })
      }
    }
    return all.sort((a, b) => a.expiresMs - b.expiresMs).map(({ id }) => id)
  }

  /** Returns up to `max` expired leases to revoke. A lease that has not been revoked is returned again after 3 s. */
  expired(nowMs: number, max = 500): bigint[] {
    const due: bigint[] = []
    for (let entry = this.#heap.first(); entry !== undefined && entry.at <= nowMs; entry = this.#heap.first()) {
      if (due.length === max) break
      if (entry.expiresMs > nowMs) {
        this.#heap.move(entry, entry.expiresMs)
      } else {
        due.push(entry.id)
        this.#heap.move(entry, nowMs + retryMs)
      }
    }
    return due
  }

  /**
   * Returns the long-lived leases whose remaining time a new primary would overestimate. A new primary grants the full
   * TTL, as a renewal does, so recently renewed leases need no checkpoint.
   */
  findCheckpointCandidates(nowMs: number): bigint[] {
    const ids: bigint[] = []
    for (const { id, ttlSeconds, expiresMs } of this.#tracked.values()) {
      const leftMs = expiresMs - nowMs
      if (leftMs > checkpointLeftMs && ttlSeconds * 1000 - leftMs >= checkpointLeftMs) ids.push(id)
    }
    return ids
  }

  #find(id: bigint): TrackedLease | undefined {
    const entry = this.#tracked.get(id)
    if (entry !== undefined || this.#inherited === undefined) return entry
    const lease = this.#inherited.leases.get(id)
    return lease === undefined ? undefined : this.#loadInheritedLease(lease, this.#inherited)
  }

  #loadInheritedLease(lease: Lease, { fromMs }: InheritedLeases): TrackedLease {
    const entry = newTrackedLease(lease, fromMs + leftMs(lease))
    this.#add(entry)
    return entry
  }

  #add(entry: TrackedLease): void {
    this.#tracked.set(entry.id, entry)
    this.#heap.push(entry)
    this.#hasLongLeases ||= isLong(entry)
  }
}

/** The time that a new primary, which knows of no renewals, gives a lease. */
function leftMs({ ttlSeconds, remainingTtlSeconds }: Lease): number {
  return 1000 * (remainingTtlSeconds > 0 ? remainingTtlSeconds : ttlSeconds)
}

function newTrackedLease({ id, ttlSeconds }: Lease, expiresMs: number): TrackedLease {
  return { id, ttlSeconds, expiresMs, isRenewed: false, at: expiresMs, position: -1 }
}

function isLong({ ttlSeconds }: TrackedLease): boolean {
  return ttlSeconds * 1000 > shortenedMinMs
}

function* batchRemainingTimes(
  leases: Iterable<TrackedLease>,
  nowMs: number,
  batchSize: number,
): Generator<RemainingTime[]> {
  const batch: RemainingTime[] = []
  let examined = 0
  for (const lease of leases) {
    if (isLong(lease)) batch.push({ id: lease.id, remainingMs: Math.max(0, lease.expiresMs - nowMs) })
    if (++examined % batchSize === 0) yield batch.splice(0)
  }
  yield batch
}
