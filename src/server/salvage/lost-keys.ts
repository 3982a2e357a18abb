/** Names the keys of lost rows. Rows are stored by revision, so a key's name is usually lost with its value. */
import { join } from 'node:path'
import { keyFromBytes } from '../../base/bytes.ts'
import { formatKey } from '../../base/format-key.ts'
import { readFileAroundErrors } from '../../platform/io/bad-sectors.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import { CheckpointJournal } from '../../state/mvcc/checkpoint/checkpoint-journal.ts'
import { IndexCheckpointReader, loadCheckpoint } from '../../state/mvcc/checkpoint/index-checkpoint-reader.ts'
import { KeyIndex, newestRecord } from '../../state/mvcc/index/key-index.ts'
import { CheckpointFile } from '../../storage/engine/checkpoint-file.ts'
import { findFault } from '../../storage/engine/damage.ts'
import { revisionKey } from '../../storage/engine/keyspace.ts'
import { FieldReader } from '../../storage/engine/rocksdb/files/coding.ts'
import type { StateMachine } from '../member/state/state-machine.ts'
import type { CopiedState } from './copy-rows.ts'

/** A revision row is a `KeyValue`, which starts with its key. */
const keyTag = 0x0a
const keysPerRead = 64

/** Returns one line for each key that the remains of its row or the index checkpoint in `directory` can name. */
export async function describeLostKeys(
  machine: StateMachine,
  directory: string,
  copied: CopiedState,
): Promise<string[]> {
  const lines = new Map<string, string>()
  for (const value of copied.damagedValues.filter((each) => each[0] === keyTag)) {
    // A row whose key is cut off appears only in the counts.
    await findFault(async () => {
      const key = keyFromBytes(new FieldReader(value.subarray(1)).lengthPrefixed())
      lines.set(key, `missing: a revision of ${formatKey(key)} (the name is from the damaged row)`)
    })
  }
  for await (const { key, revision } of findInCheckpoint(machine, directory, copied))
    lines.set(key, `missing: revision ${revision} of ${formatKey(key)}`)
  return [...lines.values()]
}

/** Yields the keys whose newest row in the checkpoint is missing. */
async function* findInCheckpoint({ engine, store }: StateMachine, directory: string, copied: CopiedState) {
  const index = new KeyIndex()
  const owner = await readFileAroundErrors(realFiles, join(directory, 'IDENTITY'))
  const checkpoint = new CheckpointFile(realFiles, directory, { owner, onSyncFailed: () => undefined })
  const reader = await loadCheckpoint(checkpoint, index)
  if (reader === undefined || 'unusable' in reader) return
  // The index has no key that a compaction up to this revision has deleted.
  let knownRevision = reader.revision
  if (reader instanceof IndexCheckpointReader) {
    new CheckpointJournal().replay(index, copied.journal)
    knownRevision = Math.max(knownRevision, copied.finishedCompactRevision)
  }
  for (let first = 0; first < index.slots.highWaterMark; first += keysPerRead) {
    const rows = Array.from({ length: Math.min(keysPerRead, index.slots.highWaterMark - first) }, (_, i) => {
      const slot = first + i
      const [revision, isLive] = [index.mainRevisionOf(slot, newestRecord), index.versionOf(slot, newestRecord) > 0]
      // A free slot has revision 0.
      const mayBeCompacted = isLive
        ? store.compactRevision > knownRevision
        : Math.max(0, store.compactRevision) >= revision
      const rowKey = revisionKey(revision, index.subRevisionOf(slot, newestRecord), !isLive)
      return { key: index.slots.keyOf(slot), revision, rowKey, mayBeCompacted }
    }).filter(({ mayBeCompacted }) => !mayBeCompacted)
    const values = await engine.getMany(rows.map(({ rowKey }) => rowKey))
    yield* rows.filter((_, i) => values[i] === undefined)
  }
}
