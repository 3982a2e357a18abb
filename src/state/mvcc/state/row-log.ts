/**
 * Buffers the store's writes: rows waiting to be added to a batch, and rows on their way to the storage engine.
 *
 * Rows are kept in revision order. Each batch also carries the applied index, so the engine's rows always match the
 * applied index stored with them. Exact row counts are maintained alongside.
 */

import { lastOf } from '../../../base/last-of.ts'
import { Slab } from '../../../base/slab.ts'
import type { RowCounter } from '../../../storage/engine/applied.ts'
import type { EngineWrite, WriteOp } from '../../../storage/engine/engine.ts'
import { revisionKey } from '../../../storage/engine/keyspace.ts'
import { UnflushedRows } from './unflushed-rows.ts'

export class RowLog {
  readonly unflushed = new UnflushedRows()
  /** Memory for rows, which is needed only until the storage engine has them. */
  readonly slab = new Slab()
  /** Rows added since startup. */
  rowsAdded = 0
  /** Their size, including rows that were rolled back. */
  bytesAdded = 0
  readonly #counts: RowCounter
  readonly #existingMarkers = new Set<Buffer>()
  #ops: EngineWrite[] = []
  /** Rows of a paused apply. They are excluded from batches until the apply finishes. */
  #withheld: EngineWrite[] | undefined = undefined
  /** The applied index and revision of each batch in flight, oldest first. */
  #batchesInFlight: { readonly index: number; readonly revision: number }[] = []
  #flushedRevision: number

  /**
   * @param flushedRevision the newest revision in the storage engine
   * @param markers the keys of the compaction markers that exist
   */
  constructor(counts: RowCounter, flushedRevision: number, markers: readonly Buffer[]) {
    this.#counts = counts
    this.#flushedRevision = flushedRevision
    for (const marker of markers) this.#existingMarkers.add(marker)
  }

  /** The storage engine holds all rows up to this revision. Newer rows are in `unflushed`. */
  get flushedRevision(): number {
    return this.#flushedRevision
  }

  /** @param packed the encoded key and row of revision `main`; see `packRow` and `packTombstone` */
  add(main: number, packed: Buffer, tombstone: boolean): void {
    this.unflushed.push(main, packed, tombstone)
    this.rowsAdded++
    this.bytesAdded += packed.length
    if (this.#withheld !== undefined) {
      this.#withheld.push({ packed })
      return
    }
    this.#ops.push({ packed })
    this.#counts.add('revisions', 1)
  }

  /** Excludes the last `count` rows, and all rows added later, from batches and counts until `release` is called. */
  withhold(count: number): void {
    if (this.#withheld !== undefined) return
    this.#withheld = this.#ops.splice(this.#ops.length - count)
    this.#counts.add('revisions', -count)
  }

  /** Releases the withheld rows once their revision is complete. */
  release(): void {
    const held = this.#withheld
    if (held === undefined) return
    this.#withheld = undefined
    this.#counts.add('revisions', held.length)
    if (this.#ops.length === 0) this.#ops = held
    else for (const op of held) this.#ops.push(op)
  }

  /** Permanently deletes a row. Used by compaction. */
  drop(main: number, sub: number, tombstone: boolean): void {
    this.#ops.push({ key: revisionKey(main, sub, tombstone), value: undefined })
    this.#counts.add('revisions', -1)
  }

  /** Writes a row that is local to this member, in the same batch as the preceding writes. */
  writeLocal(row: WriteOp): void {
    this.#ops.push(row)
  }

  writeCompactionMarker(marker: Buffer, revision: number): void {
    const value = Buffer.alloc(8)
    value.writeBigUInt64BE(BigInt(revision))
    this.#ops.push({ key: marker, value })
    if (this.#existingMarkers.has(marker)) return
    this.#existingMarkers.add(marker)
    this.#counts.add('history', 1)
  }

  /** Rolls back the last `count` rows, which must not be in a batch yet. */
  pop(count: number): void {
    this.release()
    this.#ops.length -= count
    this.unflushed.pop(count)
    this.rowsAdded -= count
    this.#counts.add('revisions', -count)
  }

  get waitingOps(): number {
    return this.#ops.length
  }

  /** Returns the rows written since the last call, for a batch with applied index `index`. */
  take(index: number, revision: number): EngineWrite[] {
    const ops = this.#ops
    this.#ops = []
    const last = lastOf(this.#batchesInFlight)
    if (last?.index === index) this.#batchesInFlight[this.#batchesInFlight.length - 1] = { index, revision }
    else this.#batchesInFlight.push({ index, revision })
    return ops
  }

  /** Records that the storage engine holds all batches up to applied index `index`. */
  flushed(index: number): void {
    let done = 0
    for (; done < this.#batchesInFlight.length; done++) {
      const batch = this.#batchesInFlight[done]
      if (batch === undefined || batch.index > index) break
      this.#flushedRevision = batch.revision
    }
    if (done === 0) return
    this.#batchesInFlight.splice(0, done)
    this.unflushed.dropTo(this.#flushedRevision)
  }
}
