/**
 * Counts the current keys and bytes under chosen prefixes, and finds the writes that would exceed a limit on them.
 *
 * Usage is a function of the key index alone. It is never stored, so it cannot drift from the keys: a member counts it
 * at startup and when a prefix is added, and then adjusts it with every change.
 *
 * Counting millions of keys takes too long for one step, so a counter has a cursor, and writes may run between steps.
 *
 * Invariants:
 *  1. A counter holds the usage of the keys before its cursor, as the index has them now. That includes the changes of
 *     a request in progress. A change to a later key is ignored, because the count will reach that key.
 *  2. Only a complete counter has limits. Whether a write is rejected therefore never depends on a member's progress.
 */

import { assert } from '../../../base/assert.ts'
import { keyRange, prefixEnd } from '../../../base/bytes.ts'
import { type KeyIndex, newestRecord } from '../index/key-index.ts'
import type { Excess } from '../types/requests.ts'
import { valueBytesOfRow } from '../types/row.ts'
import { type Steps, yieldOnly } from '../types/steps.ts'
import { PrefixTable } from './prefix-table.ts'
import { chargeAllowance, fitsAllowance } from './quota-allowance.ts'

export class UsageCounter {
  readonly prefix: string
  parent: UsageCounter | undefined = undefined
  /** The first key that has not been counted, or undefined once the count is complete. */
  cursor: string | undefined
  /** The total size of the keys and values, and their number. */
  bytes = 0
  keys = 0
  bytesMax = Number.POSITIVE_INFINITY
  keysMax = Number.POSITIVE_INFINITY
  /** Replicated state, unlike the usage. See `quota-allowance.ts`. */
  allowanceUsedBytes = 0
  /** The share of `bytes` and `keys` that belongs to the request in progress, and the bytes that it has put. */
  pendingBytes = 0
  pendingKeys = 0
  pendingPutBytes = 0
  /** The next counter that the request in progress has changed. Null ends that list; undefined if not in the list. */
  nextChanged: UsageCounter | null | undefined = undefined
  /** Owned by the member's rate limiter, which would otherwise need a second lookup for each prefix of each write. */
  rateState: unknown = undefined

  constructor(prefix: string) {
    this.prefix = this.cursor = prefix
  }

  /** The usage at the store's revision. */
  get committedBytes(): number {
    return this.bytes - this.pendingBytes
  }

  get committedKeys(): number {
    return this.keys - this.pendingKeys
  }

  /** Returns the limit that this much growth would exceed. Usage that does not grow passes even above the limit. */
  findExcess(addedBytes: number, addedKeys: number, hasAllowance: boolean): Excess | undefined {
    const { prefix, committedBytes, committedKeys, bytesMax, keysMax } = this
    if (addedBytes > 0 && committedBytes + addedBytes > bytesMax) {
      const excess = { prefix, resource: 'bytes', limit: bytesMax, used: committedBytes, added: addedBytes } as const
      if (!fitsAllowance(this, addedBytes, addedKeys)) return excess
      if (!hasAllowance) return { ...excess, needsAllowance: true }
    }
    if (addedKeys > 0 && committedKeys + addedKeys > keysMax)
      return { prefix, resource: 'keys', limit: keysMax, used: committedKeys, added: addedKeys }
    return undefined
  }
}

export class UsageTracker {
  readonly #index: KeyIndex
  readonly #keysPerStep: number
  readonly #counters = new PrefixTable<UsageCounter>()
  #firstChanged: UsageCounter | null = null
  /** Called when a request commits, with the first of the counters that it has changed. Their pending fields are set. */
  onCommit: ((firstChanged: UsageCounter) => void) | undefined = undefined
  /** Whether the protocol level has the allowance. Until then, writes neither use nor change `allowanceUsedBytes`. */
  hasAllowance = false
  onAllowanceChange: ((counter: UsageCounter) => void) | undefined = undefined

  constructor(index: KeyIndex, keysPerStep: number) {
    this.#index = index
    this.#keysPerStep = keysPerStep
  }

  /** Returns the counter of the longest tracked prefix of `key`. Follow `parent` for the shorter ones. */
  match(key: string): UsageCounter | undefined {
    return this.#counters.size === 0 ? undefined : this.#counters.match(key)
  }

  find(prefix: string): UsageCounter | undefined {
    return this.#counters.get(prefix)
  }

  /** Returns the counter of a prefix. A new counter is incomplete until `count` has finished. */
  track(prefix: string): UsageCounter {
    const known = this.find(prefix)
    if (known !== undefined) return known
    const counter = new UsageCounter(prefix)
    this.#counters.add(counter)
    return counter
  }

  /** Also stops a count in progress. */
  untrack(counter: UsageCounter): void {
    this.#counters.remove(counter)
    counter.cursor = undefined
  }

