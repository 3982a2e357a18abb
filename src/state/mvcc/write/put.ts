/** Validates a put and determines the value and lease to write. */
import { defined } from '../../../base/assert.ts'
import type { Reason } from '../../../rules/errors.ts'
import type { LoadedRows, StoreState } from '../state/state.ts'
import type { PutRequest, RowRef } from '../types/requests.ts'

/**
 * Returns the reason why a put fails, if any: the lease does not exist, or `ignoreValue` or `ignoreLease` is set for a
 * missing key.
 */
export function checkPut(state: StoreState, request: PutRequest): Reason | undefined {
  if (request.lease !== 0n && !state.leases.exists(request.lease)) return 'LeaseNotFound'
  if (!request.ignoreValue && !request.ignoreLease) return undefined
  const slot = state.index.find(request.key)
  return slot < 0 || !state.index.isLive(slot) ? 'KeyNotFound' : undefined
}

export interface PreparedPut {
  readonly slot: number
  readonly value: Buffer
  readonly lease: bigint
}

/** Returns the row to load if the put keeps the previous value and that value is only on disk. */
export function findRowToLoadForPut(state: StoreState, request: PutRequest, loaded: LoadedRows): RowRef | undefined {
  if (!request.ignoreValue) return undefined
  const slot = state.index.find(request.key)
  if (slot < 0 || !state.index.isLive(slot) || state.newestValue(slot, loaded) !== undefined) return undefined
  return state.newestRef(slot)
}

/**
 * Determines what the put will write. Any row that it needs must already be loaded.
 * @returns undefined if `ignoreValue` or `ignoreLease` is set and the key does not exist
 */
export function preparePut(state: StoreState, request: PutRequest, loaded: LoadedRows): PreparedPut | undefined {
  const slot = state.index.find(request.key)
  const live = slot >= 0 && state.index.isLive(slot)
  if (!live && (request.ignoreValue || request.ignoreLease)) return undefined
  return {
    slot,
    value: request.ignoreValue
      ? defined(state.newestValue(slot, loaded), 'the previous value has been loaded')
      : request.value,
    lease: request.ignoreLease ? state.index.slots.leaseOf(slot) : request.lease,
  }
}
