/**
 * Types for the native functions of the `rocksdb` package 5.2.1 (`binding.cc`). The package's JavaScript wrapper is not
 * used.
 *
 * These functions do no validation. Most of them segfault on a database that is not open. A `Uint8Array` that is not a
 * `Buffer` is silently treated as an empty key. An iterator must not be moved from inside its own callback. Only
 * `handle.ts` may call them.
 */

declare const databaseBrand: unique symbol
declare const iteratorBrand: unique symbol
declare const batchBrand: unique symbol

export interface DatabaseContext {
  readonly [databaseBrand]: true
}
export interface IteratorContext {
  readonly [iteratorBrand]: true
}
export interface BatchContext {
  readonly [batchBrand]: true
}

export interface OpenOptions {
  readonly createIfMissing: boolean
  readonly errorIfExists: boolean
  readonly readOnly: boolean
  /** True for Snappy, false for no compression. */
  readonly compression: boolean
  readonly cacheSize: number
  readonly writeBufferSize: number
  readonly blockSize: number
  readonly maxOpenFiles: number
  /** If omitted, RocksDB writes no info log. */
  readonly infoLogLevel?: 'debug' | 'info' | 'warn' | 'error' | 'fatal'
}

export interface IteratorOptions {
  readonly reverse: boolean
  /** If false, keys are returned as ''. */
  readonly keys: boolean
  readonly values: boolean
  readonly keyAsBuffer: boolean
  readonly valueAsBuffer: boolean
  readonly fillCache: boolean
  /** A call returns after the row that exceeds this many bytes. */
  readonly highWaterMark: number
  readonly gte: Buffer
  readonly lt: Buffer
}

type Done = (error: Error | null) => void

/** Rows are returned in reverse order, as value, key, value, key, and so on. `last` is true if no rows follow. */
export type NextDone = (error: Error | null, reversedRows?: unknown[], last?: boolean) => void

export interface RocksDbBinding {
  /** Added by `deploy/rocksdb/system-binding.mjs`. It is only for display. */
  readonly version?: string
  db_init(): DatabaseContext
  db_open(database: DatabaseContext, location: string, options: OpenOptions, done: Done): void
  db_close(database: DatabaseContext, done: Done): void
  /** Empty keys are omitted from the result. */
  db_get_many(
    database: DatabaseContext,
    keys: readonly Buffer[],
    options: { readonly fillCache: boolean },
    done: (error: Error | null, values?: (Buffer | undefined)[]) => void,
  ): void
  db_clear(database: DatabaseContext, range: { readonly gte: Buffer; readonly lt: Buffer }, done: Done): void
  db_compact_range(database: DatabaseContext, from: Buffer, to: Buffer, done: Done): void
  /** Synchronous. Returns '' for an unknown property. */
  db_get_property(database: DatabaseContext, name: string): string

  /** Takes the snapshot immediately. The first seek happens in the first `iterator_next`. */
  iterator_init(database: DatabaseContext, options: IteratorOptions): IteratorContext
  /** Synchronous, unlike the other iterator operations. */
  iterator_seek(iterator: IteratorContext, target: Buffer): void
  /** Returns one row on the first call and after a seek, and otherwise up to 1000. */
  iterator_next(iterator: IteratorContext, done: NextDone): void
  iterator_end(iterator: IteratorContext, done: Done): void

  batch_init(database: DatabaseContext): BatchContext
  batch_put(batch: BatchContext, key: Buffer, value: Buffer): void
  batch_del(batch: BatchContext, key: Buffer): void
  batch_clear(batch: BatchContext): void
  batch_write(batch: BatchContext, options: { readonly sync: boolean }, done: Done): void
}