  /** Completes a counter. Several callers may work on the same counter. */
  *count(counter: UsageCounter): Steps<void> {
    let visited = 0
    while (counter.cursor !== undefined) {
      visited += 1 + this.#advance(counter, counter.cursor)
      if (visited < this.#keysPerStep) continue
      visited = 0
      yield yieldOnly
    }
  }

  /** The number of index keys under a prefix, which is at least what `count` has to visit. */
  countIndexKeys(prefix: string): number {
    return this.#index.countAll(keyRange(prefix, prefixEnd(prefix)))
  }

  /** The size of a key with its current value, or 0 if the key does not exist. `slot` may be -1. */
  sizeOf(slot: number): number {
    const index = this.#index
    if (slot < 0 || !index.isLive(slot)) return 0
    const keyBytes = index.slots.keys.lengthOf(slot)
    const valueBytes = valueBytesOfRow(
      index.rowBytesOf(slot, newestRecord),
      keyBytes,
      index.createRevisionOf(slot, newestRecord),
      index.mainRevisionOf(slot, newestRecord),
      index.versionOf(slot, newestRecord),
      index.slots.leaseOf(slot),
    )
    return keyBytes + valueBytes
  }

  /** The size that a key will have after a put. */
  sizeAfter({ key, value, ignoreValue }: { key: string; value: Buffer; ignoreValue: boolean }): number {
    return ignoreValue ? this.sizeOf(this.#index.find(key)) : key.length + value.length
  }

  /** Returns the limit that a request would exceed if this put were its only change. */
  checkPut(put: { key: string; value: Buffer; ignoreValue: boolean }): Excess | undefined {
    let counter = this.match(put.key)
    if (counter === undefined || put.ignoreValue) return undefined
    const oldSize = this.sizeOf(this.#index.find(put.key))
    const addedBytes = this.sizeAfter(put) - oldSize
    for (; counter !== undefined; counter = counter.parent) {
      const excess = counter.findExcess(addedBytes, Number(oldSize === 0), this.hasAllowance)
      if (excess !== undefined) return excess
    }
    return undefined
  }

  /** Returns the limit that the net effect of the request in progress exceeds: that of the longest prefix, if several. */
  checkPending(): Excess | undefined {
    let found: Excess | undefined
    for (let counter = this.#firstChanged; counter !== null; counter = counter.nextChanged ?? null) {
      const excess = counter.findExcess(counter.pendingBytes, counter.pendingKeys, this.hasAllowance)
      if (excess !== undefined && excess.prefix.length > (found?.prefix.length ?? -1)) found = excess
    }
    return found
  }

  /**
   * Records a change to a key in the index, or its rollback. The sizes are those of `sizeOf`.
   * @param longest the result of `match` for the key
   */
  record(longest: UsageCounter, key: string, oldSize: number, newSize: number): void {
    const addedBytes = newSize - oldSize
    const addedKeys = Number(newSize > 0) - Number(oldSize > 0)
    for (let counter: UsageCounter | undefined = longest; counter !== undefined; counter = counter.parent) {
      if (counter.cursor !== undefined && key >= counter.cursor) continue
      counter.bytes += addedBytes
      counter.keys += addedKeys
      counter.pendingBytes += addedBytes
      counter.pendingKeys += addedKeys
      counter.pendingPutBytes += newSize
      if (counter.nextChanged !== undefined) continue
      counter.nextChanged = this.#firstChanged
      this.#firstChanged = counter
    }
  }

  /** Ends the request in progress. A request that does not commit must have recorded the rollback of its changes. */
  finishRequest(isCommitted: boolean): void {
    if (isCommitted && this.#firstChanged !== null) this.onCommit?.(this.#firstChanged)
    while (this.#firstChanged !== null) {
      const counter = this.#firstChanged
      this.#firstChanged = counter.nextChanged ?? null
      assert(counter.keys >= 0 && counter.bytes >= 0, 'usage is not negative', counter.keys, counter.bytes)
      if (isCommitted && (counter.bytes > counter.bytesMax || counter.allowanceUsedBytes > 0)) this.#charge(counter)
      counter.pendingBytes = counter.pendingKeys = counter.pendingPutBytes = 0
      counter.nextChanged = undefined
    }
  }

  #charge(counter: UsageCounter): void {
    const usedBytes = chargeAllowance(counter, counter.pendingBytes, counter.pendingKeys)
    if (!this.hasAllowance || usedBytes === counter.allowanceUsedBytes) return
    counter.allowanceUsedBytes = usedBytes
    this.onAllowanceChange?.(counter)
  }

  /**
   * Counts up to one step of keys, and returns how many it visited. A nested prefix with a complete counter is added as
   * a whole, so that no key is visited twice.
   */
  #advance(counter: UsageCounter, from: string): number {
    const { prefix } = counter
    const next = this.#counters.firstFrom(from === prefix ? `${prefix}\0` : from)
    const nested = next?.prefix.startsWith(prefix) === true && next.cursor === undefined ? next : undefined
    const end = endOfPrefix(prefix)
    const slots: number[] = []
    counter.cursor = this.#index.collect({ from, to: nested?.prefix ?? end }, this.#keysPerStep, slots)
    for (const slot of slots) {
      const size = this.sizeOf(slot)
      counter.bytes += size
      counter.keys += Number(size > 0)
    }
    if (counter.cursor === undefined && nested !== undefined) {
      counter.bytes += nested.bytes
      counter.keys += nested.keys
      const nestedEnd = endOfPrefix(nested.prefix)
      counter.cursor = nestedEnd === end ? undefined : nestedEnd
    }
    return slots.length
  }
}

/** The first key after all keys with the prefix, or undefined if there is none. */
function endOfPrefix(prefix: string): string | undefined {
  return keyRange(prefix, prefixEnd(prefix)).to
}
