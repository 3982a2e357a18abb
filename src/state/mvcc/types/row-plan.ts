/**
 * What the store returns instead of a large result: the sizes of its lists, the positions of their rows, and a pin that
 * keeps those rows from compaction. The index knows the size of each row, so a response can announce its length before
 * any value is read. A plan does nothing by itself: its receiver decides when to read, and how to encode.
 */
import type { RevisionPins } from './revision-pins.ts'

/** One list of a result, or the events of one watch message. */
export interface ListSize {
  /** At least one. */
  readonly count: number
  /** The sum of the sizes that the receiver has given for the items. */
  readonly encodedBytes: number
}

/** Consecutive items of one list. `encodedBytes` is final only after `read`, which may add the leases of past revisions. */
export interface RowBatch<Item> extends ListSize {
  /** The memory that the batch takes once it is read. */
  readonly memoryBytes: number
  /** Batches with the same id and the same `source` have the same items. */
  readonly id?: string
  /**
   * The plan must stay open until the read is complete. Items may be views that keep whole cache segments alive.
   * @returns a promise if the storage engine may be needed
   */
  read(): readonly Item[] | Promise<readonly Item[]>
}

export interface PlannedRows<Item> {
  readonly lists: readonly ListSize[]
  /** The memory that all batches would take. */
  readonly memoryBytes: number
  /** Set if other plans are likely to have the same batches. */
  readonly source?: object
  /**
   * Must not be called after the last batch.
   * @param memoryBytes a batch takes no further item at this size, unless its items were fixed by the planning
   * @returns undefined after skipping so many keys that the caller should let other work run
   */
  nextBatch(memoryBytes: number): RowBatch<Item> | undefined
  onClose?(): void
}

export class RowPlan<Item> {
  readonly rows: PlannedRows<Item>
  /** True once a compaction has started to wait for `close`. */
  hasBlockedCompaction = false
  onBlockingCompaction: (() => void) | undefined
  readonly #pins: RevisionPins
  #unpin: (() => void) | undefined

  /** @param revision the oldest that the rows need, which the caller still has pinned */
  constructor(pins: RevisionPins, revision: number, rows: PlannedRows<Item>) {
    this.rows = rows
    this.#pins = pins
    this.#unpin = pins.pin(revision, () => {
      this.hasBlockedCompaction = true
      this.onBlockingCompaction?.()
    })
  }

  get blocksCompaction(): boolean {
    return this.hasBlockedCompaction && this.#unpin !== undefined
  }

  /** True if writes depend on the compaction that waits for `close`. */
  get blocksWrites(): boolean {
    return this.blocksCompaction && this.#pins.isSpaceShort
  }

  /** Lets compaction delete the rows. Further calls have no effect. */
  close(): void {
    if (this.#unpin === undefined) return
    this.#unpin()
    this.#unpin = undefined
    this.rows.onClose?.()
  }
}
