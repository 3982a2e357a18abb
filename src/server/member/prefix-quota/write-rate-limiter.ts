/**
 * Enforces the write rate of each quota before a write is proposed.
 *
 * The rate belongs to the whole cluster, although each member decides alone. Every member applies every write, so each
 * keeps a token bucket per quota and charges it for all applied puts, whichever member proposed them. No further
 * messages are needed, and a tenant gets its full rate through one member or through all of them.
 *
 * A write is admitted while the bucket holds more than this member has admitted and not yet finished. The bucket may go
 * into debt, so a value larger than the bucket can still be written, and the writes after it wait for the refill.
 *
 * Dividing the rate by the number of members would be simpler, but a client that uses one member would get only a
 * fraction of its limit.
 */

import { assertCount } from '../../../base/bookkeeping.ts'
import type { CommandRequest } from '../../../protocols/api/calls/member-port.ts'
import type { UsageCounter, UsageTracker } from '../../../state/mvcc/prefix-quota/usage-tracker.ts'
import type { PutRequest, RequestOp } from '../../../state/mvcc/types/requests.ts'

/** A full bucket holds the bytes of this many seconds. */
const burstSeconds = 1

export interface WriteRateOptions {
  readonly usage: UsageTracker
  readonly nowMs: () => number
  readonly memberCount: () => number
}

export class Bucket {
  readonly prefix: string
  readonly bytesPerSecond: number
  /** Negative while the bucket is in debt. */
  #tokens: number
  #refilledMs: number
  /** The largest write since the bucket was last out of debt. */
  #largestBytes = 0
  /** The bytes that this member has admitted and not yet finished. */
  reservedBytes = 0
  /** Metric: the bytes put through all members. */
  writtenBytes = 0

  constructor(prefix: string, bytesPerSecond: number, nowMs: number) {
    this.prefix = prefix
    this.bytesPerSecond = bytesPerSecond
    this.#tokens = bytesPerSecond * burstSeconds
    this.#refilledMs = nowMs
  }

  /** The bytes written or reserved that the rate has not yet paid for. */
  get usedBytes(): number {
    return Math.ceil(this.bytesPerSecond * burstSeconds - this.#tokens + this.reservedBytes)
  }

  /** The time until the bucket admits a write again, as of the last call of `hasRoom`. */
  get waitMs(): number {
    return Math.floor((1000 * (this.reservedBytes - this.#tokens)) / this.bytesPerSecond) + 1
  }

  hasRoom(nowMs: number): boolean {
    this.#refill(nowMs)
    return this.#tokens > this.reservedBytes
  }

  /**
   * A member that catches up applies hours of writes at once, and must not block the tenant for as long. The debt is
   * therefore limited to what the members can admit at the same moment: a full bucket and one more write each.
   */
  charge(bytes: number, nowMs: number, memberCount: number): void {
    this.#refill(nowMs)
    this.writtenBytes += bytes
    this.#largestBytes = this.#tokens > 0 ? bytes : Math.max(this.#largestBytes, bytes)
    const debtMax = memberCount * (this.bytesPerSecond * burstSeconds + this.#largestBytes)
    this.#tokens = Math.max(this.#tokens - bytes, -debtMax)
  }

  #refill(nowMs: number): void {
    const earned = ((nowMs - this.#refilledMs) / 1000) * this.bytesPerSecond
    this.#tokens = Math.min(this.#tokens + earned, this.bytesPerSecond * burstSeconds)
    this.#refilledMs = nowMs
  }
}

/** A write's share of one bucket, and the next share of the same write. */
export interface Reservation {
  readonly bucket: Bucket
  readonly bytes: number
  readonly next: Reservation | undefined
}

export class WriteRateLimiter {
  readonly #options: WriteRateOptions
  readonly #buckets = new Map<string, Bucket>()

  constructor(options: WriteRateOptions) {
    this.#options = options
    options.usage.onCommit = (firstChanged) => this.#charge(firstChanged)
  }

  /** The total of all buckets. */
  get reservedBytes(): number {
    return [...this.#buckets.values()].reduce((sum, { reservedBytes }) => sum + reservedBytes, 0)
  }

  bucket(prefix: string): Bucket | undefined {
    return this.#buckets.get(prefix)
  }

  /** A changed rate starts with a full bucket. 0 removes the limit. */
  setRate(prefix: string, bytesPerSecond: number): void {
    if (bytesPerSecond === 0) this.#buckets.delete(prefix)
    else if (this.#buckets.get(prefix)?.bytesPerSecond !== bytesPerSecond)
      this.#buckets.set(prefix, new Bucket(prefix, bytesPerSecond, this.#options.nowMs()))
    const counter = this.#options.usage.find(prefix)
    if (counter !== undefined) counter.rateState = this.#buckets.get(prefix)
  }

  /**
   * Returns what a command needs from the buckets, or undefined if no rate applies to it. The branch of a transaction
   * is not known yet, so the puts of both branches count.
   */
  plan(request: CommandRequest): Reservation | undefined {
    if (this.#buckets.size === 0) return undefined
    if (request.case === 'put') return this.#planPut(request.value, undefined)
    if (request.case !== 'txn') return undefined
    return this.#planBranch(request.value.failure, this.#planBranch(request.value.success, undefined))
  }

  /** Reserves all shares, or none. Returns the bucket that has no room, if there is one. */
  reserve(first: Reservation): Bucket | undefined {
    const nowMs = this.#options.nowMs()
    for (let share: Reservation | undefined = first; share !== undefined; share = share.next)
      if (!share.bucket.hasRoom(nowMs)) return share.bucket
    for (let share: Reservation | undefined = first; share !== undefined; share = share.next)
      share.bucket.reservedBytes += share.bytes
    return undefined
  }

  /** Call it when the write has finished. If the write was applied, its real size has been charged by then. */
  release(first: Reservation): void {
    for (let share: Reservation | undefined = first; share !== undefined; share = share.next) {
      share.bucket.reservedBytes -= share.bytes
      assertCount('reserved bytes of a write rate', share.bucket.reservedBytes)
    }
  }

  #charge(firstChanged: UsageCounter): void {
    if (this.#buckets.size === 0) return
    const nowMs = this.#options.nowMs()
    const memberCount = this.#options.memberCount()
    for (let counter: UsageCounter | null | undefined = firstChanged; counter; counter = counter.nextChanged)
      if (counter.pendingPutBytes > 0) bucketOf(counter)?.charge(counter.pendingPutBytes, nowMs, memberCount)
  }

  #planBranch(ops: readonly RequestOp[], planned: Reservation | undefined): Reservation | undefined {
    for (const { request } of ops) {
      if (request?.case === 'requestPut') planned = this.#planPut(request.value, planned)
      else if (request?.case === 'requestTxn')
        planned = this.#planBranch(request.value.failure, this.#planBranch(request.value.success, planned))
    }
    return planned
  }

  #planPut(put: PutRequest, planned: Reservation | undefined): Reservation | undefined {
    const { usage } = this.#options
    for (let counter = usage.match(put.key); counter !== undefined; counter = counter.parent) {
      const bucket = bucketOf(counter)
      if (bucket !== undefined) planned = { bucket, bytes: usage.sizeAfter(put), next: planned }
    }
    return planned
  }
}

function bucketOf({ rateState }: UsageCounter): Bucket | undefined {
  return rateState instanceof Bucket ? rateState : undefined
}
