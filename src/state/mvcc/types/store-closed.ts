/**
 * The error for work interrupted because the store is closing, on shutdown or to install a snapshot. The request itself
 * was valid.
 */

import { RequestError } from '../../../rules/errors.ts'
import { isStateDamage } from '../../../storage/engine/damage.ts'
import { StorageError } from '../../../storage/engine/storage-error.ts'

export function storeClosedBefore(what: string): StorageError {
  return new StorageError('Closed', '', `the store was closed before ${what}`)
}

/** The error that a client gets if the store is closed or damaged. Another member can serve the request in either case. */
export function toUnavailableError(error: unknown): RequestError | undefined {
  if (isStateDamage(error)) return new RequestError('StateDamaged')
  return isStoreClosed(error) ? new RequestError('Stopped') : undefined
}

export function isStoreClosed(error: unknown): boolean {
  return error instanceof StorageError && error.failure === 'Closed'
}
