/**
 * Replicated lease state: which leases exist, their granted TTLs, and the keys attached to them.
 *
 * Expiry times are not stored here. The primary, which is the Raft leader, tracks them (`expiry.ts`) and revokes an
 * expired lease through the Raft log, as a client would. Members that have applied the same entries therefore hold the
 * same leases, regardless of their clocks.
 *
 * Each lease is one row:
 *   | ttl seconds i64be | remaining seconds at the last checkpoint i64be |
 *
 * Attached keys are not stored here. Each key's own row names its lease, and the key is attached again on restore.
 */

import { assert } from '../../base/assert.ts'
import { stringHeapBytes } from '../../base/string-size.ts'
import type { Reason } from '../../rules/errors.ts'
import type { RowCounter } from '../../storage/engine/applied.ts'
import type { Engine, Row, WriteOp } from '../../storage/engine/engine.ts'
import { idKey, parseIdKey, spaceRange } from '../../storage/engine/keyspace.ts'
import { type KeyPredicate, LeaseKeys } from './lease-keys.ts'

/** The result of applying a request. Failure is a value, and it is the same on every member. */
export type Outcome<T> = { readonly ok: T } | { readonly failed: Reason }

export interface Lease {
  /** Signed 64 bits, as on the wire; never 0. */
  readonly id: bigint
  /** The TTL that each renewal restores. */
  readonly ttlSeconds: number
  /** The time remaining at the last checkpoint, or 0 if there was none. A new primary starts from this value. */
  readonly remainingTtlSeconds: number
}

/** etcd's limit: far in the future, but small enough to express in nanoseconds. */
export const ttlSecondsMax = 9_000_000_000

/**
 * The minimum TTL: 1.5 election timeouts, because clients cannot renew for about that long during a primary change. The
 * proposer raises the requested TTL, so all members grant the same value.
 */
export function minTtlSeconds(electionTimeoutMs: number): number {
  return Math.ceil((1.5 * electionTimeoutMs) / 1000)
}

const leaseHeapBytes = 356
const largeLeaseKeys = 10_000

interface LeaseEntry {
  lease: Lease
  /** The log index of the grant, or 0 if the lease was restored or copied. It is not stored. */
  readonly grantIndex: number
  /** Most leases have at most one key, which is stored directly because a set would dominate the lease's memory. */
  keys: LeaseKeys | string | undefined
}

export class Leases {
  readonly #entriesById = new Map<bigint, LeaseEntry>()
  readonly #counts: RowCounter
  #ops: WriteOp[] = []
  #keysHeapBytes = 0
  /** The total number of keys beyond the first `largeLeaseKeys` of each lease. */
  keysOfLargeLeases = 0
  /** The number of leases created since startup. */
  grants = 0

  /** @param counts updated whenever a row is added or deleted */
  constructor(counts: RowCounter) {
    this.#counts = counts
  }

  /** Creates a lease. Fails with `LeaseTtlTooLarge`, `LeaseExist`, or, as in etcd, `LeaseNotFound` for id 0. */
  grant({ id, ttlSeconds }: { id: bigint; ttlSeconds: number }, grantIndex = 0): Outcome<Lease> {
    if (id === 0n) return { failed: 'LeaseNotFound' }
    assert(BigInt.asIntN(64, id) === id, 'a lease id is signed, as on the wire', id)
    if (ttlSeconds > ttlSecondsMax) return { failed: 'LeaseTtlTooLarge' }
    if (this.#entriesById.has(id)) return { failed: 'LeaseExist' }
    const lease = { id, ttlSeconds, remainingTtlSeconds: 0 }
    this.#entriesById.set(id, { lease, grantIndex, keys: undefined })
    this.grants++
    this.#counts.add('leases', 1)
    this.#write(lease)
    return { ok: lease }
  }

  /** Creates a lease that another cluster granted, or sets the TTL of an existing one and clears its checkpoint. */
  set(id: bigint, ttlSeconds: number): void {
    const entry = this.#entriesById.get(id)
    if (entry === undefined) {
      this.grant({ id, ttlSeconds })
      return
    }
    entry.lease = { id, ttlSeconds, remainingTtlSeconds: 0 }
    this.#write(entry.lease)
  }

  /** Removes a lease. The caller must delete its keys first (see `keysOf`). Fails with `LeaseNotFound`. */
  revoke(id: bigint): Outcome<Lease> {
    const entry = this.#entriesById.get(id)
    if (entry === undefined) return { failed: 'LeaseNotFound' }
    this.#entriesById.delete(id)
    this.#countKeys(entry, -1)
    this.#counts.add('leases', -1)
    this.#ops.push({ key: idKey('leases', id), value: undefined })
    return { ok: entry.lease }
  }

  /** Records the remaining TTL, so that a new primary does not restart the full TTL. Fails with `LeaseNotFound`. */
  checkpoint(id: bigint, remainingTtlSeconds: number): Outcome<Lease> {
    const entry = this.#entriesById.get(id)
    if (entry === undefined) return { failed: 'LeaseNotFound' }
    entry.lease = { ...entry.lease, remainingTtlSeconds }
    this.#write(entry.lease)
    return { ok: entry.lease }
  }

  exists(id: bigint): boolean {
    return this.#entriesById.has(id)
  }

  /** True if the lease exists, and was restored, copied, or granted by a log entry up to `index`. */
  wasGrantedBy(id: bigint, index: number): boolean {
    const entry = this.#entriesById.get(id)
    return entry !== undefined && entry.grantIndex <= index
  }

  /** Attaches `key` to an existing lease. The caller must detach the key from its previous lease. */
  attach(id: bigint, key: string): void {
    const entry = this.#entriesById.get(id)
    assert(entry !== undefined, 'a key is attached only to an existing lease', id)
    const { keys } = entry
    this.#countKeys(entry, -1)
    if (keys === undefined || keys === key) entry.keys = key
    else if (typeof keys === 'string') entry.keys = new LeaseKeys([keys, key])
    else keys.add(key)
    this.#countKeys(entry, 1)
  }

  /** Detaches `key`. Does nothing if the lease does not exist or the key is not attached to it. */
  detach(id: bigint, key: string): void {
    const entry = this.#entriesById.get(id)
    if (entry === undefined) return
    this.#countKeys(entry, -1)
    if (entry.keys === key) entry.keys = undefined
    else if (entry.keys instanceof LeaseKeys) entry.keys.delete(key)
    this.#countKeys(entry, 1)
  }

  /** Estimated heap usage of all leases and their keys, including the leader's expiry tracking. */
  get heapBytes(): number {
    return this.size * leaseHeapBytes + this.#keysHeapBytes
  }

  /** Adds a lease's keys to the totals, or subtracts them if `sign` is -1. */
  #countKeys({ keys }: LeaseEntry, sign: 1 | -1): void {
    if (typeof keys === 'string') this.#keysHeapBytes += sign * stringHeapBytes(keys.length)
    if (!(keys instanceof LeaseKeys)) return
    this.#keysHeapBytes += sign * keys.heapBytes
    this.keysOfLargeLeases += sign * Math.max(0, keys.size - largeLeaseKeys)
  }

