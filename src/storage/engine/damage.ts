/**
 * Decides what counts as damage to the state, and collects it in one place per engine.
 *
 * Damage means that the files do not hold what was written, so another member's state is the remedy. A full disk, a
 * permission error or a lack of file descriptors is not damage, because a new state would meet the same problem. Damage
 * to the Raft log is a `WalCorruptError`, because no other member can restate that log.
 */

import { errorMessage } from '../../base/error-message.ts'
import { errorCode, isDataLoss } from '../../platform/io/files.ts'
import { StorageError, type StorageFailure } from './storage-error.ts'

const damageFailures = ['Damaged', 'RowsLost', 'TooOld'] as const satisfies readonly StorageFailure[]

export type StateDamage = StorageError & { readonly failure: (typeof damageFailures)[number] }

export function isStateDamage(error: unknown): error is StateDamage {
  return error instanceof StorageError && damageFailures.some((failure) => failure === error.failure)
}

/** @param what names the file, if it is known. The member adds the remedy, which depends on its peers. */
export function damageError(directory: string, what: string, cause?: unknown): StorageError {
  return new StorageError('Damaged', directory, `the state in ${directory} is damaged: ${what}`, cause)
}

/**
 * Runs a check that throws if a file is malformed.
 * @returns what is wrong with the file, or undefined
 * @throws the file system's error if it says nothing about the file, such as EACCES or EMFILE; StorageError `Unsupported`
 */
export async function findFault(check: () => Promise<unknown>): Promise<string | undefined> {
  try {
    await check()
    return undefined
  } catch (error) {
    if (errorCode(error) !== undefined && !isDataLoss(error)) throw error
    if (error instanceof StorageError && error.failure === 'Unsupported') throw error
    return errorMessage(error)
  }
}

/** Holds the first damage found in an open engine. Code that finds damage reports it here before it fails. */
export class DamageLatch {
  #first: StorageError | undefined
  readonly #listeners: ((damage: StorageError) => void)[] = []

  get first(): StorageError | undefined {
    return this.#first
  }

  /** Calls `listener` once: inside the first `report`, or immediately if that has already happened. */
  listen(listener: (damage: StorageError) => void): void {
    if (this.#first === undefined) this.#listeners.push(listener)
    else listener(this.#first)
  }

  /** Returns `error`, for the caller to throw. Ignores errors that are not damage. */
  report<T>(error: T): T {
    if (this.#first !== undefined || !isStateDamage(error)) return error
    this.#first = error
    for (const listener of this.#listeners.splice(0)) listener(error)
    return error
  }
}

/** True for damage that may pass. Recognizes the texts of Node.js, glibc and musl. */
export function isReadError(damage: string): boolean {
  return /(Input\/output|I\/O) error/i.test(damage)
}
