/**
 * Records which revisions of the index checkpoint have been compacted since, so that the checkpoint stays usable during
 * and after any number of compactions.
 *
 * Each slice of a compaction adds one local row to the batch that deletes its revisions. The journal and the revisions
 * therefore agree after any crash, and in any copy of the engine's files.
 *
 *   key     | '!dropped' | sequence number u48be |
 *   value   | position in the checkpoint | main | sub | ...      varints, oldest first for each key
 *
 * An entry applies only if it names the oldest revision at its position. It states that this revision was deleted, which
 * is true whichever checkpoint it was written for. Rows that are left over from an earlier checkpoint are thus harmless,
 * and the row count reveals a missing entry (`restore.ts`).
 */

import { assert } from '../../../base/assert.ts'
import type { Engine, Row, WriteOp } from '../../../storage/engine/engine.ts'
import { journalKeyPrefix, journalRange } from '../../../storage/engine/keyspace.ts'
import type { DroppedRows, KeyIndex } from '../index/key-index.ts'
import { VarintReader, varintBytesMax, writeVarint } from '../types/varint.ts'
import type { KeyPositions } from './index-checkpoint.ts'

const sequenceBytes = 6
const numbersPerEntry = 3

export class CheckpointJournal {
  /** The revisions that were replayed at startup or appended since. */
  rowsDropped = 0
  #revision: number
  #positions: KeyPositions | undefined
  #nextSequence = 0

  /** @param revision that of the checkpoint on disk, or 0 if there is none that has a journal */
  constructor(revision = 0) {
    this.#revision = revision
  }

  /** Applies the next rows of the journal to an index that was just loaded from the checkpoint. */
  replay(index: KeyIndex, rows: readonly Row[]): void {
    for (const { key, value } of rows) {
      for (const entries = new EntryReader(value); !entries.isDone;) {
        if (index.dropOldest(entries.next(), entries.next(), entries.next())) this.rowsDropped++
      }
      this.#nextSequence = key.readUIntBE(journalKeyPrefix.length, sequenceBytes) + 1
    }
  }

  /** Returns the row to write with these deletions, or undefined if the checkpoint has none of the revisions. */
  append({ slots, mains, subs }: DroppedRows): WriteOp | undefined {
    if (!mains.some((main) => main <= this.#revision)) return undefined
    const value = Buffer.allocUnsafe(mains.length * numbersPerEntry * varintBytesMax)
    let at = 0
    for (const [i, main] of mains.entries()) {
      if (main > this.#revision) continue
      const slot = slots[i] as number
      const position = this.#positions?.of(slot) ?? slot
      assert(position >= 0, 'the checkpoint has every revision up to its own', main)
      at = writeVarint(value, at, position)
      at = writeVarint(value, at, main)
      at = writeVarint(value, at, subs[i] as number)
      this.rowsDropped++
    }
    const key = Buffer.concat([journalKeyPrefix], journalKeyPrefix.length + sequenceBytes)
    key.writeUIntBE(this.#nextSequence++, journalKeyPrefix.length, sequenceBytes)
    return { key, value: value.subarray(0, at) }
  }

  /**
   * Starts an empty journal for a new checkpoint, which must be durable. Compaction must wait until this resolves.
   * @param positions undefined if each key's position is its slot
   */
  async restart(engine: Engine, revision: number, positions: KeyPositions | undefined): Promise<void> {
    this.#revision = revision
    this.#positions = positions
    for await (const rows of engine.scan({ ...journalRange, keysOnly: true }))
      await engine.write(rows.map(({ key }) => ({ key, value: undefined })))
  }
}

class EntryReader extends VarintReader {
  readonly #value: Buffer

  constructor(value: Buffer) {
    super()
    this.#value = value
  }

  get isDone(): boolean {
    return this.at >= this.#value.length
  }

  next(): number {
    return this.varint(this.#value)
  }
}
