/**
 * Rows that have been applied but not yet written to the storage engine, in revision order.
 *
 * Reads use these rows until the engine confirms their revision. They take no extra memory, because the write-behind
 * buffer holds the same Buffers, already in on-disk format.
 */
import { assert, defined } from '../../../base/assert.ts'
import { getPackedValue } from '../../../storage/engine/row-envelope.ts'

const droppedRow = Buffer.alloc(0)

export class UnflushedRows {
  #mains: number[] = []
  #rows: Buffer[] = []
  #tombstones: boolean[] = []
  #start = 0

  get length(): number {
    return this.#mains.length - this.#start
  }

  /** Appends a row. The rows of one main revision must be added in sub revision order, starting at 0. */
  push(main: number, packed: Buffer, tombstone: boolean): void {
    this.#mains.push(main)
    this.#rows.push(packed)
    this.#tombstones.push(tombstone)
  }

  /** Rolls back the last `count` rows. */
  pop(count: number): void {
    const length = this.#mains.length - count
    assert(length >= this.#start, 'only unflushed rows are rolled back', length, this.#start)
    this.#mains.length = this.#rows.length = this.#tombstones.length = length
  }

  /** Returns a row's value, or undefined if the row is not buffered here. */
  get(main: number, sub: number): Buffer | undefined {
    const i = this.#firstOf(main) + sub
    const packed = this.#mains[i] === main ? this.#rows[i] : undefined
    return packed === undefined ? undefined : getPackedValue(packed)
  }

  /** Calls `visit` for each row from revision `main` on, in order, until it returns false. */
  visitFrom(main: number, visit: (main: number, row: Buffer, tombstone: boolean) => boolean): void {
    for (let i = this.#firstOf(main); i < this.#mains.length; i++) {
      const row = getPackedValue(defined(this.#rows[i], 'the columns have equal lengths', i))
      if (!visit(this.#mains[i] as number, row, this.#tombstones[i] as boolean)) return
    }
  }

  /** Drops the rows up to `revision`, which the storage engine now holds. */
  dropTo(revision: number): void {
    const start = this.#firstOf(revision + 1)
    // The arrays are shortened only now and then, but the rows may be large and must be freed now.
    this.#rows.fill(droppedRow, this.#start, start)
    this.#start = start
    if (this.#start < 1024 || this.#start * 2 < this.#mains.length) return
    this.#mains = this.#mains.slice(this.#start)
    this.#rows = this.#rows.slice(this.#start)
    this.#tombstones = this.#tombstones.slice(this.#start)
    this.#start = 0
  }

  #firstOf(main: number): number {
    let low = this.#start
    let high = this.#mains.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#mains[middle] as number) < main) low = middle + 1
      else high = middle
    }
    return low
  }
}
