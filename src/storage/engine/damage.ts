/**
 * Decides what counts as damage to the state, and collects it in one place per engine.
 *
 * Damage means that the files do not hold what was written, so another member's state is the remedy. A full disk, a
 * permission error or a lack of file descriptors is not damage, because a new state would meet the same problem. Damage
 * to the Raft log is a `WalCorruptError`, because no other member can restate that log.
 */

import { assert } from '../../base/assert.ts'
import { toError } from '../../base/error-message.ts'
import { errorCode, isDataLoss, readErrorCodes } from '../../platform/io/files.ts'
import { StorageError, type StorageFailure } from './storage-error.ts'

const damageFailures = ['Damaged', 'Unreadable', 'RowsLost', 'TooOld'] as const satisfies readonly StorageFailure[]

export type StateDamage = StorageError & { readonly failure: (typeof damageFailures)[number] }

export function isStateDamage(error: unknown): error is StateDamage {
  return error instanceof StorageError && damageFailures.some((failure) => failure === error.failure)
}

/** True if rows have vanished without an error, so that a scan may skip some. */
export function hasLostRows(error: unknown): boolean {
  return error instanceof StorageError && error.failure === 'RowsLost'
}

/** True if the disk failed to return data, as opposed to returning the wrong data. Another read may succeed. */
export function isReadError(error: unknown): boolean {
  if (error instanceof StorageError) return error.failure === 'Unreadable'
  return error instanceof Error && (readErrorCodes.includes(errorCode(error) ?? '') || isReadError(error.cause))
}

/**
 * @param what names the file, if it is known. The member adds the remedy, which depends on its peers.
 * @param cause decides whether the damage is a read error
 */
export function damageError(directory: string, what: string, cause?: unknown): StorageError {
  if (isReadError(cause)) return readError(directory, what, cause)
  return new StorageError('Damaged', directory, `the state in ${directory} is damaged: ${what}`, cause)
}

export function readError(directory: string, what: string, cause?: unknown): StorageError {
  return new StorageError('Unreadable', directory, `the state in ${directory} cannot be read: ${what}`, cause)
}

/**
 * Runs a check that throws if a file is malformed.
 * @returns what is wrong with the file, or undefined
 * @throws the file system's error if it says nothing about the file, such as EACCES or EMFILE; StorageError `Unsupported`
 */
export async function findFaultError(check: () => Promise<unknown>): Promise<Error | undefined> {
  try {
    await check()
    return undefined
  } catch (error) {
    if (errorCode(error) !== undefined && !isDataLoss(error) && !isReadError(error)) throw error
    if (error instanceof StorageError && error.failure === 'Unsupported') throw error
    return toError(error)
  }
}

/** Like `findFaultError`, for callers that treat a read error like any other fault. */
export async function findFault(check: () => Promise<unknown>): Promise<string | undefined> {
  return (await findFaultError(check))?.message
}

/** Holds the damage found in an open engine. Code that finds damage reports it here before it fails. */
export class DamageLatch {
  /** Counts every report of damage, including those that do not change `first`. */
  reports = 0
  #first: StorageError | undefined
  readonly #listeners: ((damage: StorageError) => void)[] = []

  /** The first lasting damage, or else the first read error. */
  get first(): StorageError | undefined {
    return this.#first
  }

  /** Calls `listener` inside each `report` that changes `first`, and immediately if there already is damage. */
  listen(listener: (damage: StorageError) => void): void {
    this.#listeners.push(listener)
    if (this.#first !== undefined) listener(this.#first)
  }

  /** Returns `error`, for the caller to throw. Ignores errors that are not damage. */
  report<T>(error: T): T {
    if (!isStateDamage(error)) return error
    this.reports++
    const isWorse = this.#first === undefined || (isReadError(this.#first) && !isReadError(error))
    if (!isWorse) return error
    this.#first = error
    for (const listener of this.#listeners) listener(error)
    return error
  }

  /** Call it once all files have been verified. */
  clearReadError(): void {
    assert(isReadError(this.#first), 'only a read error passes', this.#first?.message)
    this.#first = undefined
  }
}
