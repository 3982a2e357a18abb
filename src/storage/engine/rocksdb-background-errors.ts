/**
 * Finds out why a background flush or merge failed. The `rocksdb` package exposes only the number of such failures.
 *
 * If a table file is damaged, a merge could not read it. Nothing that was written is lost, so writes continue until
 * RocksDB holds them back for the merge that cannot succeed. Otherwise the disk rejected a write, and the engine fails.
 */
import type { RocksDbHandle } from './rocksdb-handle.ts'
import { type StorageError, writeFailedError } from './storage-error.ts'

export interface BackgroundErrorsOptions {
  readonly directory: string
  readonly handle: RocksDbHandle
  readonly findDamagedTable: () => Promise<StorageError | undefined>
  readonly fail: (failure: StorageError) => void
}

/** A healthy flush also stops writes for a moment. */
const stallMsMax = 5_000

export class BackgroundErrors {
  /** The number of failures at the last `poll`. */
  count = 0
  /** Set from the first failure on. Resolves once its cause is known, with the damage if there is any. Never rejects. */
  diagnosis: Promise<StorageError | undefined> | undefined
  readonly #options: BackgroundErrorsOptions
  #damage: StorageError | undefined
  #stoppedSinceMs: number | undefined

  constructor(options: BackgroundErrorsOptions) {
    this.#options = options
  }

  poll(): void {
    const { handle, fail } = this.#options
    if (!handle.isOpen) return
    this.count = handle.property('background-errors')
    if (this.count === 0) return
    this.diagnosis ??= this.#diagnose()
    if (this.#damage !== undefined && this.#isStalled()) fail(this.#damage)
  }

  /** RocksDB delays writes before it stops them. Failing then leaves no call blocked, so the engine can still close. */
  #isStalled(): boolean {
    const { handle } = this.#options
    const nowMs = performance.now()
    this.#stoppedSinceMs = handle.property('is-write-stopped') > 0 ? (this.#stoppedSinceMs ?? nowMs) : undefined
    return handle.property('actual-delayed-write-rate') > 0 || nowMs - (this.#stoppedSinceMs ?? nowMs) > stallMsMax
  }

  async #diagnose(): Promise<StorageError | undefined> {
    const { directory, findDamagedTable, fail } = this.#options
    const reason = 'a RocksDB background flush or compaction failed'
    try {
      this.#damage = await findDamagedTable()
      if (this.#damage === undefined) fail(writeFailedError(directory, reason))
    } catch (error) {
      fail(writeFailedError(directory, reason, error))
    }
    return this.#damage
  }
}
