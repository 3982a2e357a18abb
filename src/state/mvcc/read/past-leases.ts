/**
 * Finds the leases of overwritten or deleted keys for a keys-only range. The index knows only the lease of a key's newest
 * revision, so an older one must be taken from its row. The row's value is dropped at once.
 */
import { assert } from '../../../base/assert.ts'
import type { LoadedRows, StoreState } from '../state/state.ts'
import type { RowRef } from '../types/requests.ts'
import type { Steps } from '../types/steps.ts'
import type { FoundKey } from './found-key.ts'

/** A step requests no further row at this size, because a keys-only range reserves no memory for values. */
const stepRowBytes = 256 * 1024

/** Returns false if one of the first `count` keys needs a row that is not in memory. */
export function tryFillLeases(
  keys: readonly FoundKey[],
  count: number,
  state: StoreState,
  loaded: LoadedRows,
): boolean {
  return keys.every((key, i) => i >= count || key.fillLease(state, loaded) === undefined)
}

/** Sets the leases of the first `count` keys. Takes no step if the index knew all of them. */
export function* fillLeases(
  keys: readonly FoundKey[],
  count: number,
  state: StoreState,
  loaded: LoadedRows,
): Steps<void> {
  const end = Math.min(count, keys.length)
  for (let next = 0; next < end;) {
    const waiting: FoundKey[] = []
    const missing: RowRef[] = []
    for (let rows = 0, bytes = 0; next < end && rows < state.steps.values && bytes < stepRowBytes; next++) {
      const key = keys[next] as FoundKey
      if (!key.lacksLease) continue
      rows++
      const ref = key.fillLease(state, loaded)
      if (ref === undefined) continue
      waiting.push(key)
      missing.push(ref)
      bytes += key.rowBytes
    }
    if (missing.length === 0 && next === end) return
    yield missing
    const isFilled = tryFillLeases(waiting, waiting.length, state, loaded)
    assert(isFilled, 'the requested rows have been loaded', waiting.length)
    loaded.clear()
  }
}
