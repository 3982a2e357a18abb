/**
 * A state's files, read without the storage engine. RocksDB cannot do this job: it writes to every directory that it
 * opens, needs its MANIFEST, stops at a bad block, and can abort the process there.
 */

/** One verified write of a row. Among the writes of a key, the highest sequence number wins. */
export interface RowVersion {
  readonly key: Buffer
  /** Undefined for a deletion. */
  readonly value: Buffer | undefined
  readonly note?: Buffer | undefined
  /** RocksDB resets it to 0 once the key has no older write. */
  readonly sequence: number
  /** The number of the table file, if the row is from one. */
  table?: number
}

export interface Findings {
  /** Damage that may have destroyed rows. */
  readonly faults: string[]
  /** Irregularities that by themselves lose only the newest writes, or nothing. */
  readonly warnings: string[]
  /** The first bytes of the values of rows that fail their checksum. */
  readonly damagedValues: Buffer[]
}

export const damagedValueBytes = 1024

export interface StateSource extends AsyncDisposable {
  /** Yields the intact rows in key order, without deleted ones. */
  rows(findings: Findings): AsyncIterable<readonly RowVersion[]>
  /** After `rows` has found a fault, yields the state as it was before the oldest damaged write. It may be empty. */
  rowsBeforeDamage?(findings: Findings): AsyncIterable<readonly RowVersion[]>
}

/** Groups rows into chunks of about a megabyte. */
export class RowChunker {
  #rows: RowVersion[] = []
  #bytes = 0

  /** Returns true if the chunk is full. */
  add(row: RowVersion): boolean {
    this.#rows.push(row)
    this.#bytes += row.key.length + (row.value?.length ?? 0)
    return this.#bytes >= 1 << 20 || this.#rows.length >= 1000
  }

  take(): RowVersion[] {
    this.#bytes = 0
    return this.#rows.splice(0)
  }
}
