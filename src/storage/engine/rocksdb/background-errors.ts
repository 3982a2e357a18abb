/**
 * Finds out why a background flush or merge failed. The `rocksdb` package exposes only the number of such failures.
 *
 * If a table file is damaged, a merge could not read it. Nothing that was written is lost, so writes continue until
 * RocksDB holds them back for the merge that cannot succeed. Otherwise the disk may have rejected a write, so the engine
 * fails. A read error that is already over looks the same, and the member finds out by reopening the engine.
 *
 * A flush reads its new table, so a read error fails it too. RocksDB repeats it only once the next memtable is full, and
 * blocks forever if it fails again. The engine therefore fails before that happens, while it can still be reopened.
 */

import { type DamageLatch, isReadError, readError } from '../damage.ts'
import { type StorageError, UnexplainedFailure, writeFailedError } from '../storage-error.ts'
import type { RocksDbHandle } from './handle.ts'

export interface BackgroundErrorsOptions {
  readonly directory: string
  readonly handle: RocksDbHandle
  readonly writeBufferBytes: number
  readonly damage: Pick<DamageLatch, 'first'>
  readonly findDamagedTable: () => Promise<StorageError | undefined>
  readonly fail: (failure: StorageError) => void
}

/** A healthy flush also stops writes for a moment. */
const stallMsMax = 5_000

export class BackgroundErrors {
  /** The number of failures at the last `poll`. */
  count = 0
  /** Set from a failure until its cause has passed. Resolves with that cause if it is damage. Never rejects. */
  diagnosis: Promise<StorageError | undefined> | undefined
  readonly #options: BackgroundErrorsOptions
  #damage: StorageError | undefined
  /** The number of failures that were due to read errors that have passed. */
  #passedCount = 0
  #isRetrying = false
  #stoppedSinceMs: number | undefined

  constructor(options: BackgroundErrorsOptions) {
    this.#options = options
  }

  poll(): void {
    const { handle, damage, fail } = this.#options
    if (!handle.isOpen) return
    this.count = handle.property('background-errors')
    if (this.#damage !== undefined && damage.first === undefined) {
      this.#passedCount = this.count
      this.#damage = this.diagnosis = this.#stoppedSinceMs = undefined
    }
    if (this.count === this.#passedCount) return
    this.diagnosis ??= this.#diagnose()
    if (this.#damage !== undefined && this.#isStalled()) fail(this.#damage)
  }

  get hasAbandonedFlush(): boolean {
    const { handle } = this.#options
    return isReadError(this.#damage) && handle.property('mem-table-flush-pending') > 0
  }

  /** Lets `retry` fill the memtable behind an abandoned flush. */
  async whileRetrying(retry: () => Promise<void>): Promise<void> {
    this.#isRetrying = true
    try {
      await retry()
    } finally {
      this.#isRetrying = false
    }
  }

  /** The error for a call whose background work has failed without failing the engine. Its cause may have passed since. */
  async findCause(): Promise<StorageError> {
    return (await this.diagnosis) ?? readError(this.#options.directory, 'a flush or a merge has met a read error')
  }

  /** RocksDB delays writes before it stops them. Failing then leaves no call blocked, so the engine can still close. */
  #isStalled(): boolean {
    const { handle, writeBufferBytes } = this.#options
    const isFilling = handle.property('cur-size-active-mem-table') > writeBufferBytes / 2
    if (isFilling && this.hasAbandonedFlush && !this.#isRetrying) return true
    const nowMs = performance.now()
    this.#stoppedSinceMs = handle.property('is-write-stopped') > 0 ? (this.#stoppedSinceMs ?? nowMs) : undefined
    return handle.property('actual-delayed-write-rate') > 0 || nowMs - (this.#stoppedSinceMs ?? nowMs) > stallMsMax
  }

  async #diagnose(): Promise<StorageError | undefined> {
    const { directory, damage, findDamagedTable, fail } = this.#options
    const reason = 'a RocksDB background flush or compaction failed'
    try {
      // A read error that another reader has met may already be over.
      this.#damage = (await findDamagedTable()) ?? (isReadError(damage.first) ? damage.first : undefined)
      if (this.#damage === undefined) fail(new UnexplainedFailure(directory, reason))
    } catch (error) {
      fail(writeFailedError(directory, reason, error))
    }
    return this.#damage
  }
}
