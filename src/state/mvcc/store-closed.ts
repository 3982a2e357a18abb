/**
 * The error for work interrupted because the store is closing, on shutdown or to install a snapshot. The request itself
 * was valid.
 */
import { StorageError } from '../../storage/engine/storage-error.ts'

export function storeClosedBefore(what: string): StorageError {
  return new StorageError('Closed', '', `the store was closed before ${what}`)
}

export function isStoreClosed(error: unknown): boolean {
  return error instanceof StorageError && error.failure === 'Closed'
}