  hasKeys(id: bigint): boolean {
    return this.keyCount(id) > 0
  }

  keyCount(id: bigint): number {
    const keys = this.#entriesById.get(id)?.keys
    return keys instanceof LeaseKeys ? keys.size : Number(keys !== undefined)
  }

  /** A live, unordered view of the keys attached to a lease. Empty for an unknown lease. */
  keysOf(id: bigint): Iterable<string> {
    const keys = this.#entriesById.get(id)?.keys
    return typeof keys === 'string' ? [keys] : (keys ?? [])
  }

  /**
   * True if `predicate` holds for all keys of the lease, or the lease does not exist. See `LeaseKeys.every` for the
   * cost.
   */
  everyKey(id: bigint, predicate: KeyPredicate): boolean {
    const keys = this.#entriesById.get(id)?.keys
    return typeof keys === 'string' ? predicate(keys) : (keys?.every(predicate) ?? true)
  }

  get(id: bigint): Lease | undefined {
    return this.#entriesById.get(id)?.lease
  }

  /** All leases, in the order in which they were granted or restored. */
  *list(): Generator<Lease> {
    for (const { lease } of this.#entriesById.values()) yield lease
  }

  get size(): number {
    return this.#entriesById.size
  }

  /** Returns the writes made since the last call. They must be stored in the same batch as the applied index. */
  takeOps(): WriteOp[] {
    const ops = this.#ops
    this.#ops = []
    return ops
  }

  /** Loads all leases from the storage engine. This instance must be empty. */
  async restore(engine: Pick<Engine, 'scan'>): Promise<void> {
    assert(this.#entriesById.size === 0, 'leases are restored only once', this.#entriesById.size)
    for await (const rows of engine.scan(spaceRange('leases'))) {
      for (const { key, value } of rows) {
        const lease = decodeLease(BigInt.asIntN(64, parseIdKey('leases', key)), value)
        this.#entriesById.set(lease.id, { lease, grantIndex: 0, keys: undefined })
      }
      this.#counts.add('leases', rows.length)
    }
  }

  #write(lease: Lease): void {
    this.#ops.push(leaseRow(lease))
  }
}

const rowBytes = 16
/** The size of a lease row in the storage engine, including its key. */
export const leaseRowBytes = 9 + rowBytes

/** Encodes a lease as a storage engine row. */
export function leaseRow(lease: Lease): Row {
  const value = Buffer.allocUnsafe(rowBytes)
  value.writeBigInt64BE(BigInt(lease.ttlSeconds), 0)
  value.writeBigInt64BE(BigInt(lease.remainingTtlSeconds), 8)
  return { key: idKey('leases', lease.id), value }
}

function decodeLease(id: bigint, row: Buffer): Lease {
  assert(row.length === rowBytes, 'a lease row holds two 64-bit integers', id, row.length)
  return { id, ttlSeconds: Number(row.readBigInt64BE(0)), remainingTtlSeconds: Number(row.readBigInt64BE(8)) }
}
