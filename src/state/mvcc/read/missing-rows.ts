/** Compares an index checkpoint with the rows that remain of a damaged store. */
import type { CheckpointStorage } from '../../../storage/engine/checkpoint-file.ts'
import type { Engine, Row } from '../../../storage/engine/engine.ts'
import { revisionKey } from '../../../storage/engine/keyspace.ts'
import { CheckpointJournal } from '../checkpoint/checkpoint-journal.ts'
import { IndexCheckpointReader, loadCheckpoint } from '../checkpoint/index-checkpoint-reader.ts'
import { KeyIndex, newestRecord } from '../index/key-index.ts'

const keysPerRead = 64

export interface StoreRemains {
  readonly engine: Engine
  /** The rows of the checkpoint's journal. */
  readonly journal: readonly Row[]
  readonly compactRevision: number
  readonly finishedCompactRevision: number
}

/** Yields the keys whose newest row in the checkpoint is missing, unless a compaction may have deleted that row. */
export async function* findMissingRows(
  checkpoint: CheckpointStorage,
  { engine, journal, compactRevision, finishedCompactRevision }: StoreRemains,
): AsyncGenerator<{ readonly key: string; readonly revision: number }> {
  const index = new KeyIndex()
  const reader = await loadCheckpoint(checkpoint, index)
  if (reader === undefined || 'unusable' in reader) return
  // The index has no key that a compaction up to this revision has deleted.
  let knownRevision = reader.revision
  if (reader instanceof IndexCheckpointReader) {
    new CheckpointJournal().replay(index, journal)
    knownRevision = Math.max(knownRevision, finishedCompactRevision)
  }
  for (let first = 0; first < index.slots.highWaterMark; first += keysPerRead) {
    const rows = Array.from({ length: Math.min(keysPerRead, index.slots.highWaterMark - first) }, (_, i) => {
      const slot = first + i
      const revision = index.mainRevisionOf(slot, newestRecord)
      const isLive = index.versionOf(slot, newestRecord) > 0
      // A free slot has revision 0.
      const mayBeCompacted = isLive ? compactRevision > knownRevision : Math.max(0, compactRevision) >= revision
      const rowKey = revisionKey(revision, index.subRevisionOf(slot, newestRecord), !isLive)
      return { key: index.slots.keyOf(slot), revision, rowKey, mayBeCompacted }
    }).filter(({ mayBeCompacted }) => !mayBeCompacted)
    const values = await engine.getMany(rows.map(({ rowKey }) => rowKey))
    yield* rows.filter((_, i) => values[i] === undefined)
  }
}
