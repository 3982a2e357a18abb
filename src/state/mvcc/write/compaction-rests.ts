/**
 * Spreads a compaction's work over time while clients write.
 *
 * All members compact at the same moment, so a faster peer cannot hide the work. Without rests, each step of a write waits
 * for a slice on every member that it passes, and those writes become the slowest of a lightly loaded cluster.
 */

export const restMs = 10
/** Rests delay a compaction by about ten seconds at most, however large it is. */
export const restsMax = 1000
/** After this many slices without a write, the store counts as idle. */
const quietSlices = 20

/** Decides after which slices of one compaction to rest. */
export class CompactionRests {
  #rowsAdded: number
  #slicesSinceWrite = quietSlices
  #rests = 0

  /** @param rowsAdded the number of rows that the store has written so far */
  constructor(rowsAdded: number) {
    this.#rowsAdded = rowsAdded
  }

  /** Call it once for each slice. */
  shouldRest(rowsAdded: number): boolean {
    this.#slicesSinceWrite = rowsAdded === this.#rowsAdded ? this.#slicesSinceWrite + 1 : 0
    this.#rowsAdded = rowsAdded
    if (this.#slicesSinceWrite >= quietSlices || this.#rests >= restsMax) return false
    this.#rests++
    return true
  }
}
