/** A key that a range has found in the index. It serves as the result once its value is filled in. */
import { type KeyIndex, newestRecord } from '../index/key-index.ts'
import type { LoadedRows, StoreState } from '../state/state.ts'
import { emptyValue, type KeyValue } from '../types/key-value.ts'
import type { RowRef } from '../types/requests.ts'
import { RowReader } from '../types/row.ts'

const rowReader = new RowReader()

export class FoundKey implements KeyValue {
  key = ''
  createRevision = 0
  modRevision = 0
  version = 0
  value: Buffer = emptyValue
  lease = 0n
  sub = 0
  slot = 0
  /** The size of the row, including its key in the storage engine. */
  rowBytes = 0
  filled = false
  /** True for a key of a keys-only range until `fillLease` has found a lease that the index does not know. */
  lacksLease = false

  static at(index: KeyIndex, slot: number, record: number): FoundKey {
    const found = new FoundKey()
    found.key = index.slots.keyOf(slot)
    found.createRevision = index.createRevisionOf(slot, record)
    found.modRevision = index.mainRevisionOf(slot, record)
    found.version = index.versionOf(slot, record)
    found.sub = index.subRevisionOf(slot, record)
    found.slot = slot
    found.rowBytes = index.rowBytesOf(slot, record)
    return found
  }

  /** Like `at`, for a key whose value will not be filled in. */
  static withLeaseAt(index: KeyIndex, slot: number, record: number): FoundKey {
    const found = FoundKey.at(index, slot, record)
    if (record === newestRecord) found.lease = index.slots.leaseOf(slot)
    else found.lacksLease = true
    return found
  }

  /** @returns the row that must be loaded first, or undefined once the lease is set */
  fillLease(state: StoreState, loaded: LoadedRows): RowRef | undefined {
    if (!this.lacksLease) return undefined
    const missing = this.fill(state, loaded)
    this.lacksLease = missing !== undefined
    this.dropValue()
    return missing
  }

  /** A cached value would keep its whole segment alive. `fill` can set the value again. */
  dropValue(): void {
    this.value = emptyValue
    this.filled = false
  }

  /** @returns the row that must be loaded first, or undefined once value and lease are set */
  fill(state: StoreState, loaded: LoadedRows): RowRef | undefined {
    if (this.filled) return undefined
    const { index } = state
    const { slot } = this
    // The slot may belong to another key by now, but then it has another revision.
    const isNewest =
      index.mainRevisionOf(slot, newestRecord) === this.modRevision &&
      index.subRevisionOf(slot, newestRecord) === this.sub
    const cached = isNewest ? state.cache.get(slot) : state.deletedValue(slot, this.modRevision, this.sub)
    if (cached !== undefined) {
      state.stats.cacheHits++
      this.value = cached
      this.lease = index.slots.lastLeaseOf(slot)
    } else {
      const row = state.rowInMemory(this.modRevision, this.sub, loaded)
      if (row === undefined) return { main: this.modRevision, sub: this.sub }
      rowReader.locate(row)
      this.value = rowReader.valueIn(row)
      this.lease = rowReader.lease
    }
    this.filled = true
    return undefined
  }
}

/** Fills in the values that are in memory, and returns the rows that must be loaded for the others. */
export function fillValues(keys: readonly FoundKey[], state: StoreState, loaded: LoadedRows): RowRef[] {
  const missing: RowRef[] = []
  for (const key of keys) {
    const ref = key.fill(state, loaded)
    if (ref !== undefined) missing.push(ref)
  }
  return missing
}
