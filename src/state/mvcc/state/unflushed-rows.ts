/**
 * Rows that have been applied but not yet written to the storage engine, in revision order.
 *
 * Reads use these rows until the engine confirms their revision. They take no extra memory, because the write-behind
 * buffer holds the same Buffers, already in on-disk format. Once the engine has copied a large row, the row is freed,
 * unless a reader was given a view of it.
 */

import { assert, defined } from '../../../base/assert.ts'
import { freeBuffer, isFreeable } from '../../../base/free-buffer.ts'
import { getPackedValue } from '../../../storage/engine/row-envelope.ts'

const droppedRow = Buffer.alloc(0)

export class UnflushedRows {
  #mains: number[] = []
  #rows: Buffer[] = []
  #tombstones: boolean[] = []
  #start = 0
  /** A reader may have a view of a large row up to this revision. */
  #viewedRevision = 0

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
    return packed === undefined ? undefined : this.#view(main, packed)
  }

  /** Calls `visit` for each row from revision `main` on, in order, until it returns false. */
  visitFrom(main: number, visit: (main: number, row: Buffer, tombstone: boolean) => boolean): void {
    for (let i = this.#firstOf(main); i < this.#mains.length; i++) {
      const rowMain = this.#mains[i] as number
      const row = this.#view(rowMain, defined(this.#rows[i], 'the columns have equal lengths', i))
      if (!visit(rowMain, row, this.#tombstones[i] as boolean)) return
    }
  }

  #view(main: number, packed: Buffer): Buffer {
    if (main > this.#viewedRevision && isFreeable(packed)) this.#viewedRevision = main
    return getPackedValue(packed)
  }

  /** Drops the rows up to `revision`, which the storage engine now holds. */
  dropTo(revision: number): void {
    const start = this.#firstOf(revision + 1)
    for (let i = this.#firstOf(this.#viewedRevision + 1); i < start; i++) freeBuffer(this.#rows[i] as Buffer)
    // The arrays are shortened only now and then, but must not keep the other rows alive until then.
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
